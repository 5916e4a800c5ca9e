// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.store.codec.StoreKeys;
import java.util.Properties;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.SstPartitionerFixedPrefixFactory;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBufferManager;

/**
 * How the database of a store is opened. Public for benchmarks, which open the same files without
 * the store. Closed after the database.
 */
public final class DatabaseOptions implements AutoCloseable {

  /** RocksDB's format version of table files, in all releases of Kvorum. */
  static final int TABLE_FORMAT = 5;

  private static final int BLOOM_BITS_PER_KEY = 10;

  /**
   * Part of a memtable that is a filter of its keys, some 30 bits a record of 200 bytes. Most reads
   * of an apply ask for a key that the memtable does not hold, and pay a search through it without.
   */
  private static final double MEMTABLE_BLOOM_RATIO = 0.02;

  /** In a lean store: the filter of a memtable, and the step by which a memtable grows. */
  private static final long LEAN_BYTES = 128 * 1024;

  /** After each deleted range, the next read sorts all deleted ranges of the memtable again. */
  private static final int MAX_RANGE_DELETES = 512;

  /** The input of one compaction below level 0, and so the room that it needs on the disk. */
  private static final long COMPACTION_BYTES = 256L << 20;

  /**
   * The files in level 0 that begin a compaction in nowal mode, twice RocksDB's default. That mode
   * flushes half a memtable, and each of these compactions rewrites the level below.
   */
  private static final int NOWAL_FLUSHES = 8;

  private final NativeStack natives;
  private final StoreMemory memory;
  private final LongSupplier cacheUsage;
  private final DBOptions database;
  private final ColumnFamilyOptions family;

  private DatabaseOptions(NativeStack natives, StoreMemory memory, @Nullable BlockCache shared) {
    this.natives = natives;
    this.memory = memory;
    LRUCache cache = shared == null ? natives.own(BlockCache.of(memory)) : shared.cache();
    this.cacheUsage = shared == null ? cache::getUsage : shared::usage;
    this.database =
        natives
            .own(recovery())
            .setParanoidChecks(true)
            // A store that has failed must not write any more: a close flushes where it should.
            .setAvoidFlushDuringShutdown(true)
            .setMaxBackgroundJobs(2)
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setKeepLogFileNum(3)
            // Nobody reads these statistics, and collecting them walks the whole block cache.
            .setStatsDumpPeriodSec(0)
            .setStatsPersistPeriodSec(0)
            .setWriteBufferManager(natives.own(new WriteBufferManager(memory.memtables(), cache)));
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setFilterPolicy(natives.own(new BloomFilter(BLOOM_BITS_PER_KEY)))
            // In pieces of 4 KiB: whole, a read that misses them in the cache loads a megabyte.
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setPinTopLevelIndexAndFilter(true)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setFormatVersion(TABLE_FORMAT);
    this.family =
        natives
            .own(insertion())
            .setTableFormatConfig(table)
            // Undo records, which only wait, share no file with what is compacted often.
            .setSstPartitionerFactory(
                natives.own(new SstPartitionerFixedPrefixFactory(StoreKeys.SPACE_BYTES)))
            .setWriteBufferSize(memory.oneMemtable())
            .setMaxWriteBufferNumber(StoreMemory.MEMTABLES)
            .setMemtableMaxRangeDeletions(MAX_RANGE_DELETES)
            .setMaxCompactionBytes(COMPACTION_BYTES)
            .setMemtableWholeKeyFiltering(true)
            .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_RATIO)
            .setCompressionType(CompressionType.LZ4_COMPRESSION);
    if (shared != null && shared.isLean()) {
      // All three would grow with the largest memtable, though most of these stores are idle.
      database.setAllowFAllocate(false);
      family
          .setArenaBlockSize(LEAN_BYTES)
          .setMemtablePrefixBloomSizeRatio(
              Math.min(MEMTABLE_BLOOM_RATIO, (double) LEAN_BYTES / memory.oneMemtable()));
    }
  }

  /** For a store with a cache that others use, too; null for a cache of its own. */
  public static DatabaseOptions of(StoreOptions options, @Nullable BlockCache shared) {
    RocksLibrary.load();
    NativeStack natives = new NativeStack();
    try {
      return new DatabaseOptions(
          natives, shared == null ? StoreMemory.of(options) : shared.memory(), shared);
    } catch (RuntimeException e) {
      natives.close();
      throw e;
    }
  }

  /** Adapts these options to a sync mode. */
  DatabaseOptions in(SyncMode mode) {
    if (mode == SyncMode.NOWAL) {
      family.setLevel0FileNumCompactionTrigger(NOWAL_FLUSHES);
    }
    return this;
  }

  StoreMemory memory() {
    return memory;
  }

  /** The bytes in the block cache now, with those of memtables and of other databases. */
  long cacheUsage() {
    return cacheUsage.getAsLong();
  }

  /** The database options, which this object owns. */
  public DBOptions database() {
    return database;
  }

  /** The column family options, which this object owns. */
  public ColumnFamilyOptions family() {
    return family;
  }

  /** Options for reading a database that is not open; the caller closes them. */
  public static Options readOnly() {
    try (DBOptions recovery = recovery();
        ColumnFamilyOptions family = new ColumnFamilyOptions()) {
      return new Options(recovery, family);
    }
  }

  /*
   * The records of a write come in the order of their keys. With this option, a memtable looks for
   * the place of each record from where the last record with the same two first bytes went, and not
   * from the top. The second byte tells the kinds of state records apart, and the position from the
   * timestamps: each of those goes right beside the one of the last write.
   */
  private static ColumnFamilyOptions insertion() {
    Properties byName = new Properties();
    byName.setProperty(
        "memtable_insert_with_hint_prefix_extractor", "capped:" + (StoreKeys.SPACE_BYTES + 1));
    ColumnFamilyOptions options = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(byName);
    if (options == null) {
      throw new IllegalStateException(
          "this version of RocksDB does not support a required option (insert hints); use the"
              + " rocksdbjni version that Kvorum depends on");
    }
    return options;
  }

  /** How every open of ours, read-only too, reads the write-ahead logs and notices damage. */
  private static DBOptions recovery() {
    RocksLibrary.load();
    Properties byName = new Properties();
    // These options have no setter in RocksJava; an unknown name gives null.
    byName.setProperty("track_and_verify_wals", "true"); // R3
    byName.setProperty("file_checksum_gen_factory", "FileChecksumGenCrc32cFactory"); // TableFile
    DBOptions options = DBOptions.getDBOptionsFromProps(byName);
    if (options == null) {
      throw new IllegalStateException(
          "this version of RocksDB does not support one of the options " + byName.keySet());
    }
    // R4. RocksDB would retry failed background work, and forget the failure.
    options.setMaxBgErrorResumeCount(0);
    return options.setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery);
  }

  @Override
  public void close() {
    natives.close();
  }
}
