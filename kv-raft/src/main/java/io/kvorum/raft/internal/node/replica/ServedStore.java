// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.range.CallCursor;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.raft.internal.runtime.Lifecycle;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A replica's store as calls read it. A call that the close of the store overtakes ends with the
 * replica's refusal, as if it had begun a moment later. Thread-safe.
 */
final class ServedStore implements StoreReader {

  private final StoreReader store;
  private final Lifecycle lifecycle;
  private final boolean coversCursors;

  ServedStore(StoreReader store, Lifecycle lifecycle, boolean coversCursors) {
    this.store = store;
    this.lifecycle = lifecycle;
    this.coversCursors = coversCursors;
  }

  /** For calls that close their cursors before they return, see {@link CallCursor}. */
  static StoreReader of(ReplicaState state) {
    return new ServedStore(state.store(), state.lifecycle(), true);
  }

  /** For calls that hand a cursor to the user; once open, it fails as {@link MvccCursor} says. */
  static StoreReader withUserCursors(ReplicaState state) {
    return new ServedStore(state.store(), state.lifecycle(), false);
  }

  private <T extends @Nullable Object> T read(Supplier<T> reading) {
    try {
      return reading.get();
    } catch (IllegalStateException e) {
      lifecycle.checkQuietly();
      throw e;
    }
  }

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    return read(() -> store.getAt(key, ts));
  }

  @Override
  public StoreReader cached() {
    return new ServedStore(store.cached(), lifecycle, coversCursors);
  }

  @Override
  public Prefetching prefetching() {
    return store.prefetching();
  }

  @Override
  public List<KeyValue> getAllAt(List<byte[]> keys, long ts) {
    return StoredEntry.plain(entriesAt(keys, ts));
  }

  @Override
  public List<StoredEntry> entriesAt(List<byte[]> keys, long ts) {
    return read(() -> store.entriesAt(keys, ts));
  }

  @Override
  public List<StoredEntry> entriesAt(KeyRange range, boolean reverse, int limit, long ts) {
    return read(() -> store.entriesAt(range, reverse, limit, ts));
  }

  @Override
  public @Nullable LargeReference largeAt(byte[] key, long ts) {
    return read(() -> store.largeAt(key, ts));
  }

  @Override
  public List<KeyValue> scanAt(KeyRange range, int limit, long ts) {
    return read(() -> store.scanAt(range, limit, ts));
  }

  @Override
  public List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts) {
    return read(() -> store.reverseScanAt(range, limit, ts));
  }

  @Override
  public KeyQuery.Answer queryAt(KeyQuery query, long ts, BooleanSupplier hasTime) {
    return read(() -> store.queryAt(query, ts, hasTime));
  }

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    return read(() -> store.getRecord(key));
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    return read(() -> store.scanRecords(range, limit));
  }

  @Override
  public RecordPage recentRecords(KeyRange range, int limit, long maxBytes) {
    return read(() -> store.recentRecords(range, limit, maxBytes));
  }

  @Override
  public long lastCommitTs() {
    return read(store::lastCommitTs);
  }

  @Override
  public long minRetainedTs() {
    return read(store::minRetainedTs);
  }

  @Override
  public MvccCursor openCursor(KeyRange range, long ts, boolean reverse) {
    MvccCursor cursor = read(() -> store.openCursor(range, ts, reverse));
    return coversCursors ? new CallCursor(cursor, lifecycle::checkQuietly) : cursor;
  }

  @Override
  public RecordCursor openRecords(KeyRange range) {
    RecordCursor cursor = read(() -> store.openRecords(range));
    return coversCursors ? new Records(cursor) : cursor;
  }

  private final class Records implements RecordCursor {
    private final RecordCursor cursor;

    Records(RecordCursor cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean next() {
      return CallCursor.step(cursor::next, lifecycle::checkQuietly);
    }

    @Override
    public byte[] key() {
      return CallCursor.step(cursor::key, lifecycle::checkQuietly);
    }

    @Override
    public byte[] value() {
      return CallCursor.step(cursor::value, lifecycle::checkQuietly);
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
