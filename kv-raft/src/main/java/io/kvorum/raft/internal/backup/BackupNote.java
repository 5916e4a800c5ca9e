// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.backup.Backup;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A backup, as its file {@code BACKUP} describes it.
 *
 * @param lostParts hashes of the blobs that no replica had when it was taken
 * @param lostKeys the keys that need these blobs
 */
public record BackupNote(
    Backup backup, HistoryName history, Set<String> lostParts, List<byte[]> lostKeys) {

  static final String FILE = "BACKUP";

  private static final String HEAD = "kvorum-backup 1\n";

  /** Whether the directory is a backup, and not a folder of backups. */
  static boolean isBackup(Path dir) {
    return Files.isRegularFile(dir.resolve(FILE)) && Files.isDirectory(dir.resolve("store"));
  }

  /**
   * Reads the note of a backup.
   *
   * @throws StoreCorruptException if the note or the manifest was cut, changed or lost
   */
  public static BackupNote read(Path backup) {
    try {
      String text = new String(CheckpointExport.note(backup, FILE), US_ASCII);
      if (!text.startsWith(HEAD)) {
        throw NoteFile.laterFormat(backup);
      }
      long timestamp =
          values(text, "commit")
              .map(Long::parseLong)
              .findFirst()
              .orElseThrow(() -> new IOException(FILE + " does not name the last commit"));
      LogPosition position =
          CheckpointExport.position(backup)
              .orElseThrow(() -> new IOException("its name is not checkpoint-TERM_INDEX"));
      return new BackupNote(
          new Backup(backup, new Commit(timestamp, position)),
          values(text, "history")
              .map(HistoryName::decode)
              .findFirst()
              .orElseGet(() -> storedHistory(backup)),
          values(text, "lost-part").collect(Collectors.toSet()),
          values(text, "lost-key").map(HexFormat.of()::parseHex).toList());
    } catch (IOException | IllegalArgumentException e) {
      throw damaged(backup, e);
    }
  }

  private static Stream<String> values(String text, String name) {
    return text.lines()
        .filter(line -> line.startsWith(name + " "))
        .map(line -> line.substring(name.length() + 1));
  }

  /* The kv command of 0.2 notes no history, even if the group that it copies has one. */
  private static HistoryName storedHistory(Path backup) {
    try (StoredRecords records = StoredRecords.openDatabase(backup.resolve("store"))) {
      return HistoryName.of(lineage(records));
    } catch (KvException e) {
      throw damaged(backup, e);
    }
  }

  static Lineage lineage(StoredRecords records) {
    return Lineage.decode(records.get(StoreKeys.state(Lineage.recordKey())));
  }

  static byte[] encode(
      long timestamp, HistoryName history, Set<Blob> lostParts, List<byte[]> lostKeys) {
    StringBuilder text = new StringBuilder(HEAD);
    text.append("commit ").append(timestamp).append('\n');
    text.append("history ").append(history.encode()).append('\n');
    lostParts.forEach(part -> text.append("lost-part ").append(part.sha256()).append('\n'));
    lostKeys.forEach(
        key -> text.append("lost-key ").append(HexFormat.of().formatHex(key)).append('\n'));
    return text.toString().getBytes(US_ASCII);
  }

  Path path() {
    return backup.path();
  }

  long timestamp() {
    return backup.last().timestamp();
  }

  LogPosition position() {
    return backup.last().position();
  }

  Path database() {
    return path().resolve("store");
  }

  /**
   * Compares the store's files with the manifest, and its table files with the checksums that they
   * were written with: an earlier release may have hashed a file that was damaged already.
   *
   * @throws StoreCorruptException naming a file that differs
   */
  void verifyStore() {
    try {
      try (StoredRecords records = StoredRecords.openDatabase(CheckpointCheck.verify(path()))) {
        records.verifyTables(Cancellation.NEVER);
      }
    } catch (IOException | StoreCorruptException e) {
      throw damaged(path(), e);
    }
  }

  /** Verifies the store's files and the blobs of large values. */
  void verify() {
    verifyStore();
    try {
      for (Blob part : parts()) {
        byte[] unused = BackupBlobs.read(part, List.of(BackupBlobs.directory(path())));
      }
    } catch (IOException e) {
      throw damaged(path(), e);
    }
  }

  /**
   * All files of the backup. Their content is not verified.
   *
   * @throws StoreCorruptException if one is missing
   */
  List<Path> files() {
    try {
      List<Path> files = new ArrayList<>(CheckpointExport.files(path()));
      parts().forEach(part -> files.add(BackupBlobs.directory(path()).resolve(part.sha256())));
      for (Path file : files) {
        if (!Files.exists(file)) {
          throw new IOException(file + " is missing");
        }
      }
      return files;
    } catch (IOException | KvException | InvalidArgumentException e) {
      throw damaged(path(), e);
    }
  }

  private List<Blob> parts() {
    try (StoredRecords records = StoredRecords.openDatabase(database())) {
      return BackupBlobs.wanted(records).stream()
          .filter(part -> !lostParts.contains(part.sha256()))
          .toList();
    }
  }

  private static StoreCorruptException damaged(Path backup, Exception why) {
    return new StoreCorruptException(
        "the backup " + backup + " is damaged: " + DiskError.reason(why), why);
  }
}
