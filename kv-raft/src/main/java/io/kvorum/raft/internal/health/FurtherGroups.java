// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.health;

import java.util.Map;
import java.util.Optional;

/** The further groups of a node, as its first group sees them. No method blocks. */
public interface FurtherGroups {

  /** Why the node has not caught up in all further groups; empty if it has. */
  Optional<String> behind();

  /** The facts about the further groups for the node's status. */
  Map<String, String> facts();
}
