// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.client.remote.CallEffect;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A program that is no replica reads, writes and backs up through one that runs. */
@Timeout(60)
class RemoteClusterTest {

  private static final byte[] LARGE = key("large");

  private static final Duration PATIENCE = Duration.ofSeconds(50);

  @TempDir Path folder;

  @Test
  void aRunningReplicaIsReadWrittenAndBackedUp() throws IOException {
    try (KvNode node = KvNode.open(folder.resolve("data"));
        RemoteCluster cluster = connect(addressOf(node))) {
      ReplicatedKv remote = cluster.kv(null);
      RemoteReplica replica = cluster.replica(null);
      // The rise of the level is a commit, and would pass for the last one.
      await().until(() -> node.featureLevel() == FeatureLevel.NEWEST);
      List<Mutation> puts = new ArrayList<>();
      for (int i = 1000; i < 1100; i++) {
        puts.add(Mutation.put(key("k" + i), new byte[50_000]));
      }
      Commit commit = remote.write(puts);
      assertThat(node.store().lastCommitTs()).isEqualTo(commit.timestamp());
      var _ = node.kv().putStream(LARGE, new ByteArrayInputStream(new byte[3_000_000]));
      assertThat(remote.get(key("k1000"))).hasSize(50_000);
      assertThat(remote.get(key("k"))).isNull();

      List<KeyValue> found = new ArrayList<>(); // more than a page
      try (MvccCursor cursor =
          remote.openCursor(KeyRange.all(), true, ReadOptions.linearizable())) {
        while (cursor.next()) {
          var _ = node.kv().delete(key("k1000")); // is not seen: it is all of one moment
          found.add(cursor.entry());
        }
      }
      assertThat(found).hasSize(101).contains(KeyValue.large(LARGE, 3_000_000));
      assertThat(found.get(0).key()).isEqualTo(LARGE);
      assertThat(remote.scan(KeyRange.prefix(key("k")), 1)).hasSize(1);

      Backup backup = cluster.backup(folder.resolve("backups"), true);
      assertThat(backup.last().timestamp()).isEqualTo(node.store().lastCommitTs());
      assertThat(BackupFolder.check(backup.path()).isSound()).isTrue();
      assertThat(replica.status()).containsEntry("leader", "n1").containsEntry("failure", "none");
      CheckpointExport.Source copy = replica.checkpoint();
      copy.close();
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> copy.open("store/CURRENT").read())
                  .isInstanceOf(InvalidArgumentException.class)
                  .hasMessageContaining("is not open"));
    }
  }

  @Test
  void anAddressWhereNobodyListensIsTold() {
    String address;
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      address = addressOf(node);
    }
    assertThatThrownBy(() -> connect(address).close())
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining(address)
        .hasMessageEndingWith("refused");
    try (PeerLinks links =
        PeerLinks.to(
            address, null, new GrpcNetwork(Dialling.PLAIN), 1 << 20, Duration.ofSeconds(10))) {
      assertThatThrownBy(change(address, links)::join)
          .as("a change that was never sent")
          .hasCauseInstanceOf(UnavailableException.class);
    }
  }

  @Test
  void aWriteWhoseAnswerIsLostHasAnUnknownOutcome() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        PeerLinks links =
            PeerLinks.to(
                "127.0.0.1:" + server.getLocalPort(),
                null,
                new GrpcNetwork(Dialling.PLAIN),
                1 << 20,
                PATIENCE)) {
      server.setSoTimeout(30_000);
      CompletableFuture<?> write = change("127.0.0.1:" + server.getLocalPort(), links);
      try (Socket connection = server.accept()) {
        assertThat(connection.getInputStream().read()).isNotNegative();
      }
      assertThatThrownBy(write::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }
  }

  @Test
  void refusalsKeepTheirTypes() {
    Map.of(
            StatusProto.Type.OVERLOADED,
            OverloadedException.class,
            StatusProto.Type.DISK_FULL,
            DiskFullException.class,
            StatusProto.Type.UNAVAILABLE,
            UnavailableException.class,
            StatusProto.Type.STORE_FAILED,
            StoreFailedException.class,
            StatusProto.Type.OUTCOME_UNKNOWN,
            OutcomeUnknownException.class)
        .forEach((refusal, type) -> {
          CompletableFuture<PeerAnswer> answer =
              CompletableFuture.completedFuture(new PeerAnswer.Refused(refusal, "why"));
          assertThatThrownBy(
                  CallEffect.CHANGES.call(
                          (peer, request) -> answer, "there", CallProto.getDefaultInstance())
                      ::join)
              .hasCauseInstanceOf(type);
        });
  }

  private static RemoteCluster connect(String address) {
    return new RemoteCluster(List.of(address), Dialling.PLAIN, PATIENCE, false, Scheduler.SYSTEM);
  }

  private static CompletableFuture<?> change(String address, PeerLinks links) {
    CallProto split = CallProto.newBuilder().setSplit(Protos.bytes(LARGE)).build();
    return CallEffect.CHANGES.call(links, address, split);
  }

  private static String addressOf(KvNode node) {
    return Objects.requireNonNull(node.members().get("n1")).address();
  }

  private static byte[] key(String text) {
    return text.getBytes(UTF_8);
  }
}
