// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingOwner;
import io.kvorum.api.internal.StoreInternals;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link KvListing#removeAll}. An entry is read, tested and removed in one transaction,
 * so an entry that has left the listing meanwhile stays.
 */
record ListingRemoval(ListingOwner owner, Predicate<Hits.Hit> filter) {
  private static final int STEP_ENTRIES = 1_000;

  /** Of the entries that a step reads, and the keys that it deletes. */
  private static final int STEP_BYTES = 4 << 20;

  /** With this much for each key, a step stays far below the keys that a transaction may have. */
  private static final int KEY_OVERHEAD = 512;

  /** A step leaves most of the timeout to its commit, and to another run after a conflict. */
  private static final int SHARES_OF_TIMEOUT = 8;

  /** The owner of entries on which nothing depends. */
  record OfMap(ReplicatedKv store) implements ListingOwner {
    @Override
    public List<byte[]> remove(Transaction tx, byte[] key) {
      GuardedKv.checkGuards(store, tx);
      tx.delete(key);
      return List.of(key);
    }
  }

  /** The position is that of the last entry that a step has seen; null if none follows. */
  private record Step(long removed, byte @Nullable [] position) {}

  long atOnce(ListingWalk walk, Transaction tx) {
    return walk.all().filter(hit -> !remove(tx, hit).isEmpty(), walk.time()).count(walk.time());
  }

  /** Ends at the entry that is the last one now, so a writer that appends cannot keep it going. */
  long inSteps(ListingWalk whole, byte @Nullable [] after) {
    ListingWalk backwards =
        new ListingWalk(whole.keys(), !whole.reverse(), whole.reader(), whole.time());
    Hits.Hit last = owner.store().transact(tx -> in(tx, backwards).first(1).next());
    if (last == null) {
      return 0;
    }
    Duration share =
        StoreInternals.of(owner.store()).target().callTimeout().dividedBy(SHARES_OF_TIMEOUT);
    long removed = 0;
    for (byte[] position = after; ; whole.time().check()) {
      ListingWalk rest = whole.behind(position);
      Step step = owner.store().transact(tx -> step(tx, in(tx, rest), last.position(), share));
      removed += step.removed;
      position = step.position;
      if (position == null) {
        return removed;
      }
    }
  }

  private static ListingWalk in(Transaction tx, ListingWalk walk) {
    return walk.through(new RangeReader.OfTransaction(tx, false));
  }

  private Step step(Transaction tx, ListingWalk walk, byte[] last, Duration share) {
    Hits hits = walk.all();
    Hits.Hit hit = hits.next(); // before the time counts, because each step begins a merge anew
    ListingTime time = ListingTime.of(share);
    long removed = 0;
    long bytes = 0;
    for (int seen = 1; ; seen++, hit = hits.next()) {
      if (hit == null || walk.keys().follows(hit.position(), last, walk.reverse())) {
        return new Step(removed, null);
      }
      List<byte[]> deleted = remove(tx, hit);
      removed += deleted.isEmpty() ? 0 : 1;
      bytes += EntryPages.bytesOf(hit.entry());
      for (byte[] key : deleted) {
        bytes += key.length + KEY_OVERHEAD;
      }
      if (seen == STEP_ENTRIES || bytes >= STEP_BYTES || time.isOver()) {
        return new Step(removed, hit.position());
      }
    }
  }

  private List<byte[]> remove(Transaction tx, Hits.Hit hit) {
    return filter.test(hit) ? owner.remove(tx, hit.entry().key()) : List.of();
  }
}
