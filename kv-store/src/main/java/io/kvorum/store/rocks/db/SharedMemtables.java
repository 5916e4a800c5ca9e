// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import io.kvorum.api.StoreFailedException;
import io.kvorum.api.internal.call.Daemons;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/*
 * Implementation notes.
 *
 * One WriteBufferManager of RocksDB for all databases does not do this. It flushes only the
 * database that is being written. Idle databases would keep their memtables for ever, and a busy
 * database would be left with a flush for each write.
 *
 * A flush at any moment is safe in every sync mode: it leaves a prefix of the writes.
 */
/**
 * One budget for the memtables of several databases. Each database may fill half of the budget, as
 * if it was alone. When they fill half of it together, a background thread flushes the largest.
 * When they fill all of it, a writer with more than its share flushes its own memtable first. No
 * writer waits for another database. Thread-safe.
 */
final class SharedMemtables {

  /** A database is asked for its size after this many bytes. */
  static final long STEP_BYTES = 128 * 1024;

  /** The memtable that a database writes to. A method that throws has stopped its store. */
  interface Memtable {
    long bytes();

    /** Returns when the memtable is on disk. */
    void flush();
  }

  private final long limit;
  private final List<Share> shares = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isEvicting = new AtomicBoolean();
  private volatile long evictedBytes; // on their way to the disk

  SharedMemtables(long limit) {
    this.limit = limit;
  }

  /** Counts a database that was just opened, until {@link Share#leave}. */
  Share join(Memtable memtable) {
    Share share = new Share(memtable);
    shares.add(share);
    return share;
  }

  private long total() {
    return shares.stream().mapToLong(share -> share.held.get()).sum();
  }

  private void evict() {
    try {
      shares.stream()
          .max(Comparator.comparingLong(share -> share.held.get()))
          .ifPresent(Share::evict);
    } finally {
      isEvicting.set(false);
    }
  }

  /** The part of one database. */
  final class Share {

    private final Object mutex = new Object();
    private final Memtable memtable;
    private final long emptyBytes;
    private final AtomicLong unmeasured = new AtomicLong();
    private final AtomicLong held = new AtomicLong();
    private boolean hasLeft; // guarded by mutex

    private Share(Memtable memtable) {
      this.memtable = memtable;
      this.emptyBytes = memtable.bytes();
    }

    /** Called by the writer of the database; may wait for a flush of this database. */
    void beforeWrite(long bytes) {
      if (unmeasured.addAndGet(bytes) < STEP_BYTES) {
        return;
      }
      unmeasured.set(0);
      long present = measure();
      held.set(present + bytes);
      long total = total();
      if (total == held.get() && evictedBytes == 0) {
        return; // RocksDB bounds a single one
      }
      if (total + evictedBytes > limit && present > limit / 2 / Math.max(1, shares.size())) {
        memtable.flush();
        held.set(bytes);
      } else if (total > limit / 2 && isEvicting.compareAndSet(false, true)) {
        Daemons.start("kvorum-flush-shared", SharedMemtables.this::evict);
      }
    }

    private long measure() {
      return Math.max(0, memtable.bytes() - emptyBytes);
    }

    private void evict() {
      synchronized (mutex) {
        if (hasLeft) {
          return;
        }
        try {
          held.set(measure()); // it may have been flushed since its last write
          if (total() > limit / 2) {
            evictedBytes = held.getAndSet(0);
            memtable.flush();
          }
        } catch (StoreFailedException e) {
          shares.remove(this); // its fail-stop has kept the failure, and has told the owner
        } finally {
          evictedBytes = 0;
        }
      }
    }

    /** Waits for a flush that is under way. Afterwards the database can be closed. */
    void leave() {
      synchronized (mutex) {
        hasLeft = true;
        shares.remove(this);
      }
    }
  }
}
