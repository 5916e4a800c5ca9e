// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A secondary index of a map, through which a {@link KvListing} reads. Tables implement it. */
public interface ListingIndex {

  /** The prefix of all entries of the index. */
  byte[] prefix();

  /** A range that covers the index and every key that {@link #resolve} reads. */
  KeyRange scope();

  /** The bytes of the components from number {@code first} on, as they stand in an entry's key. */
  byte[] encode(int first, List<@Nullable Object> components);

  /**
   * For each index entry, the stored entry of the map; null to skip it. Every read of the listing
   * calls this at least once, even if it finds nothing.
   *
   * @param getAll reads the state from which the entries come
   */
  List<@Nullable KeyValue> resolve(
      List<KeyValue> entries, Function<List<byte[]>, List<KeyValue>> getAll);
}
