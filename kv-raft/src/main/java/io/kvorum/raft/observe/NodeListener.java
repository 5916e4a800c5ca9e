// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.observe;

import java.util.Optional;

/**
 * Receives events on a replica that its owner may have to act on.
 *
 * <p>These calls come one at a time, on Kvorum's threads. A listener that is slow, or throws,
 * delays only itself. The listener receives the current state, and may miss short-lived
 * intermediate states. The listener may call the replica, and may close it.
 */
public interface NodeListener {

  /**
   * The replica has stopped permanently; see {@code KvNode.failure}. Called once, as the last call.
   */
  default void failed(Throwable reason) {}

  /**
   * The leader of the first group has changed.
   *
   * @param leader the leader's id, which may be this replica's own; empty while no leader is known
   */
  default void leaderChanged(Optional<String> leader) {}

  /**
   * The free space on this replica's disk has fallen below the reserve, or has risen above it
   * again.
   *
   * @param isLow whether writes are refused now
   * @param freeBytes the free space
   * @param reserveBytes the free space below which writes are refused
   */
  default void diskLow(boolean isLow, long freeBytes, long reserveBytes) {}

  /**
   * An additional group of the node has stopped here, or did not start; see {@code
   * KvGroup.failure}. The node and its other groups continue.
   *
   * @param group the group's name
   */
  default void groupFailed(String group, Throwable reason) {}

  /**
   * The leader of an additional group of the node has changed.
   *
   * @param group the group's name
   * @param leader the leader's id, which may be this node's own; empty while no leader is known,
   *     and once the group has stopped here or was removed
   */
  default void groupLeaderChanged(String group, Optional<String> leader) {}
}
