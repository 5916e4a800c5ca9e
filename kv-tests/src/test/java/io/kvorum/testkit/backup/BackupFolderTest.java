// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.api.MvccStore.LATEST;
import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.testkit.backup.Folders.LOG;
import static io.kvorum.testkit.backup.Folders.PART;
import static io.kvorum.testkit.backup.Folders.PATIENCE;
import static io.kvorum.testkit.backup.Folders.assertRefused;
import static io.kvorum.testkit.backup.Folders.copy;
import static io.kvorum.testkit.backup.Folders.find;
import static io.kvorum.testkit.backup.Folders.flip;
import static io.kvorum.testkit.backup.Folders.keep;
import static io.kvorum.testkit.backup.Folders.put;
import static io.kvorum.testkit.backup.Folders.restored;
import static io.kvorum.testkit.backup.Folders.start;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.raft.BackupStreams;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.testkit.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A folder that passes the check restores, whatever was done to it or written into it. */
@Timeout(300)
@Tag("slow")
class BackupFolderTest {

  private static final byte[] FILE = "file".getBytes(UTF_8);

  @TempDir Path folder;
  private Path backups = Path.of("");

  @BeforeEach
  void name() {
    backups = folder.resolve("backups");
  }

  private KvNode.Builder in(String dir) {
    return KvNode.builder().dataDir(folder.resolve(dir));
  }

  private static void putLarge(KvNode node) throws IOException {
    node.kv().putStream(FILE, new ByteArrayInputStream(new byte[5 << 20]));
  }

  private void assertRestores(String newest) throws IOException {
    assertThat(BackupFolder.verify(backups).problems()).isEmpty();
    assertThat(restored(backups, LATEST)).isEqualTo(newest);
  }

  @Test
  void aFolderFollowsItsNewestHistoryAndRefusesOthers() throws IOException {
    Commit both;
    Commit givenUp;
    try (KvNode node = start(in("old"));
        LogArchiver kept = keep(node, backups)) {
      both = put(node, "both");
    }
    copy(folder.resolve("old"), folder.resolve("behind"));
    try (KvNode node = start(in("old"));
        LogArchiver kept = keep(node, backups)) {
      for (int i = 0; i < 50; i++) {
        put(node, "many");
      }
      givenUp = put(node, "given up");
      backUpFirstGroup(node, backups);
    }
    try (KvNode empty = start(in("empty"))) {
      assertRefused(empty, backups, "another group");
    }
    try (KvNode copied = start(in("behind"))) {
      put(copied, "diverged");
      assertRefused(copied, backups, "lost or never had");
    }
    assertRestores("given up");

    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (Recovery recovery = Recovery.open(folder.resolve("behind"))) {
      recovery.begin("second", address);
    }
    try (KvNode node = start(in("behind").peer("n1", address).cluster("second"));
        LogArchiver kept = keep(node, backups)) {
      put(node, "recovered");
    }
    assertRestores("recovered");

    in("restored").restore(backups, both.timestamp());
    try (KvNode node = start(in("restored"))) {
      backUpFirstGroup(node, backups);
    }
    try (KvNode old = start(in("old"))) {
      assertRefused(old, backups, "restored or recovered");
    }
    assertRestores("both");
    assertThat(restored(backups, givenUp.timestamp())).isEqualTo("given up");
    assertThat(BackupFolder.verify(backups).spans()).hasSize(3);
    BackupFolder.prune(backups, 1, Duration.ZERO);
    assertThat(BackupFolder.list(backups)).hasSize(1);
    assertRestores("both");
  }

  private interface Harm {
    void to(Path file) throws IOException;
  }

  @Test
  void checkRestoreAndPruneAgreeOverSeveralLogFiles() throws IOException {
    try (KvNode node = start(in("data"))) {
      try (LogArchiver kept = keep(node, backups)) {
        for (int i = 0; i < 65; i++) {
          node.kv().put(FILE, new byte[1 << 20]);
        }
        putLarge(node);
        Commit last = put(node, "last");
        await().atMost(PATIENCE).until(() -> !last.position().isAfter(kept.reached()));
      }
      List<Path> logs =
          find(backups, LOG).stream()
              .sorted(Comparator.comparingLong(file -> -file.toFile().length()))
              .toList();
      assertThat(logs).hasSize(2);
      assertFound(logs.get(0), Files::delete);
      assertFound(logs.get(1), Files::delete);
      assertFound(logs.get(1), file -> flip(file, 28));
      assertFound(find(backups, PART).get(0), Files::delete);
      assertFound(backups.resolve("END"), Files::delete);
      Files.write(logs.get(1), new byte[100], StandardOpenOption.APPEND); // as after a power loss
      assertThat(BackupFolder.verify(backups).problems()).isEmpty();

      try (LogArchiver kept = keep(node, backups)) {
        Backup newest = backUpFirstGroup(node, backups);
        assertThat(BackupFolder.prune(backups, 1, Duration.ofHours(1))).isEmpty();
        assertThat(BackupFolder.prune(backups, 2, Duration.ZERO)).isEmpty();
        await().atMost(PATIENCE).until(() -> Instant.now().isAfter(newest.time().plusMillis(5)));
        assertThat(BackupFolder.prune(backups, 1, Duration.ofMillis(1))).hasSize(1);
        put(node, "pruned");
      }
      assertThat(find(backups, LOG)).containsExactly(logs.get(1));
      assertRestores("pruned");
    }
  }

  private void assertFound(Path file, Harm harm) throws IOException {
    Path saved = Files.copy(file, folder.resolve("saved"));
    harm.to(file);
    String name = file.getFileName().toString();
    assertThat(BackupFolder.verify(backups).problems()).anyMatch(text -> text.contains(name));
    assertThatThrownBy(() -> in("refused").restore(backups))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(name);
    Files.move(saved, file, StandardCopyOption.REPLACE_EXISTING);
  }

  @Test
  void aDamagedBackupIsPassedOver() throws IOException {
    try (KvNode node = start(in("data"))) {
      Path half;
      Path flipped;
      try (LogArchiver kept = keep(node, backups)) {
        put(node, "1");
        half = backUpFirstGroup(node, backups).path();
        put(node, "2");
        flipped = backUpFirstGroup(node, backups).path();
      }
      Files.delete(half.resolve("BACKUP"));
      flip(flipped.resolve("store/CURRENT"), 0);
      try (LogArchiver kept = keep(node, backups)) {
        put(node, "3");
      }
      assertThat(BackupFolder.prune(backups, 1, Duration.ZERO)).isEmpty();
      BackupReport report = BackupFolder.verify(backups);
      assertThat(report.problems()).hasSize(2);
      assertThat(report.spans()).hasSize(1);
      assertThat(restored(backups, LATEST)).isEqualTo("3");

      backUpFirstGroup(node, backups);
      assertThat(BackupFolder.prune(backups, 1, Duration.ZERO)).contains(half, flipped);
    }
    assertRestores("3");
  }

  @Test
  void aNewBackupInheritsNeitherDamageNorLeftovers() throws IOException {
    try (KvNode node = start(in("data"))) {
      putLarge(node);
      for (boolean isSameState : new boolean[] {true, false}) {
        Path old = backUpFirstGroup(node, backups).path();
        for (Path shared : find(old, PART + "|.*\\.sst")) {
          flip(shared, 10);
        }
        Path left = Files.createDirectory(backups.resolve("unfinished-checkpoint-1_0"));
        if (!isSameState) {
          put(node, "next");
        }
        assertThat(BackupFolder.verify(backUpFirstGroup(node, backups).path()).problems())
            .isEmpty();
        assertThat(left).doesNotExist();
      }
    }
  }

  @Test
  void aBackupSavesTheRestAndNamesLostValues() throws IOException {
    Path stream = folder.resolve("stream");
    try (KvNode node = start(in("data"));
        OutputStream out = Files.newOutputStream(stream)) {
      putLarge(node);
      put(node, "rest");
      Files.delete(find(folder.resolve("data/parts"), PART).get(0));
      assertThat(backUpFirstGroup(node, backups).lostKeys()).containsExactly(FILE);
      BackupStreams.write(node, out);
    }
    assertThat(BackupFolder.verify(backups).warnings()).anyMatch(text -> text.contains("\"file\""));
    assertRestores("rest");
    assertThat(restored(stream, LATEST)).isEqualTo("rest");
  }

  @Test
  void aFolderThatIsTakenAwayIsFilledAgain() throws IOException {
    try (KvNode node = start(in("data"));
        LogArchiver kept = keep(node, backups)) {
      Files.move(backups, folder.resolve("archive"));
      Commit last = put(node, "later");
      await().atMost(PATIENCE).until(() -> !last.position().isAfter(kept.reached()));
    }
    assertRestores("later");
  }

  /** A job that deletes old files spares the directories, and the log that is being written. */
  @Test
  void aBackupThatLosesAFileIsTakenAnew() throws IOException {
    try (KvNode node = start(in("data"))) {
      putLarge(node);
      try (LogArchiver kept = keep(node, backups)) {
        delete(BackupFolder.list(backups).get(0).path(), ".*\\.sst");
        put(node, "running");
        awaitRestores("running");
      }
      delete(backups, PART);
      put(node, "stopped");
      try (LogArchiver kept = keep(node, backups)) {
        assertThat(restored(backups, LATEST)).isEqualTo("stopped");
      }
    }
  }

  @Test
  void soIsOneWhoseCommitsLoseAFile() throws IOException {
    try (KvNode node = start(in("data"));
        LogArchiver kept = keep(node, backups)) {
      putLarge(node);
      Commit large = put(node, "large");
      await().atMost(PATIENCE).until(() -> !large.position().isAfter(kept.reached()));
      Path log = backups.resolve("log");
      delete(log, PART);
      awaitRestores("large");

      List<Path> before = find(log, LOG);
      for (int i = 0; i < 130; i++) {
        node.kv().put("filler".getBytes(UTF_8), new byte[1 << 20]);
      }
      Commit last = put(node, "last");
      await().atMost(PATIENCE).until(() -> !last.position().isAfter(kept.reached()));
      Files.delete(
          find(log, LOG).stream()
              .filter(file -> !before.contains(file))
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow());
      awaitRestores("last");
    }
  }

  private static void delete(Path dir, String name) throws IOException {
    List<Path> files = find(dir, name);
    assertThat(files).isNotEmpty();
    for (Path file : files) {
      Files.delete(file);
    }
  }

  private void awaitRestores(String newest) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(1))
        .ignoreExceptionsInstanceOf(KvException.class)
        .until(() -> restored(backups, LATEST).equals(newest));
  }

  /** Opening a named pipe blocks until it has a reader. */
  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "Linux: mkfifo")
  void aDiskThatHangsIsAProblemAndTheAgeGrows() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    try (KvNode node = start(in("data"));
        LogArchiver kept = keep(node, backups)) {
      Path note = backups.resolve("END.tmp");
      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .until(() -> Files.exists(Files.createLink(note, pipe)));
      put(node, "stuck");
      await().atMost(PATIENCE).until(() -> kept.problem().isPresent());
      assertThat(kept.problem().orElseThrow()).hasMessageContaining("no progress");
      assertThat(node.backupAge().orElseThrow()).isGreaterThan(Duration.ofSeconds(10));
      Files.delete(note);
      new RandomAccessFile(pipe.toFile(), "rw").close();
    }
  }
}
