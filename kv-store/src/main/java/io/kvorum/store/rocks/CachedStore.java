// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.CachedReader;
import io.kvorum.api.internal.CachedReader.Miss;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.PlainWrites;
import io.kvorum.store.codec.VersionBytes;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reads that the caches of {@link Engine}, the memtables and the block cache can answer. They
 * open no iterator, because its close may delete files. Thread-safe.
 */
final class CachedStore extends CachedReader {

  private final LiveEngine live;
  private final PlainWrites plain;

  CachedStore(LiveEngine live, PlainWrites plain) {
    this.live = live;
    this.plain = plain;
  }

  private <T extends @Nullable Object> T read(Function<Engine, T> reading) {
    if (!live.users().tryEnter()) {
      throw new Miss();
    }
    try {
      live.checkUsable();
      return reading.apply(live.get());
    } finally {
      live.exit();
    }
  }

  private byte @Nullable [] liveAt(byte[] key, long ts, boolean fillsCache) {
    ArgumentChecks.readKey(key);
    ArgumentChecks.timestamp(ts, "ts");
    return read(engine -> engine.liveAt(engine.database().cached(), key, ts, fillsCache));
  }

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    try {
      byte[] version = liveAt(key, ts, false);
      return version == null ? null : VersionBytes.value(key, version);
    } catch (Miss miss) {
      throw live.coldKeys().miss(List.of(key));
    }
  }

  @Override
  public List<StoredEntry> entriesAt(List<byte[]> keys, long ts) {
    try {
      return RocksMvccStore.entries(keys, (key, fillsCache) -> liveAt(key, ts, fillsCache));
    } catch (Miss miss) {
      throw live.coldKeys().miss(keys);
    }
  }

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    ArgumentChecks.recordKey(key);
    return read(engine -> engine.record(engine.database().cached(), key));
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    ArgumentChecks.range(range);
    return read(engine -> engine.records(engine.database().cached(), range, limit));
  }

  @Override
  public RecordPage recentRecords(KeyRange range, int limit, long maxBytes) {
    ArgumentChecks.range(range);
    return read(engine -> engine.recentRecords(engine.database().cached(), range, limit, maxBytes));
  }

  @Override
  public long lastCommitTs() {
    return read(engine -> plain.showingAtOnce(() -> engine.timestamps().lastCommitTs()));
  }

  @Override
  public long minRetainedTs() {
    return read(Engine::minRetainedTs);
  }
}
