// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A repeated download that deletes nothing keeps the marks of backups that have since finished. */
@Timeout(300)
class SyncedBucketTest {

  @Test
  void aStaleMarkNeitherHidesNorDeletesABackup(@TempDir Path dir) throws IOException {
    Path folder = dir.resolve("download");
    Path backup;
    try (KvNode node = KvNode.open(dir.resolve("node"))) {
      node.kv().withTimeout(Duration.ofMinutes(1)).put(new byte[] {1}, new byte[] {1});
      node.backup(folder);
      node.kv().withTimeout(Duration.ofMinutes(1)).put(new byte[] {1}, new byte[] {2});
      backup = node.backup(folder).path();
    }
    Files.createFile(backup.resolveSibling("unfinished-" + backup.getFileName()));

    var listed = BackupFolder.list(folder);
    assertThat(BackupFolder.prune(folder, 2, Duration.ZERO)).isEmpty();
    assertThat(backup).exists();
    assertThat(listed).hasSize(2);
    assertThat(BackupFolder.verify(folder).problems()).isEmpty();
  }
}
