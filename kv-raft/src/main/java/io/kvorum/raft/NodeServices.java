// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.groups.ReplicaAdmin;
import io.kvorum.raft.internal.health.FurtherGroups;
import io.kvorum.raft.internal.hosting.NodeExtension;
import io.kvorum.raft.internal.hosting.Replicas;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.shard.Sharding;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Connects sharding, placement and backups with a node. */
final class NodeServices implements NodeExtension {

  private final Replica first;
  private final KvGroups groups;
  private final Sharding sharding;

  NodeServices(Host host, Replicas replicas) {
    this.first = replicas.first();
    this.groups = new KvGroups(host, replicas);
    this.sharding = groups.sharding();
    RouteCalls.register(first.dispatcher(), groups, host.threads().background(), host.scheduler());
  }

  KvGroups groups() {
    return groups;
  }

  @Override
  public Replica.Attachment attach(Replica replica) {
    return replica == first
        ? groups.firstAdmin()
        : new ReplicaAdmin(replica, replica.kv(), () -> false);
  }

  @Override
  public KvClient kv(Replica ofFirstGroup) {
    return sharding.nodeKv();
  }

  @Override
  public TimestampSource timestamps(ReadProto.Scope scope) {
    return scope == ReadProto.Scope.ALL_SHARDS
        ? sharding.timestampsOfAll()
        : sharding.timestampsOf(Sharding.FIRST, scope);
  }

  @Override
  public TimestampSource timestamps(String group, ReadProto.Scope scope) {
    return sharding.timestampsOf(group, scope);
  }

  @Override
  public ResultProto mark(ResultProto result) {
    return sharding.mark(result);
  }

  @Override
  public void catalogChanged() {
    sharding.catalogChanged();
  }

  @Override
  public CompletableFuture<Void> beforeRemoval(PeerRequest.RemoveMember remove) {
    return groups.reconciler().release(remove);
  }

  @Override
  public Optional<FurtherGroups> furtherGroups() {
    return Optional.of(groups.reconciler().monitor());
  }

  @Override
  public boolean dependsOnHistory() {
    return groups.firstAdmin().backups().age().isPresent();
  }

  @Override
  public void start() {
    groups.start();
  }

  @Override
  public void close() {
    groups.close();
  }
}
