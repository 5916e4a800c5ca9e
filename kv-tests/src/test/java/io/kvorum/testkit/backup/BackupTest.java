// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.testkit.backup.Folders.flip;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;

/** A backup becomes a new group, and a damaged one becomes nothing. */
@Timeout(180)
@Tag("slow")
class BackupTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void aBackupOfAGroupBecomesANewGroupThatGrows() throws IOException {
    Path backups = folder.resolve("backups");
    Path stream = folder.resolve("stream");
    Backup backup;
    try (KvNode old = KvNode.open(folder.resolve("old"))) {
      old.awaitLeader(Duration.ofSeconds(30));
      put(old, 100);
      backup = old.backup(backups);
      Commit later = old.kv().put(KEY, "later".getBytes(UTF_8));
      assertThat(backup.last().timestamp()).isLessThan(later.timestamp());
      try (OutputStream out = Files.newOutputStream(stream)) {
        BackupStreams.write(old, out);
      }
    }
    assertThat(BackupFolder.list(backups)).containsExactly(backup);
    assertThat(BackupFolder.check(backup.path()).isSound()).isTrue();

    List<Integer> ports = FreePorts.choose(2);
    KvNode.Builder first = described("n1", ports.get(0));
    assertThat(first.restore(backups)).isEqualTo(backup.last());
    try (KvNode n1 = first.start()) {
      n1.awaitLeader(Duration.ofSeconds(30));
      assertThat(n1.kv().get(KEY)).isEqualTo("99".getBytes(UTF_8));
      Commit written = n1.kv().put("new".getBytes(UTF_8), KEY);
      assertThat(written.position().index()).isGreaterThan(backup.last().position().index());
      try (KvNode n2 = described("n2", ports.get(1)).seeds("127.0.0.1:" + ports.get(0)).start()) {
        n2.awaitApplied(written.position().index(), Duration.ofSeconds(60));
        assertThat(n2.store().scanAt(KeyRange.all(), 10, n2.store().lastCommitTs()))
            .isEqualTo(n1.kv().scan(KeyRange.all(), 10))
            .hasSize(2);
      }
    }
    try (KvNode again = first.start()) { // as the directory of any other replica
      assertThat(again.store().getAt(KEY, again.store().lastCommitTs())).isNotNull();
    }

    KvNode.Builder other = KvNode.builder().dataDir(folder.resolve("other"));
    var _ = other.restore(stream);
    try (KvNode node = other.start()) {
      assertThat(node.store().getAt(KEY, node.store().lastCommitTs()))
          .isEqualTo("later".getBytes(UTF_8));
    }
  }

  @Test
  @DisabledIfEnvironmentVariable(
      named = "KVORUM_WINE",
      matches = "true",
      disabledReason = "links: under Wine they are copies")
  void theNextBackupSharesWhatHasNotChanged() throws IOException {
    Path backups = folder.resolve("backups");
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      node.awaitLeader(Duration.ofSeconds(30));
      put(node, 100);
      Backup first = node.backup(backups);
      put(node, 1);
      Backup second = node.backup(backups);
      int shared = 0;
      for (Path table : tables(first.path())) {
        Path same = second.path().resolve(first.path().relativize(table));
        if (Files.exists(same)) { // RocksDB rewrites a file without an older one below it, once
          assertThat(Files.isSameFile(table, same)).isTrue();
          shared++;
        }
      }
      assertThat(shared).isPositive();
    }
  }

  @Test
  void damageToARestoredReplicaDoesNotReachItsBackup() throws IOException {
    Path backups = folder.resolve("backups");
    Backup backup;
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      put(node, 100);
      backup = node.backup(backups);
    }
    for (Path source : List.of(backups, backup.path())) {
      Path restored = folder.resolve("from-" + source.getFileName());
      var _ = KvNode.builder().dataDir(restored).restore(source);
      try (Stream<Path> files = Files.walk(restored.resolve("store"))) {
        List<Path> tables = files.filter(file -> file.toString().endsWith(".sst")).toList();
        assertThat(tables).isNotEmpty();
        for (Path table : tables) {
          flip(table, 0);
        }
      }

      assertThat(BackupFolder.verify(backups).problems()).isEmpty();
      assertThat(restored.resolve("restoring")).doesNotExist();
    }
  }

  @Test
  void aDamagedBackupIsRefusedByTheNameOfTheFile() throws IOException {
    Path backups = folder.resolve("backups");
    Path stream = folder.resolve("stream");
    Backup backup;
    try (KvNode node = KvNode.open(folder.resolve("data"));
        OutputStream out = Files.newOutputStream(stream)) {
      node.awaitLeader(Duration.ofSeconds(30));
      put(node, 100);
      backup = node.backup(backups);
      BackupStreams.write(node, out);
    }
    KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("restored"));
    Path table = tables(backup.path()).get(0);
    byte[] whole = Files.readAllBytes(table);
    flip(table, whole.length / 2);
    refused(builder, backups, table);
    Files.write(table, java.util.Arrays.copyOf(whole, whole.length - 1));
    refused(builder, backups, table);
    Files.delete(table);
    refused(builder, backups, table);
    assertThatThrownBy(() -> BackupFolder.check(backup.path()))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(table.getFileName().toString());
    Files.write(table, whole);
    flip(stream, Files.size(stream) / 2);
    refused(builder, stream, stream);

    Commit restored = builder.restore(backups); // the directory was left empty
    assertThat(restored).isEqualTo(backup.last());
    assertThatThrownBy(() -> builder.restore(backups))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("is not empty");
  }

  private static void refused(KvNode.Builder builder, Path source, Path file) {
    assertThatThrownBy(() -> builder.restore(source))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(file.getFileName().toString());
  }

  private KvNode.Builder described(String id, int port) {
    return KvNode.builder().dataDir(folder.resolve(id)).peer(id, "127.0.0.1:" + port);
  }

  private static void put(KvNode node, int times) {
    for (int i = 0; i < times; i++) {
      var _ = node.kv().put(KEY, String.valueOf(i).getBytes(UTF_8));
    }
  }

  private static List<Path> tables(Path backup) throws IOException {
    try (Stream<Path> files = Files.walk(backup)) {
      return new ArrayList<>(files.filter(file -> file.toString().endsWith(".sst")).toList());
    }
  }
}
