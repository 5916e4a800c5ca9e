// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.codec.Hashes;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.NoteFile;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.raft.internal.backup.storage.Scratch;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.check.StoreCheck;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A backup, as its file {@code BACKUP} describes it.
 *
 * @param erasedTs it holds nothing that had ended by then; 0 if its store was never erased
 * @param blobs the number of its blobs; empty in a backup of release 0.3 or earlier
 * @param lostBlobs hashes of the blobs that no replica had when it was taken
 * @param lostKeys the keys that need these blobs
 */
public record BackupManifest(
    Backup backup,
    HistoryName history,
    long erasedTs,
    OptionalInt blobs,
    Set<String> lostBlobs,
    List<byte[]> lostKeys) {

  public static final String FILE = "BACKUP";
  public static final String STORE = "store";

  private static final String HEAD = "kvorum-backup 1\n";

  /** Whether the directory is a backup, and not a folder of backups. */
  public static boolean isBackup(Path dir) {
    return Files.isRegularFile(dir.resolve(FILE)) && Files.isDirectory(dir.resolve(STORE));
  }

  /**
   * Reads the manifest of a backup.
   *
   * @throws StoreCorruptException if a manifest was truncated, changed or lost
   */
  public static BackupManifest read(Path backup) {
    try {
      String text = new String(CheckpointExport.note(backup, FILE), US_ASCII);
      if (!text.startsWith(HEAD)) {
        throw NoteFile.laterFormat(backup);
      }
      long timestamp =
          values(text, "commit")
              .map(Long::parseLong)
              .findFirst()
              .orElseThrow(() ->
                  new IOException(
                      "the last commit timestamp is missing from the backup's " + FILE + " file"));
      LogPosition position =
          CheckpointExport.position(backup)
              .orElseThrow(() ->
                  new IOException(
                      "the backup directory is invalid: its name is not of the form"
                          + " checkpoint-TERM_INDEX"));
      return new BackupManifest(
          new Backup(backup, new Commit(timestamp, position)),
          values(text, "history")
              .map(HistoryName::decode)
              .findFirst()
              .orElseGet(() -> storedHistory(backup)),
          values(text, "erased").mapToLong(Long::parseLong).findFirst().orElse(0),
          values(text, "parts").mapToInt(Integer::parseInt).findFirst(),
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
    return withRecords(backup, records -> HistoryName.of(lineage(records)));
  }

  private static <T> T withRecords(Path backup, Function<StoredRecords, T> action) {
    return withDatabase(
        backup,
        database -> {
          try (StoredRecords records = StoredRecords.openDatabase(database)) {
            return action.apply(records);
          } catch (KvException e) {
            throw damaged(backup, e);
          }
        });
  }

  /* RocksDB opens only files of this host, so a store in a bucket is downloaded. */
  private static <T> T withDatabase(Path backup, Function<Path, T> action) {
    if (!BackupStorage.isBucket(backup)) {
      return action.apply(backup.resolve(STORE));
    }
    try (Scratch scratch = Scratch.temporary()) {
      download(backup, scratch.directory());
      return action.apply(scratch.directory());
    } catch (IOException e) {
      throw notCopied(backup, e);
    }
  }

  /* Verifies as verifyStore does. An IOException is a fault of this host, not of the backup. */
  private static void download(Path backup, Path database) throws IOException {
    List<CheckpointExport.Listed> files;
    try {
      files = CheckpointExport.listed(backup);
    } catch (IOException e) {
      throw damaged(backup, e);
    }
    try (Stage stage = Stage.ofFiles("downloading", files)) {
      for (CheckpointExport.Listed listed : files) {
        Path file = backup.resolve(listed.path());
        if (backup.resolve(STORE).equals(file.getParent())) {
          MessageDigest sha256 = Hashes.sha256();
          try (InputStream in = new DigestInputStream(open(backup, file), sha256)) {
            Files.copy(in, database.resolve(String.valueOf(file.getFileName())));
          }
          if (!HexFormat.of().formatHex(sha256.digest()).equals(listed.sha256())) {
            throw damaged(
                backup,
                new IOException(
                    file + " is damaged: its SHA-256 does not match the backup's manifest"));
          }
        }
        stage.advance(listed.bytes());
      }
    }
    verifyTables(backup, database);
  }

  private static InputStream open(Path backup, Path file) {
    try {
      return Files.newInputStream(file);
    } catch (IOException e) {
      throw damaged(backup, e);
    }
  }

  public static Lineage lineage(StoredRecords records) {
    return Lineage.decode(records.get(StoreKeys.state(Lineage.recordKey())));
  }

  public static byte[] encode(
      long timestamp,
      long erasedTs,
      HistoryName history,
      int blobs,
      Set<Blob> lostBlobs,
      List<byte[]> lostKeys) {
    StringBuilder text = new StringBuilder(HEAD);
    text.append("commit ").append(timestamp).append('\n');
    text.append("history ").append(history.encode()).append('\n');
    text.append(erasedTs == 0 ? "" : "erased " + erasedTs + "\n");
    text.append("parts ").append(blobs).append('\n');
    lostBlobs.forEach(blob -> text.append("lost-part ").append(blob.sha256()).append('\n'));
    lostKeys.forEach(
        key -> text.append("lost-key ").append(HexFormat.of().formatHex(key)).append('\n'));
    return text.toString().getBytes(US_ASCII);
  }

  public Path path() {
    return backup.path();
  }

  public long timestamp() {
    return backup.last().timestamp();
  }

  public LogPosition position() {
    return backup.last().position();
  }

  /**
   * Verifies the store's files, and copies them into a directory of this host.
   *
   * @param database is replaced
   * @throws StoreCorruptException naming a file that differs
   */
  public void copyStore(Path database) {
    try {
      DurableFiles.deleteTree(database);
      DurableFiles.createClosed(database);
      if (BackupStorage.isBucket(path())) {
        download(path(), database);
      } else {
        verifyStore();
        List<Path> files = DurableFiles.list(path().resolve(STORE));
        try (Stage stage = Stage.begin("copying", "files", files.size())) {
          for (Path file : files) {
            Files.copy(file, database.resolve(String.valueOf(file.getFileName())));
            stage.advance(1);
          }
        }
      }
    } catch (IOException e) {
      throw notCopied(path() + " to " + database, e);
    }
  }

  /*
   * Compares the store's files with the manifest. On a disk it also compares the table files with
   * the checksums that they were written with: an earlier release may have hashed a file that was
   * damaged already.
   */
  private void verifyStore() {
    try (Stage stage = Stage.ofFiles("verifying", CheckpointExport.listed(path()))) {
      Path database = CheckpointCheck.verify(path(), stage::advance);
      if (!BackupStorage.isBucket(path())) {
        verifyTables(path(), database);
      }
    } catch (IOException e) {
      throw damaged(path(), e);
    }
  }

  private static void verifyTables(Path backup, Path database) {
    try (StoredRecords records = StoredRecords.openDatabase(database)) {
      records.verifyTables(Cancellation.NEVER);
    } catch (StoreCorruptException e) {
      throw damaged(backup, e);
    }
  }

  /**
   * Verifies the store's files and the blobs of large values.
   *
   * @throws StoreCorruptException naming a file that differs
   */
  public void verify() {
    verifyStore();
    verifyBlobs();
  }

  /** As {@link #verify}, and reads every record of the store. */
  public StoreCheck.Report check() {
    if (!BackupStorage.isBucket(path())) {
      verifyStore(); // a download verifies
    }
    verifyBlobs();
    return withDatabase(
        path(),
        database -> {
          try (Stage stage = Stage.begin("reading", "records", Stage.UNKNOWN)) {
            return StoreCheck.checkDatabase(database, stage::advance);
          }
        });
  }

  private void verifyBlobs() {
    try {
      List<Blob> all = blobFiles();
      try (Stage stage = Stage.ofBlobs("verifying", all)) {
        for (Blob blob : all) {
          var _ = BackupBlobs.read(blob, List.of(BackupBlobs.directory(path())));
          stage.advance(blob.length());
        }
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
  public List<Path> files() {
    try {
      List<Path> files = new ArrayList<>(CheckpointExport.files(path()));
      Predicate<Path> exists = Files::exists;
      if (BackupStorage.of(path()) instanceof ObjectStorage bucket && blobs.isPresent()) {
        files.addAll(listedBlobs());
        exists = new HashSet<>(bucket.files(path(), ""))::contains;
      } else {
        blobFiles()
            .forEach(blob -> files.add(BackupBlobs.directory(path()).resolve(blob.sha256())));
      }
      for (Path file : files) {
        if (!exists.test(file)) {
          throw new IOException(file + " is missing");
        }
      }
      return files;
    } catch (UnavailableException e) {
      throw e; // the bucket is away, which says nothing about the backup
    } catch (IOException | KvException | InvalidArgumentException e) {
      throw damaged(path(), e);
    }
  }

  /* In a bucket the noted number spares a download of the store. */
  private List<Blob> blobFiles() throws IOException {
    if (BackupStorage.isBucket(path()) && blobs.isPresent()) {
      List<Blob> found = new ArrayList<>();
      for (Path file : listedBlobs()) {
        int length = (int) Files.size(file); // a wrong one fails the hash
        found.add(new Blob(String.valueOf(file.getFileName()), Math.max(1, length)));
      }
      return found;
    }
    return withRecords(path(), BackupBlobs::wanted).stream()
        .filter(blob -> !lostBlobs.contains(blob.sha256()))
        .toList();
  }

  private List<Path> listedBlobs() throws IOException {
    Path directory = BackupBlobs.directory(path());
    List<Path> files =
        DurableFiles.list(directory).stream()
            .filter(file -> String.valueOf(file.getFileName()).matches("[0-9a-f]{64}"))
            .toList();
    if (files.size() < blobs.orElseThrow()) {
      throw new IOException(
          directory
              + " has only "
              + files.size()
              + " of the "
              + blobs.getAsInt()
              + " blobs that the backup needs");
    }
    return files;
  }

  private static StoreFailedException notCopied(Object backup, IOException why) {
    return new StoreFailedException(
        "could not copy the backup from " + backup + ": " + DiskError.reason(why), why);
  }

  private static StoreCorruptException damaged(Path backup, Exception why) {
    return new StoreCorruptException(
        "the backup " + backup + " is damaged: " + DiskError.reason(why), why);
  }
}
