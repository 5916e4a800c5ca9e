// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page about backups shows, done. */
class BackupGuideTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  private static boolean isRestorable(Path backups, Commit commit) {
    return BackupFolder.holdsBackups(backups)
        && BackupFolder.verify(backups).spans().stream()
            .anyMatch(span -> span.last() >= commit.timestamp());
  }

  @Test
  void aMomentComesBack() {
    Path backups = folder.resolve("backups");
    Instant between;
    try (KvNode node = KvNode.open(folder.resolve("old"))) {
      Commit good = node.kv().put(KEY, "good".getBytes(UTF_8));
      try (var _ = BackupGuide.keep(node, backups)) {
        await().atMost(Duration.ofSeconds(30)).until(() -> isRestorable(backups, good));
        between = Instant.now(); // the first backup is older: no earlier moment comes back
        await().until(() -> Instant.now().isAfter(between.plusMillis(5)));
        Commit bad = node.kv().put(KEY, "bad".getBytes(UTF_8));
        await().atMost(Duration.ofSeconds(30)).until(() -> isRestorable(backups, bad));
      }
    }
    assertThat(BackupGuide.prune(backups).isSound()).isTrue();
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode node =
        BackupGuide.restore(backups, between, folder.resolve("new"), address, address)) {
      assertThat(node.kv().get(KEY)).isEqualTo("good".getBytes(UTF_8));
    }
  }
}
