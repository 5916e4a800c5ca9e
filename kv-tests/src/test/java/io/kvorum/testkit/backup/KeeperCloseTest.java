// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.testkit.backup.Folders.PATIENCE;
import static io.kvorum.testkit.backup.Folders.SELDOM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class KeeperCloseTest {

  @Test
  void aKeeperThatClosesWaitsForItsPruning(@TempDir Path dir) throws IOException {
    Path backups = dir.resolve("backups");
    try (KvNode node = Folders.start(KvNode.builder().dataDir(dir.resolve("data")))) {
      var _ = Folders.put(node, "old");
      var _ = node.backup(backups);
      var _ = Folders.put(node, "new");
      Path first = backups.resolve("first");
      Folders.keep(node, first).close();

      CompletableFuture<Boolean> prunesAfterClose;
      try (BackupStorage.Lock holdsPruningUp = BackupStorage.of(backups).lock(first)) {
        ClusterBackup keeper = node.keepClusterBackups(backups, SELDOM, 1, Duration.ZERO);
        await().atMost(PATIENCE).until(KeeperCloseTest::isPruning);
        prunesAfterClose =
            CompletableFuture.supplyAsync(() -> {
              keeper.close();
              return isPruning();
            });
        await().atMost(PATIENCE).until(() -> !keeper.isKeeper());
      }
      assertThat(prunesAfterClose).succeedsWithin(PATIENCE).isEqualTo(false);
    }
  }

  private static boolean isPruning() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Stream::of)
        .anyMatch(frame ->
            frame.getClassName().endsWith(".BackupKeeper")
                && frame.getMethodName().equals("prune"));
  }
}
