// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.KeyRange;
import java.util.function.LongSupplier;

/** The commits of one group, on this node or on others. Thread-safe. */
public interface CommitSource {

  /**
   * Begins a walk over the commits of a range; may wait for another node.
   *
   * @param startTs where the subscriber has begun, to be checked against the history; 0: no check
   * @param reached a timestamp that the group has reached for certain
   */
  CommitReader open(KeyRange range, long afterTs, long startTs, LongSupplier reached);
}
