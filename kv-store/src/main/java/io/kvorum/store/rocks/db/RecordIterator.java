// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/**
 * A RocksDB iterator over the records {@code from <= key < to}, with the native objects it must
 * outlive. Each move says whether it stands on a record, and throws if a block could not be read.
 * Nothing works once the store has failed: an iterator that met a damaged block stands nowhere,
 * just as an iterator that has passed its last record.
 */
public final class RecordIterator implements AutoCloseable {

  /** Asking RocksDB for its count would slow each step down, so one in this many is counted. */
  private static final int SAMPLE = 16;

  private final RocksDB db;
  private final FailStop failStop;
  private final SkippedDeletes skipped;
  private final LookupCosts costs;
  private final byte[] lowest;
  private final byte[] end;
  private final Slice from;
  private final Slice to;
  private final ReadOptions options;
  private final boolean isPinned;
  private final Scans.@Nullable Page page;
  private final NativeHandle handle;
  private RocksIterator iterator;
  private boolean fillsCache;
  private boolean wentBackwards;
  private int steps = ThreadLocalRandom.current().nextInt(SAMPLE);
  private boolean closed;

  /** For a database that is read once: it keeps no block. */
  public RecordIterator(RocksDB db, FailStop failStop, byte[] from, byte[] to) {
    this(db, failStop, new SkippedDeletes(), new LookupCosts(), null, from, to, null, 0);
  }

  /**
   * @param skipped is told where a move has stepped over many deleted records
   * @param costs is told how long the seeks take
   * @param page says whether the blocks that it reads are kept for others; null: never
   * @param maxSkipped how many obsolete records one move may skip; 0 for no limit
   */
  RecordIterator(
      RocksDB db,
      FailStop failStop,
      SkippedDeletes skipped,
      LookupCosts costs,
      @Nullable Snapshot snapshot,
      byte[] from,
      byte[] to,
      Scans.@Nullable Page page,
      int maxSkipped) {
    this.db = db;
    this.failStop = failStop;
    this.skipped = skipped;
    this.costs = costs;
    this.page = page;
    this.fillsCache = page != null && page.fillsCache();
    this.isPinned = snapshot != null;
    this.lowest = from;
    this.end = to;
    this.from = new Slice(from);
    this.to = new Slice(to);
    this.options = new ReadOptions().setIterateLowerBound(this.from).setIterateUpperBound(this.to);
    options.setFillCache(fillsCache);
    if (maxSkipped > 0) {
      options.setMaxSkippableInternalKeys(maxSkipped);
    }
    if (snapshot != null) {
      options.setSnapshot(snapshot);
    }
    this.iterator = db.newIterator(options);
    this.handle = NativeHandle.opened("iterator");
  }

  public boolean first() {
    return sought(RocksIterator::seekToFirst, lowest, end);
  }

  public boolean last() {
    return sought(RocksIterator::seekToLast, end, lowest);
  }

  public boolean next() {
    wentBackwards = false;
    return step(RocksIterator::next, end);
  }

  public boolean previous() {
    wentBackwards = true;
    return step(RocksIterator::prev, lowest);
  }

  /** Moves to the first record at or after {@code key}. */
  public boolean seek(byte[] key) {
    return sought(at -> at.seek(key), key, end);
  }

  /** Moves to the last record at or before {@code key}. */
  public boolean seekBackwards(byte[] key) {
    return sought(at -> at.seekForPrev(key), key, lowest);
  }

  public byte[] key() {
    return working().key();
  }

  public byte[] value() {
    return working().value();
  }

  /** Copies as much of the value as fits. */
  public void beginningOfValue(byte[] into) {
    var _ = working().value(into);
  }

  /** The length of the value, which is not copied. */
  public int valueLength() {
    return working().value(new byte[0]);
  }

  /** Whether it stands on a record; false also after its last move found none. */
  public boolean isValid() {
    return working().isValid();
  }

  public boolean isClosed() {
    return closed;
  }

  private boolean sought(Consumer<RocksIterator> move, byte[] start, byte[] bound) {
    if (page != null) {
      page.sought();
    }
    return counted(move, start, bound, 1);
  }

  private boolean step(Consumer<RocksIterator> move, byte[] bound) {
    if (++steps % SAMPLE == 0) {
      byte[] key = key();
      if (page != null) {
        page.stepped(key, SAMPLE, (long) key.length + valueLength());
        if (fillsCache && isPinned && !page.fillsCache()) {
          stopFilling(key);
        }
      }
      return counted(move, key, bound, SAMPLE);
    }
    move.accept(working());
    return valid();
  }

  /* An iterator has copied its options. Only at a snapshot does a new one find the same records. */
  private void stopFilling(byte[] key) {
    RocksIterator passing = db.newIterator(options.setFillCache(false));
    iterator.close();
    iterator = passing;
    fillsCache = false;
    iterator.seek(key);
    if (!valid()) {
      throw failStop.damaged("a record has gone from a snapshot");
    }
  }

  /* The counts belong to the thread, and an iterator may change threads between two moves. */
  private boolean counted(Consumer<RocksIterator> move, byte[] start, byte[] bound, int weight) {
    RocksIterator moving = working();
    PerfContext counts = db.getPerfContext();
    long before = counts.getInternalDeleteSkippedCount();
    LookupCosts.Measurement seek = weight == 1 ? costs.measure(db) : null;
    move.accept(moving);
    long deletes = counts.getInternalDeleteSkippedCount() - before;
    boolean stands = valid();
    if (deletes >= SkippedDeletes.FEWEST) { // its time says nothing about the disk
      skipped.add(start, stands ? moving.key() : bound, deletes * weight);
    } else if (seek != null) {
      seek.close();
    }
    return stands;
  }

  private RocksIterator working() {
    failStop.check();
    return iterator;
  }

  private boolean valid() {
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
      return false;
    } catch (RocksDBException e) {
      Status status = e.getStatus();
      if (options.maxSkippableInternalKeys() > 0
          && status != null
          && status.getCode() == Status.Code.Incomplete) {
        throw new SkipLimitException();
      }
      throw failStop.fail("reading", e);
    }
  }

  /* The next step of some work begins at the next key. This is a hint, so an error is left to it. */
  private byte[] keyBehind(byte[] last) {
    try (ReadOptions unbounded = new ReadOptions().setFillCache(false);
        RocksIterator next = db.newIterator(unbounded.setMaxSkippableInternalKeys(SAMPLE))) {
      next.seek(iterator.isValid() ? Arrays.copyOf(last, last.length + 1) : last);
      return next.isValid() ? next.key() : last;
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      if (page != null && page.mayBeContinued()) {
        byte[] last = iterator.isValid() ? iterator.key() : wentBackwards ? lowest : end;
        page.ended(wentBackwards || !page.isLarge() ? last : keyBehind(last), wentBackwards);
      }
      iterator.close();
      options.close();
      from.close();
      to.close();
      handle.closed();
    }
  }
}
