// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The table or queue that the entries of a listing belong to. It removes what depends on them. */
public interface ListingOwner {
  /** The store whose transactions write the entries. */
  ReplicatedKv store();

  /** Fetches the further keys that the removal of these entries will read, if that saves time. */
  default void prefetchRemovals(Transaction tx, Supplier<Stream<KeyValue>> entries) {}

  /** Removes an entry. Returns its key, and those of its index entries; none if it is absent. */
  List<byte[]> remove(Transaction tx, byte[] key);
}
