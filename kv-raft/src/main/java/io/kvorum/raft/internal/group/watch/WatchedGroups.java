// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/** The groups in which a range is watched. They may change during the watch. For one watch. */
public interface WatchedGroups {

  /** The result of {@link #idleTo} for a watch that must read. */
  long NOT_IDLE = -1;

  /**
   * The commits of a group.
   *
   * @param afterTs after this timestamp the group may have commits for the watch
   * @param reached a timestamp that the group has reached for certain
   * @param quietTo tells up to where the group will have no commit above a timestamp
   */
  record Share(
      String group,
      CommitSource commits,
      long afterTs,
      LongSupplier reached,
      LongUnaryOperator quietTo) {}

  /**
   * The shares of all groups that may have commits of the range above a timestamp; empty if that
   * cannot be told just now.
   */
  List<Share> after(long ts);

  /** Whether a group of a sharded store has a commit with this timestamp. */
  default boolean anyHasCommitAt(long ts) {
    return false;
  }

  /** Whether the groups that were named last have had all commits of the range until now. */
  boolean areComplete();

  /**
   * Completes once a watch that holds no event back has more to read.
   *
   * @param position the watch has handed out everything up to here
   * @param read how far the watch has read some of the groups
   * @param untilProgress in this many nanoseconds its subscriber wants the position to have
   *     followed all commits; Long.MAX_VALUE: never
   */
  CompletableFuture<Long> whenMore(long position, Map<String, Long> read, long untilProgress);

  /**
   * While the wait that {@link #whenMore} has begun still lasts: the range has had no commit up to
   * this timestamp, and has not moved. Else {@link #NOT_IDLE}.
   */
  long idleTo();

  /** Completes once all groups have reached a timestamp, or when it is time to ask again. */
  CompletableFuture<Long> whenReached(long ts);

  /** The watch has ended. */
  void close();
}
