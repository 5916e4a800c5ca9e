// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.api.StoreFailedException;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.NativeHandle;
import io.kvorum.store.rocks.db.RecordIterator;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Snapshot;

/**
 * One moment of a database, pinned until closed: its records, and the prefix deletes to apply on
 * top of them.
 */
final class View implements RecordReader, AutoCloseable {

  private final Database db;
  private final Snapshot snapshot;
  private final List<PrefixDelete> overlay;
  private final DeadRanges dead;
  private final DeadRanges.Known known;
  private final NativeHandle handle = NativeHandle.opened("pinned view");
  private boolean closed;

  private View(
      Database db,
      Snapshot snapshot,
      List<PrefixDelete> overlay,
      DeadRanges dead,
      DeadRanges.Known known) {
    this.db = db;
    this.snapshot = snapshot;
    this.overlay = overlay;
    this.dead = dead;
    this.known = known;
  }

  static View of(Database db, PrefixDeletes prefixDeletes, DeadRanges dead) {
    PrefixDeletes.Standing before = prefixDeletes.standing();
    DeadRanges.Known known = dead.known();
    Snapshot snapshot = db.takeSnapshot();
    try {
      boolean fits = dead.known() == known; // it was in force at the moment of the snapshot
      return new View(
          db,
          snapshot,
          prefixDeletes.at(snapshot, before),
          dead,
          fits ? known : DeadRanges.Known.NOTHING);
    } catch (RuntimeException e) {
      db.release(snapshot);
      throw e;
    }
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return db.get(snapshot, key);
  }

  @Override
  public StoreFailedException damaged(String what) {
    return db.damaged(what);
  }

  @Override
  public RecordIterator records(byte[] from, byte[] to) {
    return db.records(snapshot, from, to);
  }

  /** See {@link Database#skippingAtMost}. */
  RecordIterator records(byte[] from, byte[] to, int maxSkipped) {
    return db.records(snapshot, from, to, maxSkipped);
  }

  /** As {@link #records}, for long records that are read once: the cache is left to others. */
  RecordIterator passing(byte[] from, byte[] to) {
    return db.passing(snapshot, from, to);
  }

  /** The newest records of a range, but for many in which a read at {@code ts} finds nothing. */
  NewestRecords newest(
      KeyRange range, long ts, boolean reverse, Consumer<DeadRanges.Range> passed) {
    return new NewestRecords(this, range, known, ts, reverse, passed);
  }

  /** A range around the key in which a read at {@code ts} finds nothing; null: none is known. */
  DeadRanges.@Nullable Range deadAround(byte[] key, long ts) {
    return known.at(key, ts);
  }

  /** Says that a cursor has stepped over many dead keys, so that later ones need not. */
  void meetsDead(KeyRange range, int keys) {
    dead.meets(range, keys);
  }

  /** The prefix deletes that lack tombstones here, see {@link Overlay}. */
  List<PrefixDelete> prefixDeletes() {
    return overlay;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      db.release(snapshot);
      handle.closed();
    }
  }
}
