// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.StepQueue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A scan over the newest state would miss a row whose index entry moves past
 * it, in either direction. So the steps take their keys from one snapshot, and find each row by its
 * primary key. They read no range, so rows that they do not remove cause them no conflict.
 */

/**
 * One call of {@link KvListing#removeAll}. A row is read, tested and removed in one transaction, so
 * a row that has left the listing meanwhile stays.
 *
 * @param scan the whole listing, at the newest state or in the caller's transaction
 * @param lastKept the position of the last skipped item; null if none is skipped
 */
public record ListingRemoval(
    ListingOwner owner,
    ListingScan scan,
    @Nullable Predicate<Match> filter,
    byte @Nullable [] lastKept) {
  private static final int STEP_ENTRIES = 500;

  /** Of the entries that a step reads, and the keys that it deletes. */
  private static final int STEP_BYTES = 4 << 20;

  /** With this much for each key, a step stays far below the keys that a transaction may have. */
  private static final int KEY_OVERHEAD = 512;

  /** Few, so that a slow filter spends little time on rows that have expired meanwhile. */
  private static final int EXPIRING_PAGE = 100;

  private record Progress(int seen, long removed, boolean hasExpiries) {}

  public long atOnce(Transaction tx) {
    checkNeighbours();
    ListingIndex index = scan.keys().index();
    boolean mayBeKept = lastKept != null && index != null && index.elementComponent() >= 0;
    return scan.behind(lastKept)
        .all()
        .filter(
            match ->
                (!mayBeKept || isListed(schemaIn(tx), match.entry()))
                    && passes(match.entry())
                    && !owner.remove(tx, match.entry().key()).isEmpty(),
            scan.time())
        .count(scan.time());
  }

  /* Without a filter, a listing of a whole map also holds whatever lies within its prefix. */
  private void checkNeighbours() {
    KeySelection keys = scan.keys();
    if (filter == null && keys.range().equals(keys.format().range())) {
      owner.checkRemovable();
    }
  }

  public long inSteps() {
    checkNeighbours();
    StepLoop loop = new StepLoop(owner.store(), "a call of removeAll()", STEP_ENTRIES, STEP_BYTES);
    // A filter may have a state, and must then meet the items in their order.
    SnapshotKeys listed =
        new SnapshotKeys(scan.behind(lastKept), filter != null, this::timestampOf);
    LongAdder removed = new LongAdder();
    try (StepQueue steps = new StepQueue(loop)) {
      int underWay = 0; // so many of the listed keys
      do { // also without keys: a guard, or a body around this call, refuses the transaction
        int passed = underWay;
        List<KeyValue> next = steps.read(() -> listed.peek(passed, loop.size()));
        underWay = 0;
        if (passed > 0 && next.isEmpty()) {
          boolean _ = steps.finish();
        } else if (steps.add(
            (tx, step) -> step(tx, step, next),
            done -> {
              removed.add(done.removed);
              // A filter stays in the caller's thread.
              return advance(loop, listed, done) && done.seen == next.size() && filter == null;
            })) {
          underWay = next.size();
        }
      } while (!listed.isExhausted());
    }
    loop.finished();
    return removed.sum();
  }

  /* False if it may have passed more keys than the step has seen. */
  private boolean advance(StepLoop loop, SnapshotKeys listed, Progress done) {
    listed.drop(done.seen);
    if (done.hasExpiries) {
      listed.keepOrder();
    }
    if (loop.wasRepeated()) {
      passExpiring(loop, listed);
    }
    return !loop.wasRepeated();
  }

  /* Otherwise the steps would follow the expiries of a log, for as long as its rows live. */
  private void passExpiring(StepLoop loop, SnapshotKeys listed) {
    for (int passed = STEP_ENTRIES; passed == STEP_ENTRIES; ) {
      List<KeyValue> next = loop.read(() -> listed.peek(0, STEP_ENTRIES));
      if (next.isEmpty() || !listed.canPostpone()) {
        return;
      }
      List<byte[]> keys = next.stream().map(scan.keys()::rowKeyOf).toList();
      long now = loop.read(() -> timestampOf(KeyRange.only(keys.get(0))));
      passed = loop.read(() -> owner.store().transact(tx -> countExpiring(tx, keys, now)));
      if (filter == null) {
        listed.postpone(passed);
      } else {
        postponeAccepted(loop, listed, keys.subList(0, passed));
      }
    }
  }

  /*
   * The filter meets these rows at their place, and a row that it rejects stays. It runs outside a
   * transaction, whose timeout it could outlast.
   */
  private void postponeAccepted(StepLoop loop, SnapshotKeys listed, List<byte[]> keys) {
    for (int done = 0; done < keys.size(); ) {
      List<byte[]> next = keys.subList(done, Math.min(keys.size(), done + EXPIRING_PAGE));
      for (KeyValue row : loop.read(() -> leadingListed(next))) {
        if (row == null || passes(row)) {
          listed.postpone(1); // its step asks again
        } else {
          listed.drop(1);
        }
        done++;
      }
    }
  }

  /* The newest rows of the leading keys; null for a row that is gone, or has left the listing. */
  private List<@Nullable KeyValue> leadingListed(List<byte[]> keys) {
    RangeReader now = scan.at(timestampOf(scan.keys().readScope())).reader();
    ListingIndex index = scan.keys().index();
    KeyValue stored = index == null ? null : now.entries(List.of(index.schemaKey())).get(0);
    byte[] schema = stored == null ? null : stored.value();
    List<@Nullable KeyValue> rows = new ArrayList<>(now.leadingEntries(keys));
    rows.replaceAll(row -> row != null && isListed(schema, row) ? row : null);
    return rows;
  }

  /* Needs only the groups of the range, unlike the readTimestamp of a transaction. */
  private long timestampOf(KeyRange range) {
    try (MvccCursor cursor = owner.store().openCursor(range)) {
      return cursor.readTimestamp();
    }
  }

  /* The leading keys whose rows are gone, or about to expire. Only advice, so no read is checked. */
  private static int countExpiring(Transaction tx, List<byte[]> keys, long now) {
    int count = 0;
    while (count < keys.size()) {
      for (KeyValue row : KeyPages.first(tx, keys.subList(count, keys.size()), true)) {
        if (row != null && !Step.isAboutToExpire(tx.internals().expireAtCovered(row.key()), now)) {
          return count;
        }
        count++;
      }
    }
    return count;
  }

  private Progress step(Transaction tx, Step step, List<KeyValue> listed) {
    List<byte[]> keys = listed.stream().limit(step.maxItems()).map(scan.keys()::rowKeyOf).toList();
    byte[] schema = schemaIn(tx);
    KeyValue unconfirmed = null;
    int seen = 0;
    long removed = 0;
    boolean hasExpiries = false;
    for (boolean hasRoom = true; hasRoom && seen < keys.size(); ) {
      List<@Nullable KeyValue> rows = KeyPages.first(tx, keys.subList(seen, keys.size()));
      owner.prefetchRemovals(tx, () -> rows.stream().filter(Objects::nonNull));
      for (KeyValue row : rows) {
        hasRoom = step.admit();
        if (!hasRoom) {
          break;
        } else if (row != null && isListed(schema, row)) {
          hasExpiries |= tx.internals().expireAtCovered(row.key()) != 0;
          List<byte[]> deleted =
              step.ask(() -> passes(row)) ? owner.remove(tx, row.key()) : List.of();
          removed += deleted.isEmpty() ? 0 : 1;
          deleted.forEach(key -> step.addBytes(key.length + KEY_OVERHEAD));
        } else {
          unconfirmed = listed.get(seen);
        }
        step.addBytes(row == null ? 0 : EntryPages.bytesOf(row));
        seen++;
      }
    }
    if (unconfirmed != null && lastKept == null) { // the entry of a kept row is sound
      CountPlan.reportUnconfirmed(
          scan.through(new RangeReader.OfTransaction(tx, false)), unconfirmed);
    }
    return new Progress(seen, removed, hasExpiries);
  }

  private byte @Nullable [] schemaIn(Transaction tx) {
    ListingIndex index = scan.keys().index();
    return index == null ? null : tx.get(index.schemaKey());
  }

  /* Whether a row has an entry in the listing, and none among the skipped items. */
  private boolean isListed(byte @Nullable [] schema, KeyValue row) {
    KeySelection keys = scan.keys();
    ListingIndex index = keys.index();
    if (index == null) {
      return true; // a key does not move
    }
    byte[] primaryKey = Arrays.copyOfRange(row.key(), index.rowPrefix().length, row.key().length);
    List<byte[]> entries = index.entryKeys(schema, primaryKey, row.value());
    if (entries == null) {
      return true; // a damaged row keeps its entries
    }
    boolean isListed = false;
    for (byte[] entry : entries) {
      byte[] position = keys.positionOf(entry, primaryKey);
      if (position != null
          && lastKept != null
          && !keys.follows(position, lastKept, scan.reverse())) {
        return false;
      }
      isListed |= position != null;
    }
    return isListed;
  }

  private boolean passes(KeyValue row) {
    return filter == null || filter.test(Match.of(row));
  }
}
