// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.concurrent.Flow;

/**
 * A subscriber that is notified when a {@linkplain ReplicatedKv#watch(KeyRange, long) watch} from
 * timestamp 0 skips commits that the store no longer retains. For any other subscriber, the watch
 * ends with {@link ReadTimestampCompactedException} instead. {@link CommitEvent} has an example.
 *
 * @since 0.6
 */
public interface WatchSubscriber extends Flow.Subscriber<CommitEvent> {

  /**
   * Called before the first event if the store has compacted commits, in this range or any other.
   * The watch then continues, and the call does not count towards the requested events. It is
   * repeated if more commits are compacted before the watch has begun.
   *
   * @param upToTs commits up to this timestamp are not delivered
   */
  void onSkipped(long upToTs);
}
