// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.backup.ContinuousBackup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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
  void aDiagnosisNamesTheBackupsOfAFurtherGroup() throws IOException {
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      node.awaitLeader(PATIENCE);
      KvGroup group =
          node.groups().add("g", "n1=" + node.members().values().iterator().next().address());
      group.awaitLeader(PATIENCE);
      Path mount = Files.createFile(folder.resolve("mount"));
      try (ContinuousBackup kept = group.keepBackups(mount.resolve("backups"), EVERY)) {
        await().atMost(PATIENCE).until(() -> kept.problem().isPresent());
        assertThat(node.cluster().diagnose().problems())
            .anyMatch(problem -> problem.startsWith("The backups of group g fail on n1: "));
        assertThat(node.backupStatus()).isEmpty();
      }
    }
  }

  private static BackupStatus status(KvNode node) {
    return node.backupStatus().orElseThrow();
  }
}
