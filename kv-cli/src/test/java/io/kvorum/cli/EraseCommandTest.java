// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvSnapshot;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
final class EraseCommandTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path dir;

  @Test
  void it_asks_erases_and_tells_which_prune_completes_the_erasure() {
    String address = "127.0.0.1:" + FreePorts.choose(1).getFirst();
    String at = "--at=" + address;
    Path backups = dir.resolve("backups");
    try (KvNode node =
            KvNode.builder()
                .dataDir(dir.resolve("node"))
                .peer("n1", address)
                .holdFeatureLevel(5)
                .start();
        AuditLines audit = new AuditLines()) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() == 5);
      node.kv().put(new byte[1], new byte[1]);
      node.backup(backups);
      node.kv().delete(new byte[1]);
      assertThat(Run.of("erase", at, "--yes").err()).contains("level");
      node.cluster().raiseFeatureLevel(6, PATIENCE);

      Run declined = Run.answering("no\n", () -> {}, "erase", at);
      assertThat(declined.code()).isOne();
      assertThat(declined.out()).contains("Reads of the past and kv undo");
      try (KvSnapshot _ = node.kv().snapshot()) {
        Run refused = Run.of("erase", at, "--yes");
        assertThat(refused.code()).isOne();
        assertThat(refused.err())
            .contains("an older snapshot is open on", "pid " + ProcessHandle.current().pid());
      }
      assertThat(audit.of("erase")).isEmpty();

      Run run = Run.answering("yes\n", () -> {}, "erase", at);

      String time = node.cluster().status().erasedBefore().toString();
      assertThat(run.code()).isZero();
      assertThat(run.out()).contains("erased all that was deleted before " + time);
      assertThat(run.err()).contains("waiting for");
      assertThat(audit.of("erase")).hasSize(1);
      assertThat(Run.of("status", at).out())
          .contains("erased_before: " + time, "erasure_waits_for: nothing");
      node.backup(backups);
      assertThat(Run.of("backups", "list", backups.toString()).out())
          .containsOnlyOnce("and nothing that was deleted before " + time)
          .contains("the folder holds erased data until");
      BackupFolder.prune(backups, 1, Duration.ZERO);
      assertThat(Run.of("backups", "list", backups.toString()).out())
          .contains("the folder is free of data that was deleted before " + time);
    }
  }
}
