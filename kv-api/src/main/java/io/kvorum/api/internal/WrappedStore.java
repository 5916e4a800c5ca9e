// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.call.ApplicationCode;
import io.kvorum.api.internal.lock.LeaseLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A decorator forwards only the methods that its author knew, and a proxy may
 * refuse any other. So no new method can lead to the store behind a wrapper. Every wrapper has
 * withTimeout, which reads and writes nothing: this class calls it, and Kvorum's own store reports
 * itself when the call arrives there.
 */

/**
 * The internals of a store that an application has written, mostly around one of Kvorum's. It may
 * check access or change values, so all reads and writes take its public calls. Only questions
 * about the node go to the store behind it.
 */
public final class WrappedStore implements StoreInternals {
  private static final Duration USUAL_TIMEOUT = Duration.ofSeconds(10);

  /** Set while this thread looks behind a wrapper. */
  private static final ThreadLocal<List<StoreInternals>> REACHED = new ThreadLocal<>();

  private final ReplicatedKv kv;

  WrappedStore(ReplicatedKv kv) {
    this.kv = kv;
  }

  /** To be called by {@link ReplicatedKv#withTimeout} of Kvorum's own stores. */
  public static void reached(StoreInternals store) {
    List<StoreInternals> stores = REACHED.get();
    if (stores != null) {
      stores.add(store);
    }
  }

  /* Empty if the wrapper forwards to no node, or to several. It may choose another one later. */
  private Optional<StoreInternals> wrapped() {
    if (kv instanceof StoreInternals forwarded) {
      return Optional.of(forwarded);
    }
    List<StoreInternals> stores = new ArrayList<>();
    REACHED.set(stores);
    try {
      // A wrapper need not support the call.
      Throwable unused = ApplicationCode.failureOf(() -> kv.withTimeout(USUAL_TIMEOUT));
    } finally {
      REACHED.remove();
    }
    boolean isOneNode = stores.stream().map(StoreInternals::owner).distinct().count() == 1;
    return isOneNode ? Optional.of(stores.get(0)) : Optional.empty();
  }

  @Override
  public boolean belongTo(ReplicatedKv store) {
    return false;
  }

  @Override
  public StoreInternals target() {
    return wrapped().orElse(this);
  }

  @Override
  public boolean isClosedForGood() {
    return kv instanceof StoreInternals forwarded && forwarded.isClosedForGood();
  }

  @Override
  public Duration callTimeout() {
    return kv instanceof StoreInternals forwarded ? forwarded.callTimeout() : USUAL_TIMEOUT;
  }

  @Override
  public Object owner() {
    return kv instanceof StoreInternals forwarded ? forwarded.owner() : kv;
  }

  @Override
  public ClassLoader classLoader() {
    return kv.getClass().getClassLoader();
  }

  @Override
  public ReplicatedKv withOneDeadline() {
    return kv;
  }

  @Override
  public long besideBody(LongSupplier write) {
    return wrapped().map(store -> store.besideBody(write)).orElseGet(write::getAsLong);
  }

  @Override
  public @Nullable CommitListeners commitListeners() {
    return wrapped().map(StoreInternals::commitListeners).orElse(null);
  }

  /* A proxy of all interfaces sees this call, and can refuse it. */
  @Override
  public @Nullable LeaseLog leaseLog() {
    return kv instanceof StoreInternals forwarded ? forwarded.leaseLog() : null;
  }

  @Override
  public ListingReads listingReads() {
    return kv::readTimestamp;
  }

  @Override
  public MapPrefixes mapPrefixes() {
    return wrapped().map(StoreInternals::mapPrefixes).orElseGet(MapPrefixes::new);
  }

  @Override
  public long reads(Way way) {
    return wrapped().map(store -> store.reads(way)).orElse(0L);
  }

  @Override
  public DiskReads diskReads() {
    return wrapped().map(StoreInternals::diskReads).orElse(DiskReads.NONE);
  }

  @Override
  public long delayedByHoldersNanos() {
    return wrapped().map(StoreInternals::delayedByHoldersNanos).orElse(0L);
  }
}
