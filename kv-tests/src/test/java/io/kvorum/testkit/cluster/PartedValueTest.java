// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.ReplicaCheck;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.rules.ShortTimeout;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.LocalCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The bytes of large values lie beside the log, on each replica, and find their way there. */
@Timeout(180)
@Tag("slow")
final class PartedValueTest {

  private static final int MIB = 1024 * 1024;
  private static final byte[] KEY = "large".getBytes(UTF_8);
  private static final GeneratedValue VALUE = new GeneratedValue(3, 9 * MIB + 1);
  private static final int PARTS = 3;

  @TempDir Path folder;

  @BeforeEach
  void bePatient() {
    Awaitility.setDefaultTimeout(Duration.ofSeconds(60));
  }

  /** The value is the first write, so it may come before the group's feature level. */
  @Test
  void theLogAndTheStoreHoldReferencesOnly() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      Commit commit = write(cluster);
      for (KvNode node : cluster.running()) {
        expect(node, commit);
        await().until(() -> parts(node.id()).size() == PARTS);
        ByteArrayOutputStream store = new ByteArrayOutputStream();
        try (MvccSnapshot snapshot = node.store().snapshot()) {
          snapshot.writeTo(store);
        }
        assertThat(store.size()).isLessThan(100_000);
        assertThat(node.logBacklog().keptEntries()).isLessThan(100);
      }
    }
    for (String id : List.of("n1", "n2", "n3")) {
      for (ReplicaCheck.Part part : ReplicaCheck.check(folder.resolve(id))) {
        assertThat(part.report().problems()).isEmpty();
      }
    }
  }

  @Test
  void aReplicaThatWasAwayGetsTheBytes() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      awaitLevel(cluster);
      String away = cluster.awaitFollower().id();
      cluster.stop(away);
      Commit commit = write(cluster);
      assertThat(parts(away)).isEmpty();
      KvNode back = cluster.start(away);
      expect(back, commit); // from the others, if need be
      await().until(() -> parts(away).size() == PARTS);
    }
  }

  @Test
  void whatIsMissingOrDamagedIsReadFromTheOthersAndMended() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      Commit commit = write(cluster);
      await()
          .until(() -> parts("n1").size() + parts("n2").size() + parts("n3").size() == 3 * PARTS);
      Files.delete(parts("n1").get(0));
      Path damaged = parts("n1").get(0);
      Files.write(damaged, new byte[(int) Files.size(damaged)]);
      Files.write(parts("n2").get(1), new byte[7]);
      for (KvNode node : cluster.running()) {
        expect(node, commit);
      }
    }
    for (String id : List.of("n1", "n2", "n3")) {
      for (ReplicaCheck.Part part : ReplicaCheck.check(folder.resolve(id))) {
        assertThat(part.report().problems()).isEmpty();
      }
    }
  }

  /** Two replicas hold the value, one of them loses its disk and comes back, then the other. */
  @Test
  void aReplicaWithANewDirectoryTakesPartWhenItHasTheBytes() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      Commit commit = write(cluster);
      for (String lost : List.of("n1", "n2", "n3")) {
        cluster.awaitConverged();
        cluster.stop(lost);
        delete(folder.resolve(lost));
        expect(cluster.start(lost), commit);
        await().until(() -> parts(lost).size() == PARTS);
      }
    }
  }

  /** One of the others has no room for it yet. */
  @Test
  void aMemberIsNotRemovedBeforeAMajorityOfTheOthersHoldsItsValues() {
    AtomicLong reserve = new AtomicLong(0);
    try (LocalCluster cluster =
        LocalCluster.start(folder, 3, builder -> builder.diskReserve(reserve.get()))) {
      awaitLevel(cluster);
      String full = cluster.awaitFollower().id();
      cluster.stop(full);
      Commit commit = write(cluster);
      reserve.set(Long.MAX_VALUE / 2);
      KvNode back = cluster.start(full);
      expect(back, commit); // from the others
      KvNode leader = cluster.awaitLeader();
      String leaving =
          leader.members().keySet().stream()
              .filter(id -> !id.equals(full) && !id.equals(leader.id()))
              .findFirst()
              .orElseThrow();
      assertThat(ShortTimeout.failure(timeout -> leader.removeMember(leaving, timeout), "3 parts"))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining(full + "=")
          .hasMessageContaining("3 parts of large values are still to be fetched");
      cluster.stop(full);
      reserve.set(0);
      assertThat(cluster.start(full).members()).containsKey(leaving);
      cluster.awaitLeader().removeMember(leaving, Duration.ofSeconds(60));
      assertThat(parts(full)).hasSize(PARTS);
    }
  }

  /**
   * Nodes without a replica of the group send the bytes to one that has it, and read them there.
   */
  @Test
  void aGroupOnOtherNodesTakesReferences() {
    try (LocalCluster cluster =
        LocalCluster.start(
            folder, 3, builder -> builder.uploadTimeToLive(Duration.ofSeconds(10)))) {
      KvNode home = cluster.node("n1");
      String member = "n1=" + home.members().get("n1").address();
      var _ = home.groups().add("a", member).awaitLeader(Duration.ofSeconds(60));
      cluster.awaitLeader().groups().route(Routes.all("a"));
      ReplicatedKv writer = sharded(cluster.node("n2"));
      Commit commit = writer.putStream(KEY, VALUE.stream());
      expect(sharded(cluster.node("n3")), commit);
      assertThat(parts("n1")).hasSize(PARTS);
      assertThat(parts("n3")).isEmpty();
      assertThat(home.groups().get("a").statistics().disk().log()).isLessThan(MIB);
      await().until(() -> parts("n2").isEmpty());
    }
  }

  private static ReplicatedKv sharded(KvNode node) {
    return node.groups().sharded().withTimeout(Duration.ofSeconds(60));
  }

  @Test
  void backupsHoldTheBytes() throws IOException {
    Path backups = folder.resolve("backups");
    Path file = folder.resolve("file");
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      Commit commit = write(cluster);
      KvNode node = cluster.awaitLeader();
      assertThat(node.backup(backups).last().timestamp())
          .isGreaterThanOrEqualTo(commit.timestamp());
      try (OutputStream out = Files.newOutputStream(file)) {
        BackupStreams.write(node, out);
      }
    }
    expectIn(backups);
    expectIn(file);
  }

  /** The backup of everything is older than the value. */
  @Test
  void commitsThatAreKeptHoldTheBytes() {
    Path backups = folder.resolve("backups");
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("old"), 1)) {
      try (LogArchiver kept =
          Archivers.ofFirstGroup(cluster.awaitLeader(), backups, Duration.ofDays(1))) {
        await().until(() -> !BackupFolder.list(backups).isEmpty());
        Commit commit = write(cluster);
        await().until(() -> kept.reached().index() >= commit.position().index());
      }
    }
    assertThat(BackupFolder.list(backups)).hasSize(1);
    expectIn(backups);
  }

  private void expectIn(Path backup) {
    Path dir = folder.resolve("new " + backup.getFileName());
    KvNode.Builder builder = KvNode.builder().dataDir(dir).cluster("new");
    Commit last = builder.restore(backup);
    try (KvNode node = builder.start()) {
      expect(node, last);
    }
  }

  /** The level rises only while all members run. Below it, values go through the log. */
  private static void awaitLevel(LocalCluster cluster) {
    ReplicatedKv kv = cluster.awaitKv().withTimeout(Duration.ofSeconds(60));
    // A time to live came with the same feature level, so this waits for it.
    var _ = kv.put("level".getBytes(UTF_8), KEY, Duration.ofHours(1));
  }

  private static Commit write(LocalCluster cluster) {
    ReplicatedKv kv = cluster.awaitKv().withTimeout(Duration.ofSeconds(60));
    return kv.putStream(KEY, VALUE.stream());
  }

  private static void expect(KvNode node, Commit commit) {
    expect(node.kv().withTimeout(Duration.ofSeconds(60)), commit);
  }

  private static void expect(ReplicatedKv kv, Commit commit) {
    try (LargeValue value = kv.openStream(KEY, ReadOptions.atLeast(commit.timestamp()))) {
      assertThat(value).isNotNull();
      VALUE.check(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<Path> parts(String id) {
    Path parts = folder.resolve(id).resolve("parts");
    if (!Files.isDirectory(parts)) {
      return List.of();
    }
    try (var files = Files.list(parts)) {
      return files.filter(file -> !file.toString().endsWith(".tmp")).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path directory) {
    try {
      DurableFiles.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
