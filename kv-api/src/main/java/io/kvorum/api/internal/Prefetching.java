// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A {@link io.kvorum.api.Transaction} that reads ahead, by a bounded number of bytes. */
public interface Prefetching {

  /**
   * Fetches keys that the body is about to read, if they are on other nodes. They do not join the
   * read set. Each group is asked once, for as many of the leading keys as fit into about a MiB.
   *
   * @param optional fetched only if they need no request of their own
   */
  void prefetch(Supplier<List<byte[]>> keys, List<byte[]> optional);

  /** As {@link #prefetch}, for a key and its target, see {@link IndexReads#getAllWithTarget}. */
  void prefetchWithTarget(byte[] key, byte[] targetPrefix, List<byte[]> optional);

  /** Whether a read of this key would ask another node. */
  boolean needsRequest(byte[] key);

  /** Counts the keys that a scan would return and that pass the filter. Holds one page at most. */
  long count(KeyRange range, Predicate<byte[]> filter);
}
