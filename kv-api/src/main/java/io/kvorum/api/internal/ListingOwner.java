// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import java.util.List;

/** The table or queue that the entries of a listing belong to. It removes what depends on them. */
public interface ListingOwner {
  /** The store whose transactions write the entries. */
  ReplicatedKv store();

  /** Removes an entry. Returns its key, and those of its index entries; none if it is absent. */
  List<byte[]> remove(Transaction tx, byte[] key);
}
