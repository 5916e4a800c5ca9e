// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Cancellation;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.backup.BackupWriter;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A table file that was damaged before its checkpoint hashed it, so that all hashes fit. */
final class DamagedSourceTest {

  /** From the end of a table file: in the padding of its footer, which no read looks at. */
  private static final int PADDING = 14;

  @TempDir Path folder;
  private Path backups;
  private Path backup;
  private Path table;

  @BeforeEach
  void damageAndHashAgain() throws Exception {
    backups = folder.resolve("backups");
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      var _ = Folders.put(node, "1");
      backup = node.backup(backups).path();
    }
    table = Folders.find(backup, ".*[.]sst").get(0);
    String sound = sha256(Files.readAllBytes(table));
    Folders.flip(table, Files.size(table) - PADDING);
    Path manifest = backup.resolve("MANIFEST");
    String text = Files.readString(manifest).replace(sound, sha256(Files.readAllBytes(table)));
    String body = text.substring(0, text.lastIndexOf("end "));
    long files = body.lines().count() - 2;
    Files.writeString(manifest, body + "end " + files + " " + sha256(body.getBytes(UTF_8)) + "\n");
  }

  @Test
  void aBackupThatHoldsItFailsItsCheckAndIsNotRestored() {
    String damage = table + " is damaged: checksum mismatch";
    assertThat(BackupFolder.verify(backups).problems().toString()).contains(damage);
    KvNode.Builder restored = KvNode.builder().dataDir(folder.resolve("restored"));
    for (Path source : List.of(backups, backup)) {
      assertThatThrownBy(() -> restored.restore(source))
          .isInstanceOf(StoreCorruptException.class)
          .hasMessageContaining(damage);
    }
  }

  @Test
  void noBackupIsMadeOfIt() throws IOException {
    Path target = folder.resolve("target");
    CheckpointExport.Source checkpoint =
        new CheckpointExport.Source() {
          @Override
          public byte[] manifest() throws IOException {
            return Files.readAllBytes(backup.resolve("MANIFEST"));
          }

          @Override
          public InputStream open(String path) throws IOException {
            return Files.newInputStream(backup.resolve(path));
          }

          @Override
          public void close() {}
        };
    assertThatThrownBy(
            () -> BackupWriter.write(checkpoint, target, Cancellation.NEVER, Scheduler.SYSTEM))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(table.getFileName() + " is damaged: checksum mismatch");
    assertThat(Folders.find(target, ".*checkpoint.*")).isEmpty();
  }

  private static String sha256(byte[] bytes) throws Exception {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
  }
}
