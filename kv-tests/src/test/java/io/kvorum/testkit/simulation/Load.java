// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.Callers.Caller;
import io.kvorum.testkit.simulation.Callers.Client;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users of a simulated cluster, and the judge of what they see. The seed draws the mix of
 * {@link Workload}s, the rate and the share of short timeouts. A broken promise fails the seed.
 *
 * <p>An action is one use of a workload through one caller. Most actions come alone. A crowd
 * repeats one workload through several callers at once, so its keys are contended. Visitors are a
 * crowd of new clients, which are closed while they work.
 */
final class Load {

  static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** A transaction of a lost node keeps its keys for about 15 s; a lease lives up to 10 s. */
  static final long SETTLING_NANOS = 25 * SECOND;

  private static final long STOP_NANOS = 120 * SECOND;
  private static final long HEALING_NANOS = 60 * SECOND;
  private static final int MAX_ACTIONS_OF_A_CALLER = 6;

  final Kernel kernel;
  final Random random;

  /** For each open call of a quiet stretch, the task that fails the seed if the call is slow. */
  final List<Future<?>> quietCalls = new ArrayList<>();

  private final Callers callers;
  private final List<Workload> workloads = new ArrayList<>();

  /** Each workload as often as its weight. */
  private final List<Workload> mix = new ArrayList<>();

  private final long meanGapNanos;
  private final int shortTimeoutPercent;
  private long quietFrom = Long.MAX_VALUE;
  private boolean hasBeenLoud;
  private boolean isRunning;
  private boolean isDataKept = true;
  private int actions;
  private int visitors;
  private int visitorNames;

  Load(Kernel kernel, Callers callers) {
    this.kernel = kernel;
    this.callers = callers;
    random = new Random(kernel.random().nextLong());
    meanGapNanos = oneOf(60, 150, 300, 300) * MILLI;
    shortTimeoutPercent = oneOf(0, 5, 30);
    Tallies tallies = new Tallies(this);
    add(new Registers(this, "a/"), oneOf(1, 4, 12));
    add(new Expiries(this), oneOf(0, 0, 1));
    add(new Locks(this), oneOf(0, 1, 2));
    add(new Lists(this), oneOf(1, 4, 12));
    add(new Mirrors(this, tallies), oneOf(0, 1));
    add(new Rows(this), oneOf(0, 2, 8));
    add(tallies, oneOf(0, 4, 12));
    add(new Registers(this, "z/"), oneOf(0, 4));
    add(new Tables(this), oneOf(0, 0, 6));
    add(new Queues(this), oneOf(0, 0, 6));
  }

  /** The keys at which ranges may begin, rising. A range must begin at no other key. */
  static List<byte[]> splitKeys() {
    return Stream.of(
            "e/",
            "kvorum.",
            "list/2",
            "list/4",
            "row/1",
            "row/2",
            "tally/1",
            "tbl/row/",
            "work/live/",
            "z/")
        .map(Latin::bytes)
        .toList();
  }

  void start() {
    isRunning = true;
    hasBeenLoud = quietFrom == Long.MAX_VALUE;
    kernel.process("load").later(0, this::tick);
  }

  /**
   * Tells whether the cluster is whole, and free of faults and procedures. Calls must then succeed
   * quickly: at once if the load was quiet from before its start, otherwise after {@link
   * #SETTLING_NANOS}. The end of a quiet stretch waits for the calls that are under way.
   */
  void quiet(boolean isQuiet) {
    if (isQuiet) {
      quietFrom = Math.min(quietFrom, kernel.nanos() + (hasBeenLoud ? SETTLING_NANOS : 0));
    } else {
      List<Future<?>> open = List.copyOf(quietCalls);
      while (!open.stream().allMatch(Future::isDone)) {
        kernel.sleep(20 * MILLI);
      }
      quietFrom = Long.MAX_VALUE;
      hasBeenLoud = true;
    }
  }

  /** Call this before a recovery or a restore. Only progress is judged from then on. */
  void mayLoseCommits() {
    isDataKept = false;
  }

  /** Begins no further action, and waits for the others. No caller's process may stay paused. */
  void stop() {
    isRunning = false;
    long end = kernel.nanos() + STOP_NANOS;
    while (actions > 0) {
      if (kernel.nanos() > end) {
        kernel.failWithStacks(actions + " actions of the load have not ended");
      }
      kernel.sleep(100 * MILLI);
    }
  }

  /** After {@link #stop}: writes and reads every workload's keys, and judges the histories. */
  void judge(ReplicatedKv healed) {
    SimProcess process =
        callers.live().stream()
            .filter(caller -> caller.kv == healed)
            .map(caller -> caller.process)
            .findFirst()
            .orElse(SimProcess.current());
    CompletableFuture<@Nullable Void> judged = new CompletableFuture<>();
    process.execute(
        () -> {
          Session session = new Session(this, new Caller(process, healed), 0);
          workloads.forEach(workload -> judge(workload, session));
          judged.complete(null);
        });
    judged.join();
  }

  private void judge(Workload workload, Session session) {
    long end = kernel.nanos() + HEALING_NANOS;
    while (true) {
      try {
        workload.judge(session);
        return;
      } catch (KvException e) {
        if (kernel.nanos() > end) {
          throw new AssertionError("the healed cluster does not serve " + nameOf(workload), e);
        }
        kernel.sleep(SECOND);
      }
    }
  }

  // For the workloads

  boolean isRunning() {
    return isRunning;
  }

  boolean hasBeenLoud() {
    return hasBeenLoud;
  }

  boolean isDataKept() {
    return isDataKept;
  }

  /** Whether the whole time from the given moment until now was quiet. */
  boolean isQuietSince(long nanos) {
    return nanos >= quietFrom;
  }

  /** Checks a promise about the data. */
  void check(boolean holds, Supplier<String> violation) {
    if (!holds && isDataKept) {
      AssertionError error = new AssertionError(violation.get());
      kernel.fail(error); // the product would catch an error in a subscriber or a listener
      throw error;
    }
  }

  int oneOf(int... numbers) {
    return numbers[random.nextInt(numbers.length)];
  }

  // The actions

  private void add(Workload workload, int weight) {
    workloads.add(workload);
    mix.addAll(Collections.nCopies(weight, workload));
  }

  private void tick() {
    if (!isRunning) {
      return;
    }
    Workload workload = mix.get(random.nextInt(mix.size()));
    // Crowds are costly, and only a quiet stretch judges what they leave behind.
    boolean isQuiet = isQuietSince(kernel.nanos());
    int kind = random.nextInt(isQuiet ? 30 : 200);
    if (kind == 0 && workload.isBrief()) {
      visit(workload);
    } else if (kind < 5 && workload.isBrief()) {
      kernel.count("load: crowds");
      for (int i = 2 + random.nextInt(5); i > 0; i--) {
        act(workload, 1 + random.nextInt(5));
      }
    } else if (kind < 9 && isQuiet && workload.isBrief()) {
      act(workload, 5, Session.HASTY);
    } else {
      act(workload, 1);
    }
    SimProcess.current().later(random.nextLong(2 * meanGapNanos), this::tick);
  }

  private void act(Workload workload, int times) {
    act(workload, times, shortTimeoutPercent);
  }

  private void act(Workload workload, int times, int shortPercent) {
    List<Caller> live = callers.live();
    if (!live.isEmpty()) {
      Caller caller = live.get(random.nextInt(live.size()));
      if (caller.actions < MAX_ACTIONS_OF_A_CALLER) {
        repeat(caller, workload, times, shortPercent);
      }
    }
  }

  private void repeat(Caller caller, Workload workload, int times, int shortPercent) {
    caller.actions++;
    run(
        caller.process,
        () -> {
          Session session = new Session(this, caller, shortPercent);
          for (int i = 0; i < times && session.goesOn(); i++) {
            try {
              workload.act(session);
            } catch (KvException e) {
              kernel.sleep(10 * MILLI); // the session has judged the exception
            }
          }
          caller.actions--;
        });
  }

  private void visit(Workload workload) {
    Function<SimProcess, Client> open = callers.clients().orElse(null);
    if (open == null || visitors > 0) {
      return;
    }
    kernel.count("load: visits");
    long leave = kernel.nanos() + (20 + random.nextInt(200)) * MILLI;
    for (int i = oneOf(1, 3, 8); i > 0; i--) {
      SimProcess process = kernel.process("visitor" + ++visitorNames);
      visitors++;
      run(process, () -> stay(open, workload, leave));
    }
    act(workload, 20);
  }

  private void stay(Function<SimProcess, Client> open, Workload workload, long leave) {
    SimProcess process = SimProcess.current();
    try {
      Client client = open.apply(process);
      Caller caller = new Caller(process, client.kv());
      repeat(caller, workload, 10, shortTimeoutPercent);
      repeat(caller, workload, 10, shortTimeoutPercent);
      kernel.sleep(Math.max(MILLI, leave - kernel.nanos()));
      kernel.note("closes during " + nameOf(workload));
      caller.isGone = true;
      client.close().run();
    } catch (KvException e) {
      kernel.remark("cannot connect: " + e);
    }
    visitors--;
  }

  private void run(SimProcess process, Runnable action) {
    actions++;
    process.execute(
        () -> {
          action.run();
          actions--;
        });
  }

  private static String nameOf(Workload workload) {
    return workload.getClass().getSimpleName();
  }
}
