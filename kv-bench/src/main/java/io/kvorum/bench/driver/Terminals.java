// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Threads that make blocking calls, one after the other. They are reused from round to round. */
final class Terminals {

  private final ExecutorService threads = Executors.newCachedThreadPool(LoadDriver::sender);

  /** Inserts all parts of the initial rows at the same time. Each returns its number of rows. */
  TpccDriver.Loaded load(int parts, IntToLongFunction insertPart) throws InterruptedException {
    AtomicLong rows = new AtomicLong();
    long begin = System.nanoTime();
    runAll(
        IntStream.range(0, parts)
            .mapToObj(part -> () -> rows.addAndGet(insertPart.applyAsLong(part))));
    return new TpccDriver.Loaded(rows.get(), secondsSince(begin));
  }

  /** Repeats each call in a thread of its own, for so long and at least once. */
  void repeat(List<Runnable> calls, double seconds, Round round) throws InterruptedException {
    long end = System.nanoTime() + (long) (seconds * 1e9);
    runAll(calls.stream().map(call -> () -> round.repeat(call, end)));
  }

  /** Runs each task in a thread of its own, and waits for all. */
  void runAll(Stream<Runnable> tasks) throws InterruptedException {
    try {
      for (Future<Object> task : threads.invokeAll(tasks.map(Executors::callable).toList())) {
        task.get();
      }
    } catch (ExecutionException e) {
      throw new LoadFailedException(String.valueOf(e.getCause()), e);
    }
  }

  static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  /** The outcomes of one round's calls. Thread-safe. */
  static final class Round {

    private final Tally tally = new Tally(); // guarded by this

    private void repeat(Runnable call, long end) {
      do {
        call(call);
      } while (System.nanoTime() - end < 0);
    }

    void call(Runnable call) {
      long begin = System.nanoTime();
      try {
        call.run();
        done(System.nanoTime() - begin);
      } catch (RuntimeException e) {
        failed(e);
      }
    }

    private synchronized void done(long nanos) {
      tally.done(nanos);
    }

    synchronized void failed(RuntimeException e) {
      tally.failed(e.toString());
    }

    synchronized RoundPart result(LoadCase load, double seconds) {
      return tally.part(load, seconds);
    }
  }
}
