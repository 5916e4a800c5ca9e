// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
final class AssignCommandTest {

  @Test
  void theCommandInTheRefusalGivesAFolderBack(@TempDir Path folder) {
    Path backups = folder.resolve("backups");
    try (KvNode original = KvNode.open(folder.resolve("original"))) {
      original.kv().put(new byte[] {1}, new byte[] {1});
      original.backup(backups);
      KvNode.builder().dataDir(folder.resolve("copy")).restore(backups);
      try (KvNode copy = KvNode.open(folder.resolve("copy"))) {
        copy.kv().put(new byte[] {1}, new byte[] {2});
        copy.backup(backups);
      }
      String refusal = String.valueOf(catchThrowable(() -> original.backup(backups)));
      String history = refusal.substring(refusal.lastIndexOf(' ') + 1);
      assertThat(Run.of("backups", "assign", backups.toString(), "no-id").code()).isEqualTo(2);
      assertThat(Run.of("backups", "assign", backups.toString(), history).code()).isZero();
      assertThat(original.backup(backups).path()).exists();
    }
  }
}
