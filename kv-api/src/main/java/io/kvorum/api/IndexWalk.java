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
    index = start.keys().index();
    walk = start.pinnedToKeys();
    this.batch = batch;
    this.isStream = isStream;
    rest = start.keys();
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
    unresolved.forEach(hit -> keys.add(from.targetOf(hit.entry())));
    // A narrow snapshot serves only the first batch.
    ListingReads.Narrow narrow = walk.narrow() == null ? null : walk.narrow().snapshot();
    if (narrow != null && !narrow.covers(keys.stream().map(KeyRange::only).toList())) {
      beginAgain();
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
      ListingPlan.reportUnconfirmed(walk, unconfirmed);
    }
    if (resolved == unresolved.size() && resolved < batch) {
      rest = null;
    } else if (resolved > 0) {
      rest = from.behind(unresolved.get(resolved - 1).position(), walk.reverse());
    }
    unresolved.subList(0, resolved).clear();
    if (narrow != null && rest != null && (isStream || fetched.size() < batch)) {
      beginAgain();
    } else if (narrow != null) {
      walk = walk.through(walk.reader());
    }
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

  private void beginAgain() {
    walk = walk.widened();
    counts = null;
    merge = null;
    unresolved.clear();
    fetched.clear();
    rest = walk.keys();
  }
}
