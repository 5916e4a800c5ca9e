// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.group.read.ReadCounters;
import io.kvorum.raft.observe.NodeStatistics;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** The counters of a replica since its start. Thread-safe; counting takes no lock. */
public final class Counts {

  private final LongAdder leaders = new LongAdder();
  private final LongAdder conflicts = new LongAdder();
  private final LongAdder retries = new LongAdder();
  private final AtomicInteger lockWaiters = new AtomicInteger();
  private final ReadCounters reads = new ReadCounters();

  /** The counters of reads. */
  public ReadCounters reads() {
    return reads;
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
