// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.api.internal.ReadCounts;
import io.kvorum.raft.observe.NodeStatistics;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** The counters of a replica since its start. Thread-safe; counting takes no lock. */
public final class Counts implements ReadCounts {

  private final LongAdder leaders = new LongAdder();
  private final LongAdder conflicts = new LongAdder();
  private final LongAdder retries = new LongAdder();
  private final Map<Way, LongAdder> reads = new EnumMap<>(Way.class);
  private final LongAdder delayedNanos = new LongAdder();
  private final AtomicInteger lockWaiters = new AtomicInteger();

  public Counts() {
    for (Way way : Way.values()) {
      reads.put(way, new LongAdder());
    }
  }

  /** A read of the newest state was confirmed in this way. */
  public void read(Way way) {
    Objects.requireNonNull(reads.get(way)).increment();
  }

  @Override
  public long reads(Way way) {
    return Objects.requireNonNull(reads.get(way)).sum();
  }

  /** Holders of read leases have held back a commit for this time. */
  public void holdersDelayed(long nanos) {
    delayedNanos.add(nanos);
  }

  @Override
  public long delayedByHoldersNanos() {
    return delayedNanos.sum();
  }

  /** The replica has found a leader. */
  public void leaderFound() {
    leaders.increment();
  }

  /** A run of a transaction was not committed because of a conflicting write. */
  public void conflict() {
    conflicts.increment();
  }

  /** A transaction runs again for that reason. */
  public void retry() {
    retries.increment();
  }

  /** A call waits in the queue of a lock, until the result is run. */
  public Runnable waitForLock() {
    lockWaiters.incrementAndGet();
    return lockWaiters::decrementAndGet;
  }

  public int lockWaiters() {
    return lockWaiters.get();
  }

  long leaders() {
    return leaders.sum();
  }

  public NodeStatistics.Transactions transactions() {
    return new NodeStatistics.Transactions(conflicts.sum(), retries.sum());
  }
}
