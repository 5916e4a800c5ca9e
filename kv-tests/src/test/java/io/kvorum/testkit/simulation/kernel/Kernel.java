// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.simulation.kernel.SimThread.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One run of one seed. Only its own threads may call it. */
public final class Kernel {

  /**
   * The outcome of a seed.
   *
   * @param hash of the schedule and of the notes
   * @param timeline the notes, and the product's warnings and errors
   */
  public record Result(
      long hash,
      @Nullable Throwable failure,
      List<String> timeline,
      SortedMap<String, Long> counts) {}

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** After the main thread has returned, the other threads may take this long to end. */
  private static final int LINGER_SECONDS = 120;

  /** The static pools end earlier, but after the threads that may still use them. */
  private static final int POOL_SECONDS = 15;

  static @Nullable Kernel active;

  final Dispatcher dispatcher;
  final Map<String, Long> constants = new HashMap<>();
  private final long seed;
  private final Random random;
  private final Random processSeeds;
  private final Map<String, SimProcess> processes = new LinkedHashMap<>();
  private final List<Event> events = new ArrayList<>();
  private final Map<String, long[]> counts = new HashMap<>();
  private final Map<String, Runnable> reactions = new HashMap<>();
  private final Map<String, Consumer<Object>> callReactions = new HashMap<>();
  private @Nullable Path folder;

  private record Event(long nanos, String process, String text) {
    String line() {
      return String.format(
          Locale.ROOT, "%4d.%06d %-10s %s", nanos / SECOND, nanos % SECOND / 1_000, process, text);
    }
  }

  private Kernel(long seed) {
    this.seed = seed;
    Random seeds = new SeededRandom(seed);
    dispatcher =
        new Dispatcher(new SeededRandom(seeds.nextLong()), new Stalls(new SeededRandom(~seed)));
    random = new SeededRandom(seeds.nextLong());
    processSeeds = new SeededRandom(seeds.nextLong());
  }

  /**
   * Runs {@code main} in a thread of the process "world". Afterwards time runs on until all threads
   * have ended; a thread that is left fails the seed. Tasks that are not due by then never run.
   */
  public static synchronized Result run(long seed, Consumer<Kernel> main) {
    Agent.check();
    ProductLog.install();
    Watchdog.prepare();
    Kernel kernel = new Kernel(seed);
    active = kernel;
    Thread thread = new Thread(() -> kernel.runMain(main), "main");
    thread.setDaemon(true);
    JdkHooks.current = kernel.dispatcher;
    kernel.dispatcher.start(thread, kernel.process("world"));
    kernel.dispatcher.begin();
    Watchdog.awaitEnd(kernel.dispatcher);
    active = null;
    Agent.check();
    return kernel.result();
  }

  /** The kernel of the calling thread. */
  public static Kernel current() {
    Kernel kernel = active;
    if (kernel == null || !JdkHooks.hasTurn()) {
      throw new IllegalStateException(Thread.currentThread().getName() + " is not simulated");
    }
    return kernel;
  }

  public long seed() {
    return seed;
  }

  /** The scenario's randomness. The schedule and the product draw from other streams. */
  public Random random() {
    return random;
  }

  /** The true time since the seed began. */
  public long nanos() {
    return dispatcher.now;
  }

  /** The time of a right wall clock. */
  public long epochMillis() {
    return SimProcess.EPOCH_MILLIS + TimeUnit.NANOSECONDS.toMillis(nanos());
  }

  /** Sleeps for the whole time, even if the thread is interrupted. */
  public void sleep(long nanos) {
    dispatcher.block(Wait.KERNEL, null, nanos);
  }

  /** Sets the time after which the seed fails with the stacks of its threads; one hour at first. */
  public void limit(Duration simulated) {
    dispatcher.limit = simulated.toNanos();
  }

  /** The process of this name, which the first call creates. */
  public SimProcess process(String name) {
    return processes.computeIfAbsent(
        name,
        _ ->
            new SimProcess(
                dispatcher, name, processes.size(), new SeededRandom(processSeeds.nextLong())));
  }

  /**
   * An empty folder, in memory if the machine allows, that is deleted after the seed. Its path
   * differs between runs, in its letters but not in its length.
   */
  public Path folder() {
    if (folder == null) {
      try {
        folder =
            Files.createDirectory(
                parentOfFolders()
                    .resolve(
                        prefixOfFolders(ProcessHandle.current().pid())
                            + String.format(Locale.ROOT, "%016x", System.nanoTime())));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return folder;
  }

  static Path parentOfFolders() {
    Path memory = Path.of("/dev/shm");
    return Files.isWritable(memory) ? memory : Path.of(System.getProperty("java.io.tmpdir"));
  }

  static String prefixOfFolders(long pid) {
    return String.format(Locale.ROOT, "kvorum-seed-%08x-", pid);
  }

  /** Adds a line to the timeline and to the hash. So it must name no path and no JDK's message. */
  public void note(String event) {
    dispatcher.mixIntoHash(event.hashCode());
    remark(event);
  }

  /** Adds a line to the timeline, but not to the hash. */
  public void remark(String text) {
    events.add(new Event(dispatcher.now, dispatcher.running.process.name(), text));
  }

  public void count(String what) {
    counter(what)[0]++;
    Runnable reaction = reactions.get(what);
    if (reaction != null) {
      reaction.run();
    }
  }

  /** Runs code at each {@link #count} of something, in the counting thread. It must not block. */
  public void onCount(String what, Runnable reaction) {
    reactions.put(what, reaction);
  }

  /** Lists a rare path, which some seed of a long run must {@link #count}. */
  public void expect(String what) {
    var _ = counter(what);
  }

  /**
   * Lists a rare path, and counts it at each call of a method of the product.
   *
   * @param method such as {@code TwoPhaseCommit.abort}; see {@link ProductMethod}
   * @throws IllegalArgumentException if the product has no such method
   */
  public void countCalls(String what, String method) {
    expect(what);
    unobserved(() -> Probes.add(what, method));
  }

  /** Also hands the receiver of each call to the reaction, which runs as part of the method. */
  public void countCalls(String what, String method, Consumer<Object> reaction) {
    countCalls(what, method);
    callReactions.put(what, reaction);
  }

  void countCall(String what, @Nullable Object receiver) {
    count(what);
    Consumer<Object> reaction = callReactions.get(what);
    if (reaction != null && receiver != null) {
      reaction.accept(receiver);
    }
  }

  /**
   * Gives a constant of the product another value in this seed; see {@link Knobs}.
   *
   * @param value null for that of the product
   */
  public void setConstant(String name, @Nullable Integer value) {
    unobserved(() -> Knobs.add(name));
    if (value != null) {
      note(name + " is " + value);
      constants.put(name, (long) value);
    } else {
      constants.remove(name);
    }
  }

  public Stalls stalls() {
    return dispatcher.stalls;
  }

  /** Ends the seed when the calling thread next blocks. The first failure is kept. */
  public void fail(Throwable failure) {
    dispatcher.fail(failure);
  }

  /** As {@link #fail}, with the stacks of all threads. */
  public void failWithStacks(String reason) {
    dispatcher.failWithStacks(reason);
  }

  /** Runs code that must not shape the schedule. It must not block. */
  public void unobserved(Runnable code) {
    SimThread self = dispatcher.running;
    self.unobserved++;
    try {
      code.run();
    } finally {
      self.unobserved--;
    }
  }

  private long[] counter(String what) {
    return counts.computeIfAbsent(what, _ -> new long[1]);
  }

  private void runMain(Consumer<Kernel> main) {
    main.accept(this);
    processes.values().forEach(SimProcess::resume);
    for (int second = 0; dispatcher.busyThreads().size() > 1; second++) {
      if (second >= POOL_SECONDS) {
        List.copyOf(processes.values()).forEach(process -> process.staticPools.shutDown());
      }
      if (second == LINGER_SECONDS) {
        List<SimThread> left = dispatcher.busyThreads();
        left.remove(dispatcher.running);
        fail(new AssertionError("threads are left at the end" + Dispatcher.stacks(left)));
      }
      sleep(SECOND);
    }
    dispatcher.finish();
  }

  private Result result() {
    SortedMap<String, Long> all = new TreeMap<>();
    counts.forEach((what, count) -> all.put(what, count[0]));
    all.put("simulated seconds", dispatcher.now / SECOND + 1);
    all.put("thread switches", dispatcher.switches);
    all.put("turns", dispatcher.turns);
    if (folder != null) {
      try {
        DurableFiles.deleteTree(folder);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    List<String> timeline = events.stream().map(Event::line).toList();
    return new Result(dispatcher.hash, dispatcher.failure, timeline, all);
  }
}
