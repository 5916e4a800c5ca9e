// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tool;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.rpc.Refusal;
import io.kvorum.raft.internal.tls.Dialling;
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
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A program that is no replica reads, writes and backs up through one that runs. */
@Timeout(60)
class RemoteReplicaTest {

  private static final byte[] LARGE = key("large");

  private static final Duration PATIENCE = Duration.ofSeconds(50);

  @TempDir Path folder;

  @Test
  void aRunningReplicaIsReadWrittenAndBackedUp() {
    try (KvNode node = KvNode.open(folder.resolve("data"));
        RemoteReplica remote = new RemoteReplica(addressOf(node), Dialling.PLAIN)) {
      node.awaitLeader(Duration.ofSeconds(30));
      List<Mutation> puts = new ArrayList<>();
      for (int i = 1000; i < 1100; i++) {
        puts.add(Mutation.put(key("k" + i), new byte[50_000]));
      }
      Commit commit = remote.write(puts).join();
      assertThat(node.store().lastCommitTs()).isEqualTo(commit.timestamp());
      Commit unused = node.kv().putStream(LARGE, new ByteArrayInputStream(new byte[3_000_000]));
      assertThat(remote.get(key("k1000"))).hasSize(50_000);
      assertThat(remote.get(key("k"))).isNull();

      List<KeyValue> found = new ArrayList<>(); // more than a page
      remote.forEach(
          KeyRange.all(),
          true,
          (entry, expireAt) -> {
            unused(node.kv().delete(key("k1000"))); // is not seen: it is all of one moment
            return found.add(entry);
          });
      assertThat(found).hasSize(101).contains(KeyValue.large(LARGE, 3_000_000));
      assertThat(found.get(0).key()).isEqualTo(LARGE);
      found.clear();
      remote.forEach(KeyRange.prefix(key("k")), false, (entry, expireAt) -> !found.add(entry));
      assertThat(found).hasSize(1);

      Backup backup = remote.backup(folder.resolve("backups"));
      assertThat(backup.last().timestamp()).isEqualTo(node.store().lastCommitTs());
      assertThat(BackupFolder.check(backup.path()).isSound()).isTrue();
      assertThat(remote.status()).containsEntry("leader", "n1").containsEntry("failure", "none");
      assertThatThrownBy(() -> remote.part(4711, "store/CURRENT", 0))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("is not open");
    }
  }

  @Test
  void callsOfVersion02GetTheAnswersOfThatVersion() throws IOException {
    try (KvNode node = KvNode.open(folder.resolve("data"));
        PeerLinks links = PeerLinks.to(addressOf(node), Dialling.PLAIN, 1 << 20, PATIENCE)) {
      node.awaitLeader(Duration.ofSeconds(30));
      unused(node.kv().put(key("k"), key("v"), Duration.ofDays(1)));
      unused(node.kv().putStream(LARGE, new ByteArrayInputStream(new byte[3_000_000])));
      String at = addressOf(node);
      Function<Parts.Writer, ByteString> ask =
          call ->
              CallEffect.READS
                  .result(at, links.ask(at, new PeerRequest.Call(call.message())))
                  .join();

      Parts.Reader opened =
          new Parts.Reader(
              ask.apply(CallKind.ENTRIES.begin().flag(false).bytes(null).bytes(LARGE)));
      long number = opened.number();
      assertThat(opened.isAtEnd()).isTrue();
      assertThat(ask.apply(CallKind.NEXT.begin().number(number)))
          .isEqualTo(new Parts.Writer().bytes(key("k")).bytes(key("v")).number(-1).message());
      assertThatThrownBy(() -> ask.apply(CallKind.GET.begin().bytes(LARGE)))
          .hasMessageContaining("is a large one");
    }
  }

  @Test
  void anAddressWhereNobodyListensIsTold() {
    String address;
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      address = addressOf(node);
    }
    try (RemoteReplica remote = new RemoteReplica(address, Dialling.PLAIN)) {
      assertThatThrownBy(remote::status)
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining(address)
          .hasMessageEndingWith("refused");
      assertThatThrownBy(() -> remote.write(List.of(Mutation.delete(LARGE))).join())
          .as("a write that was never sent")
          .hasCauseInstanceOf(UnavailableException.class);
    }
  }

  @Test
  void aWriteWhoseAnswerIsLostHasAnUnknownOutcome() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        RemoteReplica remote =
            new RemoteReplica("127.0.0.1:" + server.getLocalPort(), Dialling.PLAIN)) {
      server.setSoTimeout(30_000);
      CompletableFuture<Commit> write = remote.write(List.of(Mutation.delete(LARGE)));
      try (Socket connection = server.accept()) {
        assertThat(connection.getInputStream().read()).isNotNegative();
      }
      assertThatThrownBy(write::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }
  }

  @Test
  void refusalsKeepTheirTypes() {
    Map.of(
            Refusal.OVERLOADED,
            OverloadedException.class,
            Refusal.DISK_FULL,
            DiskFullException.class,
            Refusal.UNAVAILABLE,
            UnavailableException.class,
            Refusal.STOPPED,
            StoreFailedException.class,
            Refusal.OUTCOME_UNKNOWN,
            OutcomeUnknownException.class)
        .forEach(
            (refusal, type) -> {
              CompletableFuture<PeerAnswer> answer =
                  CompletableFuture.completedFuture(new PeerAnswer.Refused(refusal, "why"));
              assertThatThrownBy(CallEffect.CHANGES.result("there", answer)::join)
                  .hasCauseInstanceOf(type);
            });
  }

  private static String addressOf(KvNode node) {
    return Objects.requireNonNull(node.members().get("n1")).address();
  }

  private static void unused(Commit commit) {
    assertThat(commit).isNotNull();
  }

  private static byte[] key(String text) {
    return text.getBytes(UTF_8);
  }
}
