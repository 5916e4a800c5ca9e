// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.testkit.backup.Folders.copy;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.cluster.restore.Restore;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backups of earlier versions are read. Each golden file is what one version has written, so none
 * is ever written again; {@code -Dgolden.update=true} makes one that is missing.
 */
@Timeout(120)
class EarlierBackupTest {

  private static final Path GOLDEN = Path.of("src/test/resources/golden/backup-1.zip");
  private static final byte[] NUMBER = "number".getBytes(UTF_8);
  private static final byte[] LARGE = "large".getBytes(UTF_8);
  private static final int WRITES = 20;

  @TempDir Path folder;

  @Test
  void aBackupOfVersionOneIsRestoredToEachOfItsMoments() throws IOException {
    if (!Files.exists(GOLDEN) && Boolean.getBoolean("golden.update")) {
      make();
    }
    Path made = folder.resolve("made");
    try (FileSystem zip = FileSystems.newFileSystem(GOLDEN)) {
      copy(zip.getPath("/"), made);
    }
    List<String> moments = Files.readAllLines(made.resolve("moments"));
    assertThat(moments).hasSize(WRITES);
    for (int i : new int[] {0, WRITES / 2 - 1, WRITES / 2, WRITES - 1}) {
      long moment = Long.parseLong(moments.get(i));
      assertThat(numberIn(made.resolve("backups"), moment)).isEqualTo(String.valueOf(i));
    }
    assertThat(numberIn(made.resolve("stream"), MvccStore.LATEST))
        .isEqualTo(String.valueOf(WRITES - 1));
  }

  @Test
  @Tag("slow")
  void aFolderOfVersionOneIsContinuedByItsOwnGroupAlone() throws IOException {
    Path backups = folder.resolve("backups");
    try (FileSystem zip = FileSystems.newFileSystem(GOLDEN)) {
      copy(zip.getPath("/backups"), backups);
    }
    Path log = Folders.find(backups, Folders.LOG).get(0);
    Folders.flip(log, 28); // the first entry seems to reach beyond the end
    assertThat(BackupFolder.verify(backups).problems())
        .anyMatch(text -> text.contains("offset 28"));
    Folders.flip(log, 28);
    BackupReport.Span old = BackupFolder.verify(backups).spans().get(0);

    try (KvNode empty = Folders.start(KvNode.builder().dataDir(folder.resolve("empty")))) {
      Folders.assertRefused(empty, backups, "another group");
    }
    KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("new"));
    builder.restore(backups, old.first());
    try (KvNode node = Folders.start(builder);
        LogArchiver kept = Folders.keep(node, backups)) {
      Folders.put(node, "new");
    }
    assertThat(BackupFolder.verify(backups).problems()).isEmpty();
    assertThat(numberIn(backups, MvccStore.LATEST)).isEqualTo("new");
    assertThat(numberIn(backups, old.last())).isEqualTo(String.valueOf(WRITES - 1));
  }

  private String numberIn(Path source, long upTo) throws IOException {
    Path dir = Files.createTempDirectory(folder, "store");
    try (CheckpointableStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      Commit last =
          new Restore(
                  store,
                  BlobStore.open(source.resolveSibling("parts")),
                  source.resolveSibling("restoring"))
              .fill(source, upTo);
      assertThat(store.existsAt(LARGE, last.timestamp())).isTrue();
      byte[] value = store.getAt(NUMBER, last.timestamp());
      assertThat(value).isNotNull();
      return new String(value, UTF_8);
    }
  }

  private void make() throws IOException {
    Path made = folder.resolve("new");
    Files.createDirectories(made);
    List<String> moments = new ArrayList<>();
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      node.awaitLeader(Duration.ofSeconds(30));
      var _ = node.kv().putStream(LARGE, new ByteArrayInputStream(new byte[100_000]));
      Commit zero = node.kv().put(NUMBER, "0".getBytes(UTF_8));
      moments.add(String.valueOf(zero.timestamp()));
      Path backups = made.resolve("backups");
      try (LogArchiver kept = Archivers.ofFirstGroup(node, backups, Duration.ofDays(1))) {
        await().until(() -> kept.reached().index() > 0);
        for (int i = 1; i < WRITES; i++) {
          Commit commit = node.kv().put(NUMBER, String.valueOf(i).getBytes(UTF_8));
          moments.add(String.valueOf(commit.timestamp()));
          if (i == WRITES / 2) {
            Backup another = backUpFirstGroup(node, backups);
            assertThat(another.last()).isEqualTo(commit);
          }
        }
      }
      try (OutputStream out = Files.newOutputStream(made.resolve("stream"))) {
        BackupStreams.write(node, out);
      }
    }
    Files.write(made.resolve("moments"), moments);
    URI zip = URI.create("jar:" + GOLDEN.toAbsolutePath().toUri());
    try (FileSystem target = FileSystems.newFileSystem(zip, Map.of("create", "true"))) {
      copy(made, target.getPath("/"));
    }
  }
}
