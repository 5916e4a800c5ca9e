// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.clock;

import io.kvorum.api.internal.time.SkippedTime;

/** The builder of a node, as kv-testkit sees it. */
public interface MovableClock {

  /** Adds this time to the node's clock. All nodes of a cluster must get the same object. */
  void moveClockBy(SkippedTime time);
}
