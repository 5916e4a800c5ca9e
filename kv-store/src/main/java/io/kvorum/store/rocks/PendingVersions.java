// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.store.codec.Link;
import io.kvorum.store.codec.PrefixDelete;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.UndoRef;
import io.kvorum.store.codec.VersionBytes;
import io.kvorum.store.rocks.db.BatchRecords;
import io.kvorum.store.rocks.db.RecordReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Versions at or above the stored newest version form the way of links: all
 * but the highest go into undo records, the stored version first. A version that is written below
 * the stored version cannot be put into a way that stands already, so it gets a record of its own.
 */

/**
 * A batch's versions of one key: the stored newest version, and the versions that the batch writes.
 */
final class PendingVersions {

  private final RecordReader stored;
  private final byte[] key;
  private byte @Nullable [] storedNewest;
  private boolean lacksStoredValue;
  private byte @Nullable [] newest;
  private boolean newestIsNew;

  /** When an earlier batch's prefix delete has replaced the stored version; 0 if none has. */
  private long owedTs;

  /** Below the newest, at or above the stored newest, by commit timestamp; null for none. */
  private @Nullable NavigableMap<Long, byte[]> replaced;

  /** Below the stored newest, by commit timestamp; null for none. */
  private @Nullable NavigableMap<Long, byte[]> late;

  /** Takes both arrays. */
  PendingVersions(RecordReader stored, byte[] key, byte @Nullable [] storedNewest) {
    this.stored = stored;
    this.key = key;
    this.storedNewest = storedNewest;
    this.newest = storedNewest;
  }

  byte[] key() {
    return key;
  }

  /** The newest version; null for none. */
  byte @Nullable [] newest() {
    return newest;
  }

  /** Whether the batch has written the newest version. */
  boolean newestIsNew() {
    return newestIsNew;
  }

  /** Whether the batch has written any version. */
  boolean isWritten() {
    return newestIsNew || late != null;
  }

  /** Whether the batch has replaced one value by another, and neither expires. */
  boolean onlyChangesValue() {
    return late == null
        && replaced != null
        && replaced.size() == 1
        && isPermanent(storedNewest)
        && isPermanent(replaced.firstEntry().getValue())
        && isPermanent(newest);
  }

  private static boolean isPermanent(byte @Nullable [] version) {
    return version != null
        && !VersionBytes.isTombstone(version)
        && VersionBytes.expireAt(version) == 0;
  }

  /**
   * Shows each written version after the one that it replaces, the oldest first.
   *
   * @param ts at or above all stored versions
   * @return false, and shows none, if a version was written at or below {@code ts}
   */
  @SuppressWarnings("ReferenceEquality")
  boolean showChangesAbove(long ts, BiConsumer<byte @Nullable [], byte[]> change) {
    List<byte[]> written =
        replaced == null ? new ArrayList<>(1) : new ArrayList<>(replaced.values());
    written.removeIf(version -> version == storedNewest);
    written.add(Objects.requireNonNull(newest));
    if (late != null || VersionBytes.commitTs(written.get(0)) <= ts) {
      return false;
    }
    byte[] before = storedNewest;
    for (byte[] version : written) {
      change.accept(before, version);
      before = version;
    }
    return true;
  }

  /**
   * The versions so far are tombstones of earlier prefix deletes. The stored version is then due
   * when it was deleted, and not with this batch, which may come much later.
   */
  void wasOwed() {
    owedTs = newestIsNew ? VersionBytes.commitTs(Objects.requireNonNull(newest)) : 0;
  }

  /** Whether a version will have to go into an undo record. */
  boolean hasReplaced() {
    return replaced != null;
  }

  /** Whether a version at {@code ts} gets a record of its own. */
  boolean isLate(long ts) {
    return storedNewest != null && ts < VersionBytes.commitTs(storedNewest);
  }

  /** The lowest commit timestamp above {@code ts}, which is late. */
  long nextTs(long ts) {
    Long pending = late == null ? null : late.higherKey(ts);
    long next = older().nextTs(ts);
    return pending == null ? next : Math.min(next, pending);
  }

  /** The older versions below the stored newest version, which must be there. */
  private OlderVersions older() {
    if (storedNewest == null) {
      throw new IllegalStateException(
          "internal error: older versions were requested for a key that is not in the store");
    }
    return new OlderVersions(stored, key, storedNewest);
  }

  /** The version that decides a read at {@code ts}; null when there is none. */
  byte @Nullable [] at(long ts) {
    if (newest == null || VersionBytes.commitTs(newest) <= ts) {
      return newest;
    }
    Map.Entry<Long, byte[]> above = replaced == null ? null : replaced.floorEntry(ts);
    if (above != null) {
      return whole(above.getValue());
    }
    if (storedNewest == null) {
      return null;
    }
    // Here ts is below the stored newest version too: if that was replaced, the map above has it.
    Map.Entry<Long, byte[]> pending = late == null ? null : late.floorEntry(ts);
    byte[] below = older().at(ts);
    if (pending == null) {
      return below;
    }
    boolean storedIsNewer = below != null && VersionBytes.commitTs(below) > pending.getKey();
    return storedIsNewer ? below : pending.getValue();
  }

  /** Whether the delete covers the key and finds it visible, so that it gets a tombstone. */
  boolean isDeletedBy(PrefixDelete delete) {
    byte[] visible = delete.covers(key) ? at(delete.commitTs()) : null;
    return visible != null && VersionBytes.isLiveAt(visible, delete.commitTs());
  }

  /**
   * Adds a version without a link. Its place is decided by timestamps alone: above the newest it
   * becomes the newest, at an existing timestamp it replaces, below it is an older version.
   */
  void add(byte[] version) {
    long ts = VersionBytes.commitTs(version);
    if (isLate(ts)) {
      late = put(late, version);
    } else if (newest != null && ts < VersionBytes.commitTs(newest)) {
      replaced = put(replaced, version);
    } else {
      if (newest != null && VersionBytes.commitTs(newest) < ts) {
        replaced = put(replaced, newest);
      }
      newest = version;
      newestIsNew = true;
    }
  }

  /**
   * Keeps only the header of a stored version that the batch has replaced. Its value is read again
   * when it is needed.
   *
   * @return whether a value was dropped
   */
  boolean dropReplacedValue() {
    byte[] old = storedNewest;
    if (old == null || !newestIsNew || VersionBytes.valueLength(old) == 0) {
      return false;
    }
    storedNewest = Arrays.copyOf(old, old.length - VersionBytes.valueLength(old));
    lacksStoredValue = true;
    if (replaced != null) {
      replaced.replace(VersionBytes.commitTs(old), old, storedNewest);
    }
    return true;
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean isStored(byte[] version) {
    return version == storedNewest;
  }

  private byte[] whole(byte[] version) {
    return lacksStoredValue && isStored(version)
        ? Objects.requireNonNull(stored.get(StoreKeys.newest(key)))
        : version;
  }

  private static NavigableMap<Long, byte[]> put(
      @Nullable NavigableMap<Long, byte[]> versions, byte[] version) {
    NavigableMap<Long, byte[]> map = versions == null ? new TreeMap<>() : versions;
    map.put(VersionBytes.commitTs(version), version);
    return map;
  }

  /**
   * Adds the records of the key to a write.
   *
   * @param undo the writer of the undo records that are due at a timestamp
   * @param watermark versions that only older reads need are not linked any more
   */
  void writeTo(BatchRecords batch, LongFunction<UndoWriter> undo, long dueTs, long watermark) {
    if (late != null) {
      for (Map.Entry<Long, byte[]> older : late.entrySet()) {
        batch.put(StoreKeys.history(key, older.getKey()), older.getValue());
      }
    }
    boolean storedHasHistory = storedNewest != null && VersionBytes.hasHistory(storedNewest);
    boolean hasHistory = late != null || storedHasHistory;
    Link link = storedNewest == null ? Link.NONE : VersionBytes.link(storedNewest);
    if (replaced != null) {
      for (byte[] older : replaced.values()) {
        long due = owedTs != 0 && isStored(older) ? owedTs : dueTs;
        UndoRef ref = undo.apply(due).add(key, withLink(older, link, false));
        link = restart(link, watermark).next(ref);
      }
    }
    byte[] last = newest;
    if (last != null && (newestIsNew || hasHistory != storedHasHistory)) {
      newest = withLink(last, link, hasHistory);
      batch.put(StoreKeys.newest(key), newest);
    }
  }

  /** A stored version keeps the link that it has. */
  private byte[] withLink(byte[] version, Link link, boolean hasHistory) {
    if (isStored(version)) {
      return hasHistory ? VersionBytes.withHistory(version) : whole(version);
    }
    return VersionBytes.stored(version, link, hasHistory);
  }

  private static Link restart(Link link, long watermark) {
    boolean ends = link.depth() > 0 && link.refs().get(0).dueTs() <= watermark;
    return ends ? Link.NONE : link;
  }
}
