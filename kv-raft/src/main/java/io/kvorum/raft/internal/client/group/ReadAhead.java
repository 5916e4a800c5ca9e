// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.internal.StoredEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A store on other nodes, from which keys can be fetched on a guess, at a bounded cost. */
public interface ReadAhead {

  /** The leading keys of a list that were read, and the entries of those that have a value. */
  record Page(List<byte[]> keys, List<StoredEntry> entries) {}

  /**
   * Reads as many of the keys as one round trip allows, and at least the first.
   *
   * @param targetPrefix asks for the target of the first key too, see {@link
   *     io.kvorum.api.internal.ListingReads}. The group must hold all keys with this prefix
   */
  Page firstPage(List<byte[]> keys, byte @Nullable [] targetPrefix, long ts);
}
