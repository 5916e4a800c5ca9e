// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.ListingIndex;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.api.internal.codec.KeyFormat;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the row of one entry of a unique index by point reads. The entry, its row and the state of
 * the index always come from one read, which names these keys and no range.
 */
public final class UniqueLookup {

  private final ListingIndex index;
  private final byte[] key;

  public UniqueLookup(ListingIndex index, byte[] key) {
    this.index = index;
    this.key = key;
  }

  /**
   * Returns the row; null if there is none.
   *
   * @param bySnapshot for a reader without these point reads, for an entry that keeps changing, and
   *     to judge an entry without its row
   */
  public @Nullable KeyValue find(RangeReader reader, Supplier<@Nullable KeyValue> bySnapshot) {
    if (reader instanceof RangeReader.OfTransaction in) {
      return find(in.transaction(), bySnapshot);
    } else if (reader instanceof RangeReader.OfStore of && DefaultRead.is(of.options())) {
      return find(of.kv().withOneDeadline(), bySnapshot);
    }
    return bySnapshot.get();
  }

  private @Nullable KeyValue find(Transaction tx, Supplier<@Nullable KeyValue> bySnapshot) {
    tx.internals().prefetchWithTarget(key, index.rowPrefix(), List.of(index.schemaKey()));
    BiPredicate<KeyValue, byte[]> counts = index.confirmation(tx.get(index.schemaKey()));
    byte[] primaryKey = tx.get(key);
    return primaryKey == null
        ? null
        : confirmed(counts, primaryKey, tx.get(rowKeyOf(primaryKey)), bySnapshot);
  }

  private @Nullable KeyValue find(ReplicatedKv kv, Supplier<@Nullable KeyValue> bySnapshot) {
    List<KeyValue> found =
        StoreInternals.of(kv)
            .listingReads()
            .getAllWithTarget(List.of(key, index.schemaKey()), index.rowPrefix());
    byte[] primaryKey = valueOf(key, found);
    if (primaryKey != null
        && valueOf(rowKeyOf(primaryKey), found) == null) { // the guess may have been wrong
      byte[] asked = primaryKey;
      found = kv.getAll(List.of(key, index.schemaKey(), rowKeyOf(asked)));
      primaryKey = valueOf(key, found);
      if (primaryKey != null && !Arrays.equals(primaryKey, asked)) {
        return bySnapshot.get();
      }
    }
    BiPredicate<KeyValue, byte[]> counts = index.confirmation(valueOf(index.schemaKey(), found));
    return primaryKey == null
        ? null
        : confirmed(counts, primaryKey, valueOf(rowKeyOf(primaryKey), found), bySnapshot);
  }

  private @Nullable KeyValue confirmed(
      BiPredicate<KeyValue, byte[]> counts,
      byte[] primaryKey,
      byte @Nullable [] value,
      Supplier<@Nullable KeyValue> bySnapshot) {
    if (value != null && counts.test(new KeyValue(key, primaryKey), value)) {
      return new KeyValue(rowKeyOf(primaryKey), value);
    }
    return index.hasStaleEntries() ? null : bySnapshot.get();
  }

  private byte[] rowKeyOf(byte[] primaryKey) {
    return KeyFormat.concat(index.rowPrefix(), primaryKey);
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
