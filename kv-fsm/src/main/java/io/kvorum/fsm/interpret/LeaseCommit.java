// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.fsm.wire.LeaseState;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One commit that changes leases and their keys. It reads its own writes, and writes each key and
 * each lease once, in {@link #write}. Its methods keep invariant T13 for attachments.
 */
final class LeaseCommit {

  private static final byte[] NO_BYTES = {};

  private final RaftBatch batch;
  private final Validation validation;
  private final Consumer<Span> spans;
  private final long now;
  private final Map<ByteBuffer, Mutation> writes = new LinkedHashMap<>();
  private final Map<UUID, LeaseRecord> leases = new LinkedHashMap<>();

  /**
   * @param spans is told of each announcement that ends
   * @param now the timestamp of its writes
   */
  LeaseCommit(RaftBatch batch, Validation validation, Consumer<Span> spans, long now) {
    this.batch = batch;
    this.validation = validation;
    this.spans = spans;
    this.now = now;
  }

  long now() {
    return now;
  }

  // ---- leases --------------------------------------------------------------------------------

  /** Null if there is none. */
  @Nullable LeaseRecord find(UUID id) {
    LeaseRecord lease = leases.get(id);
    byte[] record = lease == null ? batch.getRecord(RecordKeys.lease(id)) : null;
    return record == null ? lease : open(id, LeaseState.decode(record));
  }

  LeaseRecord leaseOf(Attachment attachment) {
    LeaseRecord lease = find(attachment.lease());
    if (lease == null) {
      throw new StoreCorruptException(
          "stored data is damaged: a key belongs to lease "
              + attachment.lease()
              + ", which does not exist",
          null);
    }
    return lease;
  }

  LeaseRecord open(UUID id, LeaseState state) {
    LeaseRecord lease = new LeaseRecord(id, state);
    leases.put(id, lease);
    return lease;
  }

  void remove(LeaseRecord lease) {
    leases.remove(lease.id);
    batch.deleteRecord(RecordKeys.lease(lease.id));
  }

  // ---- attachments ---------------------------------------------------------------------------

  @Nullable Attachment attachment(byte[] key) {
    byte[] record = batch.getRecord(Attachment.recordKey(key));
    return record == null ? null : Attachment.decode(key, record);
  }

  @Nullable Attachment attachment(LeaseRecord lease, UUID entry) {
    byte[] key = batch.getRecord(RecordKeys.leaseEntry(lease.id, entry));
    return key == null ? null : attachment(key);
  }

  /** The first attachments of a range, in the order of their keys. */
  List<Attachment> attachments(KeyRange keys, int limit) {
    return keys.isEmpty()
        ? List.of()
        : batch.scanRecords(Attachment.records(keys), limit).stream()
            .map(Attachment::decode)
            .toList();
  }

  /** The keys of a lease. */
  List<byte[]> keysOf(LeaseRecord lease) {
    return batch.scanRecords(RecordKeys.leaseEntries(lease.id), lease.keys).stream()
        .map(KeyValue::value)
        .toList();
  }

  /** Writes a value for an entry that has no other key. An earlier attachment of the key ends. */
  void attach(byte[] key, byte[] value, LeaseRecord lease, UUID entry, int permits) {
    Attachment earlier = attachment(key);
    if (earlier != null) {
      detach(earlier);
    }
    put(new Mutation.Put(key, value, 0));
    Attachment attachment = new Attachment(key, lease.id, entry, now, permits);
    batch.putRecord(Attachment.recordKey(key), attachment.encode());
    batch.putRecord(RecordKeys.leaseEntry(lease.id, entry), key);
    lease.keys++;
  }

  /** Ends an attachment, and leaves its key as it is. */
  void detach(Attachment attachment) {
    batch.deleteRecord(Attachment.recordKey(attachment.key()));
    batch.deleteRecord(RecordKeys.leaseEntry(attachment.lease(), attachment.entry()));
    leaseOf(attachment).keys--;
    if (attachment.permits() == 0) {
      spans.accept(new Span(Span.Kind.LEASED, attachment.commitTs(), now));
    }
  }

  /** Whether the key still has the version that is attached. */
  boolean isCurrent(Attachment attachment) {
    Mutation own = writes.get(ByteBuffer.wrap(attachment.key()));
    return own == null
        ? batch.latestCommitTs(attachment.key()).orElse(0) == attachment.commitTs()
        : own instanceof Mutation.Put && attachment.commitTs() == now;
  }

  // ---- keys ----------------------------------------------------------------------------------

  /** The value of a key; null if it has none. A large value reads as no bytes. */
  byte @Nullable [] get(byte[] key) {
    Mutation own = writes.get(ByteBuffer.wrap(key));
    if (own != null) {
      return own instanceof Mutation.Put put ? put.value() : null;
    }
    return isLarge(key) ? NO_BYTES : batch.getAt(key, now);
  }

  boolean isLarge(byte[] key) {
    return !writes.containsKey(ByteBuffer.wrap(key)) && batch.largeAt(key, now) != null;
  }

  /** Whether a prepared transaction has read or written the key, which then must not change. */
  boolean isLocked(byte[] key) {
    return validation.isLocked(key, now);
  }

  void put(Mutation.Put put) {
    writes.put(ByteBuffer.wrap(put.key()), put);
  }

  void delete(byte[] key) {
    writes.put(ByteBuffer.wrap(key), new Mutation.Delete(key));
  }

  /** Writes the changes into the batch. */
  void write(CommitRecords commits) {
    leases.forEach((id, lease) -> batch.putRecord(RecordKeys.lease(id), lease.state().encode()));
    if (!writes.isEmpty()) {
      List<Mutation> mutations = List.copyOf(writes.values());
      batch.applyMutationsRaft(mutations, List.of(), now, now);
      commits.written(mutations, now);
      var _ = commits.takeLockKeys();
    }
  }
}
