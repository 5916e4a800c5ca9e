// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Plays each of the {@link BlockingCalls} in each round: in the common pool, many at a time, and
 * with each kind of disturbance. The undisturbed calls run between the others and must not notice
 * them. The seed decides the order, the store and the moments, but not the schedule of the threads.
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
  private final Map<String, Integer> endings = new TreeMap<>();
  private final Semaphore places = new Semaphore(AT_ONCE);
  private int plays;
  private int failures;

  private UnrulyCaller(Stage stage, long seed) {
    this.calls = new BlockingCalls(stage).byName();
    this.stage = stage;
    this.random = new Random(seed);
  }

  /** The arguments are an empty folder, the seed, the rounds, and optionally a pattern of calls. */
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
    UnrulyCaller caller;
    try (Stage stage = new Stage(Path.of(arguments[0]))) {
      caller = new UnrulyCaller(stage, Long.parseLong(arguments[1]));
      caller.calls.keySet().removeIf(name -> arguments.length > 3 && !name.matches(arguments[3]));
      caller.round(List.of(Disturbance.NONE));
      for (int round = Integer.parseInt(arguments[2]); round > 0; round--) {
        caller.round(List.of(Disturbance.values()));
      }
      caller.round(List.of(Disturbance.NONE));
      System.out.println(caller.plays + " calls ended so: " + caller.endings);
      stage.checkHealth();
    }
    assertThat(NativeHandles.list()).as("open native handles").isEmpty();
    return caller.failures;
  }

  private void round(List<Disturbance> disturbances) throws InterruptedException {
    List<Play> round = new ArrayList<>();
    calls.forEach(
        (name, call) -> {
          Disturbance one = disturbances.get(random.nextInt(disturbances.size()));
          for (Disturbance how : BlockingCalls.SLOW.contains(name) ? List.of(one) : disturbances) {
            round.add(new Play(name, plays++, call, stage, how, random.nextLong()));
          }
        });
    Collections.shuffle(round, random);
    for (int first = 0; first < round.size(); first += BATCH) {
      List<Play> batch = round.subList(first, Math.min(first + BATCH, round.size()));
      acquire(batch.size());
      ForkJoinPool.commonPool().execute(() -> batch.forEach(this::submit));
    }
    acquire(AT_ONCE);
    places.release(AT_ONCE);
  }

  private void submit(Play play) {
    var unused = CompletableFuture.runAsync(() -> perform(play));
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
      synchronized (this) {
        failures++;
        System.out.println("FAILED " + play + ": " + e);
        e.printStackTrace(System.out);
      }
    } finally {
      places.release();
    }
  }
}
