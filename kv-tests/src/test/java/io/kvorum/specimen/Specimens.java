// SPDX-License-Identifier: Apache-2.0
package io.kvorum.specimen;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Small programs for the tests of the simulation's kernel. They are outside the testkit's package,
 * so the kernel treats them as it treats the product.
 */
public final class Specimens {

  private static final long MILLI = 1_000_000;

  private Specimens() {}

  /** Notes everything that differs between two runs in a plain JVM. */
  public static final class Everything {
    private static final ScheduledExecutorService TIMER = Executors.newScheduledThreadPool(2);
    private static final Executor CACHED = Executors.newCachedThreadPool(Thread::new);
    private static final Set<Colour> COLOURS = Set.of(Colour.values());

    private enum Colour {
      RED,
      GREEN,
      BLUE,
      BLACK
    }

    private final Kernel kernel;
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<Integer, Integer> computed = new ConcurrentHashMap<>();
    private final BlockingQueue<Integer> queue = new LinkedBlockingQueue<>(2);
    private int arrived;

    private Everything(Kernel kernel) {
      this.kernel = kernel;
    }

    static void run(Kernel kernel) throws Exception {
      Everything shared = new Everything(kernel);
      List<CompletableFuture<Integer>> workers = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        int number = i;
        workers.add(kernel.process("p" + i % 2).spawn("worker", () -> shared.work(number)));
      }
      for (int i = 0; i < 4 * 20; i++) {
        kernel.note("took " + shared.queue.poll(1, SECONDS));
      }
      workers.forEach(CompletableFuture::join);
      noteOrders(kernel);
      noteRandomness(kernel);
    }

    private int work(int number) throws Exception {
      meet();
      ExecutorService pool = Executors.newFixedThreadPool(2);
      for (int i = 0; i < 20; i++) {
        CompletableFuture<Long> timed = new CompletableFuture<>();
        Future<?> _ =
            TIMER.schedule(
                () -> CACHED.execute(() -> timed.complete(System.nanoTime())), i, MILLISECONDS);
        kernel.note("at " + timed.completeOnTimeout(0L, 15, MILLISECONDS).get(1, SECONDS));
        kernel.note(CompletableFuture.supplyAsync(() -> SimProcess.current().name()).join());
        computed.compute(0, (key, old) -> slowly(old == null ? 1 : old + 1));
        lock.lock();
        try {
          queue.put(pool.submit(() -> number).get());
        } finally {
          lock.unlock();
        }
      }
      pool.shutdownNow();
      assertThat(pool.awaitTermination(1, SECONDS)).isTrue();
      return number;
    }

    private synchronized void meet() throws InterruptedException {
      arrived++;
      notifyAll();
      while (arrived < 4) {
        wait();
      }
    }

    private int slowly(int value) {
      kernel.sleep(MILLI);
      return value;
    }

    private static void noteOrders(Kernel kernel) throws IOException {
      kernel.note(COLOURS + " " + new HashSet<>(COLOURS) + Map.of("a", 1, "b", 2, "c", 3));
      kernel.note(Set.of("a", "b") + " " + new Object().hashCode());
      Map<Integer, Integer> numbers = new TreeMap<>();
      for (int i = 0; i < 50; i++) {
        numbers.put(kernel.random().nextInt(1_000), i);
        kernel.note(new HashMap<>(numbers) + " " + new HashSet<>(numbers.keySet()));
        kernel.note(Set.copyOf(numbers.keySet()) + " " + Map.copyOf(numbers));
      }
      for (String name : List.of("b", "c", "a")) {
        Files.createFile(kernel.folder().resolve(name));
      }
      try (Stream<Path> files = Files.list(kernel.folder())) {
        assertThat(files.map(file -> file.getFileName().toString())).containsExactly("a", "b", "c");
      }
    }

    private static void noteRandomness(Kernel kernel) {
      ThreadLocalRandom local = ThreadLocalRandom.current();
      kernel.note(local.nextLong() + " " + local.nextInt(7) + " " + local.nextLong(5, 1_000));
      kernel.note(new SecureRandom().nextLong() + " " + new Random().nextLong());
      Supplier<UUID> uuids = UUID::randomUUID;
      LongSupplier clock = System::currentTimeMillis;
      kernel.note(uuids.get() + " " + clock.getAsLong() + " " + Instant.now());
    }
  }

  /** Asserts the promises of processes, tasks and threads. */
  public static final class Promises {
    private Promises() {}

    static void run(Kernel kernel) throws Exception {
      tasksKeepTheirOrder(kernel);
      pausedProcessStandsStill(kernel);
      threadsAreSimulated(kernel);
      SimProcess shifted = kernel.process("shifted");
      shifted.shiftWallClock(60_000);
      long ahead = shifted.scheduler("node").epochMillis() - System.currentTimeMillis();
      assertThat(ahead).isBetween(59_999L, 60_000L);
      assertThatThrownBy(() -> kernel.countCalls("nothing", "Specimens$Account.missing"))
          .hasMessageContaining("has no method missing");
      kernel.countCalls("deposits", "Specimens$Account.deposit");
      new Account().deposit();
      org.slf4j.LoggerFactory.getLogger(Promises.class).warn("a {} warning", "logged");
    }

    private static void tasksKeepTheirOrder(Kernel kernel) {
      SimProcess process = kernel.process("tasks");
      List<String> ran = new ArrayList<>();
      CompletableFuture<String> late = new CompletableFuture<>();
      process.later(2 * MILLI, () -> late.complete("unblocked"));
      process.later(MILLI, () -> ran.add(late.join()));
      process.later(MILLI, () -> ran.add("first"));
      process.after(MILLI, () -> ran.add("cancelled")).cancel(false);
      process.later(MILLI, () -> ran.add(SimProcess.current().name()));
      kernel.sleep(100 * MILLI);
      assertThat(ran).containsExactly("first", "tasks", "unblocked");
    }

    private static void pausedProcessStandsStill(Kernel kernel) {
      SimProcess process = kernel.process("paused");
      List<String> ran = new ArrayList<>();
      process.pause();
      process.later(MILLI, () -> ran.add("task"));
      CompletableFuture<Boolean> _ = process.spawn("thread", () -> ran.add("thread"));
      kernel.sleep(60_000 * MILLI);
      assertThat(ran).isEmpty();
      process.resume();
      kernel.sleep(100 * MILLI);
      assertThat(ran).containsExactlyInAnyOrder("task", "thread");
    }

    private static void threadsAreSimulated(Kernel kernel) throws InterruptedException {
      List<String> ends = new ArrayList<>();
      Thread sleeper =
          new Thread(() -> {
            try {
              Thread.sleep(600_000);
            } catch (InterruptedException e) {
              ends.add("interrupted in " + SimProcess.current());
            }
          });
      sleeper.start();
      long before = kernel.nanos();
      sleeper.join(300_000);
      assertThat(kernel.nanos() - before).isEqualTo(300_000 * MILLI);
      assertThat(sleeper.getState()).isEqualTo(Thread.State.TIMED_WAITING);
      sleeper.interrupt();
      sleeper.join();
      assertThat(sleeper.isAlive()).isFalse();
      assertThat(ends).containsExactly("interrupted in world");
    }
  }

  /** Has a race if a plant removes the outer monitor. */
  static final class Account {
    private int balance;

    void deposit() {
      synchronized (this) {
        set(get() + 1);
      }
    }

    synchronized int get() {
      return balance;
    }

    synchronized void set(int value) {
      balance = value;
    }
  }

  /** Fails if a deposit is lost. */
  public static final class Deposits {
    private Deposits() {}

    static void run(Kernel kernel) {
      Account account = new Account();
      Callable<Integer> deposits =
          () -> {
            IntStream.range(0, 100).forEach(_ -> account.deposit());
            return 0;
          };
      SimProcess bank = kernel.process("bank");
      CompletableFuture.allOf(bank.spawn("one", deposits), bank.spawn("two", deposits)).join();
      assertThat(account.get()).as("the balance").isEqualTo(200);
    }
  }

  /** Goes wrong in another way for each seed from 0. */
  public static final class Failures {
    private Failures() {}

    static void run(Kernel kernel) throws Exception {
      SimProcess process = kernel.process("node");
      Scheduler scheduler = process.scheduler("node");
      switch ((int) kernel.seed()) {
        case 0 -> new CountDownLatch(1).await();
        case 1 -> {
          scheduler.every(MILLI, () -> {});
          Object left = new Object();
          Object right = new Object();
          CompletableFuture<?> _ = process.spawn("other", () -> lockBoth(right, left));
          lockBoth(left, right);
        }
        case 2 -> spin(scheduler);
        case 3 -> scheduler.later(0, () -> Integer.parseInt("scheduled"));
        case 4 -> process.later(0, () -> Integer.parseInt("task"));
        case 5 -> new Thread(() -> new Semaphore(0).acquireUninterruptibly(), "forgotten").start();
        case 6 -> new Thread(() -> Integer.parseInt("thread")).start();
        default -> new java.io.PipedInputStream(new java.io.PipedOutputStream()).read();
      }
      kernel.sleep(MILLI);
    }

    private static void spin(Scheduler scheduler) {
      scheduler.later(0, () -> spin(scheduler));
    }

    private static boolean lockBoth(Object first, Object second) throws InterruptedException {
      synchronized (first) {
        Thread.sleep(100);
        synchronized (second) {
          return true;
        }
      }
    }
  }
}
