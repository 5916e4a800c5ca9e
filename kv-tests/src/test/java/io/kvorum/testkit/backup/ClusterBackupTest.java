// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.testkit.backup.Folders.PATIENCE;
import static io.kvorum.testkit.backup.Folders.SELDOM;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which store may keep its backups in a folder, and which groups those backups hold. */
@Tag("slow")
@Timeout(300)
class ClusterBackupTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private final List<String> addresses =
      FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();

  @Test
  void anEmptyNodeIsRefusedBesideItsBackupsAtEveryStart() {
    assertThat(List.of(nextOrder("disk"), nextOrder("disk"))).containsExactly(1L, 2L);

    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> nextOrder("lost"))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContainingAll("kv restore", "kv backups assign");
    }

    in("restored").restore(backups());
    assertThat(List.of(nextOrder("restored"), nextOrder("restored"))).containsExactly(3L, 4L);
  }

  @Test
  void anOriginalIsRefusedUntilItsFolderIsAssignedBack() {
    assertThat(nextOrder("original")).isOne();
    in("copy").restore(backups());
    assertThat(nextOrder("copy")).isEqualTo(2);

    assertThatThrownBy(() -> nextOrder("original"))
        .hasMessageContainingAll("kv restore", "kv backups assign " + backups())
        .satisfies(e -> {
          String history = String.valueOf(e.getMessage()).replaceAll(".* ", "");
          BackupFolder.assign(backups(), UUID.fromString(history));
        });
    assertThat(nextOrder("original")).isEqualTo(2);
  }

  @Test
  void aMemberOnANewDiskIsNotTakenForAnotherStore() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("nodes"), 3)) {
      cluster.awaitKv().put(KEY, KEY);
      var _ = cluster.node("n1").keepClusterBackups(backups(), SELDOM);
      eventually(
          () -> BackupFolder.holdsBackups(backups()) && !BackupFolder.list(backups()).isEmpty());
      cluster.stop("n3");
      Files.move(cluster.directory("n3"), folder.resolve("lost"));

      assertThat(cluster.start("n3").keepClusterBackups(backups(), SELDOM).problem()).isEmpty();
    }
  }

  @Test
  void aPlacedGroupWithoutRoutesIsRestoredAndGetsItsReplicasAgain() {
    try (KvNode node = seed("old", 0).seeds(addresses.get(0)).replicas(1).start()) {
      node.cluster().createGroup("invoices", PATIENCE);
      var _ = node.keepClusterBackups(backups(), SELDOM);
      eventually(() -> Files.exists(backups().resolve("NEWEST")));
      node.kv().put(KEY, bytes("paid"));
      node.groups().get("invoices").kv().put(KEY, bytes("sent"));
    }
    assertThat(BackupFolder.verify(backups()).warnings()).isEmpty();

    seed("new", 0).restore(backups());
    try (KvNode restored = seed("new", 0).start();
        KvNode second = seed("second", 1).start()) {
      assertThat(restored.kv().get(KEY)).isEqualTo(bytes("paid"));
      eventually(() -> second.groups().all().containsKey("invoices"));
      assertThat(second.groups().get("invoices").kv().get(KEY)).isEqualTo(bytes("sent"));
    }
  }

  @Test
  void aGroupOfAnotherNodeIsHeldAndNeverDropsOutWhileThatNodeIsSilent() throws IOException {
    try (LocalCluster cluster =
        LocalCluster.start(
            folder.resolve("nodes"), 3, node -> node.requestTimeout(Duration.ofSeconds(5)))) {
      cluster.awaitLeader();
      KvNode keeper = cluster.node("n1");
      cluster.node("n3").groups().add("far", "n3=" + cluster.address("n3")).kv().put(KEY, KEY);
      try (ClusterBackup kept = keeper.keepClusterBackups(backups(), SELDOM)) {
        eventually(() -> Files.exists(backups().resolve("NEWEST")) && kept.problem().isEmpty());
      }

      cluster.stop("n3");
      cluster.awaitLeader();
      assertThatThrownBy(() -> keeper.backup(backups()))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("group far");
    }
    in("restored").restore(backups());
    try (KvNode restored = Folders.start(in("restored"))) {
      assertThat(restored.groups().get("far").kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void aGroupThatWaitsForAMemberHoldsUpNoRestorePointAndIsHeldOnceItBegins() {
    String members = "kv-0=" + addresses.get(0) + ",kv-1=" + addresses.get(1);
    try (KvNode keeper = in("n0").peer("kv-0").group(members).start();
        KvNode other = in("n1").peer("kv-1").group(members).start()) {
      keeper.kv().withTimeout(PATIENCE).put(KEY, KEY);
      KvGroup own = keeper.groups().add("own", members);
      var _ = other.groups().add("far", members);
      try (ClusterBackup kept = keeper.keepClusterBackups(backups(), SELDOM)) {
        eventually(() -> Files.exists(backups().resolve("NEWEST")));
        assertThat(kept.problem()).isEmpty();
      }
      assertThat(backups().resolve("groups")).doesNotExist();

      var _ = other.groups().add("own", members);
      own.kv().withTimeout(PATIENCE).put(KEY, KEY);
      assertThat(keeper.backup(backups())).isNotNull();
    }
    in("restored").restore(backups());
    try (KvNode restored = Folders.start(in("restored"))) {
      assertThat(restored.groups().all()).containsOnlyKeys("own");
      assertThat(restored.groups().get("own").kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void theBackupsGoOnWhenTheLastGroupIsRemoved() throws IOException {
    KvNode.Builder settings = seed("node", 0).seeds(addresses.get(0)).replicas(1);
    try (KvNode node = settings.start()) {
      node.groups().add("scratch", "n0=" + addresses.get(0)).kv().put(KEY, KEY);
      node.backup(backups());
      node.groups().remove("scratch", true);
    }
    String before = Files.readString(backups().resolve("NEWEST"));
    try (KvNode node = settings.start()) {
      node.kv().put(KEY, KEY);
      var _ = node.keepClusterBackups(backups(), SELDOM);
      eventually(() -> !Files.readString(backups().resolve("NEWEST")).equals(before));
    }
    in("restored").restore(backups());
    try (KvNode restored = Folders.start(in("restored"))) {
      assertThat(restored.kv().get(KEY)).isEqualTo(KEY);
      assertThat(restored.groups().all()).isEmpty();
    }
  }

  /** One run of a service that keeps backups. */
  private long nextOrder(String disk) {
    try (KvNode node = in(disk).start();
        ClusterBackup kept = node.keepClusterBackups(backups(), SELDOM)) {
      long order = node.kv().counter("order-id").increment();
      long committed = node.kv().readTimestamp();
      eventually(() ->
          kept.isKeeper()
              && BackupFolder.verify(backups()).spans().stream()
                  .anyMatch(span -> span.last() >= committed));
      return order;
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(PATIENCE).ignoreExceptions().until(condition);
  }

  private KvNode.Builder in(String name) {
    return KvNode.builder().dataDir(folder.resolve(name)).requestTimeout(PATIENCE);
  }

  private KvNode.Builder seed(String name, int i) {
    return in(name).peer("n" + i, addresses.get(i)).seeds(String.join(",", addresses)).replicas(2);
  }

  private Path backups() {
    return folder.resolve("backups");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
