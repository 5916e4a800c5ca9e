// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

import io.kvorum.api.KvException;
import io.kvorum.bench.driver.Latency;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * The calls that some threads have made in one phase.
 *
 * @param micros of all calls, failed ones too
 * @param firstFailure empty if no call has failed
 */
record Calls(double perSecond, long failed, Latency micros, String firstFailure) {

  /** What goes on beside the calls. */
  interface Phase {
    void run() throws InterruptedException;
  }

  /** Has each caller repeat the call, at least once, until the phase is over. */
  static Calls during(Phase phase, int callers, IntConsumer call) throws InterruptedException {
    Histogram nanos = new ConcurrentHistogram(3);
    AtomicLong failed = new AtomicLong();
    AtomicReference<String> firstFailure = new AtomicReference<>("");
    AtomicBoolean isOver = new AtomicBoolean();
    long begun = System.nanoTime();
    List<CompletableFuture<Void>> running = new ArrayList<>();
    for (int i = 0; i < callers; i++) {
      int caller = i;
      Runnable loop =
          () -> {
            do {
              long start = System.nanoTime();
              try {
                call.accept(caller);
              } catch (KvException e) {
                if (failed.getAndIncrement() == 0) {
                  firstFailure.set(e.toString());
                }
              }
              nanos.recordValue(System.nanoTime() - start);
            } while (!isOver.get());
          };
      running.add(CompletableFuture.runAsync(loop, task -> new Thread(task, "caller").start()));
    }
    try {
      phase.run();
    } finally {
      isOver.set(true);
      running.forEach(CompletableFuture::join);
    }
    double seconds = (System.nanoTime() - begun) / 1e9;
    return new Calls(
        (nanos.getTotalCount() - failed.get()) / seconds,
        failed.get(),
        Latency.of(nanos),
        String.valueOf(firstFailure.get()));
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%.0f calls/s, 99 %% within %.1f ms, longest %.1f ms, %d failed%s",
        perSecond,
        micros.p99() / 1e3,
        micros.max() / 1e3,
        failed,
        failed == 0 ? "" : ", the first with " + firstFailure);
  }
}
