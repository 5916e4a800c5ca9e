// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.ConflictCounters;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.VersionBytes;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A raft batch: holds the write mutex from its opening to its end. */
final class RocksRaftBatch implements RaftBatch {

  private static final long PREFETCH_BYTES = 4L * 1024 * 1024;

  private final LiveEngine live;
  private final Engine engine;
  private final ConflictCounters conflicts;
  private final PendingBatch pending;
  private boolean ended;

  /** By the thread that holds the write mutex, which the end of the batch gives back. */
  RocksRaftBatch(LiveEngine live, ConflictCounters conflicts) {
    this.live = live;
    this.engine = live.get();
    this.conflicts = conflicts;
    this.pending = engine.begin();
    live.coldKeys().costs().setApplier(Thread.currentThread());
  }

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    ArgumentChecks.readKey(key);
    ArgumentChecks.timestamp(ts, "ts");
    return call(() -> {
      byte[] version = liveAt(key, ts);
      return version == null ? null : VersionBytes.value(key, version);
    });
  }

  @Override
  public @Nullable LargeReference largeAt(byte[] key, long ts) {
    ArgumentChecks.readKey(key);
    ArgumentChecks.timestamp(ts, "ts");
    return call(() -> {
      byte[] version = liveAt(key, ts);
      return version != null && VersionBytes.isLarge(version)
          ? VersionBytes.reference(version)
          : null;
    });
  }

  @Override
  public long expiryAt(byte[] key, long ts) {
    ArgumentChecks.readKey(key);
    ArgumentChecks.timestamp(ts, "ts");
    return call(() -> {
      byte[] version = liveAt(key, ts);
      return version == null ? 0L : VersionBytes.expireAt(version);
    });
  }

  private byte @Nullable [] liveAt(byte[] key, long ts) {
    checkReadable(ts);
    byte[] version = pending.versionAt(key, ts);
    return version != null && VersionBytes.isLiveAt(version, ts) ? version : null;
  }

  @Override
  public OptionalLong latestCommitTs(byte[] key) {
    ArgumentChecks.readKey(key);
    return call(() -> {
      byte[] newest = pending.newest(key);
      return newest == null ? OptionalLong.empty() : OptionalLong.of(VersionBytes.commitTs(newest));
    });
  }

  @Override
  public long lastCommitTs() {
    checkUsable();
    return pending.lastCommitTs();
  }

  @Override
  public long approximateBytes() {
    checkUsable();
    return pending.approximateBytes();
  }

  @Override
  public void prefetch(List<byte[]> keys) {
    run(() -> {
      long full = pending.approximateBytes() + PREFETCH_BYTES;
      ColdKeys.Lookahead ahead = live.coldKeys().lookahead(keys);
      for (byte[] key : keys) {
        if (pending.approximateBytes() < full) {
          ahead.next();
          pending.newest(key);
        }
      }
    });
  }

  @Override
  public void applyMutationsRaft(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs) {
    ArgumentChecks.OF_LOG.apply(mutations, readKeys, startTs, commitTs);
    run(() -> {
      ArgumentChecks.aboveWatermark(commitTs, pending.minRetainedTs());
      Mutations.apply(pending, mutations, readKeys, startTs, commitTs, conflicts, live.coldKeys());
    });
  }

  @Override
  public void putLargeRaft(byte[] key, LargeReference large, long commitTs, long expireAt) {
    ArgumentChecks.large(key, large, commitTs, expireAt);
    run(() -> {
      ArgumentChecks.aboveWatermark(commitTs, pending.minRetainedTs());
      pending.write(key, VersionBytes.large(commitTs, large, expireAt));
    });
  }

  @Override
  public void deletePrefixAtRaft(byte[] prefix, byte @Nullable [] excludePrefix, long commitTs) {
    ArgumentChecks.prefix(prefix, excludePrefix);
    ArgumentChecks.timestamp(commitTs, "commitTs");
    run(() -> {
      ArgumentChecks.aboveWatermark(commitTs, pending.minRetainedTs());
      byte[] exclude = excludePrefix == null ? null : excludePrefix.clone();
      pending.deletePrefix(new PrefixDelete(prefix.clone(), exclude, commitTs));
    });
  }

  @Override
  public @Nullable Conflict firstConflict(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs) {
    ArgumentChecks.OF_LOG.apply(mutations, readKeys, startTs, commitTs);
    return call(() -> {
      ArgumentChecks.aboveWatermark(commitTs, pending.minRetainedTs());
      checkReadable(startTs);
      return Mutations.firstConflict(
          pending, mutations, readKeys, startTs, commitTs, conflicts, live.coldKeys());
    });
  }

  @Override
  public byte @Nullable [] firstKeyChanged(KeyRange range, long ts, long until, int maxKeys) {
    ArgumentChecks.range(range);
    ArgumentChecks.timestamp(ts, "ts");
    ArgumentChecks.timestamp(until, "until");
    return call(() -> {
      checkReadable(ts);
      return RangeCheck.firstKeyChanged(engine, pending, range, ts, until, maxKeys);
    });
  }

  @Override
  public void advanceTo(long commitTs) {
    ArgumentChecks.timestamp(commitTs, "commitTs");
    checkUsable();
    pending.commitsAt(commitTs);
  }

  @Override
  public long minRetainedTs() {
    checkUsable();
    return pending.minRetainedTs();
  }

  @Override
  public void setMinRetainedTs(long ts) {
    ArgumentChecks.timestamp(ts, "ts");
    checkUsable();
    pending.raiseWatermark(ts);
  }

  private void checkReadable(long ts) {
    if (ts < pending.minRetainedTs()) {
      throw new ReadTimestampCompactedException(ts, pending.minRetainedTs());
    }
  }

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    ArgumentChecks.recordKey(key);
    return call(() -> pending.records().get(key));
  }

  @Override
  public void putRecord(byte[] key, byte[] value) {
    ArgumentChecks.recordKey(key);
    ArgumentChecks.recordValue(value);
    checkUsable();
    pending.records().put(key, value);
  }

  @Override
  public void deleteRecord(byte[] key) {
    ArgumentChecks.recordKey(key);
    checkUsable();
    pending.records().delete(key);
  }

  @Override
  public void deleteRecords(KeyRange range) {
    ArgumentChecks.range(range);
    checkUsable();
    pending.records().delete(range);
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    ArgumentChecks.range(range);
    return call(() -> pending.records().scan(range, limit));
  }

  @Override
  public void commit(LogPosition position) {
    run(() -> {
      checkThread();
      ArgumentChecks.advances(position, engine.applied());
      engine.commitRaft(pending, position);
      live.tombstones().follow(pending);
    });
    close();
  }

  /* Only the holder can give the write mutex back. */
  private void checkThread() {
    if (!live.isWriting()) {
      throw new IllegalStateException(
          "only the thread that opened a Raft batch can commit or close it");
    }
  }

  private void run(Runnable action) {
    call(() -> {
      action.run();
      return true;
    });
  }

  /** Enough for a call that does not reach the database, and so is no user of it. */
  private void checkUsable() {
    checkNotEnded();
    live.checkUsable();
  }

  private void checkNotEnded() {
    if (ended) {
      throw new IllegalStateException("the Raft batch is already committed or closed");
    }
  }

  private <T extends @Nullable Object> T call(Supplier<T> action) {
    checkNotEnded();
    live.enter();
    try {
      return action.get();
    } finally {
      live.exit();
    }
  }

  @Override
  public void close() {
    StackReserve.checkRelease();
    if (!ended) {
      checkThread();
      ended = true;
      live.coldKeys().costs().setApplier(null);
      live.endWriting();
    }
  }
}
