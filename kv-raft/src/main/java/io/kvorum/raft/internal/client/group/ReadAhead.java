// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import io.kvorum.api.internal.StoredEntry;
import java.util.List;

/** A store on other nodes, from which keys can be fetched on a guess, at a bounded cost. */
public interface ReadAhead {

  /** The leading keys of a list that were read, and the entries of those that have a value. */
  record Page(List<byte[]> keys, List<StoredEntry> entries) {}

  /** Reads as many of the keys as one round trip allows, and at least the first. */
  Page firstPage(List<byte[]> keys, long ts);
}
