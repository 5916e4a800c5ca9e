// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.time;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * The time that a test has skipped; zero in production. The clock of the log, the retention and the
 * validity of locks count it. Timeouts and elections do not. Thread-safe.
 */
public final class SkippedTime {

  private final AtomicLong nanos = new AtomicLong();
  private final Set<Renewer> leases = ConcurrentHashMap.newKeySet();

  private final Set<Retention> replicas = ConcurrentHashMap.newKeySet();
  private final Set<LongConsumer> erasures = ConcurrentHashMap.newKeySet();

  /** The retention of an open replica. */
  public interface Retention {

    /**
     * Notes that the newest commit was made before the next skip. The result tells whether the
     * watches have read it.
     */
    BooleanSupplier beforeSkip();

    /** Raises the watermark now, if the replica leads and that is due. */
    CompletableFuture<?> afterSkip();
  }

  /** An open lease. */
  public interface Renewer {

    /** Renews now. Completes when the lease has acted on the responses and on the current time. */
    CompletableFuture<Void> renewNow();
  }

  /** Never falls. */
  public long nanos() {
    return nanos.get();
  }

  public void skip(long moreNanos) {
    nanos.addAndGet(moreNanos);
  }

  /** The open replicas, which add and remove themselves. */
  public Set<Retention> replicas() {
    return replicas;
  }

  /** The erasures of the open replicas, which hear of the nanoseconds of a skip beforehand. */
  public Set<LongConsumer> erasures() {
    return erasures;
  }

  public void add(Renewer lease) {
    leases.add(lease);
  }

  public void remove(Renewer lease) {
    leases.remove(lease);
  }

  /** Renews all open leases, see {@link Renewer#renewNow}. */
  public CompletableFuture<Void> renewLeases() {
    return CompletableFuture.allOf(
        leases.stream().map(Renewer::renewNow).toArray(CompletableFuture<?>[]::new));
  }
}
