// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingReads;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a map in the order of an index or a merge: finds a batch of keys, and then fetches
 * their values from the same state. A walk that is no stream must end after one batch of hits.
 */
final class IndexWalk implements Hits {
  private final @Nullable ListingIndex index;
  private ListingWalk walk;

  /** While set, the reader's state is confirmed only for the index entries and the first batch. */
  private ListingReads.@Nullable Narrow narrow;

  private final int batch;

  /** A stream holds about a MiB of values. The caller of a page holds all of them anyway. */
  private final boolean isStream;

  private final Queue<Hit> fetched = new ArrayDeque<>();
  private @Nullable KeySelection rest;
  private @Nullable BiPredicate<KeyValue, byte[]> counts; // known after the first read

  /** A range is scanned anew for each batch. A merge is costly to begin, so it goes on. */
  private @Nullable Hits merge;

  private final List<Hit> unresolved = new ArrayList<>();

  /** A body may move an entry ahead of the walk. The limit of a transaction bounds this set. */
  private final Set<ByteBuffer> seenInTransaction = new HashSet<>();

  IndexWalk(ListingWalk start, int batch, boolean isStream) {
    KeySelection keys = start.keys();
    index = keys.index();
    narrow =
        index == null
            ? null
            : start
                .reader()
                .narrowSnapshotOf(
                    keys.readScope(), List.of(keys.range(), KeyRange.only(index.stateKey())));
    walk = narrow == null ? start.pinned() : start.at(narrow.timestamp());
    if (narrow != null && narrow.covers(List.of(keys.readScope()))) {
      narrow = null;
    }
    this.batch = batch;
    this.isStream = isStream;
    rest = keys;
  }

  @Override
  public @Nullable Hit next() {
    while (fetched.isEmpty() && rest != null) {
      fetch(rest);
    }
    return fetched.poll();
  }

  private void fetch(KeySelection from) {
    findKeys(from);
    List<byte[]> keys = new ArrayList<>();
    unresolved.forEach(hit -> keys.add(targetOf(hit)));
    if (narrow != null && !narrow.covers(keys.stream().map(KeyRange::only).toList())) {
      beginAgain(narrow);
      return;
    }
    if (index != null && counts == null) {
      keys.add(0, index.stateKey());
    }
    Iterator<@Nullable KeyValue> targets =
        (isStream ? walk.reader().leadingEntries(keys) : walk.reader().entries(keys)).iterator();
    if (index != null && counts == null) {
      KeyValue state = targets.next();
      counts = index.confirmation(state == null ? null : state.value());
    }
    int resolved = 0;
    KeyValue unconfirmed = null;
    while (targets.hasNext()) {
      Hit hit = unresolved.get(resolved++);
      KeyValue target = targets.next();
      if (target == null || (counts != null && !counts.test(hit.entry(), target.value()))) {
        unconfirmed = hit.entry();
      } else if (counts == null || isFirstSight(hit)) {
        fetched.add(new Hit(hit.position(), target, 1));
      }
    }
    if (unconfirmed != null) {
      walk.reportUnconfirmed(unconfirmed);
    }
    if (resolved == unresolved.size() && resolved < batch) {
      rest = null;
    } else if (resolved > 0) {
      rest = from.behind(unresolved.get(resolved - 1).position(), walk.reverse());
    }
    unresolved.subList(0, resolved).clear();
    if (narrow != null && rest != null && (isStream || fetched.size() < batch)) {
      beginAgain(narrow);
    }
    narrow = null;
  }

  private void findKeys(KeySelection from) {
    if (!from.isMerged()) {
      unresolved.clear();
      walk.reader()
          .scan(from.range(), walk.reverse(), batch)
          .forEach(entry -> unresolved.add(Hit.of(entry)));
      return;
    }
    merge = merge == null ? walk.mergedKeys(batch) : merge;
    for (Hit hit; unresolved.size() < batch && (hit = merge.next()) != null; ) {
      unresolved.add(hit);
    }
  }

  private boolean isFirstSight(Hit hit) {
    return !(walk.reader() instanceof RangeReader.OfTransaction in)
        || in.coversTargets()
        || seenInTransaction.add(
            ByteBuffer.wrap(
                MapFormat.concat(walk.keys().elementAt(hit.position()), hit.entry().value())));
  }

  private void beginAgain(ListingReads.Narrow tooNarrow) {
    walk = walk.at(tooNarrow.widened());
    narrow = null;
    counts = null;
    merge = null;
    unresolved.clear();
    fetched.clear();
    rest = walk.keys();
  }

  private byte[] targetOf(Hit hit) {
    return index == null
        ? hit.entry().key()
        : MapFormat.concat(index.targetPrefix(), hit.entry().value());
  }
}
