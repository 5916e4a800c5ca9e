// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.history.Latin;
import io.kvorum.testkit.simulation.Callers.Caller;
import io.kvorum.testkit.simulation.Callers.Client;
import io.kvorum.testkit.simulation.kernel.Kernel;
import io.kvorum.testkit.simulation.kernel.SimProcess;
import io.kvorum.testkit.simulation.world.Ledger;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The users of a simulated cluster, and the judge of what they see. The seed draws the mix of
 * {@link Workload}s, the rate and the share of short timeouts. A broken promise fails the seed.
 *
 * <p>An action is one use of a workload through one caller. Most actions come alone. A crowd
 * repeats one workload through several callers at once, so its keys are contended. Visitors are a
 * crowd of new clients, which are closed while they work. A burst comes from all callers, at a
 * moment that the scenario chooses. In a sprint all callers repeat one workload.
 */
final class Load {

  static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** A transaction of a lost node keeps its keys for about 15 s; a lease lives up to 10 s. */
  static final long SETTLING_NANOS = 25 * SECOND;

  private static final long STOP_NANOS = 120 * SECOND;
  private static final long HEALING_NANOS = 60 * SECOND;
  private static final int MAX_ACTIONS_OF_A_CALLER = 6;
  private static final int SPRINT_ACTIONS = 200;
  private static final long SPRINT_NANOS = 3 * SECOND;
  private static final int MAX_ACTIONS_IN_A_BURST = 16;

  final Kernel kernel;
  final Random random;

  /** For each open call of a quiet stretch, the task that fails the seed if the call is slow. */
  final List<Future<?>> quietCalls = new ArrayList<>();

  final Limits limits;

  /** Whether the operator may balance, which splits ranges between any two keys. */
  final boolean maySplitAnywhere;

  /** The leases on a guarded store, and those too short for the margin that a small step needs. */
  final Set<Lease> exposedLeases = new HashSet<>();

  /** Whether the seed has only one workload. */
  final boolean isAlone;

  final Promises promises;
  final ReadBacks readBacks;
  final Starvation starvation;

  private final Callers callers;
  private final Mix mix;
  private final long meanGapNanos;
  private final int shortTimeoutPercent;
  private long quietFrom = Long.MAX_VALUE;
  private boolean hasBeenLoud;
  private boolean mayLoseOldVersions;
  private boolean isRunning;
  private boolean isDataKept = true;
  private int actions;
  private @Nullable Workload sprinting;
  private long nextBurstNanos;
  private long earlyExpiriesUntil;
  private int visitors;
  private int visitorNames;

  Load(Kernel kernel, Callers callers, Limits limits) {
    this.kernel = kernel;
    this.callers = callers;
    this.limits = limits;

    random = new Random(kernel.random().nextLong());
    maySplitAnywhere =
        random.nextInt(5) == 0 && !Registers.class.getSimpleName().equals(Mix.CHOSEN);
    shortTimeoutPercent = oneOf(0, 5, 30);
    kernel.onCount("fault: wrong clock", this::mayLoseOldVersions); // it lets time leap
    kernel.onCount(
        Ledger.TIME_LAGS,
        () -> {
          mayLoseOldVersions();
          earlyExpiriesUntil = kernel.nanos() + SETTLING_NANOS;
        });
    starvation = new Starvation(kernel);
    promises = new Promises(this);
    readBacks = new ReadBacks(this);
    isAlone = random.nextInt(8) == 0 || Mix.CHOSEN != null;
    mix = new Mix(this, isAlone);
    meanGapNanos = (isAlone ? 25 : oneOf(80, 150, 300)) * MILLI;
    kernel.note("LOAD " + mix + ", every " + meanGapNanos / MILLI + " ms");
  }

  /** The keys at which ranges may begin, rising. */
  List<byte[]> splitKeys() {
    return mix.borders();
  }

  /** Begins an action at every caller, now. */
  void everywhere(Consumer<Session> action) {
    callers.live().forEach(caller -> rush(caller, action));
  }

  /** Runs an action at some caller, with long timeouts, and waits for it. */
  void anywhere(Consumer<Session> action) {
    checkSideBySide(List.of(session -> attempt(action, session)));
  }

  private void rush(Caller caller, Consumer<Session> action) {
    if (isRunning && !caller.isGone && caller.actions < MAX_ACTIONS_IN_A_BURST) {
      repeat(caller, action, 1, shortTimeoutPercent);
    }
  }

  /**
   * Has all callers repeat one workload for a few hundred actions.
   *
   * @param beside is run again and again meanwhile, with the workload's borders; must take time
   */
  void sprint(Consumer<List<byte[]>> beside) {
    Workload workload = mix.forBurst();
    long think = oneOf(3, 20, 60) * MILLI;
    long end = kernel.nanos() + SPRINT_NANOS;
    int[] left = {SPRINT_ACTIONS};
    kernel.note("SPRINT of " + nameOf(workload));
    kernel.stalls().renew();
    sprinting = workload;
    BooleanSupplier goesOn = () -> left[0] > 0 && kernel.nanos() < end;
    everywhere(session -> {
      while (goesOn.getAsBoolean() && session.goesOn()) {
        left[0]--;
        attempt(workload::rush, session);
        kernel.sleep(random.nextLong(think));
      }
    });
    while (goesOn.getAsBoolean()) {
      beside.accept(workload.borders().stream().map(Latin::bytes).toList());
    }
    sprinting = null;
  }

  /** Checks some of the contract's promises, and some {@link CalmChecks}. Waits for that. */
  void checkPromises() {
    List<Consumer<Session>> checks = new ArrayList<>(promises.inTurn(false));
    checks.addAll(promises.refusals());
    checks.addAll(new CalmChecks(this).draw());
    checkSideBySide(checks);
  }

  /** Checks some of the promises about large values, and waits for that. */
  void checkLargePromises() {
    LargeValues.restoreSizes(kernel);
    checkSideBySide(promises.inTurn(true));
  }

  private void checkSideBySide(List<Consumer<Session>> checks) {
    List<Caller> live = callers.live();
    checks.stream()
        .map(check -> {
          Caller caller = live.get(random.nextInt(live.size()));
          return caller.process.spawn(
              "promise",
              () -> {
                check.accept(new Session(this, caller, 0));
                return true;
              });
        })
        .toList()
        .forEach(CompletableFuture::join);
  }

  /**
   * Has every caller use one workload a few times within a moment. Does nothing soon after another
   * burst, unless this one is urgent. Does not block.
   */
  void burst(boolean isUrgent) {
    if (!isRunning || (!isUrgent && kernel.nanos() < nextBurstNanos)) {
      return;
    }
    kernel.count("load: bursts");
    nextBurstNanos = kernel.nanos() + random.nextLong(2 * SECOND);
    Workload chosen = Objects.requireNonNullElseGet(sprinting, mix::forBurst);
    long span = oneOf(3, 30, 100) * MILLI;
    SimProcess self = kernel.process("load");
    for (Caller caller : callers.live()) {
      for (int i = 0; i < 2; i++) {
        self.later(random.nextLong(span), () -> rush(caller, chosen::rush));
      }
    }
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

  /** From now on, a read may find its timestamp gone before the retention has passed. */
  void mayLoseOldVersions() {
    mayLoseOldVersions = true;
  }

  /** Call this before a recovery or a restore. Only progress is judged from then on. */
  void mayLoseCommits() {
    isDataKept = false;
  }

  /** Begins no further action, and waits for the others. No caller's process may stay paused. */
  void stop() {
    isRunning = false;
    awaitActions();
    callers.all().forEach(caller -> run(caller.process, caller::closeKept));
    awaitActions();
  }

  private void awaitActions() {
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
    judge(mix.all, healed);
  }

  /** The same for workloads that a scenario has run by itself. */
  @SuppressWarnings("ReferenceEquality")
  void judge(List<Workload> workloads, ReplicatedKv healed) {
    SimProcess process =
        callers.live().stream()
            .filter(caller -> caller.kv == healed)
            .map(caller -> caller.process)
            .findFirst()
            .orElse(SimProcess.current());
    CompletableFuture<@Nullable Void> judged = new CompletableFuture<>();
    process.execute(() -> {
      Caller caller = new Caller(process, healed);
      Session session = new Session(this, caller, 0);
      workloads.forEach(workload -> judge(workload, session));
      caller.closeKept();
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

  /** Whether the watermark may have passed a commit of this seed. */
  boolean forgets() {
    return mayLoseOldVersions || limits.retention().toNanos() < kernel.nanos();
  }

  /** Whether one of the exceptions in {@code failures.md} applies to the locks of this lease. */
  boolean isExposedToSteps(Lease lease) {
    return exposedLeases.contains(lease) || maySplitAnywhere;
  }

  /** Whether log time has lately lagged, so that an exposed lock may end early. */
  boolean mayExpireEarly() {
    return kernel.nanos() < earlyExpiriesUntil;
  }

  /** A further client in the calling process. */
  Client openClient() {
    return callers.clients().orElseThrow().apply(SimProcess.current());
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

  private void tick() {
    if (!isRunning) {
      return;
    }
    for (Caller caller : callers.all()) {
      if (caller.isGone && caller.actions == 0 && !caller.kept.isEmpty()) {
        run(caller.process, caller::closeKept);
      }
    }
    Workload workload = mix.any();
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
        repeat(caller, workload::act, times, shortPercent);
      }
    }
  }

  private void repeat(Caller caller, Consumer<Session> action, int times, int shortPercent) {
    caller.actions++;
    run(
        caller.process,
        () -> {
          Session session = new Session(this, caller, shortPercent);
          for (int i = 0; i < times && session.goesOn(); i++) {
            attempt(action, session);
          }
          if (--caller.actions == 0 && caller.isGone) {
            caller.closeKept();
          }
        });
  }

  private void attempt(Consumer<Session> action, Session session) {
    try {
      action.accept(session);
    } catch (KvException e) {
      kernel.sleep(10 * MILLI); // the session has judged the exception
    }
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
      repeat(caller, workload::act, 10, shortTimeoutPercent);
      repeat(caller, workload::act, 10, shortTimeoutPercent);
      kernel.sleep(Math.max(MILLI, leave - kernel.nanos()));
      kernel.note("closes during " + nameOf(workload));
      caller.isGone = true;
      client.close().run();
      if (caller.actions == 0) {
        caller.closeKept();
      }
    } catch (KvException e) {
      kernel.remark("cannot connect: " + e);
    }
    visitors--;
  }

  private void run(SimProcess process, Runnable action) {
    actions++;
    process.execute(() -> {
      action.run();
      actions--;
    });
  }

  private static String nameOf(Workload workload) {
    return workload.getClass().getSimpleName();
  }
}
