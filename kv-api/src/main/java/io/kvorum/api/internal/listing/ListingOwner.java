// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The table or queue that the entries of a listing belong to. It removes what depends on them. */
public interface ListingOwner {
  /** The store whose transactions write the entries. */
  ReplicatedKv store();

  /** The reader for a listing without an index. Throws if its state must not be read. */
  default RangeReader checked(RangeReader reader) {
    return reader;
  }

  /**
   * Throws if a listing without an index has read entries that are no longer the owner's.
   *
   * @param entry one that it has read; null if it has found none, or only counts them
   */
  default void confirm(RangeReader reader, @Nullable KeyValue entry) {}

  /** Throws if not all entries within the prefix may be removed. */
  default void checkRemovable() {}

  /** Fetches the further keys that the removal of these entries will read, if that saves time. */
  default void prefetchRemovals(Transaction tx, Supplier<Stream<KeyValue>> entries) {}

  /** Removes an entry. Returns its key, and those of its index entries; none if it is absent. */
  List<byte[]> remove(Transaction tx, byte[] key);
}
