// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Brings keys from the disk into the cache of a store, in parallel, before they are looked up. A
 * prefetch changes no result and may be dropped. Thread-safe; no method blocks or throws, even
 * after the store has failed or closed.
 */
public interface Prefetching {

  /** For a store without a disk of its own. */
  Prefetching NONE = new Prefetching() {};

  /** Whether lookups have just waited for a slow disk. Otherwise a prefetch does nothing. */
  default boolean isCold() {
    return false;
  }

  /** Begins to read a bounded number of the leading keys. */
  default void begin(List<byte[]> keys) {}

  /**
   * As {@link #begin(List)}, for keys that take time to find.
   *
   * @param keys called on another thread, or never
   * @param bytes the memory that the supplier holds
   */
  default void begin(Supplier<List<byte[]>> keys, long bytes) {}

  /**
   * Where to run a read whose keys are not known before, such as a scan: on the threads that
   * prefetch while the store is cold, and else on the usual ones. The executor throws as they do.
   */
  default Executor readers(Executor usual) {
    return usual;
  }

  /** For the metrics and the diagnosis. */
  default DiskReads diskReads() {
    return DiskReads.NONE;
  }
}
