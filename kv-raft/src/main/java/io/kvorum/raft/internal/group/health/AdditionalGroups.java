// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import java.util.Optional;

/** The additional groups of a node, as its first group sees them. No method blocks. */
public interface AdditionalGroups {

  /** Why the node has not caught up in all additional groups; empty if it has. */
  Optional<String> behind();

  /** Adds the fields about the node and its replicas to a status. */
  void describe(NodeStatusProto.Builder status);
}
