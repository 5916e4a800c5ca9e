// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.spring.unruly.Play.Disturbance;
import io.kvorum.store.rocks.NativeHandles;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Plays each of the {@link BlockingCalls} in each round: in the common pool, many at a time, and
 * with each kind of disturbance. The undisturbed calls run between the others and must not notice
 * them. The seed decides the order, the store and the moments, but not the schedule of the threads.
 *
 * <p>With carriers, the calls run in virtual threads instead, and none of them may park while it is
 * pinned.
 */
final class UnrulyCaller {

  private static final int POOL_THREADS = 4;

  /** Fewer than the calls need, so that the pool refuses some. */
  private static final int SPARE_THREADS = 4;

  /** More than the pool can run. */
  private static final int AT_ONCE = 12;

  /** A pool's thread submits so many plays, because a wait runs only its own thread's tasks. */
  private static final int BATCH = 3;

  private static final long STUCK_SECONDS = 180;

  private final Map<String, Play.Call> calls;
  private final Stage stage;
  private final Random random;
  private final Executor threads;
  private final Map<String, Integer> endings = new TreeMap<>();
  private final Semaphore places = new Semaphore(AT_ONCE);
  private final AtomicInteger failures = new AtomicInteger();
  private int plays;

  private UnrulyCaller(Stage stage, long seed, Executor threads) {
    this.threads = threads;
    this.calls = new BlockingCalls(stage).byName();
    this.stage = stage;
    this.random = new Random(seed);
  }

  /**
   * The arguments are an empty folder, the seed, the rounds, the carriers or 0, and optionally a
   * pattern of calls.
   */
  public static void main(String[] arguments) {
    String pool = "java.util.concurrent.ForkJoinPool.common.";
    System.setProperty(pool + "parallelism", Integer.toString(POOL_THREADS));
    System.setProperty(pool + "maximumSpares", Integer.toString(SPARE_THREADS));
    System.setProperty(NativeHandles.LEAK_DETECTION_PROPERTY, "true");
    int failures = 1;
    try {
      failures = run(arguments);
      System.out.println("failures: " + failures);
    } catch (Throwable e) {
      e.printStackTrace(System.out);
    }
    System.exit(failures == 0 ? 0 : 1);
  }

  private static int run(String[] arguments) throws Exception {
    assertThat(ForkJoinPool.getCommonPoolParallelism()).isEqualTo(POOL_THREADS);
    int carriers = Integer.parseInt(arguments[3]);
    UnrulyCaller caller;
    try (Stage stage = new Stage(Path.of(arguments[0]));
        VirtualThreads virtual =
            carriers == 0 ? null : new VirtualThreads(carriers, stage.folder)) {
      Executor threads = virtual == null ? ForkJoinPool.commonPool() : virtual;
      caller = new UnrulyCaller(stage, Long.parseLong(arguments[1]), threads);
      caller.calls.keySet().removeIf(name -> arguments.length > 4 && !name.matches(arguments[4]));
      if (virtual != null) {
        for (ReplicatedKv kv : stage.leaderFollowerAndClient()) {
          new Crowd(kv, caller.random).play(virtual);
          virtual.checkPins();
        }
      }
      caller.round(List.of(Disturbance.NONE));
      for (int round = Integer.parseInt(arguments[2]); round > 0; round--) {
        caller.round(virtual == null ? List.of(Disturbance.values()) : List.of(Disturbance.CLOSE));
      }
      if (virtual == null) {
        caller.round(List.of(Disturbance.NONE));
      } else {
        virtual.checkPins();
      }
      System.out.println(caller.plays + " calls ended so: " + caller.endings);
      stage.checkHealth();
    }
    assertThat(NativeHandles.list()).as("open native handles").isEmpty();
    return caller.failures.get();
  }

  private void round(List<Disturbance> disturbances) throws InterruptedException {
    List<Play> round = new ArrayList<>();
    calls.forEach((name, call) -> {
      Disturbance one = disturbances.get(random.nextInt(disturbances.size()));
      for (Disturbance how : BlockingCalls.SLOW.contains(name) ? List.of(one) : disturbances) {
        round.add(new Play(name, plays++, call, stage, how, random.nextLong()));
      }
    });
    Collections.shuffle(round, random);
    for (int first = 0; first < round.size(); first += BATCH) {
      List<Play> batch = round.subList(first, Math.min(first + BATCH, round.size()));
      acquire(batch.size());
      threads.execute(() -> batch.forEach(this::submit));
    }
    acquire(AT_ONCE);
    places.release(AT_ONCE);
  }

  private void submit(Play play) {
    var _ = CompletableFuture.runAsync(() -> perform(play), threads);
  }

  private void acquire(int count) throws InterruptedException {
    if (!places.tryAcquire(count, STUCK_SECONDS, TimeUnit.SECONDS)) {
      for (var thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
        if (thread.getThreadName().startsWith("ForkJoinPool")) {
          System.out.println(thread.getThreadName() + List.of(thread.getStackTrace()));
        }
      }
      System.out.println("a call is stuck");
      Runtime.getRuntime().halt(1); // a close might wait for that call
    }
  }

  private void perform(Play play) {
    try {
      String ending = play.perform();
      synchronized (this) {
        endings.merge(ending, 1, Integer::sum);
      }
    } catch (Throwable e) {
      failures.incrementAndGet();
      new AssertionError("FAILED " + play, e).printStackTrace(System.out);
    } finally {
      places.release();
    }
  }
}
