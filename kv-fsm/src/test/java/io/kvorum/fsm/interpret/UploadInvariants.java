// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.RecordCursor;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.LargeCopy;
import io.kvorum.fsm.wire.TransactionState;
import io.kvorum.fsm.wire.UploadState;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What must be true of uploads and large values between two batches (T10, T12). */
final class UploadInvariants {

  private UploadInvariants() {}

  /** What a read sees, of a large value too. */
  static byte @Nullable [] read(CheckpointableStore store, byte[] key, long ts) {
    LargeReference large = store.largeAt(key, ts);
    if (large == null) {
      return store.getAt(key, ts);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    boolean hasParts = store.getRecord(UploadKeys.BLOBS.upload(large.id())) != null;
    try (RecordCursor records =
        hasParts
            ? BlobReads.openUpload(store, large.id())
            : StateReads.openUpload(store, large.id())) {
      assertThat(records.next()).isTrue();
      UploadState state = UploadState.decode(records.value());
      assertThat(state.isFinished()).isTrue();
      int checksum = 0;
      while (records.next()) {
        bytes.writeBytes(hasParts ? bytes(Blob.decode(records.value())) : records.value());
        checksum = UploadChecksum.next(checksum, records.value());
      }
      assertThat(checksum).isEqualTo(state.checksum());
    }
    assertThat(bytes.size()).isEqualTo(large.length());
    return bytes.toByteArray();
  }

  /** Stand-ins for the bytes of a part that is shorter than its hash. */
  static byte[] bytes(Blob part) {
    return Arrays.copyOf(part.encode(), part.length());
  }

  /**
   * @param open how many uploads are not finished and have not expired
   */
  static void check(CheckpointableStore store, int open) {
    Map<Long, UploadState> uploads = uploads(store);
    long expired =
        uploads.values().stream()
            .filter(state -> !state.isFinished() && state.expireAt() <= store.lastCommitTs())
            .count();
    long unfinished = uploads.values().stream().filter(state -> !state.isFinished()).count();
    assertThat(unfinished - expired).isLessThanOrEqualTo(open).isGreaterThanOrEqualTo(0);
    byte[] totals = store.getRecord(RecordKeys.totals());
    assertThat(totals == null ? 0 : ByteBuffer.wrap(totals).getInt(16)).isEqualTo((int) unfinished);
    for (KeyValue due : store.scanRecords(RecordKeys.all(RecordKeys.DUE), Integer.MAX_VALUE)) {
      byte[] record = RecordKeys.recordOfDue(due.key());
      if (record[0] == RecordKeys.UPLOAD || record[0] == UploadKeys.BLOBS.space()) {
        UploadState state = uploads.get(RecordKeys.uploadOf(record));
        assertThat(
                state == null
                    || state.isFinished()
                    || state.expireAt() >= RecordKeys.dueTs(due.key()))
            .isTrue();
        unfinished -= state == null || state.isFinished() ? 0 : 1;
      }
    }
    assertThat(unfinished).as("open uploads that nothing will look at").isZero();
    checkVersions(store, uploads);
  }

  /** Each upload with the chunks that its record names, and no chunk besides. */
  private static Map<Long, UploadState> uploads(CheckpointableStore store) {
    Map<Long, UploadState> uploads = new TreeMap<>();
    Map<Long, UploadState> found = new TreeMap<>();
    List<KeyValue> records = new ArrayList<>();
    for (UploadKeys keys : List.of(UploadKeys.CHUNKS, UploadKeys.BLOBS)) {
      records.addAll(store.scanRecords(RecordKeys.all(keys.space()), Integer.MAX_VALUE));
    }
    for (KeyValue record : records) {
      boolean hasParts = record.key()[0] == UploadKeys.BLOBS.space();
      long upload = RecordKeys.uploadOf(record.key());
      if (record.key().length == 9) {
        UploadState state = UploadState.decode(record.value());
        uploads.put(upload, state);
        found.put(upload, new UploadState(state.idleMillis(), state.expireAt(), 0, 0, 0));
        continue;
      }
      UploadState before = Objects.requireNonNull(found.get(upload), "chunks without an upload");
      UploadKeys keys = hasParts ? UploadKeys.BLOBS : UploadKeys.CHUNKS;
      assertThat(record.key()).isEqualTo(keys.pieceOf(upload, before.chunks()));
      found.put(
          upload,
          new UploadState(
              before.idleMillis(),
              before.expireAt(),
              before.chunks() + 1,
              before.length() + (hasParts ? Blob.lengthOf(record.value()) : record.value().length),
              UploadChecksum.next(before.checksum(), record.value())));
    }
    assertThat(found).isEqualTo(uploads);
    return uploads;
  }

  private static void checkVersions(CheckpointableStore store, Map<Long, UploadState> uploads) {
    byte[] swept = store.getRecord(RecordKeys.sweep());
    Map<Long, Long> references = new TreeMap<>();
    KeyRange all = RecordKeys.all(RecordKeys.LARGE_VERSION);
    for (KeyValue version : store.scanRecords(all, Integer.MAX_VALUE)) {
      long upload = ByteBuffer.wrap(version.value()).getLong();
      assertThat(uploads).as("upload of %s", version).containsKey(upload);
      references.merge(upload, 1L, Long::sum);
      long commitTs = RecordKeys.commitTsOfLargeVersion(version.key());
      long done = LargeSweep.done(swept);
      if (commitTs <= done && done == store.minRetainedTs()) {
        LargeReference visible =
            store.largeAt(RecordKeys.userKeyOfLargeVersion(version.key()), done);
        assertThat(visible == null ? -1 : visible.id()).as("left by a walk").isEqualTo(upload);
      }
    }
    for (KeyValue record :
        store.scanRecords(RecordKeys.all(RecordKeys.TRANSACTION), Integer.MAX_VALUE)) {
      if (TransactionState.decode(record.value()) instanceof TransactionState.Prepared prepared) {
        for (LargeCopy copy : prepared.prepare().transaction().copies()) {
          references.merge(copy.value().id(), 1L, Long::sum);
        }
      }
    }
    Map<Long, Long> counted = new TreeMap<>();
    uploads.forEach((upload, state) -> counted.put(upload, state.isFinished() ? 1L : 0L));
    counted.values().removeIf(count -> count == 0);
    KeyRange more = RecordKeys.all(RecordKeys.MORE_VERSIONS);
    for (KeyValue record : store.scanRecords(more, Integer.MAX_VALUE)) {
      counted.merge(
          ByteBuffer.wrap(record.key()).getLong(1),
          ByteBuffer.wrap(record.value()).getLong(),
          Long::sum);
    }
    assertThat(references).as("what refers to finished uploads").isEqualTo(counted);
  }
}
