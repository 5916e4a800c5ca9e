// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.contention;

import io.kvorum.api.Commit;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.Median;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToDoubleFunction;

/**
 * A lock that passes through a queue of waiters at all replicas. Times are means of a round.
 *
 * @param millis of one hand-over
 * @param entries of the log for one hand-over
 * @param putMillis of a lone put, made at each replica in turn as the releases are
 * @param leaderPutMillis of a lone put at the leader
 */
record HandOvers(
    int waiters, double millis, double entries, double putMillis, double leaderPutMillis) {

  private static final String LOCK = "handed over";
  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final long QUIET_MILLIS = 300;
  private static final double NANOS_OF_MILLI = 1e6;

  /** The medians of some rounds, after a warm-up round. */
  static HandOvers measure(List<KvNode> nodes, int waiters, int rounds)
      throws InterruptedException {
    // No renewal falls into a round.
    List<Lease> leases = nodes.stream().map(node -> Lease.open(node.kv(), Lease.LONGEST)).toList();
    ExecutorService holders = Executors.newCachedThreadPool();
    try {
      List<HandOvers> all = new ArrayList<>();
      for (int round = 0; round <= rounds; round++) {
        all.add(round(nodes, leases, waiters, holders));
      }
      all.remove(0);
      return new HandOvers(
          waiters,
          median(all, HandOvers::millis),
          median(all, HandOvers::entries),
          median(all, HandOvers::putMillis),
          median(all, HandOvers::leaderPutMillis));
    } catch (ExecutionException | TimeoutException e) {
      throw new LoadFailedException("a waiter did not get the lock: " + e, e);
    } finally {
      leases.forEach(Lease::close);
      holders.shutdownNow();
    }
  }

  private static HandOvers round(
      List<KvNode> nodes, List<Lease> leases, int waiters, ExecutorService holders)
      throws InterruptedException, ExecutionException, TimeoutException {
    KvNode leader = nodes.get(0);
    HeldLock first = leases.get(0).lock(LOCK, PATIENCE);
    AtomicLong lastGrant = new AtomicLong();
    CompletableFuture<?>[] all = new CompletableFuture<?>[waiters];
    for (int i = 0; i < waiters; i++) {
      all[i] =
          leases
              .get((i + 1) % leases.size())
              .lockAsync(LOCK, PATIENCE)
              .thenAcceptAsync(
                  lock -> {
                    lastGrant.set(System.nanoTime());
                    lock.close();
                  },
                  holders);
    }
    long firstIndex = awaitQuiet(leader);
    long begun = System.nanoTime();
    first.close();
    Object unused = CompletableFuture.allOf(all).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    long entries = awaitQuiet(leader) - firstIndex - 1; // the last release hands nothing over

    double[] putMillis = new double[nodes.size()];
    int each = Math.max(1, waiters / nodes.size());
    for (int i = 0; i < each * nodes.size(); i++) {
      long sent = System.nanoTime();
      Commit unusedCommit = nodes.get(i % nodes.size()).kv().put(new byte[] {1}, new byte[] {1});
      putMillis[i % nodes.size()] += (System.nanoTime() - sent) / NANOS_OF_MILLI / each;
    }
    return new HandOvers(
        waiters,
        (lastGrant.get() - begun) / NANOS_OF_MILLI / waiters,
        (double) entries / waiters,
        Arrays.stream(putMillis).average().orElseThrow(),
        putMillis[0]);
  }

  /* All waiters are queued when the log stands still. */
  private static long awaitQuiet(KvNode leader) throws InterruptedException, TimeoutException {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (System.nanoTime() - end < 0) {
      long before = leader.appliedPosition().index();
      TimeUnit.MILLISECONDS.sleep(QUIET_MILLIS);
      if (leader.appliedPosition().index() == before) {
        return before;
      }
    }
    throw new TimeoutException(
        "the Raft log kept growing while the clients were waiting for the lock");
  }

  private static double median(List<HandOvers> rounds, ToDoubleFunction<HandOvers> figure) {
    return Median.of(rounds.stream().mapToDouble(figure).toArray());
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "hand-over among %d waiters: %.2f ms and %.2f log entries; a put %.2f ms (%.2f at the"
            + " leader); ratio %.2f",
        waiters,
        millis,
        entries,
        putMillis,
        leaderPutMillis,
        millis / putMillis);
  }
}
