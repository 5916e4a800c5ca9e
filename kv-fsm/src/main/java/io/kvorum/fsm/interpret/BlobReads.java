// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.UploadState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reads a store's references to blobs, the bytes that are kept beside the log. Any thread. */
public final class BlobReads {

  private BlobReads() {}

  /**
   * Visits every blob that the store refers to, all from one point in time.
   *
   * @return the name of the oldest upload of blobs that is not finished, which is the timestamp
   *     with which it began; {@link Long#MAX_VALUE} if there is none
   */
  public static long visit(StoreReader store, Consumer<Blob> visitor) {
    long oldest = Long.MAX_VALUE;
    try (RecordCursor records = store.openRecords(records())) {
      while (records.next()) {
        Optional<Blob> blob = blob(records.key(), records.value());
        blob.ifPresent(visitor);
        if (blob.isEmpty() && !UploadState.decode(records.value()).isFinished()) {
          oldest = Math.min(oldest, RecordKeys.uploadOf(records.key()));
        }
      }
    }
    return oldest;
  }

  /** Visits every blob of an upload; none if the upload does not exist. */
  public static void visit(StoreReader store, long upload, Consumer<Blob> visitor) {
    try (RecordCursor records = openUpload(store, upload)) {
      while (records.next()) {
        blob(records.key(), records.value()).ifPresent(visitor);
      }
    }
  }

  /**
   * The next large value whose bytes are in the store itself; empty if there is none.
   *
   * @param after the {@link LargeReference#id} of the previous value; -1: from the first value
   * @param longerThan shorter values do not count
   */
  public static Optional<LargeReference> nextInStore(
      StoreReader store, long after, long longerThan) {
    byte[] end = RecordKeys.all(RecordKeys.UPLOAD).end();
    long from = after + 1;
    while (true) {
      List<KeyValue> next = store.scanRecords(KeyRange.of(UploadKeys.CHUNKS.upload(from), end), 1);
      if (next.isEmpty()) {
        return Optional.empty();
      }
      long upload = RecordKeys.uploadOf(next.get(0).key());
      UploadState state = UploadState.decode(next.get(0).value());
      if (state.isFinished() && state.length() > longerThan) {
        return Optional.of(new LargeReference(state.length(), upload));
      }
      from = upload + 1; // past its chunks
    }
  }

  /** The state records of a store, open or closed. */
  public interface Records {
    void forEach(KeyRange range, BiConsumer<byte[], byte[]> visitor);
  }

  /** The keys, in order, of which a version needs one of these blobs. */
  public static List<byte[]> keys(Records store, Set<Blob> blobs) {
    Set<Long> uploads = new HashSet<>();
    store.forEach(
        records(),
        (key, value) -> {
          if (blob(key, value).filter(blobs::contains).isPresent()) {
            uploads.add(RecordKeys.uploadOf(key));
          }
        });
    SortedSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    store.forEach(
        RecordKeys.all(RecordKeys.LARGE_VERSION),
        (key, value) -> {
          if (uploads.contains(ByteBuffer.wrap(value).getLong())) {
            keys.add(RecordKeys.userKeyOfLargeVersion(key));
          }
        });
    return List.copyOf(keys);
  }

  /** The keys that need one of these blobs, in an open store. */
  public static List<byte[]> keys(StoreReader store, Set<Blob> blobs) {
    return keys(
        (range, visitor) -> {
          try (RecordCursor records = store.openRecords(range)) {
            while (records.next()) {
              visitor.accept(records.key(), records.value());
            }
          }
        },
        blobs);
  }

  /** The state records that refer to blobs, and those of the uploads that they belong to. */
  public static KeyRange records() {
    return RecordKeys.all(UploadKeys.BLOBS.space());
  }

  /** The blob that such a record refers to; empty for the record of an upload. */
  public static Optional<Blob> blob(byte[] key, byte[] value) {
    return UploadKeys.isUpload(key) ? Optional.empty() : Optional.of(Blob.decode(value));
  }

  /**
   * Opens the record of a finished upload of blobs, with the references to its blobs behind it, all
   * from one point in time.
   *
   * @param upload {@link LargeReference#id}
   */
  public static RecordCursor openUpload(StoreReader store, long upload) {
    return store.openRecords(UploadKeys.BLOBS.all(upload));
  }
}
