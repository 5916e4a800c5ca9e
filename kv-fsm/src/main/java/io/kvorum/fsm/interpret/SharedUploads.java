// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LargeReference;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.wire.LargeCopy;
import io.kvorum.fsm.wire.TransactionRequest;
import io.kvorum.fsm.wire.UploadState;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Large values that several versions share. The upload of such a value stays until no reference is
 * left: a record counts the versions and prepared transactions that refer to it besides one.
 */
final class SharedUploads {

  private final RaftBatch batch;
  private final CommitRecords commits;

  SharedUploads(RaftBatch batch, CommitRecords commits) {
    this.batch = batch;
    this.commits = commits;
  }

  /**
   * Refuses copies of a value that does not exist; a transaction that has read the value makes no
   * such copy.
   */
  void check(TransactionRequest transaction) {
    if (transaction.copies().isEmpty()) {
      return;
    }
    Map<ByteBuffer, Mutation> writes = lastWrites(transaction);
    for (LargeCopy copy : transaction.copies()) {
      long upload = copy.value().id();
      byte[] record = batch.getRecord(UploadKeys.BLOBS.upload(upload));
      record = record == null ? batch.getRecord(UploadKeys.CHUNKS.upload(upload)) : record;
      UploadState state = record == null ? null : UploadState.decode(record);
      if (state == null || !state.isFinished() || state.length() != copy.value().length()) {
        throw new InvalidArgumentException("a transaction copies a large value that is not there");
      } else if (!(writes.remove(ByteBuffer.wrap(copy.key())) instanceof Mutation.Put)) {
        throw new InvalidArgumentException(
            "a transaction copies a large value to no key of its own, or twice to one");
      }
    }
  }

  private static Map<ByteBuffer, Mutation> lastWrites(TransactionRequest transaction) {
    Map<ByteBuffer, Mutation> writes = new LinkedHashMap<>();
    transaction
        .mutations()
        .forEach(mutation -> writes.put(ByteBuffer.wrap(mutation.key()), mutation));
    return writes;
  }

  /** The transaction refers to the values that it copies from now on. */
  void keep(TransactionRequest transaction) {
    for (LargeCopy copy : transaction.copies()) {
      long upload = copy.value().id();
      putMore(upload, more(upload) + 1);
    }
  }

  /** The transaction will not write the copies that it has kept. */
  void giveUp(TransactionRequest transaction) {
    transaction.copies().forEach(copy -> release(copy.value().id()));
  }

  /**
   * One version fewer, or one copy that was never written; the bytes go with the last reference.
   */
  void release(long upload) {
    long more = more(upload);
    if (more > 0) {
      putMore(upload, more - 1);
    } else {
      batch.deleteRecords(UploadKeys.CHUNKS.all(upload));
      batch.deleteRecords(UploadKeys.BLOBS.all(upload));
    }
  }

  private long more(long upload) {
    byte[] record = batch.getRecord(RecordKeys.moreVersions(upload));
    return record == null ? 0 : ByteBuffer.wrap(record).getLong();
  }

  private void putMore(long upload, long more) {
    byte[] record = RecordKeys.moreVersions(upload);
    if (more == 0) {
      batch.deleteRecord(record);
    } else {
      batch.putRecord(record, ByteBuffer.allocate(Long.BYTES).putLong(more).array());
    }
  }

  /** Writes a version of a key that refers to an upload. */
  void putVersion(Mutation.Put put, LargeReference large, long now) {
    batch.putLargeRaft(put.key(), large, now, put.expireAt(now));
    batch.putRecord(
        RecordKeys.largeVersion(put.key(), now),
        ByteBuffer.allocate(Long.BYTES).putLong(large.id()).array());
  }

  /** Writes everything that a transaction has passed all checks for, and {@link #keep kept}. */
  void write(TransactionRequest transaction, long now) {
    List<Mutation> plain = transaction.mutations();
    if (!transaction.copies().isEmpty()) {
      Map<ByteBuffer, LargeReference> copies = new HashMap<>();
      transaction.copies().forEach(copy -> copies.put(ByteBuffer.wrap(copy.key()), copy.value()));
      for (Mutation write : lastWrites(transaction).values()) {
        LargeReference copy = copies.get(ByteBuffer.wrap(write.key()));
        if (copy != null && write instanceof Mutation.Put put) {
          putVersion(put, copy, now);
        }
      }
      plain =
          plain.stream()
              .filter(mutation -> !copies.containsKey(ByteBuffer.wrap(mutation.key())))
              .toList();
    }
    // Nothing that the transaction has read has changed: the start is the commit itself.
    batch.applyMutationsRaft(plain, List.of(), now, now);
    if (!transaction.mutations().isEmpty()) {
      commits.written(transaction.mutations(), now);
    }
  }
}
