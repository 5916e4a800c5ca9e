// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.api.internal.range.Ranges;
import io.kvorum.fsm.interpret.RecordedCommit.Change;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the commits of a store for its watches. A long record is read and decoded once for all of
 * them, and each looks up its own range. Only weak references keep such a record, so this class
 * holds no memory back. Thread-safe.
 */
public final class CommitPages {

  private static final int LONG_RECORD_BYTES = 1_024;

  private final StoreReader store;

  /** Written under this. */
  private volatile long lowest = Long.MAX_VALUE;

  /** By the highest timestamp of the record; guarded by this. */
  private final NavigableMap<Long, WeakReference<Decoded>> decoded = new TreeMap<>();

  public CommitPages(StoreReader store) {
    this.store = store;
  }

  /**
   * As {@link RecordedCommit#above}, with only the changes of a range. A commit without any is left
   * out.
   *
   * @param appliedTs every read of the store shows the commits up to this timestamp
   * @param covers whether a change touches the range
   */
  public RecordedCommit.Page above(
      long timestamp, long appliedTs, int maxRecords, KeyRange range, Predicate<Change> covers) {
    if (timestamp < lowest) {
      synchronized (this) {
        lowest = Math.min(lowest, timestamp);
      }
    }
    Decoded ahead = firstDecoded(timestamp, Math.max(timestamp, appliedTs));
    byte[] end = ahead == null ? RecordKeys.commitsEnd() : RecordKeys.commits(ahead.highestTs);
    RecordPage page =
        RecordedCommit.records(
            store, KeyRange.of(RecordKeys.commitsAfter(timestamp), end), maxRecords);
    List<RecordedCommit> commits = new ArrayList<>();
    long readTo = timestamp;
    for (KeyValue record : page.records()) {
      commits.addAll(
          record.valueLength() < LONG_RECORD_BYTES
              ? CommitRecord.decode(record, timestamp, covers)
              : keep(new Decoded(record)).commits(timestamp, range, covers));
      readTo = RecordKeys.commitsTs(record.key());
    }
    if (ahead != null && page.isLast()) {
      commits.addAll(ahead.commits(timestamp, range, covers));
      readTo = ahead.highestTs;
    }
    return new RecordedCommit.Page(commits, readTo, ahead == null && page.isLast());
  }

  /** The lowest timestamp that a watch has read on from, since the last call. */
  public synchronized long takeLowest() {
    long taken = lowest;
    lowest = Long.MAX_VALUE;
    return taken;
  }

  private synchronized @Nullable Decoded firstDecoded(long above, long upTo) {
    for (WeakReference<Decoded> kept : decoded.subMap(above, false, upTo, true).values()) {
      Decoded record = kept.get();
      if (record != null) {
        return record;
      }
    }
    return null;
  }

  private synchronized Decoded keep(Decoded fresh) {
    for (var kept = decoded.values().iterator(); kept.hasNext() && kept.next().refersTo(null); ) {
      kept.remove();
    }
    decoded.put(fresh.highestTs, new WeakReference<>(fresh));
    return fresh;
  }

  /** A change, and its place in the record. */
  private record Placed(int place, long commitTs, Change change) {}

  /** Immutable. */
  private static final class Decoded {
    final long highestTs;
    private final NavigableMap<byte[], List<Placed>> byKey = new TreeMap<>(Arrays::compareUnsigned);
    private final List<Placed> prefixDeletes = new ArrayList<>();

    Decoded(KeyValue record) {
      highestTs = RecordKeys.commitsTs(record.key());
      int place = 0;
      for (RecordedCommit commit : CommitRecord.decode(record, -1, any -> true)) {
        for (Change change : commit.changes()) {
          listOf(change).add(new Placed(place++, commit.commitTs(), change));
        }
      }
    }

    private List<Placed> listOf(Change change) {
      if (change instanceof Change.PrefixDeleted) {
        return prefixDeletes;
      }
      byte[] key = change instanceof Change.Put put ? put.key() : ((Change.Deleted) change).key();
      return byKey.computeIfAbsent(key, first -> new ArrayList<>(1));
    }

    List<RecordedCommit> commits(long above, KeyRange range, Predicate<Change> covers) {
      List<Placed> near = new ArrayList<>(prefixDeletes);
      if (!range.isEmpty()) {
        Ranges.within(byKey, range).values().forEach(near::addAll);
      }
      List<RecordedCommit> commits = new ArrayList<>();
      near.stream()
          .filter(one -> one.commitTs() > above && covers.test(one.change()))
          .sorted(Comparator.comparingInt(Placed::place))
          .collect(
              Collectors.groupingBy(
                  Placed::commitTs,
                  TreeMap::new,
                  Collectors.mapping(one -> copy(one.change()), Collectors.toList())))
          .forEach((ts, changes) -> commits.add(new RecordedCommit(ts, changes)));
      return commits;
    }

    private static Change copy(Change change) {
      if (change instanceof Change.Put put) {
        return new Change.Put(put.key().clone(), put.expireAt());
      } else if (change instanceof Change.PrefixDeleted gone) {
        byte[] excluded = gone.excluded();
        return new Change.PrefixDeleted(
            gone.prefix().clone(), excluded == null ? null : excluded.clone());
      }
      return new Change.Deleted(((Change.Deleted) change).key().clone());
    }
  }
}
