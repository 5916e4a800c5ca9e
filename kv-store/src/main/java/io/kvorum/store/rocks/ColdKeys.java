// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.DiskReads;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.LookupCosts;
import io.kvorum.store.rocks.db.Prefetcher;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Hands the keys of one store to the {@link Prefetcher}, and reads them for it. Each read counts as
 * a user of the database (R7), and gives way to a close or a replacement. Thread-safe.
 */
final class ColdKeys implements Prefetching, Prefetcher.Source {

  private static final int KEY_OVERHEAD = 24;

  private final LiveEngine live;
  private final LookupCosts costs;
  private final Prefetcher prefetcher;
  private final Set<HashedKey> underWay = ConcurrentHashMap.newKeySet();

  ColdKeys(LiveEngine live, LookupCosts costs, Prefetcher prefetcher) {
    this.live = live;
    this.costs = costs;
    this.prefetcher = prefetcher;
  }

  LookupCosts costs() {
    return costs;
  }

  @Override
  public boolean isCold() {
    return costs.isCold();
  }

  @Override
  public void begin(List<byte[]> keys) {
    if (isCold()) {
      var _ = fetch(keys);
    }
  }

  @Override
  public void begin(Supplier<List<byte[]>> keys, long bytes) {
    if (isCold()) {
      var _ = prefetcher.begin(this, keys, bytes);
    }
  }

  @Override
  public Executor readers(Executor usual) {
    return read -> {
      if (!isCold() || !prefetcher.tryScan(read)) {
        usual.execute(read);
      }
    };
  }

  /** For a read of these keys that memory could not answer. */
  CachedReader.Miss miss(List<byte[]> keys) {
    return new CachedReader.Miss(isCold() ? () -> fetch(keys) : null);
  }

  private CompletableFuture<?> fetch(List<byte[]> keys) {
    List<byte[]> own = copy(keys::get, 0, Math.min(keys.size(), Prefetcher.JOB_KEYS));
    return prefetcher.begin(this, () -> own, bytes(own));
  }

  @Override
  public DiskReads diskReads() {
    return costs.diskReads();
  }

  /* The lookup refuses a null key. */
  private static List<byte[]> copy(IntFunction<byte @Nullable []> keys, int from, int to) {
    return IntStream.range(from, to).mapToObj(keys).filter(Objects::nonNull).toList();
  }

  private static long bytes(List<byte[]> keys) {
    return keys.stream().mapToLong(key -> KEY_OVERHEAD + key.length).sum();
  }

  /** For a thread that is about to look up these keys, in their order. */
  Lookahead lookahead(List<byte[]> keys) {
    return new Lookahead(keys.size(), keys::get);
  }

  /** As {@link #lookahead(List)}, for keys that are in no list. */
  Lookahead lookahead(int count, IntFunction<byte @Nullable []> keys) {
    return new Lookahead(count, keys);
  }

  @Override
  public boolean isCached(byte[] key) {
    if (!live.users().tryEnterLast()) {
      return false;
    }
    try {
      Engine engine = live.get();
      return engine.holdsNewest(key) || engine.database().isCached(StoreKeys.newest(key));
    } finally {
      live.exit();
    }
  }

  @Override
  public long warm(byte[] key) {
    if (!live.users().tryEnterLast()) {
      return -1;
    }
    try {
      return live.get().holdsNewest(key) ? 0 : read(new HashedKey(key.clone()));
    } finally {
      live.exit();
    }
  }

  /* A batch names the keys of its entries again, maybe while their first job still runs. */
  private long read(HashedKey key) {
    if (!underWay.add(key)) {
      return 0;
    }
    try {
      return live.get().database().warm(StoreKeys.newest(key.bytes()));
    } finally {
      underWay.remove(key);
    }
  }

  @Override
  public long readBytes() {
    return costs.longReadBytes();
  }

  /**
   * Prefetches the next keys of a list once a lookup has waited for the disk. So a list of cached
   * keys is handed to no other thread. One thread.
   */
  final class Lookahead {
    private final int count;
    private final IntFunction<byte @Nullable []> keys;
    private boolean isTiming;
    private long lastAt;
    private int index = -1;
    private int fetchedTo;

    private Lookahead(int count, IntFunction<byte @Nullable []> keys) {
      this.count = count;
      this.keys = keys;
    }

    /** To be called before the lookup of each key. */
    void next() {
      index++;
      if (index < fetchedTo || index + 1 >= count || !costs.isDiskSlow()) {
        isTiming = false;
        return;
      }
      long now = costs.nanos();
      if (isTiming && costs.isWait(now - lastAt)) {
        fetchedTo = Math.min(count, index + Prefetcher.keysPerJob(readBytes()));
        List<byte[]> own = copy(keys, index, fetchedTo);
        costs.waitFor(() -> prefetcher.run(ColdKeys.this, own, bytes(own)));
      }
      isTiming = fetchedTo <= index;
      lastAt = now;
    }
  }
}
