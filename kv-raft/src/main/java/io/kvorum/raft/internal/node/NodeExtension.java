// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node;

import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.replica.ReplicaOwner;

/**
 * The services that are built on a {@link Node} from outside: sharding, placement and backups. As a
 * {@link ReplicaOwner} the extension answers for the first group. The defaults add nothing.
 */
public interface NodeExtension extends ReplicaOwner {

  /** Builds the services of one replica, the first one included, before that replica starts. */
  default Replica.Attachment attach(Replica replica) {
    return Replica.Attachment.NONE;
  }

  /** The client of the node's store. */
  default KvClient kv(Replica first) {
    return first.kv();
  }

  /** As {@link #timestamps(ReadProto.Scope)}, for an additional group. */
  default TimestampSource timestamps(String group, ReadProto.Scope scope) {
    return ReplicaOwner.super.timestamps(scope);
  }

  /** As {@link #isPlacedAsNew()}, for an additional group. */
  default boolean isPlacedAsNew(String group) {
    return false;
  }

  /** Begins the background work, after the replicas in the directory were started. */
  default void start() {}

  /** Ends the background work, before the replicas close. */
  default void close() {}
}
