// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.watch;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The groups in which a range is watched. They may change while it is. For one watch. */
public interface WatchedGroups {

  /** The commits of a group, and the timestamp after which it may have commits for the watch. */
  record Share(CommitSource commits, long afterTs) {}

  /**
   * The shares of all groups that may have commits of the range above a timestamp; empty if that
   * cannot be told just now.
   */
  List<Share> after(long ts);

  /** Whether the groups that were named last have had all commits of the range until now. */
  boolean areComplete();

  /** The highest timestamp that all of them have come to. */
  long reached();

  /** Completes once all groups have come to a timestamp, or when it is time to ask again. */
  CompletableFuture<Long> whenReached(long ts);
}
