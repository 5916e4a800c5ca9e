// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.internal.backup.BackupSource;
import io.kvorum.raft.internal.client.group.Relocation;
import io.kvorum.raft.internal.cluster.diagnosis.PrefixSizes;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto.KindCase;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizesProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.service.OperatorCalls;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;

/** The backups of one replica, and its answers to operators. Thread-safe. */
public final class ReplicaAdmin implements Replica.Attachment {

  private static final Duration SIZES_TIMEOUT = Duration.ofSeconds(30);

  private final ReplicatedKv kv;
  private final ReplicaLog backups;
  private final OperatorCalls calls;

  /**
   * Adds the handlers to a replica that has not started yet.
   *
   * @param kv the store that users see under the name of the group
   */
  public ReplicaAdmin(Replica replica, ReplicatedKv kv) {
    NodeContext context = replica.context();
    this.kv = kv;
    this.backups = new ReplicaLog(replica);
    this.calls =
        new OperatorCalls(
            backups,
            new Relocation(replica.largeReads(), replica.writes(), context.threads().background()),
            replica::report,
            context.threads().background(),
            context.scheduler());
    calls.register(replica.dispatcher(), replica.readCalls());
    replica
        .dispatcher()
        .onCall(
            KindCase.SIZES,
            context.threads().background(),
            call -> sizes(replica, call.getSizes()));
  }

  private static ResultProto.Builder sizes(Replica replica, SizesProto asked) {
    replica.state().lifecycle().check();
    Deadline deadline = replica.context().scheduler().deadline(SIZES_TIMEOUT);
    return ResultProto.newBuilder()
        .addAllSizes(
            PrefixSizes.ofNewest(replica.router().group(), deadline)
                .below(asked.getPrefix().toByteArray(), Protos.range(asked.getKeys())));
  }

  /**
   * The services of a hosted replica.
   *
   * @throws io.kvorum.api.StoreFailedException if the replica could not be started
   */
  public static ReplicaAdmin of(HostedReplica hosted) {
    return hosted.attached(ReplicaAdmin.class);
  }

  public ReplicatedKv kv() {
    return kv;
  }

  public BackupSource backups() {
    return backups;
  }

  @Override
  public void beforeClose() {
    backups.closeArchivers();
  }

  @Override
  public void close() {
    calls.close();
  }
}
