// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.lock.LeaseLog;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * All that Kvorum's modules ask of a node or client beyond {@link ReplicatedKv}. It is no store
 * itself, so a proxy hands it out as it is.
 */
public interface StoreInternals extends ReadCounts {

  static StoreInternals of(ReplicatedKv kv) {
    StoreInternals internals = kv.internals();
    return internals == null ? NoNode.INTERNALS : internals;
  }

  /** Whether its node, group or client is closed, and no later call can succeed. */
  boolean isClosedForGood();

  /** The timeout of this store's calls. */
  Duration callTimeout();

  /** An object that all stores and views of one node or client share, and no others. */
  Object owner();

  /** The context class loader of the threads of its node or client. */
  ClassLoader classLoader();

  /** Threads for an {@link Aside}; null if the store is a wrapper, which may be user code. */
  @Nullable Executor backgroundFor(ReplicatedKv store);

  /** The reads of the disk by this node's replica of the first or only group. */
  DiskReads diskReads();

  /** Makes a write that does no harm beside the body of a transaction, even if that runs again. */
  long besideBody(LongSupplier write);

  /**
   * Keeps a state readable until the result is run, once or more often, or until neither the result
   * nor the argument can be reached.
   */
  Runnable hold(ReadOptions.At state);

  /**
   * As {@link #hold}, for the keys of a range. It does not wait, and sends nothing if the result is
   * run soon. Only the reads tell whether it has worked.
   */
  Runnable holdIfSlow(KeyRange range, long timestamp);

  /** How many groups held keys at a timestamp. */
  int groupsAt(long timestamp);

  /** It checks no {@linkplain ReplicatedKv#guards guard}. */
  LeaseLog leaseLog();

  ListingReads listingReads();

  Owners owners();
}
