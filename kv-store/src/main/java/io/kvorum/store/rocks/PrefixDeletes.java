// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.BatchRecords;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.RecordIterator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Snapshot;

/*
 * Implementation notes. A prefix may cover more keys than a batch can hold. So the delete is written
 * first, as one small 'd' record (F4); from then on it is committed, and reads apply it on top. Its
 * tombstones follow in bounded steps, and the last step removes the record. A crash in between leaves
 * the record, and the walk begins again; writing a tombstone again finds the key dead and does nothing.
 *
 * Other writes come between the steps. A batch applies all standing deletes, in their order, to each
 * key that it loads. So a key has always had the first few of them, whichever thread came to it first, and the
 * deletes may end in any order.
 *
 * So one walk serves all deletes of the same keys that have come as far: a backlog of clears of one
 * prefix walks over it once.
 *
 * A reader takes the list of standing deletes before and after its read. If it is the same one, it is
 * the list of the records that the read has seen. If not, the reader pins a RocksDB snapshot and takes
 * the 'd' records of that, which is right by construction.
 */
/**
 * The prefix deletes of one generation that still lack tombstones. Changed by the holder of the
 * write mutex, read by all.
 *
 * <p>Invariants: (1) the content of the store is what the records hold once the standing deletes
 * are carried out in order; (2) no version is written at or below a standing delete that covers its
 * key; (3) nothing is collected at a watermark that has reached a standing delete.
 */
final class PrefixDeletes {
  /** Everybody who writes waits for a step. */
  static final int KEYS_PER_STEP = 128;

  /** Each read and write looks at all that stand. A further delete is finished by its commit. */
  static final int MAX_STANDING = 256;

  private static final long BYTES_PER_STEP = 1024 * 1024;

  /** Ordinals begin anew when no delete stands. From this one on, a commit sees to that. */
  private static final int HIGH_ORDINAL = Integer.MAX_VALUE / 2;

  private final Database db;
  private final DeadRanges dead;
  private final Engine engine;
  private volatile Standing standing;

  /** Takes up the deletes that the database holds. */
  PrefixDeletes(Database db, DeadRanges dead, Engine engine) {
    this.db = db;
    this.dead = dead;
    this.engine = engine;
    this.standing = new Standing(stored(null), false);
  }

  /** The deletes that stood at one moment. Compared by identity. */
  static final class Standing {
    private final List<Stored> stored;
    private final List<PrefixDelete> deletes;

    private final boolean areInOrder;

    /** Whether a write was under way that adds or removes some. */
    private final boolean isChanging;

    private Standing(List<Stored> stored, boolean isChanging) {
      this.stored = stored;
      this.deletes = stored.stream().map(one -> one.delete).toList();
      this.areInOrder = stored.stream().allMatch(one -> one.isInOrder);
      this.isChanging = isChanging;
    }

    /** In the order of their commit. */
    List<PrefixDelete> deletes() {
      return deletes;
    }

    /** Whether each is known to be at or above all versions that came before it. */
    boolean areInOrder() {
      return areInOrder;
    }
  }

  Standing standing() {
    return standing;
  }

  /** Whether these deletes, and no others, have stood since {@link #standing} returned them. */
  boolean haveStood(Standing before) {
    return standing == before && !before.isChanging;
  }

  /** The deletes to apply on top of a snapshot; {@code before} stood before it was taken. */
  List<PrefixDelete> at(Snapshot snapshot, Standing before) {
    return haveStood(before) ? before.deletes : new Standing(stored(snapshot), false).deletes;
  }

  private List<Stored> stored(@Nullable Snapshot snapshot) {
    List<Stored> stored = new ArrayList<>();
    try (RecordIterator records =
        db.records(snapshot, StoreKeys.prefixDeleteFirst(), StoreKeys.prefixDeleteLast())) {
      for (boolean more = records.first(); more; more = records.next()) {
        byte[] key = records.key();
        PrefixDelete delete = PrefixDelete.decode(StoreKeys.prefixDeleteTs(key), records.value());
        stored.add(new Stored(StoreKeys.prefixDeleteOrdinal(key), delete, false));
      }
    }
    stored.sort(Comparator.comparingInt(one -> one.ordinal));
    return stored;
  }

  /**
   * Adds the records of a batch's deletes to its write, and removes those that it has finished.
   *
   * @return for {@link #wasWritten}
   */
  Standing writeTo(BatchRecords records, PendingBatch batch) {
    if (batch.prefixDeletes().isEmpty() && !batch.finishesStandingDeletes()) {
      return standing;
    }
    List<Stored> next = new ArrayList<>(standing.stored);
    int ordinal = next.isEmpty() ? 0 : next.get(next.size() - 1).ordinal + 1;
    if (batch.finishesStandingDeletes()) {
      next.forEach(finished -> records.delete(finished.recordKey()));
      next.clear();
    }
    for (PrefixDelete delete : batch.prefixDeletes()) {
      Stored added = new Stored(ordinal++, delete, batch.areDeletesInOrder());
      records.put(added.recordKey(), delete.encode());
      next.add(added);
    }
    standing = new Standing(standing.stored, true);
    return new Standing(next, false);
  }

  /** To be called once the database and the cache hold the write. */
  void wasWritten(Standing next) {
    standing = next;
  }

  /** Gives each delete of the batch that was just written one step. That finishes small ones. */
  void begin(PendingBatch written, int keys) {
    List<Stored> all = standing.stored;
    int waiting = written.prefixDeletes().size();
    Map<PrefixDelete, List<Stored>> byKeys = new LinkedHashMap<>();
    for (Stored added : all.subList(all.size() - waiting, all.size())) {
      byKeys.computeIfAbsent(added.keys, first -> new ArrayList<>()).add(added);
    }
    for (List<Stored> same : byKeys.values()) {
      Stored last = same.get(same.size() - 1);
      waiting -= same.size();
      boolean more = step(last, keys);
      while (more && standing.stored.size() - waiting > MAX_STANDING) {
        more = step(last, KEYS_PER_STEP);
      }
      if (more) {
        written.declareDead(last.delete);
      }
    }
    if (all.get(all.size() - 1).ordinal >= HIGH_ORDINAL) {
      finish();
    }
  }

  /** Writes the next tombstones of the oldest delete; returns whether any delete still stands. */
  boolean step(int keys) {
    if (!standing.stored.isEmpty()) {
      var _ = step(standing.stored.get(0), keys);
    }
    return !standing.stored.isEmpty();
  }

  /** Writes the next tombstones of a delete at or below {@code ts}; false if there is none. */
  boolean stepUpTo(long ts) {
    for (Stored stored : standing.stored) {
      if (stored.delete.commitTs() <= ts) {
        var _ = step(stored, KEYS_PER_STEP);
        return true;
      }
    }
    return false;
  }

  /** Writes all tombstones. */
  void finish() {
    boolean more = true;
    while (more) {
      more = step(KEYS_PER_STEP);
    }
  }

  /**
   * Writes all tombstones but those of the keys that an open batch holds. The deletes stay, because
   * that batch may be given up.
   */
  void finishExcept(Predicate<byte[]> isHeld) {
    for (Stored stored : standing.stored) {
      Stored again = stored.anew();
      boolean more = true;
      while (more) {
        PendingBatch batch = engine.begin();
        more = load(again, KEYS_PER_STEP, isHeld, batch);
        engine.writeTombstones(batch, List.of());
      }
    }
  }

  /** False when the delete is finished. */
  private boolean step(Stored stored, int keys) {
    PendingBatch batch = engine.begin();
    Stored moved = stored.anew();
    moved.next = stored.next;
    boolean more = load(moved, keys, key -> false, batch);
    List<Stored> served = new ArrayList<>();
    List<Stored> others = new ArrayList<>();
    for (Stored one : standing.stored) {
      boolean isServed =
          one.keys.equals(stored.keys)
              && Arrays.compareUnsigned(stored.next, one.next) <= 0
              && (!more || Arrays.compareUnsigned(one.next, moved.next) < 0);
      (isServed ? served : others).add(one);
    }
    engine.writeTombstones(
        batch, more ? List.of() : served.stream().map(Stored::recordKey).toList());
    served.forEach(one -> one.next = moved.next); // not before the write
    if (!more) {
      standing = new Standing(others, false);
      dead.endsAt(stored.next, KeyRange.prefix(stored.delete.prefix()).end());
    }
    return more;
  }

  /**
   * Takes the next keys into the batch, which gives them their tombstones; false after the last.
   */
  private boolean load(Stored stored, int keys, Predicate<byte[]> isLeftOut, PendingBatch batch) {
    byte[] to = StoreKeys.newestTo(KeyRange.prefix(stored.delete.prefix()).end());
    try (RecordIterator newest = db.records(StoreKeys.newestFrom(stored.next), to)) {
      boolean more = newest.first();
      for (int i = 0; more && i < keys && batch.approximateBytes() < BYTES_PER_STEP; i++) {
        byte[] key = StoreKeys.userKeyOfNewest(newest.key());
        if (stored.delete.covers(key) && !isLeftOut.test(key)) {
          batch.admit(key, newest.value());
        }
        stored.next = DeadRanges.after(key);
        more = newest.next();
      }
      return more;
    }
  }

  /** A 'd' record. */
  private static final class Stored {
    final int ordinal;
    final PrefixDelete delete;

    /** The delete without its timestamp: equal for deletes of the same keys. */
    final PrefixDelete keys;

    /** See {@link Standing#areInOrder}. The record does not say it. */
    final boolean isInOrder;

    /** The user keys below it have their tombstones. Of the holder of the write mutex. */
    byte[] next;

    Stored(int ordinal, PrefixDelete delete, boolean isInOrder) {
      this.ordinal = ordinal;
      this.delete = delete;
      this.keys = new PrefixDelete(delete.prefix(), delete.excludePrefix(), 0);
      this.isInOrder = isInOrder;
      this.next = delete.prefix();
    }

    /** The same delete, at the start of its walk. */
    Stored anew() {
      return new Stored(ordinal, delete, isInOrder);
    }

    byte[] recordKey() {
      return StoreKeys.prefixDelete(delete.commitTs(), ordinal);
    }
  }
}
