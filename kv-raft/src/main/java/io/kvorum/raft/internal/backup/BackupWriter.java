// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.folder.BucketBackup;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.BlobIndex;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.raft.internal.backup.storage.Scratch;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds one full backup to a folder. */
public final class BackupWriter implements CheckpointExport.Note {

  private static final Logger LOG = LoggerFactory.getLogger(BackupWriter.class);

  private final CheckpointExport.Source checkpoint;
  private final Path folder;
  private final Cancellation cancel;
  private final Ticker ticker;

  // The timestamp of the new backup.
  private long timestamp;
  private Set<Blob> lost = Set.of();

  private BackupWriter(
      CheckpointExport.Source checkpoint, Path folder, Cancellation cancel, Ticker ticker) {
    this.checkpoint = checkpoint;
    this.folder = folder;
    this.cancel = cancel;
    this.ticker = ticker;
  }

  /**
   * Writes a checkpoint into its group's folder, durably on return, and releases the checkpoint.
   */
  public static Backup write(
      CheckpointExport.Source checkpoint, Path folder, Cancellation cancel, Ticker ticker) {
    try (checkpoint) {
      return new BackupWriter(checkpoint, folder, cancel, ticker).write();
    } catch (IOException e) {
      throw notWritten(folder, e);
    }
  }

  static KvException notWritten(Path folder, IOException e) {
    return new KvException(
        "the backup was not written to " + folder + ": " + DiskError.reason(e), e);
  }

  private Backup write() throws IOException {
    BackupStorage storage = BackupStorage.of(folder);
    storage.create(folder);
    try (BackupStorage.Lock lock = storage.lock(folder)) {
      BackupManifest manifest =
          BackupManifest.read(
              storage instanceof ObjectStorage bucket ? upload(bucket) : copy(folder, this));
      if (!manifest.lostKeys().isEmpty()) {
        LOG.warn("the backup {} {}", manifest.path(), BackupBlobs.lacking(manifest.lostKeys()));
      }
      return manifest.backup();
    } catch (IOException | KvException e) {
      checkpoint.checkHeld();
      throw e;
    }
  }

  private Path copy(Path to, CheckpointExport.Note manifest) throws IOException {
    BackupStorage.of(to).deleteUnfinished(to);
    try (Stage stage = Stage.ofFiles("copying", CheckpointExport.listed(checkpoint))) {
      return CheckpointExport.copy(
          checkpoint, to, BackupManifest.FILE, manifest, cancel, stage::advance);
    }
  }

  /* RocksDB opens only files of this host, so a checkpoint of another node is staged here. */
  private Path upload(ObjectStorage bucket) throws IOException {
    Optional<Path> own = checkpoint.directory();
    if (own.isPresent()) {
      return upload(bucket, own.get());
    }
    try (Scratch scratch = Scratch.temporary()) {
      return upload(bucket, copy(scratch.directory(), any -> new byte[0]));
    }
  }

  /* A bucket cannot rename, so the backup is written under its own name while it is hidden. */
  private Path upload(ObjectStorage bucket, Path local) throws IOException {
    Path backup = folder.resolve(String.valueOf(local.getFileName()));
    try (StoredRecords records = StoredRecords.openDatabase(local.resolve(BackupManifest.STORE))) {
      HistoryName history = inspect(records);
      boolean exists =
          BackupListing.names(folder).contains(backup) && !BackupListing.isEmptyPrefix(backup);
      if (exists && sound(backup).isPresent()) {
        return backup;
      }
      BucketBackup files = new BucketBackup(bucket, local, backup, cancel);
      files.share(exists);
      byte[] manifest = addBlobs(records, history, backup);
      files.upload();
      bucket.replace(backup.resolve(BackupManifest.FILE), manifest);
      bucket.replace(
          CheckpointExport.manifest(backup),
          CheckpointExport.manifestWith(local, BackupManifest.FILE, manifest));
      bucket.publish(backup);
      if (exists) {
        BackupManifest.read(backup).verify(); // it may have kept or shared a damaged file
      }
      return backup;
    }
  }

  @Override
  public byte[] about(Path database) throws IOException {
    try (StoredRecords records = StoredRecords.openDatabase(database)) {
      return addBlobs(records, inspect(records), Objects.requireNonNull(database.getParent()));
    }
  }

  /* The history is read from the copy: the replica may be remote. */
  private HistoryName inspect(StoredRecords records) throws IOException {
    verifyTables(records);
    byte[] timestamps = records.get(StoreKeys.timestamps());
    timestamp = timestamps == null ? 0 : StoreRecords.decodeTimestamps(timestamps).lastCommitTs();
    byte[] applied = records.get(StoreKeys.applied());
    LogPosition position =
        applied == null ? LogPosition.NONE : StoreRecords.decodePosition(applied);
    Lineage lineage = BackupManifest.lineage(records);
    FolderOwner.checkHistory(
        new RestorePlan(folder, HistoryName.of(lineage)), lineage, new Commit(timestamp, position));
    return HistoryName.of(lineage);
  }

  /* Returns the manifest of the backup. */
  private byte[] addBlobs(StoredRecords records, HistoryName history, Path backup)
      throws IOException {
    Set<Blob> wanted = BackupBlobs.wanted(records);
    lost =
        BackupBlobs.add(
            wanted,
            blob -> checkpoint.open(BackupBlobs.path(blob)),
            new BlobIndex(folder, true),
            BackupBlobs.directory(backup),
            cancel,
            ticker);
    List<byte[]> keys =
        lost.isEmpty()
            ? List.of()
            : BlobReads.keys(
                (range, visitor) -> records.forEachState(range, visitor::accept), lost);
    byte[] erased = records.get(StoreKeys.erased());
    long erasedTs = erased == null ? 0 : ByteBuffer.wrap(erased).getLong();
    return BackupManifest.encode(
        timestamp, erasedTs, history, wanted.size() - lost.size(), lost, keys);
  }

  /* A file may have been damaged before its checkpoint hashed it. */
  private void verifyTables(StoredRecords copy) {
    try {
      copy.verifyTables(cancel);
    } catch (StoreCorruptException e) {
      throw new StoreCorruptException(
          "no backup was written, because a table file of the replica is damaged; back up"
              + " another replica instead. Details: "
              + e.getMessage(),
          e);
    }
  }

  @Override
  public boolean keeps(Path existing) throws IOException {
    return sound(existing)
        .filter(manifest -> manifest.lostBlobs().size() <= lost.size())
        .isPresent();
  }

  private Optional<BackupManifest> sound(Path existing) throws IOException {
    try {
      BackupManifest manifest = BackupManifest.read(existing);
      if (manifest.timestamp() != timestamp) {
        throw new IOException(
            "cannot write the backup: "
                + existing
                + " already exists and is a backup of another group; choose another folder");
      }
      manifest.verify();
      return Optional.of(manifest);
    } catch (StoreCorruptException e) {
      LOG.warn("replacing a damaged backup with a new one: {}", e.getMessage());
      return Optional.empty();
    }
  }
}
