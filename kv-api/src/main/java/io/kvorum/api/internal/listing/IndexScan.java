// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.call.MissedWriteException;
import io.kvorum.api.internal.codec.KeyFormat;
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
 * their values from the same state. A scan that is no stream must end after one batch of matches.
 */
final class IndexScan implements MatchCursor {
  private final @Nullable ListingIndex index;
  private ListingScan scan;

  private int batch;

  /** A stream holds about a MiB of values. The caller of a page holds all of them anyway. */
  private final boolean isStream;

  private final Queue<Match> fetched = new ArrayDeque<>();
  private @Nullable KeySelection rest;
  private @Nullable BiPredicate<KeyValue, byte[]> counts; // known after the first read

  /** A range is scanned anew for each batch. A merge is costly to begin, so it goes on. */
  private @Nullable MatchCursor merge;

  private final List<Match> unresolved = new ArrayList<>();

  /** A body may move an entry ahead of the scan. The limit of a transaction bounds this set. */
  private final Set<ByteBuffer> seenInTransaction = new HashSet<>();

  IndexScan(ListingScan start, int batch, boolean isStream) {
    index = start.keys().index();
    scan = start.pinnedToKeys();
    this.batch = batch;
    this.isStream = isStream;
    rest = start.keys();
  }

  @Override
  public @Nullable Match next() {
    while (fetched.isEmpty() && rest != null) {
      try {
        fetch(rest);
      } catch (MissedWriteException ahead) {
        if (!isStream || batch == 1) {
          throw ahead;
        }
        batch = 1; // the caller may stop before that write
      }
    }
    return fetched.poll();
  }

  private void fetch(KeySelection from) {
    findKeys(from);
    List<byte[]> keys = new ArrayList<>();
    unresolved.stream().limit(batch).forEach(match -> keys.add(from.rowKeyOf(match.entry())));
    // A narrow snapshot serves only the first batch.
    ListingReads.Narrow narrow = scan.narrow() == null ? null : scan.narrow().snapshot();
    if (narrow != null && !narrow.covers(keys.stream().map(KeyRange::only).toList())) {
      beginAgain();
      return;
    }
    if (index != null && counts == null) {
      keys.add(0, index.schemaKey());
    }
    Iterator<@Nullable KeyValue> rows =
        (isStream ? scan.reader().leadingEntries(keys) : scan.reader().entries(keys)).iterator();
    if (index != null && counts == null) {
      KeyValue schema = rows.next();
      counts = index.confirmation(schema == null ? null : schema.value());
    }
    List<Match> confirmed = new ArrayList<>();
    int resolved = 0;
    KeyValue unconfirmed = null;
    while (rows.hasNext()) {
      Match match = unresolved.get(resolved++);
      KeyValue row = rows.next();
      if (row == null || (counts != null && !counts.test(match.entry(), row.value()))) {
        unconfirmed = match.entry();
      } else if (counts == null || isFirstSight(match)) {
        confirmed.add(new Match(match.position(), row, 1));
      }
    }
    if (unconfirmed != null) {
      CountPlan.reportUnconfirmed(scan, unconfirmed);
    }
    fetched.addAll(confirmed); // after the last read, whose failure repeats this batch
    if (resolved == unresolved.size() && resolved < batch) {
      rest = null;
    } else if (resolved > 0) {
      rest = from.behind(unresolved.get(resolved - 1).position(), scan.reverse());
    }
    unresolved.subList(0, resolved).clear();
    if (narrow != null && rest != null && (isStream || fetched.size() < batch)) {
      beginAgain();
    } else if (narrow != null) {
      scan = scan.through(scan.reader());
    }
  }

  private void findKeys(KeySelection from) {
    if (!from.isMerged()) {
      unresolved.clear();
      scan.reader()
          .scan(from.range(), scan.reverse(), batch)
          .forEach(entry -> unresolved.add(Match.of(entry)));
      return;
    }
    merge = merge == null ? scan.mergedKeys(batch) : merge;
    for (Match match; unresolved.size() < batch && (match = merge.next()) != null; ) {
      unresolved.add(match);
    }
  }

  private boolean isFirstSight(Match match) {
    return !(scan.reader() instanceof RangeReader.OfTransaction in)
        || in.coversRows()
        || seenInTransaction.add(
            ByteBuffer.wrap(
                KeyFormat.concat(scan.keys().elementAt(match.position()), match.entry().value())));
  }

  private void beginAgain() {
    scan = scan.widened();
    counts = null;
    merge = null;
    unresolved.clear();
    fetched.clear();
    rest = scan.keys();
  }
}
