// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.internal.lock.LockKeys;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The changes of a commit cannot be found in the store by its timestamp: a
 * fresh key has no garbage record, and the Raft log is purged, and lost to a replica that installs
 * a checkpoint. So the changes are written once more, the keys without their values, in the batch
 * of the data.
 *
 * One record for an entry, not for a commit: entries hold up to a thousand small writes under load.
 * A record must not cover a batch of entries, since replicas batch as they like and have to hold
 * the same bytes. A record's key is the highest timestamp in it, so the first record above a
 * timestamp holds the first commit above it, and the watermark removes whole records: all that it
 * reaches, with one delete of a range, which begins where the previous delete ended so that RocksDB
 * keeps no pile of range tombstones.
 */

/**
 * Writes down which keys each commit of an entry has changed, for watches.
 *
 * <p>Invariant: between two entries a record stands exactly for the commits above the watermark;
 * its key is above the watermark, the lowest commit in it may not be.
 */
final class CommitRecords {

  /** A record that has grown to this size ends with the commit that filled it. */
  static final int FULL_BYTES = 64 * 1024;

  private final RaftBatch batch;
  private final List<KeyRange> lockKeys = new ArrayList<>();
  private CommitRecord.Writer record = new CommitRecord.Writer();

  CommitRecords(RaftBatch batch) {
    this.batch = batch;
  }

  /** These mutations were written at this commit timestamp; at least one. */
  void written(List<Mutation> mutations, long commitTs) {
    record.begin(commitTs, mutations.size());
    for (Mutation mutation : mutations) {
      record.add(mutation, commitTs);
      if (LockKeys.contains(mutation.key())) {
        lockKeys.add(KeyRange.only(mutation.key()));
      }
    }
    cut();
  }

  /** A prefix was deleted at this commit timestamp. */
  void prefixDeleted(byte[] prefix, byte @Nullable [] excluded, long commitTs) {
    record.begin(commitTs, 1);
    record.addPrefixDelete(prefix, excluded);
    lockKeys.add(KeyRange.prefix(prefix).intersection(LockKeys.ALL));
    cut();
  }

  /** The keys of locks that commits have changed since the last call; a range may be empty. */
  List<KeyRange> takeLockKeys() {
    if (lockKeys.isEmpty()) {
      return List.of();
    }
    List<KeyRange> changed = List.copyOf(lockKeys);
    lockKeys.clear();
    return changed;
  }

  /** Removes the records that the watermark has reached; called before the watermark is raised. */
  void trim(long minRetainedTs) {
    long from = batch.minRetainedTs();
    if (minRetainedTs > from) {
      KeyRange reached =
          KeyRange.of(RecordKeys.commits(from), RecordKeys.commitsAfter(minRetainedTs));
      batch.deleteRecords(reached);
    }
  }

  /** The entry has ended. */
  void write() {
    if (!record.isEmpty() && record.highest() > batch.minRetainedTs()) {
      batch.putRecord(RecordKeys.commits(record.highest()), record.encode());
    }
    if (!record.isEmpty()) {
      record = new CommitRecord.Writer();
    }
  }

  private void cut() {
    if (record.size() >= FULL_BYTES) {
      write();
    }
  }
}
