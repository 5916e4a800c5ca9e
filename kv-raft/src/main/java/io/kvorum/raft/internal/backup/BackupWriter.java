// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.rocks.StoredRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds one full backup to a folder. */
final class BackupWriter implements CheckpointExport.Note {

  private static final Logger LOG = LoggerFactory.getLogger(BackupWriter.class);

  private final CheckpointExport.Source checkpoint;
  private final Path folder;
  private final Cancellation cancel;
  private final Ticker ticker;

  // The timestamp of the new backup.
  private long timestamp;
  private Set<Blob> lost = Set.of();

  BackupWriter(
      CheckpointExport.Source checkpoint, Path folder, Cancellation cancel, Ticker ticker) {
    this.checkpoint = checkpoint;
    this.folder = folder;
    this.cancel = cancel;
    this.ticker = ticker;
  }

  Backup write() throws IOException {
    FolderOwner.checkKind(folder, false);
    DurableFiles.create(folder);
    try (DirectoryLock lock = DirectoryLock.take(folder)) {
      BackupNote note =
          BackupNote.read(CheckpointExport.copy(checkpoint, folder, BackupNote.FILE, this, cancel));
      if (!note.lostKeys().isEmpty()) {
        LOG.warn("the backup {} {}", note.path(), BackupBlobs.lacking(note.lostKeys()));
      }
      return note.backup();
    }
  }

  /* The history is read from the copy: the replica may be remote, and of an older release. */
  @Override
  public byte[] about(Path database) throws IOException {
    try (StoredRecords records = StoredRecords.openDatabase(database)) {
      verifyTables(records);
      byte[] timestamps = records.get(StoreKeys.timestamps());
      timestamp = timestamps == null ? 0 : StoreRecords.decodeTimestamps(timestamps).lastCommitTs();
      byte[] applied = records.get(StoreKeys.applied());
      LogPosition position =
          applied == null ? LogPosition.NONE : StoreRecords.decodePosition(applied);
      Lineage lineage = BackupNote.lineage(records);
      FolderOwner.checkHistory(new RestorePlan(folder), lineage, new Commit(timestamp, position));
      lost =
          BackupBlobs.add(
              BackupBlobs.wanted(records),
              part -> checkpoint.open(BackupBlobs.path(part)),
              folder,
              BackupBlobs.directory(Objects.requireNonNull(database.getParent())),
              cancel,
              ticker);
      List<byte[]> keys =
          lost.isEmpty()
              ? List.of()
              : BlobReads.keys(
                  (range, visitor) -> records.forEachState(range, visitor::accept), lost);
      return BackupNote.encode(timestamp, HistoryName.of(lineage), lost, keys);
    }
  }

  /* A file may have been damaged before its checkpoint hashed it. */
  private void verifyTables(StoredRecords copy) {
    try {
      copy.verifyTables(cancel);
    } catch (StoreCorruptException e) {
      throw new StoreCorruptException(
          "no backup was written, because a table file of the replica is damaged; take one from"
              + " another replica. Its copy "
              + e.getMessage(),
          e);
    }
  }

  @Override
  public boolean keeps(Path existing) throws IOException {
    try {
      BackupNote note = BackupNote.read(existing);
      if (note.timestamp() != timestamp) {
        throw new IOException(existing + " is a backup of another group, and is not overwritten");
      }
      note.verify();
      return note.lostParts().size() <= lost.size();
    } catch (StoreCorruptException e) {
      LOG.warn("a new backup replaces a damaged one of the same state: {}", e.getMessage());
      return false;
    }
  }
}
