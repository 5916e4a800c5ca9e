// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.observe.Diagnosis;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a node tells about its continuous backups. */
@Timeout(300)
@Tag("slow")
class BackupStatusTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration EVERY = Duration.ofHours(3);

  @TempDir Path folder;

  @Test
  void aRestartWhileTheFolderIsAwayDoesNotResetTheAge() throws IOException {
    Path mount = folder.resolve("mount");
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      assertThat(node.backupStatus()).isEmpty();
      ClusterBackup kept = node.keepClusterBackups(mount.resolve("backups"), EVERY);
      await().atMost(PATIENCE).until(() -> status(node).fullBackupAge().isPresent());
      assertThat(status(node).isKeeper()).isTrue();
      assertThat(status(node).problem()).isEmpty();
      assertThat(status(node).fullBackupInterval()).isEqualTo(EVERY);
      kept.close();
      assertThat(node.backupStatus()).isEmpty();
    }
    Instant stopped = Instant.now();
    Files.move(mount, folder.resolve("away"));
    Files.createFile(mount);

    try (KvNode node = KvNode.open(folder.resolve("data"));
        ClusterBackup kept = node.keepClusterBackups(mount.resolve("backups"), EVERY)) {
      Instant asked = Instant.now();
      assertThat(asked.minus(node.backupAge().orElseThrow())).isBefore(stopped);
      await().atMost(PATIENCE).until(() -> status(node).problem().isPresent());
      assertThat(status(node).isKeeper()).isFalse();
      assertThat(status(node).fullBackupAge()).isEmpty();
    }
  }

  @Test
  void noAgeIsClaimedWithoutABackup() throws IOException {
    Path mount = Files.createFile(folder.resolve("mount"));
    try (KvNode node = KvNode.open(folder.resolve("data"));
        ClusterBackup kept = node.keepClusterBackups(mount.resolve("backups"), EVERY)) {
      await().atMost(PATIENCE).until(() -> kept.problem().isPresent());
      Diagnosis found = node.cluster().diagnose();
      assertThat(found.facts())
          .containsEntry("backup_age", "unknown")
          .doesNotContainKey("backup_newest");
      assertThat(found.problems()).anyMatch(text -> text.contains("No backup has been written"));
      assertThat(node.backupAge()).as("the metric").isPresent();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs links")
  void oneNodeKeepsAFolderThatWasReplaced() throws IOException {
    Path backups = folder.resolve("backups");
    Files.createSymbolicLink(backups, Files.createDirectory(folder.resolve("old")));
    try (LocalCluster cluster = LocalCluster.start(folder.resolve("nodes"), 3)) {
      KvNode node = cluster.awaitLeader();
      cluster.running().forEach(each -> each.keepClusterBackups(backups, EVERY));
      String oldest = await().atMost(PATIENCE).until(() -> oldest(node), time -> !time.isEmpty());
      node.kv().put(new byte[] {1}, new byte[] {1});

      Path link = folder.resolve("link");
      Files.createSymbolicLink(link, Files.createDirectory(folder.resolve("new")));
      Files.move(link, backups, StandardCopyOption.ATOMIC_MOVE);

      await().atMost(PATIENCE).until(() -> oldest(node).compareTo(oldest) > 0);
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> {
            Diagnosis found = node.cluster().diagnose();
            assertThat(found.facts().get("backup_keeper")).matches("n\\d");
            assertThat(found.problems()).noneMatch(text -> text.contains("Backups"));
          });

      String keeper = node.cluster().diagnose().facts().get("backup_keeper");
      cluster.ids().stream().filter(id -> !id.equals(other(keeper))).forEach(cluster::stop);
      assertThat(cluster.node(other(keeper)).cluster().diagnose().facts().get("backup_keeper"))
          .isIn("unknown", other(keeper));
    }
  }

  @Test
  void theOldestBackupFollowsAPruningByHand() {
    Path backups = folder.resolve("backups");
    try (KvNode node = KvNode.open(folder.resolve("data"));
        ClusterBackup kept = node.keepClusterBackups(backups, EVERY)) {
      String oldest = await().atMost(PATIENCE).until(() -> oldest(node), time -> !time.isEmpty());
      node.kv().put(new byte[] {1}, new byte[] {1});
      node.backup(backups);
      assertThat(BackupFolder.prune(backups, 1, Duration.ZERO)).isNotEmpty();

      await().atMost(PATIENCE).until(() -> oldest(node).compareTo(oldest) > 0);
    }
  }

  private static String other(@Nullable String node) {
    return "n1".equals(node) ? "n2" : "n1";
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs links")
  void anEmptyFolderRestoresNothing() throws IOException {
    Path backups = folder.resolve("backups");
    Files.createSymbolicLink(backups, Files.createDirectory(folder.resolve("old")));
    try (KvNode node = KvNode.open(folder.resolve("data"));
        ClusterBackup kept = node.keepClusterBackups(backups, EVERY)) {
      await().atMost(PATIENCE).until(() -> !oldest(node).isEmpty());
      Path empty = Files.createDirectory(folder.resolve("new"));
      Files.createFile(empty.resolve("keeper")); // nobody can become its keeper
      Files.delete(backups);
      Files.createSymbolicLink(backups, empty);

      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(node.cluster().diagnose().facts())
                  .containsEntry("backup_age", "unknown")
                  .doesNotContainKeys("backup_oldest", "backup_newest", "backup_full"));
    }
  }

  private static String oldest(KvNode node) {
    return node.cluster().diagnose().facts().getOrDefault("backup_oldest", "");
  }

  private static BackupStatus status(KvNode node) {
    return node.backupStatus().orElseThrow();
  }
}
