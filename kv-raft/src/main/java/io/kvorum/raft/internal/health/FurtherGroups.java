// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.health;

import java.util.Map;
import java.util.Optional;

/** The further groups of a node, as its first group sees them. No method blocks. */
public interface FurtherGroups {

  /** Why the node has not caught up in all of them; empty if it has. */
  Optional<String> behind();

  /** What the node tells of them in its condition. */
  Map<String, String> facts();
}
