// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * One process's workers on a queue that was filled before the round. The rate is that from their
 * first job to their last, so neither their start nor an empty queue counts. The latency is the
 * time from one job of a worker to its next.
 */
final class JobRound {

  private static final int START_SECONDS = 30;

  private final CountDownLatch started = new CountDownLatch(1);

  // Guarded by this.
  private final Tally tally = new Tally();
  private final Map<Thread, Long> previous = new HashMap<>();
  private long first;
  private long last;

  private JobRound() {}

  static RoundPart run(Target target, LoadCase load, double seconds) throws InterruptedException {
    JobRound round = new JobRound();
    int millis = load.workload() == Workload.SLOW_JOBS ? 10 : 0;
    try (AutoCloseable _ = target.work(load.inFlight(), () -> round.handle(millis))) {
      if (!round.started.await(START_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("the workers got no job; raise --keys");
      }
      Thread.sleep((long) (seconds * 1000));
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      throw new LoadFailedException(load + ": " + e, e);
    }
    return round.result(load);
  }

  private void handle(int millis) throws InterruptedException {
    long began = System.nanoTime();
    if (millis > 0) {
      Thread.sleep(millis);
    }
    synchronized (this) {
      if (started.getCount() > 0) {
        first = began;
        started.countDown();
      }
      last = System.nanoTime();
      tally.done(
          last - Objects.requireNonNullElse(previous.put(Thread.currentThread(), last), began));
    }
  }

  private synchronized RoundPart result(LoadCase load) {
    return tally.part(load, (last - first) / 1e9);
  }
}
