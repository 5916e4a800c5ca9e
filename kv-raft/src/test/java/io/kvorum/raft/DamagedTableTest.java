// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KvException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointFile;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A group of one cannot repair a table file; the damage never passes for a sound backup. */
@Timeout(300)
final class DamagedTableTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = {0};

  @TempDir Path dir;

  @Test
  @DisabledIfEnvironmentVariable(
      named = "KVORUM_WINE",
      matches = "true",
      disabledReason = "links: under Wine they are copies")
  void aDamagedTableKeepsItsHash() throws IOException {
    try (KvNode node = start()) {
      Path table = fill(node);
      node.checkpoint(PATIENCE);
      node.kv().put(KEY, KEY);
      damage(table);
      assertThat(node.groups().first().state().machine().checkpointer().files())
          .anyMatch(file -> file.damage().isPresent());
      assertThatThrownBy(() -> node.backup(dir.resolve("backups")))
          .isInstanceOf(KvException.class)
          .hasStackTraceContaining(String.valueOf(table.getFileName()));
    }
  }

  @Test
  void damageThatIsOlderThanTheHashGetsIntoNoBackup() throws IOException {
    try (KvNode node = start()) {
      Path table = fill(node);
      damage(table);
      assertThatThrownBy(() -> node.backup(dir.resolve("backups")))
          .isInstanceOf(StoreCorruptException.class)
          .hasMessageContaining(table.getFileName() + " is damaged");
      assertThat(BackupFolder.list(dir.resolve("backups"))).isEmpty();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links: a symbolic one needs a special right")
  void aCheckpointThatCannotBeOpenedIsNotCalledDamaged() throws IOException {
    try (KvNode node = start()) {
      node.kv().put(KEY, KEY);
      node.checkpoint(PATIENCE);
      CheckpointFile first = node.groups().first().state().machine().checkpointer().files().get(0);
      Path manifest = first.path().resolveSibling("../MANIFEST");
      Files.delete(manifest);
      assertThat(first.damage()).isPresent();
      Files.createSymbolicLink(manifest, manifest); // the open fails, as with too many open files
      assertThatThrownBy(first::damage).hasMessageContaining("cannot be verified now");
    }
  }

  private KvNode start() {
    return KvNode.builder().dataDir(dir.resolve("node")).requestTimeout(PATIENCE).start();
  }

  /* Returns the table file with the values. */
  private static Path fill(KvNode node) {
    Random random = new Random(1);
    for (int i = 0; i < 24; i++) {
      byte[] value = new byte[64 << 10];
      random.nextBytes(value);
      node.kv().put(new byte[] {1, (byte) i}, value);
    }
    RocksMvccStore store = (RocksMvccStore) node.groups().first().state().store();
    store.rewriteFiles(true); // so that no compaction meets the damage
    return Collections.max(
        StoreFiles.of(store).tables(), Comparator.comparingLong(file -> file.toFile().length()));
  }

  private static void damage(Path table) throws IOException {
    byte[] content = Files.readAllBytes(table);
    content[content.length / 2] ^= 1;
    Files.write(table, content, StandardOpenOption.WRITE);
  }
}
