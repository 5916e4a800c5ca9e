// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.api.MvccStore.LATEST;
import static io.kvorum.testkit.backup.Folders.PATIENCE;
import static io.kvorum.testkit.backup.Folders.SELDOM;
import static io.kvorum.testkit.backup.Folders.keep;
import static io.kvorum.testkit.backup.Folders.put;
import static io.kvorum.testkit.backup.Folders.restored;
import static io.kvorum.testkit.backup.Folders.start;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreLockedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A backup holds every group and every acknowledged write, or says what it lacks. */
@Tag("slow")
@Timeout(300)
class WholeBackupTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  private Path backups() {
    return folder.resolve("backups");
  }

  private LocalCluster cluster(int size) {
    LocalCluster cluster =
        LocalCluster.start(
            folder.resolve("nodes"), size, node -> node.requestTimeout(Duration.ofSeconds(5)));
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.running().stream().allMatch(node -> node.ready().isYes()));
    return cluster;
  }

  private static KvGroup add(LocalCluster cluster, String group, String node) {
    KvGroup added = cluster.node(node).groups().add(group, node + "=" + cluster.address(node));
    var _ = added.awaitLeader(PATIENCE);
    return added;
  }

  private BackupKeeper keeper(KvNode node) {
    BackupKeeper keeper = (BackupKeeper) node.keepClusterBackups(backups(), SELDOM);
    await().atMost(PATIENCE).until(keeper::hasBegun);
    return keeper;
  }

  private void awaitRestorable(Commit commit) {
    await()
        .atMost(PATIENCE)
        .until(() ->
            BackupFolder.verify(backups()).spans().stream()
                .anyMatch(span -> span.last() >= commit.timestamp()));
  }

  private KvNode restoredNode(Path source) {
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder.resolve("restored")).requestTimeout(PATIENCE);
    builder.restore(source);
    return builder.start();
  }

  @Test
  @Tag("gate")
  void aFollowerBacksUpAllAcknowledgedWritesOrNothing() throws IOException {
    Path saved = folder.resolve("saved");
    try (LocalCluster cluster = cluster(3)) {
      cluster.node("n1").transferLeadership("n1", PATIENCE);
      KvNode leader = cluster.node("n1");
      for (int i = 0; i < 5; i++) {
        Commit last = put(leader, "order " + i);
        assertThat(cluster.node("n3").backup(backups()).last().timestamp())
            .isGreaterThanOrEqualTo(last.timestamp());
      }
      cluster.stop("n3");
      put(leader, "unseen");
      cluster.stop("n1");
      cluster.stop("n2");
      KvNode survivor = cluster.start("n3");

      assertThatThrownBy(() -> survivor.backup(saved))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContainingAll("group (first)", "backupWithoutMajority");
      assertThat(saved).doesNotExist();
      assertThatThrownBy(() -> survivor.backupWithoutMajority(backups()))
          .isInstanceOf(InvalidArgumentException.class);
      assertThat(survivor.backupWithoutMajority(saved).lostKeys()).isEmpty();
    }
    assertThat(BackupFolder.verify(backups()).problems()).isEmpty();
    assertThat(BackupFolder.verify(saved).problems())
        .singleElement()
        .asString()
        .contains("without a majority");
    assertThat(restored(saved, LATEST)).isEqualTo("order 4");
  }

  @Test
  @Tag("gate")
  void aLostGroupWithoutRoutesHoldsBackOnlyItself() throws IOException {
    Commit middle;
    try (LocalCluster cluster = cluster(3)) {
      KvNode node = cluster.node("n1");
      node.transferLeadership("n1", PATIENCE);
      add(cluster, "side", "n3").kv().put(KEY, KEY);
      try (BackupKeeper keeper = keeper(node)) {
        assertThat(BackupFolder.verify(backups()).problems()).isEmpty();
        cluster.stop("n3");
        middle = put(node, "middle");
        awaitRestorable(put(node, "last"));
        await().atMost(PATIENCE).until(() -> !BackupFolder.verify(backups()).isSound());
        assertThat(keeper.problem().orElseThrow()).hasMessageContaining("group side");
        assertThatThrownBy(() -> node.backup(folder.resolve("single")))
            .isInstanceOf(UnavailableException.class)
            .hasMessageContaining("group side");
      }
    }
    assertThat(BackupFolder.verify(backups()).problems())
        .singleElement()
        .asString()
        .startsWith("group side is behind");
    assertThat(restored(backups(), middle.timestamp())).isEqualTo("middle");
    assertThat(restored(backups(), LATEST)).isEqualTo("last");
    try (KvNode node = restoredNode(backups())) {
      assertThat(node.groups().get("side").kv().get(KEY)).isEqualTo(KEY);
    }
  }

  @Test
  void aGroupIsMissedThoughOnlyItsStoppedNodeHasSeenIt() {
    try (LocalCluster cluster = cluster(3)) {
      cluster.node("n1").transferLeadership("n1", PATIENCE);
      add(cluster, "side", "n3").kv().put(KEY, KEY);
      cluster.stop("n3");
      KvNode node = cluster.restart("n2");
      await().atMost(PATIENCE).until(() -> node.ready().isYes());

      assertThatThrownBy(() -> node.backup(backups()))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("group side");
      try (BackupKeeper _ = keeper(node)) {
        assertThat(BackupFolder.verify(backups()).problems())
            .singleElement()
            .asString()
            .startsWith("group side is behind");
      }

      KvNode host = cluster.start("n3");
      await().atMost(PATIENCE).until(() -> host.ready().isYes());
      host.groups().remove("side", true);
      cluster.stop("n3");
      assertThat(BackupFolder.verify(node.backup(folder.resolve("single")).path()).problems())
          .isEmpty();
    }
  }

  @Test
  void aKeeperGoesOnWhileItsOwnReplicaOfAGroupHasNoMajority() {
    try (LocalCluster cluster = cluster(3)) {
      KvNode node = cluster.node("n1");
      node.transferLeadership("n1", PATIENCE);
      String members = "n1=" + cluster.address("n1") + ",n3=" + cluster.address("n3");
      var _ = cluster.node("n3").groups().add("side", members);
      node.groups().add("side", members).kv().withTimeout(PATIENCE).put(KEY, KEY);
      node.backup(backups());
      cluster.stop("n3");
      await().atMost(PATIENCE).until(() -> !node.ready().isYes());

      try (BackupKeeper keeper = keeper(node)) {
        awaitRestorable(put(node, "without the group"));
        assertThat(BackupFolder.verify(backups()).problems())
            .singleElement()
            .asString()
            .startsWith("group side is behind");

        var _ = cluster.start("n3");
        await().atMost(PATIENCE).until(() -> keeper.problem().isEmpty());
        assertThat(BackupFolder.verify(backups()).problems()).isEmpty();
      }
    }
  }

  @Test
  void aLostGroupWithRoutesIsNamedAndTheOthersGoOn() {
    try (LocalCluster cluster = cluster(3)) {
      KvNode node = cluster.node("n1");
      node.transferLeadership("n1", PATIENCE);
      var _ = add(cluster, "routed", "n3");
      KvGroup side = add(cluster, "side", "n1");
      node.groups().route(Routes.all("routed"));
      try (BackupKeeper _ = keeper(node)) {
        cluster.stop("n3");
        side.kv().put(KEY, KEY);
      }
    }
    assertThat(BackupFolder.verify(backups()).problems())
        .singleElement()
        .asString()
        .startsWith("group routed is behind");
    try (KvNode node = restoredNode(backups())) {
      assertThat(node.groups().get("side").kv().get(KEY)).isEqualTo(KEY);
    }
  }

  /** As after a crash of the keeper, between a move and the next restore point. */
  @Test
  @Tag("gate")
  void theFirstGroupIsNotRestoredAloneOnceKeysHaveLeftIt() throws IOException {
    Commit alone;
    try (LocalCluster cluster = cluster(1)) {
      KvNode node = cluster.node("n1");
      keeper(node).close();
      try (LogArchiver _ = keep(node, backups().resolve("first"))) {
        alone = put(node, "alone");
        var _ = add(cluster, "b", "n1");
        node.groups().route(Routes.all(KvGroups.FIRST));
        node.groups().move(KeyRange.all(), "b", PATIENCE);
        put(node, "moved");
      }
    }
    BackupReport report = BackupFolder.verify(backups());
    assertThat(report.problems()).isEmpty();
    long end = report.spans().getLast().last();
    assertThat(end).isGreaterThanOrEqualTo(alone.timestamp());
    assertThat(restored(backups(), end)).isEqualTo("alone");
    try (KvNode node = restoredNode(backups())) {
      assertThat(node.groups().all()).isEmpty();
      assertThat(node.kv().get("number".getBytes(UTF_8))).asString(UTF_8).isEqualTo("alone");
    }
  }

  @Test
  @Tag("gate")
  void aGroupThatGotKeysAfterTheRestorePointIsRestoredWithoutThem() {
    byte[] other = "other".getBytes(UTF_8);
    Commit moved;
    try (LocalCluster cluster = cluster(1)) {
      KvNode node = cluster.node("n1");
      var _ = add(cluster, "b", "n1");
      node.kv().put(KEY, KEY);
      try (BackupKeeper _ = keeper(node)) {
        node.groups().route(Routes.all(KvGroups.FIRST));
        node.groups().move(KeyRange.all(), "b", PATIENCE);
        moved = node.kv().put(other, other);
        node.kv().put(KEY, other);
      }
    }
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder.resolve("restored")).requestTimeout(PATIENCE);
    Commit named = builder.restore(backups(), moved.timestamp());
    assertThat(named.timestamp()).isLessThan(moved.timestamp());
    try (KvNode node = start(builder)) {
      assertThat(node.groups().get("b").kv().get(other)).isNull();
      assertThat(node.kv().get(other)).isNull();
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(KeyRange.all(), "b", PATIENCE);
      assertThat(node.kv().get(KEY)).isEqualTo(KEY);
      assertThat(node.kv().get(other)).isNull();
    }
  }

  @Test
  @Tag("gate")
  void aFolderOfTheOldLayoutGoesOnWithoutAGap() throws IOException {
    try (KvNode node = start(KvNode.builder().dataDir(folder.resolve("data")))) {
      Commit old;
      try (LogArchiver _ = keep(node, backups())) {
        old = put(node, "old");
      }
      Commit between = put(node, "between the keepers");
      put(node, "in the new backup");
      Commit last;
      try (BackupKeeper _ = keeper(node)) {
        last = put(node, "last");
      }

      BackupReport report = BackupFolder.verify(backups());
      assertThat(report.problems()).isEmpty();
      assertThat(report.spans())
          .singleElement()
          .matches(span -> span.first() <= old.timestamp() && last.timestamp() <= span.last());
      assertThat(restored(backups(), between.timestamp())).isEqualTo("between the keepers");
      assertThat(BackupFolder.prune(backups(), 1, Duration.ZERO)).hasSize(1);
      assertThat(backups().resolve("log")).doesNotExist();
      assertThat(restored(backups(), LATEST)).isEqualTo("last");
    }
  }

  @Test
  void aSingleBackupLeavesTheOldLayoutToItsRunningKeeper() {
    try (KvNode node = start(KvNode.builder().dataDir(folder.resolve("data")))) {
      try (LogArchiver _ = keep(node, backups())) {
        assertThatThrownBy(() -> node.backup(backups())).isInstanceOf(StoreLockedException.class);
      }
      assertThat(node.backup(backups()).path()).hasParent(backups().resolve("first"));
    }
  }
}
