// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.lock.LeaseLog;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * All that Kvorum's modules ask of a store beyond {@link ReplicatedKv}. Kvorum's own stores
 * implement it, and {@link WrappedStore} answers for any other.
 */
public interface StoreInternals extends ReadCounts {

  static StoreInternals of(ReplicatedKv kv) {
    return kv instanceof StoreInternals own && own.belongTo(kv) ? own : new WrappedStore(kv);
  }

  /** Whether this is that very store. A proxy of all its interfaces is not. */
  boolean belongTo(ReplicatedKv kv);

  /**
   * The store to which a wrapper forwards now; else this one. Only for questions about the node. It
   * calls the wrapper, which may wait, and may choose another node later.
   */
  default StoreInternals target() {
    return this;
  }

  /** Whether its node, group or client is closed, and no later call can succeed. */
  boolean isClosedForGood();

  /** The timeout of this store's calls; for a wrapper, the default of a node. */
  Duration callTimeout();

  /** An object that all stores and views of one node or client share, and no others. */
  Object owner();

  /** The context class loader of the threads of its node or client; for a wrapper, its own. */
  ClassLoader classLoader();

  /** The reads of the disk by this node's replica of the first or only group. */
  DiskReads diskReads();

  /** A view of the store whose calls all end within one timeout from now. */
  ReplicatedKv withOneDeadline();

  /** Makes a write that does no harm beside the body of a transaction, even if that runs again. */
  long besideBody(LongSupplier write);

  /** Of this store's transaction whose body runs in this thread; null if none is found. */
  @Nullable CommitListeners commitListeners();

  /** Null if leases must be kept by transactions. */
  @Nullable LeaseLog leaseLog();

  ListingReads listingReads();

  MapPrefixes mapPrefixes();
}
