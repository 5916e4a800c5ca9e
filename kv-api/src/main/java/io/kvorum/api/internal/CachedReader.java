// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A store as a thread sees it that must not wait, such as an event loop. A read gives the store's
 * own result, or throws {@link Miss}. This class misses always; a store overrides the reads that
 * its memory can answer.
 */
public class CachedReader implements StoreReader {

  /** Only a read that may wait can tell. */
  public static final class Miss extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable Supplier<CompletableFuture<?>> prefetch;

    public Miss() {
      this(null);
    }

    /** Without a stack trace, which would cost more than the read. */
    public Miss(@Nullable Supplier<CompletableFuture<?>> prefetch) {
      super(null, null, false, false);
      this.prefetch = prefetch;
    }

    /**
     * Has a cold store fetch the keys that have missed, so that a second attempt may succeed. Many
     * calls can wait for the disk that way, on no thread of their own.
     *
     * @return completes on a thread that must not wait; null if the store is not cold
     */
    public @Nullable CompletableFuture<?> prefetch() {
      return prefetch == null ? null : prefetch.get();
    }
  }

  /**
   * Reads in this thread if memory has all that is read, and else on one of the readers. Never
   * waits, and never throws.
   *
   * @param reading may be broken off and run again
   */
  public static <T extends @Nullable Object> CompletableFuture<T> read(
      StoreReader store, Executor readers, Function<StoreReader, T> reading) {
    return read(store, readers, reading, true);
  }

  private static <T extends @Nullable Object> CompletableFuture<T> read(
      StoreReader store, Executor readers, Function<StoreReader, T> reading, boolean prefetches) {
    try {
      try {
        return CompletableFuture.completedFuture(reading.apply(store.cached()));
      } catch (Miss miss) {
        CompletableFuture<?> fetched = prefetches ? miss.prefetch() : null;
        return fetched == null
            ? CompletableFuture.supplyAsync(() -> reading.apply(store), readers)
            : fetched.thenCompose(done -> read(store, readers, reading, false));
      }
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public StoreReader cached() {
    return this;
  }

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    throw new Miss();
  }

  @Override
  public @Nullable LargeReference largeAt(byte[] key, long ts) {
    throw new Miss();
  }

  @Override
  public List<KeyValue> scanAt(KeyRange range, int limit, long ts) {
    throw new Miss();
  }

  @Override
  public List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts) {
    throw new Miss();
  }

  @Override
  public MvccCursor openCursor(KeyRange range, long ts, boolean reverse) {
    throw new Miss();
  }

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    throw new Miss();
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    throw new Miss();
  }

  @Override
  public RecordCursor openRecords(KeyRange range) {
    throw new Miss();
  }

  @Override
  public @Nullable List<byte[]> expiringKeys(long afterTs, long upToTs, int maxBytes) {
    throw new Miss();
  }

  @Override
  public long lastCommitTs() {
    throw new Miss();
  }

  @Override
  public long minRetainedTs() {
    throw new Miss();
  }
}
