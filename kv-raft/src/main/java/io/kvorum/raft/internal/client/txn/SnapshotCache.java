// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.range.KeyCount;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.raft.internal.client.group.ReadAhead;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot of one run. It keeps the entries that it has fetched, and the absence of keys, so
 * the run fetches each key once. Callers get copies. For the body's thread.
 */
final class SnapshotCache {

  /** Beyond this size the least recently used keys are evicted. */
  static final int MAX_BYTES = 4 << 20;

  private static final int ENTRY_OVERHEAD = 200;

  /** A longer scan would only evict the keys that the body reads again. */
  private static final int MAX_SCANNED = 4_096;

  private static final int WARMED_KEYS = 512;

  /** After a larger run, a wrong guess would waste more than a right one saves. */
  private static final int MAX_EXPECTED_BYTES = 256 << 10;

  private final StoreReader store;
  private final long readTs;
  private final Map<ByteBuffer, Optional<StoredEntry>> known = new LinkedHashMap<>(16, 0.75f, true);
  private List<byte[]> expected = List.of();

  /** One entry of more than half the cache is kept beside the others, and evicts only its like. */
  private @Nullable ByteBuffer oversized;

  private long maxBytes = MAX_BYTES;
  private long bytes;
  private long fetchedBytes;
  private long firstExpiry = Long.MAX_VALUE;

  SnapshotCache(StoreReader store, long readTs) {
    this.store = store;
    this.readTs = readTs;
  }

  /** For tests, before the first read: no result depends on the size of the cache. */
  void limit(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** None of the entries fetched so far expires before this timestamp. */
  long firstExpiry() {
    return firstExpiry;
  }

  /** Adds keys to the next request for keys, as far as its answer has room for them. */
  void expect(List<byte[]> keys) {
    expected = keys;
  }

  /** Whether the next run should {@link #expect} the keys of this one. */
  boolean isWorthPrefetching() {
    return store instanceof ReadAhead && fetchedBytes <= MAX_EXPECTED_BYTES;
  }

  byte @Nullable [] get(byte[] key) {
    return find(key).map(stored -> stored.entry().value().clone()).orElse(null);
  }

  long expireAt(byte[] key) {
    return find(key).map(StoredEntry::expireAt).orElse(0L);
  }

  /** The entries of the keys that have a value, in any order. */
  List<KeyValue> getAll(Collection<byte[]> keys) {
    List<KeyValue> found = new ArrayList<>(keys.size());
    List<byte[]> missing = missing(keys, stored -> found.add(KeyOrder.copy(stored.entry())));
    Result result = new Result(Integer.MAX_VALUE);
    fetch(missing, stored -> found.add(result.take(stored)));
    return found;
  }

  /** Fetches one page at most, and only so far ahead that the cache keeps all of it. */
  void prefetch(List<byte[]> keys, List<byte[]> optional) {
    List<byte[]> missing = new ArrayList<>();
    long cachedBytes = 0;
    for (int i = 0; i < keys.size() && cachedBytes < maxBytes / 4; i++) {
      ByteBuffer key = ByteBuffer.wrap(keys.get(i));
      Optional<StoredEntry> cached = known.get(key);
      if (cached == null) {
        missing.add(keys.get(i));
      } else {
        cachedBytes += size(key, cached);
      }
    }
    if (!missing.isEmpty()) {
      fetchPage(Stream.concat(optional.stream(), missing.stream()), null);
    }
  }

  /** Has a store on this node read keys from its disk in parallel. */
  void warm(List<byte[]> keys) {
    List<byte[]> missing = keys.stream().filter(key -> !has(key)).toList();
    if (missing.size() > 1) {
      store.prefetching().begin(missing);
    }
  }

  /** For a key that is not cached. */
  void prefetchWithTarget(byte[] key, byte @Nullable [] targetPrefix, List<byte[]> optional) {
    fetchPage(Stream.concat(Stream.of(key), optional.stream()), targetPrefix);
  }

  boolean has(byte[] key) {
    return known.containsKey(ByteBuffer.wrap(key));
  }

  List<KeyValue> scan(KeyRange range, boolean reverse, int limit) {
    List<KeyValue> found = new ArrayList<>();
    Result result = new Result(MAX_SCANNED);
    store
        .entriesAt(range, reverse, limit, readTs)
        .forEach(stored -> found.add(result.take(stored)));
    return found;
  }

  /** See {@link StoreReader#queryAt}. */
  KeyQuery.Answer count(KeyCount query, BooleanSupplier hasTime) {
    store.checkDeadline();
    KeyQuery.Answer answer = store.queryAt(query, readTs, hasTime);
    firstExpiry = Math.min(firstExpiry, answer.firstExpiry());
    return answer;
  }

  /** How many of these keys have a value. Holds no more of them than the cache does. */
  int countPresent(List<byte[]> keys) {
    int present = 0;
    for (int i = 0; i < keys.size(); i++) {
      if (store.isRemote() && !has(keys.get(i))) {
        prefetch(keys.subList(i, Math.min(keys.size(), i + MAX_SCANNED)), List.of());
      } else if (i % WARMED_KEYS == 0 && store.prefetching().isCold()) {
        warm(keys.subList(i, Math.min(keys.size(), i + WARMED_KEYS)));
      }
      present += find(keys.get(i)).isPresent() ? 1 : 0;
    }
    return present;
  }

  /** Releases the memory, because a run may wait long for its commit. */
  void clear() {
    known.clear();
    bytes = 0;
  }

  private Optional<StoredEntry> find(byte[] key) {
    store.checkDeadline();
    fetchExpectedWith(List.of(key));
    Optional<StoredEntry> found = known.get(ByteBuffer.wrap(key));
    return found != null ? found : keep(key, store.entriesAt(List.of(key), readTs));
  }

  /* Returns the keys that are not cached, and shows the entries of the others. */
  private List<byte[]> missing(Collection<byte[]> keys, Consumer<StoredEntry> found) {
    store.checkDeadline();
    fetchExpectedWith(keys);
    List<byte[]> missing = new ArrayList<>();
    for (byte[] key : keys) {
      Optional<StoredEntry> cached = known.get(ByteBuffer.wrap(key));
      if (cached == null) {
        missing.add(key);
      } else {
        cached.ifPresent(found);
      }
    }
    return missing;
  }

  private void fetch(List<byte[]> keys, Consumer<StoredEntry> found) {
    if (!keys.isEmpty()) {
      split(keys, store.entriesAt(keys, readTs), found);
    }
  }

  private void fetchExpectedWith(Collection<byte[]> wanted) {
    if (!expected.isEmpty() && !wanted.stream().allMatch(this::has)) {
      fetchPage(wanted.stream(), null);
    }
  }

  private void fetchPage(Stream<byte[]> wanted, byte @Nullable [] targetPrefix) {
    if (store instanceof ReadAhead remote) {
      store.checkDeadline();
      List<byte[]> missing =
          Stream.concat(wanted, expected.stream())
              .map(ByteBuffer::wrap)
              .distinct()
              .filter(key -> !known.containsKey(key))
              .map(ByteBuffer::array)
              .toList();
      expected = List.of();
      ReadAhead.Page page = remote.firstPage(missing, targetPrefix, readTs);
      split(page.keys(), page.entries(), this::keep);
    }
  }

  /* Keeps the absence of keys, and shows the entries of the others. */
  private void split(List<byte[]> keys, List<StoredEntry> fetched, Consumer<StoredEntry> found) {
    int next = 0;
    for (byte[] key : keys) {
      if (next < fetched.size() && Arrays.equals(fetched.get(next).entry().key(), key)) {
        found.accept(fetched.get(next++));
      } else {
        keep(key, List.of());
      }
    }
  }

  private void keep(StoredEntry stored) {
    keep(stored.entry().key(), List.of(stored));
  }

  private Optional<StoredEntry> keep(byte[] key, List<StoredEntry> oneOrNone) {
    Optional<StoredEntry> found =
        oneOrNone.isEmpty() ? Optional.empty() : Optional.of(oneOrNone.get(0));
    found.ifPresent(this::noteExpiry);
    ByteBuffer own = ByteBuffer.wrap(found.isPresent() ? found.get().entry().key() : key.clone());
    if (known.put(own, found) == null) {
      long size = size(own, found);
      bytes += charge(size);
      fetchedBytes += size;
      if (charge(size) == 0) {
        if (oversized != null && !oversized.equals(own)) {
          known.remove(oversized);
        }
        oversized = own;
      }
    }
    while (bytes > maxBytes && known.size() > 1) {
      Map.Entry<ByteBuffer, Optional<StoredEntry>> oldest = known.entrySet().iterator().next();
      bytes -= charge(size(oldest.getKey(), oldest.getValue()));
      known.remove(oldest.getKey());
    }
    return found;
  }

  private long charge(long size) {
    return size > maxBytes / 2 ? 0 : size;
  }

  private void noteExpiry(StoredEntry stored) {
    if (stored.expireAt() != 0) {
      firstExpiry = Math.min(firstExpiry, stored.expireAt());
    }
  }

  private static long size(ByteBuffer key, Optional<StoredEntry> found) {
    boolean hasBytes = found.isPresent() && !found.get().entry().isLarge();
    return (hasBytes ? found.get().entry().valueLength() : 0) + key.capacity() + ENTRY_OVERHEAD;
  }

  /** The entries of one call. The cache takes as many as it can hold; only those are copied. */
  private final class Result {
    private int entries;
    private long room = maxBytes;

    Result(int maxKept) {
      this.entries = maxKept;
    }

    /** The entry for the caller. */
    KeyValue take(StoredEntry stored) {
      long size = size(ByteBuffer.wrap(stored.entry().key()), Optional.of(stored));
      if (entries == 0 || size > room) {
        noteExpiry(stored);
        fetchedBytes += size;
        return stored.entry();
      }
      entries--;
      room -= size;
      keep(stored);
      return KeyOrder.copy(stored.entry());
    }
  }
}
