// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.call.DefaultRead;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the target of one entry of a unique index by point reads. The entry, its target and the
 * state of the index always come from one read, which names these keys and no range.
 */
final class UniqueLookup {

  private final ListingIndex index;
  private final byte[] key;

  UniqueLookup(ListingIndex index, byte[] key) {
    this.index = index;
    this.key = key;
  }

  /**
   * Returns the target; null if there is none.
   *
   * @param bySnapshot for a reader without these point reads, for an entry that keeps changing, and
   *     to judge an entry without its target
   */
  @Nullable KeyValue find(RangeReader reader, Supplier<@Nullable KeyValue> bySnapshot) {
    if (reader instanceof RangeReader.OfTransaction in) {
      return find(in.transaction(), bySnapshot);
    } else if (reader instanceof RangeReader.OfStore of && DefaultRead.is(of.options())) {
      return find(StoreInternals.of(of.kv()).withOneDeadline(), bySnapshot);
    }
    return bySnapshot.get();
  }

  private @Nullable KeyValue find(Transaction tx, Supplier<@Nullable KeyValue> bySnapshot) {
    TransactionInternals.of(tx)
        .prefetchWithTarget(key, index.targetPrefix(), List.of(index.stateKey()));
    BiPredicate<KeyValue, byte[]> counts = index.confirmation(tx.get(index.stateKey()));
    byte[] link = tx.get(key);
    return link == null ? null : confirmed(counts, link, tx.get(targetOf(link)), bySnapshot);
  }

  private @Nullable KeyValue find(ReplicatedKv kv, Supplier<@Nullable KeyValue> bySnapshot) {
    List<KeyValue> found =
        StoreInternals.of(kv)
            .listingReads()
            .getAllWithTarget(List.of(key, index.stateKey()), index.targetPrefix());
    if (found == null) {
      return bySnapshot.get();
    }
    byte[] link = valueOf(key, found);
    if (link != null && valueOf(targetOf(link), found) == null) { // the guess may have been wrong
      byte[] asked = link;
      found = kv.getAll(List.of(key, index.stateKey(), targetOf(asked)));
      link = valueOf(key, found);
      if (link != null && !Arrays.equals(link, asked)) {
        return bySnapshot.get();
      }
    }
    BiPredicate<KeyValue, byte[]> counts = index.confirmation(valueOf(index.stateKey(), found));
    return link == null
        ? null
        : confirmed(counts, link, valueOf(targetOf(link), found), bySnapshot);
  }

  private @Nullable KeyValue confirmed(
      BiPredicate<KeyValue, byte[]> counts,
      byte[] link,
      byte @Nullable [] value,
      Supplier<@Nullable KeyValue> bySnapshot) {
    if (value != null && counts.test(new KeyValue(key, link), value)) {
      return new KeyValue(targetOf(link), value);
    }
    return index.hasStaleEntries() ? null : bySnapshot.get();
  }

  private byte[] targetOf(byte[] link) {
    return MapFormat.concat(index.targetPrefix(), link);
  }

  private static byte @Nullable [] valueOf(byte[] key, List<KeyValue> found) {
    for (KeyValue entry : found) {
      if (Arrays.equals(entry.key(), key)) {
        return entry.value();
      }
    }
    return null;
  }
}
