// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.ConflictClass;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeReference;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.MvccSnapshot;
import io.kvorum.api.RaftBatch;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.StoredEntry;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.ConflictCounters;
import io.kvorum.store.MemoryBudget;
import io.kvorum.store.NativePath;
import io.kvorum.store.PlainWrites;
import io.kvorum.store.SyncModes;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.StoreRecords.Timestamps;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.TombstoneWriter.Pace;
import io.kvorum.store.rocks.db.BlockCache;
import io.kvorum.store.rocks.db.Durability;
import io.kvorum.store.rocks.db.RocksLibrary;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version store on RocksDB. It occupies one directory, which only one instance can have
 * open at a time.
 *
 * <p>A store that you open yourself offers both write families. In a replica, the replicated store
 * refuses the direct family, and the node-local store refuses the raft family.
 *
 * <pre>{@code
 * try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
 *   long now = store.lastCommitTs() + 1;
 *   store.applyMutations(List.of(Mutation.put(key, value)), List.of(), now, now); // fsynced
 * }
 * }</pre>
 */
public final class RocksMvccStore implements CheckpointableStore {

  /** A read of more keys would only evict the hot ones from the cache. */
  private static final int MAX_CACHED_KEYS = 128;

  // Immutable after construction.
  private final LiveEngine live;
  private final Generations generations;
  private final SyncMode mode;
  private final ArgumentChecks checks;
  private final ConflictCounters conflicts = new ConflictCounters();
  private final PlainWrites plain = new PlainWrites();
  private final ReentrantLock compaction = new ReentrantLock();
  private final StoreReader cached;

  private RocksMvccStore(
      LiveEngine live, StoreOptions options, Generations generations, SyncMode mode) {
    this.live = live;
    this.generations = generations;
    this.mode = mode;
    this.cached = new CachedStore(live, plain);
    this.checks = new ArgumentChecks(options.maxValueBytes());
  }

  /**
   * Opens the store in a directory; creates both if they are missing. After a crash it recovers
   * everything that was durable before it returns.
   *
   * @throws io.kvorum.api.StoreLockedException if the store is open already
   * @throws io.kvorum.api.StoreCorruptException if its files are damaged or of another format
   * @throws io.kvorum.api.StoreFailedException if the directory cannot be used
   */
  public static RocksMvccStore open(Path directory, StoreOptions options) {
    Preconditions.notNull(directory, "directory");
    Preconditions.notNull(options, "options");
    return open(directory, options, Durability.of(SyncModes.resolve(options)));
  }

  /**
   * Opens the store with a block cache that other stores share. The caller closes the cache
   * afterwards. Public for the replica; not part of the API.
   *
   * @hidden
   */
  public static RocksMvccStore open(Path directory, StoreOptions options, BlockCache cache) {
    return open(
        directory,
        options,
        cache,
        CacheLimits.USUAL,
        Durability.of(SyncModes.resolve(options)),
        Pace.USUAL);
  }

  static RocksMvccStore open(Path directory, StoreOptions options, Durability durability) {
    return open(directory, options, null, CacheLimits.USUAL, durability, Pace.USUAL);
  }

  static RocksMvccStore open(
      Path directory,
      StoreOptions options,
      @Nullable BlockCache cache,
      CacheLimits limits,
      Durability durability,
      Pace pace) {
    StackReserve.check();
    // Both refuse before anything is made. The path first: where it is wrong the JDK has no
    // management beans either, which are asked for the memory.
    var _ = NativePath.of(directory);
    MemoryBudget.ofStore(options);
    RocksLibrary.load();
    Generations generations = Generations.open(directory, options, cache, limits, durability);
    LiveEngine live;
    try {
      live = new LiveEngine(directory, generations, generations.openCurrent(), pace);
    } catch (RuntimeException | Error e) {
      generations.close();
      throw e;
    }
    try {
      return live.writing(() -> {
        live.tombstones().resume();
        return new RocksMvccStore(live, options, generations, durability.fsmSyncMode());
      });
    } catch (RuntimeException | Error e) {
      live.close();
      throw e;
    }
  }

  /** For tests: writes memtables into table files; with {@code merge}, then merges all of them. */
  public void rewriteFiles(boolean merge) {
    live.writing(() -> {
      live.get().database().flush();
      if (merge) {
        live.get().database().mergeFiles();
      }
      return true;
    });
  }

  /**
   * Returns the native memory that this store uses of its budget now, in bytes: blocks and
   * memtables.
   */
  public long memoryBytes() {
    return property("rocksdb.block-cache-usage");
  }

  /**
   * Returns the total size of the table files in bytes, including those that only a reader still
   * holds.
   */
  public long fileBytes() {
    return property("rocksdb.total-sst-files-size");
  }

  LiveEngine live() {
    return live;
  }

  StoreFiles files() {
    return new StoreFiles(live);
  }

  /**
   * Returns a numeric RocksDB property, even after a failure.
   *
   * @throws io.kvorum.api.InvalidArgumentException if RocksDB has no such property, or it is not
   *     numeric
   */
  public long property(String name) {
    Preconditions.notNull(name, "name");
    return live.looking(() -> live.get().database().property(name));
  }

  /**
   * Returns {@link NativeHandles#count}. That class can also report where each object was opened.
   */
  public static long openNativeHandles() {
    return NativeHandles.count();
  }

  // ---- reads ---------------------------------------------------------------------------------

  @Override
  public byte @Nullable [] getAt(byte[] key, long ts) {
    byte[] version = liveAt(key, ts);
    return version == null ? null : VersionBytes.value(key, version);
  }

  /**
   * Public for the replica; not part of the API.
   *
   * @hidden
   */
  @Override
  public StoreReader cached() {
    return cached;
  }

  /**
   * Public for the replica; not part of the API.
   *
   * @hidden
   */
  @Override
  public Prefetching prefetching() {
    return live.coldKeys();
  }

  @Override
  public @Nullable LargeReference largeAt(byte[] key, long ts) {
    byte[] version = liveAt(key, ts);
    return version != null && VersionBytes.isLarge(version)
        ? VersionBytes.reference(version)
        : null;
  }

  @Override
  public boolean existsAt(byte[] key, long ts) {
    return liveAt(key, ts) != null;
  }

  private byte @Nullable [] liveAt(byte[] key, long ts) {
    return liveAt(key, ts, false);
  }

  private byte @Nullable [] liveAt(byte[] key, long ts, boolean fillsCache) {
    ArgumentChecks.readKey(key);
    ArgumentChecks.timestamp(ts, "ts");
    live.enter();
    try {
      return live.get().liveAt(key, ts, fillsCache);
    } finally {
      live.exit();
    }
  }

  @Override
  public List<KeyValue> scanAt(KeyRange range, int limit, long ts) {
    return scan(range, limit, ts, false, MvccCursor::entry);
  }

  @Override
  public List<KeyValue> reverseScanAt(KeyRange range, int limit, long ts) {
    return scan(range, limit, ts, true, MvccCursor::entry);
  }

  /**
   * Public for the replica; not part of the API.
   *
   * @hidden
   */
  @Override
  public List<StoredEntry> entriesAt(KeyRange range, boolean reverse, int limit, long ts) {
    return scan(range, limit, ts, reverse, StoredEntry::at);
  }

  /**
   * Public for the replica; not part of the API.
   *
   * @hidden
   */
  @Override
  public List<StoredEntry> entriesAt(List<byte[]> keys, long ts) {
    ColdKeys.Lookahead ahead = live.coldKeys().lookahead(keys);
    return entries(
        keys,
        (key, fillsCache) -> {
          ahead.next();
          return liveAt(key, ts, fillsCache);
        });
  }

  /**
   * Public for the replica; not part of the API.
   *
   * @hidden
   */
  @Override
  public KeyQuery.Answer queryAt(KeyQuery query, long ts, BooleanSupplier hasTime) {
    ArgumentChecks.timestamp(ts, "ts");
    return live.reading(() -> live.get().query(query, ts, hasTime));
  }

  /** Finds the version of a key that a read sees. */
  interface LiveVersions {
    byte @Nullable [] of(byte[] key, boolean fillsCache);
  }

  static List<StoredEntry> entries(List<byte[]> keys, LiveVersions versions) {
    List<StoredEntry> found = new ArrayList<>(keys.size());
    for (byte[] key : keys) {
      byte[] version = versions.of(key, keys.size() <= MAX_CACHED_KEYS);
      if (version != null) {
        KeyValue entry =
            VersionBytes.isLarge(version)
                ? KeyValue.large(key.clone(), VersionBytes.reference(version).length())
                : new KeyValue(key.clone(), VersionBytes.value(key, version));
        found.add(
            new StoredEntry(entry, VersionBytes.commitTs(version), VersionBytes.expireAt(version)));
      }
    }
    return found;
  }

  private <T> List<T> scan(
      KeyRange range, int limit, long ts, boolean reverse, Function<MvccCursor, T> read) {
    ArgumentChecks.range(range);
    ArgumentChecks.timestamp(ts, "ts");
    List<T> found = new ArrayList<>();
    live.enter(); // for all of it: a restore must not close the cursor half way
    try (MvccCursor cursor = cursor(range, ts, reverse)) {
      while (found.size() < limit && cursor.next()) {
        found.add(read.apply(cursor));
      }
    } finally {
      live.exit();
    }
    return found;
  }

  @Override
  public MvccCursor openCursor(KeyRange range, long ts, boolean reverse) {
    ArgumentChecks.range(range);
    ArgumentChecks.timestamp(ts, "ts");
    return live.reading(() -> plain.cursor(range, ts, () -> cursor(range, ts, reverse)));
  }

  /** For a user of the database. */
  private MvccCursor cursor(KeyRange range, long ts, boolean reverse) {
    live.get().checkReadable(ts);
    View view = live.get().view();
    try {
      live.get().checkReadable(ts); // the watermark may have risen before the view was pinned
      // RocksDB wants ordered bounds; an inverted range is as empty as this one.
      KeyRange bounds = range.isEmpty() ? EMPTY : range;
      return new RocksCursor(live.users(), view, bounds, ts, reverse);
    } catch (RuntimeException e) {
      view.close();
      throw e;
    }
  }

  private <T> T showingTimestamps(Supplier<T> read) {
    return live.reading(() -> plain.showing(read));
  }

  private static final KeyRange EMPTY = KeyRange.of(new byte[0], new byte[0]);

  @Override
  public OptionalLong latestCommitTs(byte[] key) {
    ArgumentChecks.readKey(key);
    return showingTimestamps(() -> live.get().latestCommitTs(key));
  }

  @Override
  public long lastCommitTs() {
    return showingTimestamps(() -> live.get().timestamps().lastCommitTs());
  }

  @Override
  public long minRetainedTs() {
    return live.reading(() -> live.get().minRetainedTs());
  }

  @Override
  public LogPosition appliedPosition() {
    return live.reading(() -> live.get().applied());
  }

  @Override
  public byte @Nullable [] getRecord(byte[] key) {
    ArgumentChecks.recordKey(key);
    return live.reading(() -> live.get().record(live.get().database(), key));
  }

  @Override
  public List<KeyValue> scanRecords(KeyRange range, int limit) {
    ArgumentChecks.range(range);
    return live.reading(() -> live.get().records(live.get().database(), range, limit));
  }

  /**
   * Public for the replica; not part of the API.
   *
   * @hidden
   */
  @Override
  public RecordPage recentRecords(KeyRange range, int limit, long maxBytes) {
    ArgumentChecks.range(range);
    return live.reading(
        () -> live.get().recentRecords(live.get().database(), range, limit, maxBytes));
  }

  @Override
  public RecordCursor openRecords(KeyRange range) {
    ArgumentChecks.range(range);
    return live.reading(() ->
        new RocksRecordCursor(live.users(), live.get().view(), range.isEmpty() ? EMPTY : range));
  }

  /**
   * @hidden
   */
  @Override
  public @Nullable List<byte[]> expiringKeys(long afterTs, long upToTs, int maxBytes) {
    return live.reading(
            () -> Optional.ofNullable(live.get().expiringKeys(afterTs, upToTs, maxBytes)))
        .orElse(null);
  }

  @Override
  public OptionalLong nextGarbageTs(long ts) {
    ArgumentChecks.timestamp(ts, "ts");
    return live.reading(() -> live.get().nextGarbageTs(ts));
  }

  @Override
  public Map<ConflictClass, Long> writeConflictCounts() {
    return live.reading(conflicts::copy);
  }

  @Override
  public SyncMode syncMode() {
    return live.reading(() -> mode);
  }

  // ---- direct family -------------------------------------------------------------------------

  @Override
  public void put(byte[] key, byte[] value) {
    ArgumentChecks.writeKey(key);
    checks.value(value);
    writePlain(key, commitTs -> VersionBytes.put(commitTs, value, 0));
  }

  @Override
  public void delete(byte[] key) {
    ArgumentChecks.writeKey(key);
    writePlain(key, VersionBytes::tombstone);
  }

  private void writePlain(byte[] key, LongFunction<byte[]> version) {
    live.writing(() -> {
      Engine engine = live.get();
      Timestamps now = engine.timestamps();
      plain.write(
          key,
          now.lastCommitTs(),
          now.minRetainedTs(),
          commitTs -> {
            ArgumentChecks.aboveWatermark(commitTs, now.minRetainedTs());
            PendingBatch batch = engine.begin();
            batch.write(key, version.apply(commitTs));
            engine.commitDirect(batch);
          });
      return true;
    });
  }

  @Override
  public void putAt(byte[] key, byte[] value, long commitTs, long expireAt) {
    ArgumentChecks.writeKey(key);
    checks.value(value);
    ArgumentChecks.timestamp(expireAt, "expireAt");
    writeDirect(
        commitTs,
        batch -> {
          batch.write(key, VersionBytes.put(commitTs, value, expireAt));
          return true;
        });
  }

  @Override
  public void deleteAt(byte[] key, long commitTs) {
    ArgumentChecks.writeKey(key);
    writeDirect(
        commitTs,
        batch -> {
          batch.write(key, VersionBytes.tombstone(commitTs));
          return true;
        });
  }

  @Override
  public boolean expireAt(byte[] key, long expireAt, long commitTs) {
    ArgumentChecks.writeKey(key);
    ArgumentChecks.timestamp(expireAt, "expireAt");
    return writeDirect(
        commitTs,
        batch -> {
          byte[] visible = batch.versionAt(key, commitTs);
          if (visible == null || !VersionBytes.isLiveAt(visible, commitTs)) {
            return false;
          }
          byte[] value = VersionBytes.value(key, visible);
          batch.write(key, VersionBytes.put(commitTs, value, expireAt));
          return true;
        });
  }

  @Override
  public void applyMutations(
      List<Mutation> mutations, List<byte[]> readKeys, long startTs, long commitTs) {
    checks.apply(mutations, readKeys, startTs, commitTs);
    writeDirect(
        commitTs,
        batch -> {
          Mutations.apply(
              batch, mutations, readKeys, startTs, commitTs, conflicts, live.coldKeys());
          return !mutations.isEmpty();
        });
  }

  @Override
  public void deletePrefixAt(byte[] prefix, byte @Nullable [] excludePrefix, long commitTs) {
    ArgumentChecks.prefix(prefix, excludePrefix);
    byte[] exclude = excludePrefix == null ? null : excludePrefix.clone();
    PrefixDelete delete = new PrefixDelete(prefix.clone(), exclude, commitTs);
    writeDirect(
        commitTs,
        batch -> {
          batch.deletePrefix(delete);
          return true;
        });
  }

  /** Commits what {@code build} put into the batch if it returns true. */
  private boolean writeDirect(long commitTs, Function<PendingBatch, Boolean> build) {
    ArgumentChecks.timestamp(commitTs, "commitTs");
    return live.writing(() -> {
      ArgumentChecks.aboveWatermark(commitTs, live.get().timestamps().minRetainedTs());
      plain.endSharing();
      PendingBatch batch = live.get().begin();
      boolean write = build.apply(batch);
      if (write) {
        live.get().commitDirect(batch);
      }
      return write;
    });
  }

  /** For a step that runs as the only writer, and after which plain writes need a new timestamp. */
  private <T> Supplier<T> endingSeries(Supplier<T> step) {
    return () -> {
      plain.endSharing();
      return step.get();
    };
  }

  @Override
  public void setMinRetainedTs(long ts) {
    ArgumentChecks.timestamp(ts, "ts");
    live.writing(endingSeries(() -> raiseWatermark(ts)));
  }

  private boolean raiseWatermark(long ts) {
    boolean rises = ts > live.get().timestamps().minRetainedTs();
    if (rises) {
      live.get().raiseWatermark(ts);
    }
    return rises;
  }

  // ---- raft family ---------------------------------------------------------------------------

  @Override
  public void applyMutationsRaft(
      LogPosition position,
      List<Mutation> mutations,
      List<byte[]> readKeys,
      long startTs,
      long commitTs) {
    checks.apply(mutations, readKeys, startTs, commitTs);
    try (RaftBatch batch = openRaftBatch()) {
      ArgumentChecks.advances(position, live.get().applied());
      batch.applyMutationsRaft(mutations, readKeys, startTs, commitTs);
      batch.commit(position);
    }
  }

  @Override
  public void deletePrefixAtRaft(
      LogPosition position, byte[] prefix, byte @Nullable [] excludePrefix, long commitTs) {
    try (RaftBatch batch = openRaftBatch()) {
      ArgumentChecks.advances(position, live.get().applied());
      batch.deletePrefixAtRaft(prefix, excludePrefix, commitTs);
      batch.commit(position);
    }
  }

  @Override
  public RaftBatch openRaftBatch() {
    return live.beginWriting(endingSeries(() -> new RocksRaftBatch(live, conflicts)));
  }

  // ---- maintenance ---------------------------------------------------------------------------

  @Override
  public void compact(long minTs, Cancellation cancel) {
    StackReserve.check();
    ArgumentChecks.timestamp(minTs, "minTs");
    ArgumentChecks.cancellation(cancel);
    live.checkNotWriting(); // another compaction may be waiting for this thread
    compaction.lock();
    try {
      if (!raiseForCompaction(minTs)) {
        return;
      }
      boolean more = true;
      while (more) {
        if (cancel.isCancelled()) {
          throw new CancelledException(
              "compaction to timestamp "
                  + minTs
                  + " was cancelled; call compact again to continue");
        }
        more = live.writing(() -> live.get().collectSome());
      }
    } finally {
      compaction.unlock();
    }
  }

  /** False when there is nothing to do at this target. */
  private boolean raiseForCompaction(long minTs) {
    return live.writing(
        () -> raiseWatermark(minTs) || minTs == live.get().timestamps().minRetainedTs());
  }

  @Override
  public MvccSnapshot snapshot() {
    return live.writing(endingSeries(() -> new RocksSnapshot(live.users(), live.get())));
  }

  @Override
  public void restore(InputStream in) {
    ArgumentChecks.stream(in);
    live.replace(endingSeries(() -> generations.restored(in, live.get())));
  }

  @Override
  public LogPosition checkpoint(Path dir) {
    StackReserve.check();
    Preconditions.notNull(dir, "dir");
    var _ = NativePath.of(dir);
    ArgumentChecks.newDirectory(dir);
    generations.checkNotOwn(dir);
    return live.reading(() -> generations.copy(live.get(), dir));
  }

  @Override
  public LogPosition durablePosition() {
    return live.reading(() -> live.get().durable());
  }

  @Override
  public void onFailure(Consumer<StoreFailedException> listener) {
    Preconditions.notNull(listener, "listener");
    live.onFailure(listener);
  }

  @Override
  public void installCheckpoint(Path dir) {
    ArgumentChecks.existingDirectory(dir);
    live.replace(endingSeries(() -> generations.installed(dir, live.get())));
  }

  @Override
  public void close() {
    StackReserve.checkStep();
    if (live.isReplacing() || compaction.isHeldByCurrentThread()) {
      throw new IllegalStateException(
          "the store cannot be closed from inside one of its calls, such as a callback; close it"
              + " after the call returns");
    }
    live.close();
  }
}
