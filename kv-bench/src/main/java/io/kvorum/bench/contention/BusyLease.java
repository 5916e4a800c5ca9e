// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.contention;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.bench.driver.KeySpace;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.raft.KvNode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * One lease whose locks are released and taken again as fast as possible, beside an import that
 * keeps the replica at its limit of writes in flight.
 *
 * @param locks how many the lease holds at a time
 * @param taken locks taken beside the import
 * @param refused calls for a lock that failed
 * @param lost locks that were not held any more when they were to be released, or at the end
 * @param imported puts of the import that were committed
 * @param importRefused puts of the import that were refused; 0 if the import has not reached the
 *     limit
 */
record BusyLease(
    int locks,
    double seconds,
    long taken,
    long refused,
    long lost,
    long imported,
    long importRefused) {

  private static final Duration TIME_TO_LIVE = Duration.ofSeconds(10);
  private static final int IMPORTED_KEYS = 100_000;

  static BusyLease measure(KvNode node, int locks, int callers, double seconds)
      throws InterruptedException {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (Lease lease = Lease.open(node.kv(), TIME_TO_LIVE)) {
      return new Run(node, lease, threads).measure(locks, Math.min(locks, callers), seconds);
    } catch (ExecutionException e) {
      throw new LoadFailedException(
          "the lease that generates background load failed: " + e.getCause(), e);
    } finally {
      threads.shutdownNow();
    }
  }

  private static final class Run {

    private final KvNode node;
    private final Lease lease;
    private final ExecutorService threads;
    private final LongAdder taken = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder lost = new LongAdder();
    private final LongAdder imported = new LongAdder();
    private final LongAdder importRefused = new LongAdder();

    Run(KvNode node, Lease lease, ExecutorService threads) {
      this.node = node;
      this.lease = lease;
      this.threads = threads;
    }

    BusyLease measure(int locks, int count, double seconds)
        throws InterruptedException, ExecutionException {
      List<Caller> callers = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        callers.add(new Caller(i, locks / count + (i < locks % count ? 1 : 0)));
      }
      runAll(callers.stream().<Callable<Boolean>>map(caller -> caller::fill).toList());
      long end = System.nanoTime() + (long) (seconds * 1e9);
      List<Callable<Boolean>> work = new ArrayList<>();
      work.add(() -> importUntil(end));
      callers.forEach(caller -> work.add(() -> caller.churnUntil(end)));
      runAll(work);
      callers.forEach(caller -> lost.add(caller.held.stream().filter(l -> !l.isHeld()).count()));
      return new BusyLease(
          locks,
          seconds,
          taken.sum(),
          refused.sum(),
          lost.sum(),
          imported.sum(),
          importRefused.sum());
    }

    private void runAll(List<Callable<Boolean>> work)
        throws InterruptedException, ExecutionException {
      for (Future<Boolean> part : threads.invokeAll(work)) {
        boolean unused = part.get();
      }
    }

    private boolean importUntil(long end) throws InterruptedException {
      byte[] value = new byte[KeySpace.VALUE_BYTES];
      for (long i = 0; System.nanoTime() - end < 0; i++) {
        try {
          CompletableFuture<Commit> unused =
              node.kv()
                  .putAsync(KeySpace.key(i % IMPORTED_KEYS), value)
                  .whenComplete(
                      (commit, error) -> (error == null ? imported : importRefused).increment());
        } catch (OverloadedException e) {
          importRefused.increment();
          TimeUnit.MILLISECONDS.sleep(1);
        }
      }
      return true;
    }

    /** One thread with its share of the locks. Each lock has a new name, so no call must wait. */
    private final class Caller {

      private final int number;
      private final int share;
      private final Deque<HeldLock> held = new ArrayDeque<>();
      private long names;

      Caller(int number, int share) {
        this.number = number;
        this.share = share;
      }

      boolean fill() {
        while (held.size() < share) {
          take();
        }
        return true;
      }

      boolean churnUntil(long end) throws InterruptedException {
        while (System.nanoTime() - end < 0) {
          if (held.size() == share) {
            HeldLock oldest = held.remove();
            lost.add(oldest.isHeld() ? 0 : 1);
            oldest.close();
          }
          try {
            take();
            taken.increment();
          } catch (KvException e) {
            refused.increment();
            TimeUnit.MILLISECONDS.sleep(1);
          }
        }
        return true;
      }

      private void take() {
        held.add(lease.lock("busy/" + number + "/" + names++, TIME_TO_LIVE));
      }
    }
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "one lease with %,d locks for %.0f s: %,d lost; %,d taken, %,d calls refused; beside it %,d"
            + " puts imported, %,d refused",
        locks,
        seconds,
        lost,
        taken,
        refused,
        imported,
        importRefused);
  }
}
