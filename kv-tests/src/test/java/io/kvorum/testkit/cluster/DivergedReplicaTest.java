// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.apply.RecentChecksums;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.ReplicaCheck;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that has applied one other entry than its group, with sound files. */
@Tag("slow")
@Timeout(400)
final class DivergedReplicaTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] KEY = "account".getBytes(UTF_8);
  private static final byte[] RIGHT = "right".getBytes(UTF_8);
  private static final String FINDING = "has applied other log entries than n1 and n2";

  @TempDir Path folder;

  /* Builds the store anew from the log, with another value in one entry. */
  private static void diverge(Path replica) throws IOException {
    Path log = DurableFiles.list(replica.resolve("raft")).get(0).resolve("current");
    DurableFiles.deleteTree(replica.resolve("store"));
    try (CheckpointableStore store =
            RocksMvccStore.open(replica.resolve("store"), StoreOptions.defaults());
        LogReplay replay = new LogReplay(store, MvccStore.LATEST)) {
      for (var stored : StoredLog.entries(log)) {
        LogReplay.Entry entry = LogReplay.Entry.of(stored);
        ByteString command = entry.command();
        String text = command == null ? "" : command.toString(ISO_8859_1);
        if (text.contains("right")) {
          ByteString other = ByteString.copyFrom(text.replace("right", "wrong"), ISO_8859_1);
          assertThat(replay.add(new LogReplay.Entry(entry.position(), other))).isTrue();
          break;
        }
        assertThat(replay.add(entry)).isTrue();
      }
      replay.finish();
    }
  }

  @Test
  void anIdleLeaderStopsAndStaysStoppedUntilItGetsACopy() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient)) {
      KvNode n1 = cluster.node("n1");
      await()
          .atMost(PATIENCE)
          .until(() ->
              n1.featureLevel() == FeatureLevel.NEWEST
                  && cluster.running().stream().allMatch(node -> node.ready().isYes()));
      n1.kv().put(KEY, RIGHT);
      cluster.awaitConverged();
      cluster.stop("n3");
      cluster.stop("n2");
      Path dir = cluster.directory("n3");
      diverge(dir);

      KvNode n3 = cluster.start("n3"); // one against one decides nothing
      assertThat(n3.kv().get(KEY)).asString(UTF_8).isEqualTo("wrong");
      n3.transferLeadership("n3", PATIENCE);
      cluster.start("n2");
      await().atMost(PATIENCE).until(() -> n3.failure().isPresent());
      assertThat(n3.live().isYes()).isFalse();
      assertThatThrownBy(() -> n3.kv().get(KEY))
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining(FINDING);
      assertThat(n1.kv().get(KEY)).isEqualTo(RIGHT);

      cluster.stop("n3");
      assertThatThrownBy(() -> cluster.start("n3"))
          .isInstanceOf(StoreCorruptException.class)
          .hasMessageContaining(FINDING);
      assertThatThrownBy(() -> Recovery.open(dir)).hasMessageContaining(FINDING);
      assertThat(ReplicaCheck.check(dir))
          .flatMap(part -> part.report().problems())
          .singleElement()
          .asString()
          .contains(FINDING);
      Files.delete(dir.resolve("DIVERGED"));
      Recovery.open(dir).close();

      Files.move(dir, folder.resolve("aside"));
      assertThat(cluster.start("n3").kv().get(KEY)).isEqualTo(RIGHT);
      assertThat(cluster.running()).allMatch(node -> node.failure().isEmpty());
    }
  }

  /* Also changes the entry in the log, so that the replica passes it on. */
  private static void divergeWithLog(Path replica) throws IOException {
    diverge(replica);
    Path log = DurableFiles.list(replica.resolve("raft")).get(0).resolve("current");
    for (var entry : StoredLog.entries(log)) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      entry.writeDelimitedTo(bytes);
      String record = bytes.toString(ISO_8859_1);
      if (record.contains("right")) {
        for (Path file : DurableFiles.list(log)) {
          String content = Files.readString(file, ISO_8859_1);
          Files.writeString(
              file,
              content.replace(withChecksum(record), withChecksum(record.replace("right", "wrong"))),
              ISO_8859_1);
        }
      }
    }
  }

  private static String withChecksum(String record) {
    CRC32C crc = new CRC32C();
    crc.update(record.getBytes(ISO_8859_1));
    return record
        + new String(
            ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array(), ISO_8859_1);
  }

  /** n2 gets the entry from the wrong leader: it was down before, and may have a new disk. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCopyOfTheWrongLeaderDecidesNothingEvenAfterRestarts(boolean hasNewDisk) throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient)) {
      awaitChecksums(cluster);
      cluster.stop("n2");
      cluster.node("n1").kv().put(KEY, RIGHT);
      cluster.awaitConverged();
      cluster.stop("n3");
      divergeWithLog(cluster.directory("n3"));
      KvNode wrong = cluster.start("n3");
      wrong.transferLeadership("n3", PATIENCE);
      awaitDifference(cluster, "n1 and n3");

      if (hasNewDisk) {
        Files.move(cluster.directory("n2"), folder.resolve("lost"));
      }
      assertThat(cluster.start("n2").kv().get(KEY)).asString(UTF_8).isEqualTo("wrong");
      awaitDifference(cluster, "n1 and n2; n1 and n3");
      cluster.restart("n2");
      cluster.restart("n1");
      awaitDifference(cluster, "n1 and n2; n1 and n3");
      assertThat(cluster.node("n1").kv().get(KEY)).isEqualTo(RIGHT);
    }
  }

  @Test
  void aCopyThatTheOthersHaveVerifiedDecides() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient)) {
      awaitChecksums(cluster);
      cluster.node("n1").kv().put(KEY, RIGHT);
      cluster.stop("n2");
      Path copy = cluster.directory("n2");
      Files.move(copy, folder.resolve("lost"));
      cluster.start("n2");
      await()
          .atMost(PATIENCE)
          .until(() -> ReplicaIdentity.read(copy).ownUpTo() == RecentChecksums.ALL);
      cluster.stop("n3");
      cluster.stop("n2");
      diverge(cluster.directory("n3"));
      KvNode n3 = cluster.start("n3");
      awaitDifference(cluster, "n1 and n3");

      cluster.start("n2");

      await().atMost(PATIENCE).until(() -> n3.failure().isPresent());
      assertThat(cluster.node("n1").cluster().diagnose().problems())
          .noneMatch(problem -> problem.contains("No majority can decide"));
    }
  }

  private static void awaitChecksums(LocalCluster cluster) {
    await()
        .atMost(PATIENCE)
        .until(() ->
            cluster.running().stream()
                .allMatch(
                    node -> node.featureLevel() == FeatureLevel.NEWEST && node.ready().isYes()));
  }

  /* For longer than a round, in which n1 would stop. */
  private static void awaitDifference(LocalCluster cluster, String pairs) {
    await()
        .atMost(PATIENCE)
        .during(Duration.ofSeconds(3))
        .untilAsserted(() -> {
          assertThat(cluster.running()).allMatch(node -> node.ready().isYes());
          assertThat(cluster.node("n1").cluster().diagnose().problems())
              .noneMatch(problem -> problem.contains("replace it"))
              .first()
              .asString()
              .contains("different log entries", pairs, "copy their data directories");
        });
  }

  private KvNode seeded(String id, int port, int seed) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, "127.0.0.1:" + port)
        .seeds("127.0.0.1:" + seed)
        .replicas(1)
        .requestTimeout(PATIENCE)
        .start();
  }

  @Test
  void aLearnerStopsAndTheOnlyVoterGoesOn() throws IOException {
    List<Integer> ports = FreePorts.choose(2);
    try (KvNode voter = seeded("n1", ports.get(0), ports.get(0))) {
      try (KvNode learner = seeded("n2", ports.get(1), ports.get(0))) {
        await()
            .atMost(PATIENCE)
            .until(() -> learner.ready().isYes() && learner.featureLevel() == FeatureLevel.NEWEST);
        voter.kv().put(KEY, RIGHT);
        assertThat(learner.kv().get(KEY)).isEqualTo(RIGHT);
      }
      diverge(folder.resolve("n2"));
      assertThatThrownBy(
              () -> { // it may stop during its start
                try (KvNode learner = seeded("n2", ports.get(1), ports.get(0))) {
                  await().atMost(PATIENCE).until(() -> learner.failure().isPresent());
                  learner.kv().put(KEY, RIGHT);
                }
              })
          .hasMessageContaining("has applied other log entries than n1");
      assertThat(voter.kv().get(KEY)).isEqualTo(RIGHT);
    }
  }

  @Test
  void aReplicaOfABusyFurtherGroupStopsAlone() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::patient)) {
      List<KvGroup> replicas =
          cluster.running().stream().map(node -> node.groups().add("a", cluster.group())).toList();
      KvGroup sound = replicas.get(0);
      await()
          .atMost(PATIENCE)
          .until(() ->
              sound.featureLevel() == FeatureLevel.NEWEST
                  && replicas.stream().allMatch(each -> each.ready().isYes()));
      sound.kv().put(KEY, RIGHT);
      assertThat(replicas.get(2).kv().get(KEY)).isEqualTo(RIGHT);
      cluster.stop("n3");
      Path dir = cluster.directory("n3").resolve("groups/a");
      diverge(dir);

      KvGroup diverged = cluster.start("n3").groups().get("a");
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            sound.kv().put(KEY, RIGHT);
            return diverged.failure().isPresent();
          });
      assertThat(diverged.failure().orElseThrow()).hasMessageContainingAll(FINDING, dir.toString());
      assertThat(cluster.node("n3").kv().get(KEY)).isNull();
      assertThat(cluster.restart("n3").groups().get("a").failure().orElseThrow())
          .hasMessageContaining(FINDING);

      cluster.stop("n3");
      Files.move(dir, folder.resolve("aside"));
      KvNode n3 = cluster.start("n3");
      await()
          .atMost(PATIENCE)
          .ignoreException(UnknownGroupException.class)
          .until(() -> n3.groups().get("a").ready().isYes());
      assertThat(replicas.subList(0, 2)).allMatch(each -> each.failure().isEmpty());
    }
  }
}
