// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.ArgumentChecks;
import io.kvorum.store.NativePath;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.Options;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Statistics;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * One open RocksDB database and every native object that belongs to it. Not closed while anything
 * made from it is open: its owner ensures that.
 */
public final class Database implements RecordReader, AutoCloseable {

  private static final byte[] NO_ROOM = {};
  private static final int MANIFEST_GROWTH_PERCENT = 500; // RocksDB's default

  private final FailStop failStop;
  private final DatabaseOptions options;
  private final NativeStack natives;
  private final RocksDB db;
  private final Path directory;
  private final ReadOptions reads;
  private final ReadOptions flushedReads;
  private final ReadOptions cachedReads;
  private final RecordReader cached;
  private final WriteOptions direct;
  private final WriteOptions raft;
  private final WriteOptions repeatable;
  private final NativeHandle handle;
  private final SharedMemtables.@Nullable Share share;
  private final SkippedDeletes skipped = new SkippedDeletes();
  private final CacheTraffic traffic;
  private final Scans scans;
  private final AtomicLong writeSteps = new AtomicLong();
  private final AtomicLong writtenBytes = new AtomicLong();

  private volatile LookupCosts costs = new LookupCosts();

  // Guarded by this.
  private @Nullable CompactRangeOptions compaction;
  private boolean closing;

  private Database(
      FailStop failStop,
      DatabaseOptions options,
      NativeStack natives,
      RocksDB db,
      Path directory,
      Durability durability,
      @Nullable BlockCache cache) {
    this.failStop = failStop;
    this.options = options;
    this.natives = natives;
    this.db = db;
    this.directory = directory;
    this.traffic = new CacheTraffic(options.memory(), options::cacheUsage);
    this.scans =
        new Scans(
            options.memory(),
            traffic,
            cache == null ? new RepeatedScans(options.memory()) : cache.repeatedScans());
    this.reads = natives.own(new ReadOptions());
    this.flushedReads = natives.own(new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER));
    this.cachedReads = natives.own(new ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER));
    this.cached = new CachedRecords(db, cachedReads, failStop);
    boolean logged = durability.fsmSyncMode() != SyncMode.NOWAL;
    this.direct = natives.own(new WriteOptions().setSync(durability.directIsSynced()));
    this.raft =
        natives.own(
            new WriteOptions()
                .setSync(durability.fsmSyncMode() == SyncMode.SYNC)
                .setDisableWAL(!logged));
    this.repeatable = natives.own(new WriteOptions().setDisableWAL(!logged));
    this.share = cache == null ? null : cache.memtables().join(new Memtable());
    this.handle = NativeHandle.opened("database");
    BackgroundWork.opened(db);
  }

  /**
   * Opens the database in {@code dir}, making it if {@code create}.
   *
   * @param cache shared with other databases; null for a cache of its own
   * @throws RocksDBException as RocksDB has thrown it
   */
  public static Database open(
      Path dir,
      StoreOptions options,
      @Nullable BlockCache cache,
      Durability durability,
      FailStop failStop,
      boolean create)
      throws RocksDBException {
    return BoundedOpen.open(dir, () -> openNow(dir, options, cache, durability, failStop, create));
  }

  private static Database openNow(
      Path dir,
      StoreOptions options,
      @Nullable BlockCache cache,
      Durability durability,
      FailStop failStop,
      boolean create)
      throws RocksDBException {
    NativeStack natives = new NativeStack();
    DatabaseOptions made = DatabaseOptions.of(options, cache).in(durability.fsmSyncMode());
    try {
      DBOptions dbOptions = made.database().setCreateIfMissing(create);
      Statistics statistics = StoreIo.shared();
      if (statistics != null) {
        dbOptions.setStatistics(statistics);
      }
      List<ColumnFamilyDescriptor> families =
          List.of(new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, made.family()));
      RocksDB db =
          natives.own(RocksDB.open(dbOptions, NativePath.of(dir), families, new ArrayList<>()));
      return new Database(failStop, made, natives, db, dir, durability, cache);
    } catch (RocksDBException | RuntimeException e) {
      natives.close();
      made.close();
      throw e;
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    try (var _ = costs.measure(db)) {
      return passed(db.get(reads, key));
    } catch (RocksDBException e) {
      throw failStop.fail("reading", e);
    }
  }

  /** Whether {@link #get(byte[])} would read no file. */
  public boolean isCached(byte[] key) {
    try {
      return db.get(cachedReads, key, NO_ROOM) != 0; // empty is RocksDB's "the key may exist"
    } catch (RocksDBException needsFile) {
      return false;
    }
  }

  /**
   * Brings the blocks of a key into the cache. An error stops nothing: RocksDB caches no damaged
   * block, so the lookup that needs the block meets the error itself.
   *
   * @return the length of the record, 0 if there is none, -1 after an error
   */
  public int warm(byte[] key) {
    try (var _ = costs.measure(db)) {
      return failStop.hasFailed() ? -1 : Math.max(0, db.get(reads, key, NO_ROOM));
    } catch (RocksDBException e) {
      return -1;
    }
  }

  /** Has the costs of lookups noted there from now on. */
  public void reportTo(LookupCosts costs) {
    this.costs = costs;
  }

  /**
   * As {@link #get(byte[])}, but once there was a write without a log record: from table files
   * only, so the result would still be here after a power loss.
   */
  public byte @Nullable [] getFlushed(byte[] key) {
    try {
      return db.get(flushedReads, key);
    } catch (RocksDBException e) {
      throw failStop.fail("reading", e);
    }
  }

  @Override
  public RecordIterator records(byte[] from, byte[] to) {
    return records(null, from, to);
  }

  @Override
  public StoreFailedException damaged(String what) {
    return failStop.damaged(what);
  }

  /** At {@code snapshot}, or now when it is null. */
  public RecordIterator records(@Nullable Snapshot snapshot, byte[] from, byte[] to) {
    return records(snapshot, from, to, 0);
  }

  /** As {@link #skippingAtMost}, at a snapshot. */
  public RecordIterator records(
      @Nullable Snapshot snapshot, byte[] from, byte[] to, int maxSkipped) {
    return new RecordIterator(
        db, failStop, skipped, costs, snapshot, from, to, scans.begin(from, to), maxSkipped);
  }

  /** A reader that waits for no disk, see {@link CachedRecords}. */
  public RecordReader cached() {
    return cached;
  }

  /** A reader whose iterators throw {@link SkipLimitException} if one move skips more records. */
  public RecordReader skippingAtMost(int maxSkipped) {
    return new RecordReader() {
      @Override
      public byte @Nullable [] get(byte[] key) {
        return Database.this.get(key);
      }

      @Override
      public RecordIterator records(byte[] from, byte[] to) {
        return Database.this.records(null, from, to, maxSkipped);
      }

      @Override
      public StoreFailedException damaged(String what) {
        return Database.this.damaged(what);
      }
    };
  }

  /** As {@link #records}, for long records that are read once: the cache is left to others. */
  public RecordIterator passing(Snapshot snapshot, byte[] from, byte[] to) {
    return new RecordIterator(db, failStop, skipped, costs, snapshot, from, to, null, 0);
  }

  /** At {@code snapshot}. */
  public byte @Nullable [] get(Snapshot snapshot, byte[] key) {
    try (ReadOptions options = new ReadOptions().setSnapshot(snapshot);
        var _ = costs.measure(db)) {
      return passed(db.get(options, key));
    } catch (RocksDBException e) {
      throw failStop.fail("reading", e);
    }
  }

  private byte @Nullable [] passed(byte @Nullable [] record) {
    traffic.passed(CacheTraffic.BLOCK_BYTES + (record == null ? 0L : record.length));
    return record;
  }

  public void writeDirect(WriteBatch batch) {
    try {
      checkBackground(); // a store that takes only these writes may never flush or sync by a call
    } catch (RocksDBException e) {
      throw failStop.fail("writing", e);
    }
    write(direct, batch);
  }

  public void writeRaft(WriteBatch batch) {
    write(raft, batch);
  }

  /** For writes that a crash may lose, because they are repeated: never waits for the disk. */
  public void writeRepeatable(WriteBatch batch) {
    write(repeatable, batch);
  }

  private void write(WriteOptions options, WriteBatch batch) {
    long bytes = batch.getDataSize();
    writtenBytes.addAndGet(bytes);
    traffic.passed(bytes);
    writeSteps.incrementAndGet();
    try {
      makeRoom(bytes);
      db.write(options, batch);
    } catch (RocksDBException e) {
      throw failStop.fail("writing", e);
    } finally {
      writeSteps.incrementAndGet();
    }
  }

  /* Before a write, not after it: a failure then leaves nothing written that its caller denies. */
  private void makeRoom(long bytes) {
    if (share != null) {
      share.beforeWrite(bytes);
    }
  }

  /** How this database spends its budget. */
  public StoreMemory memory() {
    return options.memory();
  }

  /** Rises when a write begins and when it ends. May be asked of a closed database. */
  public long writeSteps() {
    return writeSteps.get();
  }

  /** The bytes of all writes since the open. May be asked of a closed database. */
  public long writtenBytes() {
    return writtenBytes.get();
  }

  /**
   * Makes everything written so far durable in table files. Does not wait for merges, which may
   * take long: when too many files are not merged, writes wait.
   */
  public void flush() {
    try (FlushOptions options = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
      db.flush(options);
      checkBackground();
    } catch (RocksDBException e) {
      throw failStop.fail("flushing", e);
    }
  }

  /** As {@link #flush}, into a new MANIFEST: the old one has the bounding keys of deleted files. */
  public void flushToNewManifest() {
    limitManifest(0, 0);
    flush();
    limitManifest(options.database().maxManifestFileSize(), MANIFEST_GROWTH_PERCENT);
  }

  /* The builder of RocksJava knows neither option. */
  private void limitManifest(long bytes, int growthPercent) {
    String[] names = {"max_manifest_file_size", "max_manifest_space_amp_pct"};
    try {
      var made = MutableDBOptions.class.getDeclaredConstructor(String[].class, String[].class);
      made.setAccessible(true);
      db.setDBOptions(made.newInstance(names, new String[] {"" + bytes, "" + growthPercent}));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of RocksJava is not supported", e);
    } catch (RocksDBException e) {
      throw failStop.fail("beginning a new MANIFEST", e);
    }
  }

  public Path directory() {
    return directory;
  }

  /** Merges all table files. */
  public void mergeFiles() {
    try {
      db.compactRange();
    } catch (RocksDBException e) {
      throw failStop.fail("merging table files", e);
    }
  }

  /**
   * Compacts the table files between two keys into the last level. One thread at a time.
   *
   * @param from null: from the first key
   * @param to null: to the last key
   * @param all rewrites the files of the last level too, whatever lay above them
   * @return false if it was cancelled
   */
  public boolean compact(byte @Nullable [] from, byte @Nullable [] to, boolean all) {
    return compact(
        from,
        to,
        all ? BottommostLevelCompaction.kForce : BottommostLevelCompaction.kIfHaveCompactionFilter);
  }

  /** Whether {@link #compactSkipped} may have work. May be asked of a closed database. */
  public boolean hasSkipped() {
    return skipped.mayBeDue();
  }

  /** As {@link #compact}, for the ranges whose tombstones have cost scans more than that does. */
  public void compactSkipped() {
    for (SkippedDeletes.Range range : skipped.takeDue(this::bytesToCompact)) {
      // A file that overlaps no other is moved to the last level as it is, with its tombstones.
      if (!compact(range.from(), range.to(), BottommostLevelCompaction.kForceOptimized)) {
        return;
      }
    }
  }

  /* A flushed file spans all key spaces, so it takes the whole level below it along. */
  private long bytesToCompact(byte[] from, byte[] to) {
    List<LiveFileMetaData> tables = tables();
    int base =
        tables.stream()
            .mapToInt(LiveFileMetaData::level)
            .filter(level -> level > 0)
            .min()
            .orElse(0);
    return property("rocksdb.cur-size-all-mem-tables")
        + tables.stream()
            .filter(table -> table.level() <= base || overlaps(table, from, to))
            .mapToLong(LiveFileMetaData::size)
            .sum();
  }

  private static boolean overlaps(LiveFileMetaData table, byte[] from, byte[] to) {
    return Arrays.compareUnsigned(table.smallestKey(), to) <= 0
        && Arrays.compareUnsigned(from, table.largestKey()) <= 0;
  }

  private boolean compact(
      byte @Nullable [] from, byte @Nullable [] to, BottommostLevelCompaction lastLevel) {
    try (CompactRangeOptions how = new CompactRangeOptions()) {
      how.setBottommostLevelCompaction(lastLevel);
      try {
        synchronized (this) {
          compaction = how.setExclusiveManualCompaction(false).setCanceled(closing);
        }
        db.compactRange(null, from, to, how);
        return !how.canceled();
      } catch (RocksDBException e) {
        if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete) {
          return false;
        }
        throw failStop.fail("compacting table files", e);
      } finally {
        synchronized (this) {
          compaction = null;
        }
      }
    }
  }

  /** Ends a running {@link #compact} early. May be asked of a closed database. */
  public synchronized void cancelCompaction() {
    if (compaction != null) {
      compaction.setCanceled(true);
    }
  }

  /** The table files in use. */
  public List<LiveFileMetaData> tables() {
    return db.getLiveFilesMetaData();
  }

  /** The table files in use, to be verified. */
  public List<TableFile> tableFiles() {
    return tables().stream().map(table -> TableFile.of(Path.of(table.path()), table)).toList();
  }

  /** About how many bytes of table files the records {@code from <= key < to} take. */
  public long fileBytes(byte[] from, byte[] to) {
    try (Slice start = new Slice(from);
        Slice limit = new Slice(to)) {
      List<Range> range = List.of(new Range(start, limit));
      return db.getApproximateSizes(range, SizeApproximationFlag.INCLUDE_FILES)[0];
    }
  }

  /** Makes everything durable that has a record in the write-ahead log. */
  public void syncWal() {
    try {
      db.syncWal();
      checkBackground();
    } catch (RocksDBException e) {
      throw failStop.fail("syncing the write-ahead log", e);
    }
  }

  /**
   * A flush or compaction of RocksDB's own that failed is met by the next write as a rule; after a
   * full disk the database goes on, and after some kinds it only stops compacting. Its event
   * listener does not help: RocksJava knows the reasons 0 to 3, and throws in a thread of RocksDB's
   * for a flush in nowal mode, which is 5.
   */
  private void checkBackground() throws RocksDBException {
    long errors = db.getLongProperty("rocksdb.background-errors");
    if (errors > 0) {
      throw new RocksDBException(
          errors
              + " background operations of RocksDB failed; see the LOG file in the store's directory");
    }
  }

  /** Links and copies the database, as of one moment in this call, into a new directory. */
  public void copyTo(Path dir) {
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(NativePath.of(dir));
    } catch (RocksDBException e) {
      throw copyFailed("writing a checkpoint", dir, e);
    }
  }

  /**
   * Returns the exception to throw after an error with a copy. The store goes on if the error is
   * about a file of the copy, unless that is a link to a damaged table file of the store's own.
   */
  public StoreFailedException copyFailed(String action, Path copy, RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    boolean isOfCopy =
        message.contains(copy + "/")
            || message.contains(copy + ArgumentChecks.STAGING_SUFFIX)
            || (e.getStatus() != null && e.getStatus().getCode() == Status.Code.InvalidArgument);
    StoreFailedException failure = FailStop.translate(copy, action, e);
    if (isOfCopy && !(failure instanceof StoreCorruptException && hasDamagedTable())) {
      return failure instanceof StoreCorruptException
          ? new StoreFailedException(action + " failed in " + copy + ": " + message, e)
          : failure;
    }
    return failStop.fail(action, e);
  }

  private boolean hasDamagedTable() {
    return tableFiles().stream()
        .anyMatch(table -> table.damage().isPresent() && tableFiles().contains(table));
  }

  public Snapshot takeSnapshot() {
    return db.getSnapshot();
  }

  public void release(Snapshot snapshot) {
    db.releaseSnapshot(snapshot);
    snapshot.close();
  }

  /**
   * A number that RocksDB reports about itself, by its name. Touches no file.
   *
   * @throws InvalidArgumentException if RocksDB has no number of that name
   */
  public long property(String name) {
    try {
      return db.getLongProperty(name);
    } catch (RocksDBException e) {
      throw new InvalidArgumentException(
          "RocksDB has no numeric property "
              + name
              + "; use a name such as rocksdb.estimate-num-keys");
    }
  }

  /** Rises with every write; tells two batches apart. */
  public long latestSequence() {
    return db.getLatestSequenceNumber();
  }

  /** To be called before a close waits for the users of the database. */
  public void closing() {
    synchronized (this) {
      closing = true;
      cancelCompaction();
    }
    BackgroundWork.closing(db);
  }

  @Override
  public void close() {
    closing();
    if (share != null) {
      share.leave();
    }
    natives.close();
    options.close();
    handle.closed();
  }

  /** The value of one record in a database that is not open; null when it is absent. */
  public static byte @Nullable [] getFrom(Path dir, byte[] key) throws RocksDBException {
    try (Options options = DatabaseOptions.readOnly();
        RocksDB db = RocksDB.openReadOnly(options, NativePath.of(dir))) {
      return db.get(key);
    }
  }

  private final class Memtable implements SharedMemtables.Memtable {
    @Override
    public long bytes() {
      return property("rocksdb.cur-size-active-mem-table");
    }

    @Override
    public void flush() {
      failStop.check(); // a store that has failed writes nothing more
      Database.this.flush();
    }
  }
}
