// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.LargeReference;
import io.kvorum.api.LargeValue;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.BlobReads;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.group.blob.BlobReaders;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Opens values as streams, from a store at a timestamp.
 *
 * @param blobs where the bytes are that are kept beside the log
 * @param readers of this node, whose blobs stay
 */
public record LargeReads(StoreReader store, BlobSource blobs, BlobReaders readers, Ticker ticker) {

  private static final Duration BLOB_TIMEOUT = Duration.ofSeconds(30);

  /** These reads on the store as one call sees it. */
  LargeReads in(StoreReader ofCall) {
    return new LargeReads(ofCall, blobs, readers, ticker);
  }

  /** The value of a key at a timestamp; null if there is none. */
  public @Nullable LargeValue open(byte[] key, long ts) {
    BlobReaders.Reader reader = readers.begin(); // before reading the store
    try {
      LargeValue value = open(key, ts, reader);
      if (!(value instanceof StoredValue)) {
        reader.close();
      }
      return value;
    } catch (RuntimeException | Error e) {
      reader.close();
      throw e;
    }
  }

  private @Nullable LargeValue open(byte[] key, long ts, BlobReaders.Reader reader) {
    LargeReference large = store.largeAt(key, ts);
    if (large == null) {
      byte[] value = store.getAt(key, ts);
      return value == null ? null : new LoadedValue(value);
    }
    LargeValue value =
        open(StateReads.openUpload(store, large.id()), large, chunk -> chunk, reader);
    if (value != null) {
      reader.keepOnly(visitor -> {}); // it reads no blobs
    } else {
      reader.keepOnly(visitor -> BlobReads.visit(store, large.id(), visitor));
      value = open(BlobReads.openUpload(store, large.id()), large, this::read, reader);
    }
    if (value != null) {
      return value;
    }
    long oldest = store.minRetainedTs(); // after the walk was opened: what it lacks was below this
    if (ts < oldest) {
      throw new ReadTimestampCompactedException(ts, oldest);
    }
    throw new StoreCorruptException(
        "stored data is damaged: a version at timestamp "
            + ts
            + " refers to a large value that is missing",
        null);
  }

  /** The bytes of a value that are in the store itself; null if they are not there any more. */
  @Nullable LargeValue openInStore(LargeReference large) {
    BlobReaders.Reader reader = readers.begin();
    reader.keepOnly(visitor -> {}); // it reads no blobs
    try {
      LargeValue value =
          open(StateReads.openUpload(store, large.id()), large, chunk -> chunk, reader);
      if (value == null) {
        reader.close();
      }
      return value;
    } catch (RuntimeException | Error e) {
      reader.close();
      throw e;
    }
  }

  private static @Nullable LargeValue open(
      RecordCursor records,
      LargeReference large,
      StoredValue.Content content,
      BlobReaders.Reader reader) {
    try {
      if (records.next()) {
        return new StoredValue(records, large.length(), content, reader);
      }
    } catch (RuntimeException | Error e) {
      records.close();
      throw e;
    }
    records.close();
    return null;
  }

  private byte[] read(byte[] reference) {
    return blobs.read(Blob.decode(reference), ticker.deadline(BLOB_TIMEOUT));
  }
}
