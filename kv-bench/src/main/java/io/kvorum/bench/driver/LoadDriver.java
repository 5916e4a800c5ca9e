// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

/** Puts load on a target, one round at a time. Used by one thread. */
public final class LoadDriver {

  private static final int LOADING_IN_FLIGHT = 16;
  private static final double NANOS = 1e9;

  private final Target target;
  private final KeySpace keys;
  private final int threads;
  private final AtomicLong seeds;
  private final Time time;

  /** Reused from round to round. These threads do not keep the JVM alive. */
  private final ExecutorService senders = Executors.newCachedThreadPool(LoadDriver::sender);

  /**
   * A driver of this target.
   *
   * @param threads that send, at the most; fewer when fewer requests are in flight
   * @param seed of keys and values
   */
  public LoadDriver(Target target, KeySpace keys, int threads, long seed) {
    this(target, keys, threads, seed, Time.REAL);
  }

  LoadDriver(Target target, KeySpace keys, int threads, long seed, Time time) {
    this.target = target;
    this.keys = keys;
    this.threads = threads;
    this.seeds = new AtomicLong(seed);
    this.time = time;
  }

  /** Writes every key of the key space once, in batches if the target takes them. */
  public void load() throws InterruptedException {
    target.beforeRound();
    if (Workload.PUT.isOfferedBy(target) || Workload.BATCH.isOfferedBy(target)) {
      new Loading(target, keys.loaded(), LOADING_IN_FLIGHT).run();
    }
  }

  /** Fills the workload's table or queue with as many rows or jobs as there are keys. */
  public void fill(Workload workload) throws InterruptedException {
    target.beforeRound();
    target.fill(workload, keys.loaded());
  }

  /**
   * This target's part of a {@link SharedRound}.
   *
   * @param lagSeconds after which the round begins; 0 in a closed loop
   * @throws LoadFailedException if requests did not end
   */
  public RoundPart part(LoadCase load, double seconds, double lagSeconds)
      throws InterruptedException {
    return load.workload().isJobs()
        ? JobRound.run(target, load, seconds)
        : tally(load, seconds, lagSeconds).part(load, seconds);
  }

  private Tally tally(LoadCase load, double seconds, double lagSeconds)
      throws InterruptedException {
    target.beforeRound();
    int parts = Math.min(threads, load.inFlight());
    double interval = load.hasRate() ? NANOS * parts / load.perSecond() : 0;
    List<Loop> loops = new ArrayList<>();
    for (int i = 0; i < parts; i++) {
      int share = load.inFlight() / parts + (i < load.inFlight() % parts ? 1 : 0);
      Requests requests = new Requests(load.workload(), keys, seeds.getAndIncrement());
      loops.add(new Loop(target, requests, share, interval, time));
    }
    // Building the loops is no part of the round.
    long begin = time.nanos() + (long) (lagSeconds * NANOS);
    long end = begin + (long) (seconds * NANOS);
    List<Callable<Tally>> runs = new ArrayList<>();
    for (int i = 0; i < parts; i++) {
      Loop loop = loops.get(i);
      long first = begin + Math.round(i * interval / parts); // the parts take turns
      runs.add(() -> loop.run(first, end));
    }
    return run(runs, load);
  }

  private Tally run(List<Callable<Tally>> loops, LoadCase load) throws InterruptedException {
    try {
      Tally sum = new Tally();
      for (Future<Tally> part : senders.invokeAll(loops)) {
        sum.add(part.get());
      }
      return sum;
    } catch (ExecutionException e) {
      throw new LoadFailedException(load + ": " + e.getCause(), e);
    }
  }

  static Thread sender(Runnable work) {
    Thread thread = new Thread(work, "sender");
    thread.setDaemon(true);
    return thread;
  }
}
