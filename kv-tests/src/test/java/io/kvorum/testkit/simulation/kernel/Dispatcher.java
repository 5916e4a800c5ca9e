// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import io.kvorum.testkit.simulation.kernel.SimThread.Wait;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which thread runs, and moves the time. There is no dispatching thread: the thread that
 * gives up the turn chooses the next one. Tasks run on carrier threads, and a carrier goes from one
 * task to the next without a switch.
 *
 * <p>Invariant: one thread at most is outside {@link SimThread#awaitCall}, apart from threads that
 * start or end. That thread alone touches the state of the seed.
 */
final class Dispatcher extends JdkHooks {

  static final long FOREVER = Long.MAX_VALUE;

  /** So a loop that waits for the clock ends, and two reads differ as on a real clock. */
  private static final long CLOCK_READ_NANOS = 100;

  /** This much work without a moment in which all threads wait is a livelock. */
  private static final long MAX_WORK = 20_000_000;

  private static final int WORK_OF_A_TURN = 50;

  /** A seed draws one of these as the mean number of steps between two preemptions. */
  private static final int[] STEPS_PER_PREEMPTION = {100, 1_000, 10_000, 1_000_000_000};

  /** A preempted thread stays away for up to one of these times. */
  private static final int[] STALL_NANOS = {1, 1, 1, 1, 100_000, 100_000, 2_000_000, 20_000_000};

  final Monitors monitors = new Monitors(this);

  /** Counts down when the seed has ended, well or badly. */
  final CountDownLatch end = new CountDownLatch(1);

  final Stalls stalls;

  private final Random random;
  private final int stepsPerPreemption;
  private final PriorityQueue<Alarm> alarms = new PriorityQueue<>();
  private final Deque<Alarm> dueTasks = new ArrayDeque<>();
  private final List<SimThread> ready = new ArrayList<>();
  private final Deque<SimThread> idleCarriers = new ArrayDeque<>();

  /** By thread id, as all identity hash codes are equal. A thread that starts finds itself here. */
  private final Map<Long, SimThread> threads = new ConcurrentHashMap<>();

  @SuppressWarnings("NullAway.Init") // set before a thread gets the turn
  SimThread running;

  long now;
  long limit = TimeUnit.HOURS.toNanos(1);
  long hash;
  long turns;
  long switches;
  volatile @Nullable Throwable failure;
  private long sequence;
  private long work;
  private int stepsToPreemption;
  private int threadCount;
  private boolean isOver;

  Dispatcher(Random random, Stalls stalls) {
    this.stalls = stalls;
    this.random = random;
    stepsPerPreemption = STEPS_PER_PREEMPTION[random.nextInt(STEPS_PER_PREEMPTION.length)];
    stepsToPreemption = 1 + random.nextInt(2 * stepsPerPreemption);
  }

  /** Gives the first turn away. Called by a thread that is not simulated. */
  void begin() {
    handOver(next(null));
  }

  /** Ends the seed when the calling thread gives up the turn. */
  void finish() {
    isOver = true;
  }

  void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
    }
    isOver = true;
  }

  void failWithStacks(String reason) {
    fail(new AssertionError(reason + stacks(busyThreads())));
  }

  void mixIntoHash(long value) {
    hash = SeededRandom.mix(hash + value + 1);
  }

  /** The threads that have not ended, without idle carriers, oldest first. */
  List<SimThread> busyThreads() {
    List<SimThread> busy = new ArrayList<>(threads.values());
    busy.removeIf(thread -> thread.isCarrier && thread.task == null);
    busy.sort(Comparator.comparingInt(thread -> thread.number));
    return busy;
  }

  static String stacks(List<SimThread> threads) {
    return threads.stream().map(t -> "\n    " + t.describe()).collect(Collectors.joining());
  }

  @Nullable SimThread find(Thread thread) {
    return threads.get(thread.threadId());
  }

  // Time and tasks

  /** The true time for a clock of the product. */
  long readClock() {
    if (running.unobserved == 0) {
      now += CLOCK_READ_NANOS;
      addWork();
    }
    return now;
  }

  Alarm schedule(SimProcess process, long nanos, Runnable task, boolean isPreemptible) {
    Alarm alarm = new Alarm(dueIn(nanos), sequence++, process, task, isPreemptible);
    alarms.add(alarm);
    return alarm;
  }

  private long dueIn(long nanos) {
    return now + Math.max(0, Math.min(nanos, Long.MAX_VALUE / 2));
  }

  /** Lets the tasks and threads run that became ready while their process was paused. */
  void resume(SimProcess process) {
    while (!process.heldTasks.isEmpty()) {
      dueTasks.addFirst(process.heldTasks.removeLast());
    }
    ready.addAll(process.heldThreads);
    process.heldThreads.clear();
    alarms.addAll(process.heldAlarms);
    process.heldAlarms.clear();
  }

  // Blocking

  /** Gives up the turn until {@link #wake} or the end of the time. */
  void block(Wait wait, @Nullable Object awaited, long nanos) {
    SimThread self = running;
    self.wait = wait;
    self.awaited = awaited;
    if (nanos != FOREVER) {
      self.timeout = new Alarm(dueIn(nanos), sequence++, self);
      alarms.add(self.timeout);
    }
    self.isInterrupted = Thread.interrupted();
    JdkHooks.turn = null;
    SimThread next = next(null);
    if (next != self) {
      handOver(next);
      self.awaitCall();
    }
    takeTurn(self);
  }

  void wake(SimThread thread) {
    if (thread.timeout != null) {
      thread.timeout.cancel(false);
      thread.timeout = null;
    }
    thread.wait = Wait.NONE;
    thread.awaited = null;
    ready.add(thread);
  }

  void blockInterruptibly(Wait wait, @Nullable Object awaited, long nanos)
      throws InterruptedException {
    if (!Thread.currentThread().isInterrupted()) {
      block(wait, awaited, nanos);
    }
    if (Thread.interrupted()) {
      addWork();
      throw new InterruptedException();
    }
  }

  /** A point at which the running thread can be preempted. */
  void step() {
    if (running.unobserved > 0) {
      return;
    }
    addWork();
    if (--stepsToPreemption == 0) {
      stepsToPreemption = 1 + random.nextInt(2 * stepsPerPreemption);
      if (mayPreempt()) {
        block(Wait.KERNEL, null, random.nextInt(STALL_NANOS[random.nextInt(STALL_NANOS.length)]));
      }
    }
  }

  /** A call site at which the seed may stall the running thread. */
  void passSite(int site) {
    long nanos = running.unobserved > 0 ? 0 : stalls.nanosAt(site);
    if (nanos > 0 && mayPreempt()) {
      long began = now;
      SimProcess process = running.process;
      block(Wait.KERNEL, null, nanos);
      process.stalledNanos += now - began;
    }
  }

  private boolean mayPreempt() {
    Alarm task = running.task;
    return (task == null || task.isPreemptible) && Preemption.isAllowed();
  }

  private void addWork() {
    if (++work > MAX_WORK) {
      block(Wait.KERNEL, null, 0); // the choice of the next thread reports the livelock
    }
  }

  // The turn

  private void takeTurn(SimThread self) {
    if (self.isInterrupted) {
      self.isInterrupted = false;
      self.thread.interrupt();
    }
    JdkHooks.turn = self.thread;
  }

  private void handOver(@Nullable SimThread next) {
    if (next != null) {
      switches++;
      next.call();
      return;
    }
    // The other threads of a failed seed stay parked: they would not survive an exception.
    idleCarriers.forEach(SimThread::call);
    end.countDown();
  }

  /**
   * Chooses the next thread, and lets time pass until there is one.
   *
   * @param carrier the calling thread, if it is free for a task
   * @return null when the seed is over
   */
  private @Nullable SimThread next(@Nullable SimThread carrier) {
    work += WORK_OF_A_TURN;
    if (work > MAX_WORK) {
      failWithStacks("livelock: threads or tasks run without ever waiting for the time");
    }
    while (!isOver) {
      takeDueAlarms();
      if (ready.isEmpty() && dueTasks.isEmpty()) {
        passTime();
        continue;
      }
      SimThread next = isTaskNext(carrier != null) ? nextTask(carrier) : nextThread();
      if (next != null) {
        turns++;
        mixIntoHash(now * 31 + (next.task == null ? next.number : -next.process.number));
        running = next;
        return next;
      }
    }
    return null;
  }

  private void takeDueAlarms() {
    while (!alarms.isEmpty() && (alarms.peek().due <= now || alarms.peek().isCancelled())) {
      Alarm alarm = alarms.remove();
      if (alarm.isCancelled()) {
        continue;
      }
      long postponed = alarm.process.suspendedNanos() - alarm.suspendedNanos;
      if (alarm.process.isSuspended) {
        alarm.process.heldAlarms.add(alarm);
      } else if (postponed > 0) {
        alarm.due += postponed;
        alarm.suspendedNanos += postponed;
        alarms.add(alarm);
      } else if (alarm.sleeper != null) {
        wake(alarm.sleeper);
      } else {
        dueTasks.add(alarm);
      }
    }
  }

  private void passTime() {
    Alarm first = alarms.peek();
    if (first == null) {
      failWithStacks("deadlock: all threads wait, and none of them for the time");
    } else if (first.due > limit) {
      failWithStacks("the seed has not ended after " + Duration.ofNanos(limit));
    } else {
      now = first.due;
      work = 0;
    }
  }

  /** A free carrier mostly goes on with the tasks, because that saves a switch. */
  private boolean isTaskNext(boolean isCarrierFree) {
    if (dueTasks.isEmpty() || ready.isEmpty()) {
      return ready.isEmpty();
    }
    return isCarrierFree ? random.nextInt(4) != 0 : random.nextInt(ready.size() + 1) == 0;
  }

  private @Nullable SimThread nextThread() {
    int last = ready.size() - 1;
    Collections.swap(ready, last == 0 ? 0 : random.nextInt(last + 1), last);
    SimThread thread = ready.remove(last);
    if (thread.process.isPaused) {
      thread.process.heldThreads.add(thread);
      return null;
    }
    return thread;
  }

  private @Nullable SimThread nextTask(@Nullable SimThread free) {
    Alarm task = dueTasks.remove();
    if (task.isCancelled()) {
      return null;
    }
    if (task.process.isPaused) {
      task.process.heldTasks.add(task);
      return null;
    }
    SimThread carrier = free != null ? free : idleCarriers.poll();
    if (carrier == null) {
      Thread thread = new Thread(this::carry, "task");
      thread.setDaemon(true);
      carrier = register(thread, task.process, true);
      thread.start();
    }
    carrier.process = task.process;
    carrier.task = task;
    return carrier;
  }

  private void carry() {
    SimThread self = Objects.requireNonNull(find(Thread.currentThread()));
    self.awaitCall();
    while (self.task != null) {
      takeTurn(self);
      try {
        self.task.run();
      } catch (Throwable e) {
        fail(e);
      }
      JdkHooks.turn = null;
      var _ = Thread.interrupted();
      self.task = null;
      self.hasPermit = false;
      SimThread next = next(self);
      if (next != self) {
        idleCarriers.push(self);
        handOver(next);
        self.awaitCall();
      }
    }
  }

  private SimThread register(Thread thread, SimProcess process, boolean isCarrier) {
    SimThread simulated = new SimThread(++threadCount, thread, process, isCarrier);
    threads.put(thread.threadId(), simulated);
    return simulated;
  }

  /** Starts a thread in a process that need not be the caller's. */
  void start(Thread thread, SimProcess process) {
    ready.add(register(thread, process, false));
    thread.start();
  }

  // Calls of the JDK

  @Override
  protected void onPark(long nanos) {
    SimThread self = running;
    if (self.hasPermit || nanos <= 0 || self.thread.isInterrupted()) {
      addWork();
    } else {
      block(Wait.PARK, null, nanos);
    }
    self.hasPermit = false;
  }

  @Override
  protected boolean onUnpark(Thread thread) {
    SimThread target = find(thread);
    if (target != null && target.wait == Wait.PARK) {
      wake(target);
    } else if (target != null) {
      target.hasPermit = true;
    }
    return target != null;
  }

  @Override
  protected boolean onInterrupt(Thread thread) {
    SimThread target = find(thread);
    if (target == null || target == running) {
      return false;
    }
    target.isInterrupted = true;
    switch (target.wait) {
      case PARK, SLEEP, NOTIFY, JOIN -> wake(target);
      default -> {}
    }
    return true;
  }

  @Override
  protected void onStart(Thread thread) {
    Class<?> type = thread.getClass();
    if (thread instanceof ForkJoinWorkerThread) {
      fail(new AssertionError("a fork-join pool cannot be simulated"));
    } else if (type != Thread.class && type.getClassLoader() != null) {
      fail(new AssertionError("a subclass of Thread cannot be simulated: " + type.getName()));
    } else if (type == Thread.class && find(thread) == null && running.unobserved == 0) {
      ready.add(register(thread, running.process, false));
    }
  }

  @Override
  protected void onRun() {
    SimThread self = find(Thread.currentThread());
    if (self != null && !self.isCarrier) {
      boolean wasInterrupted = Thread.interrupted();
      self.awaitCall();
      self.isInterrupted |= wasInterrupted;
      takeTurn(self);
    }
  }

  @Override
  protected void onExit() {
    SimThread self = running;
    JdkHooks.turn = null;
    threads.remove(self.thread.threadId());
    for (SimThread other : self.joiners) {
      if (other.wait == Wait.JOIN && other.awaited == self) {
        wake(other);
      }
    }
    handOver(next(null));
  }

  @Override
  protected void onUncaught(Throwable cause) {
    fail(cause);
  }

  @Override
  protected void onEnter(Object monitor) {
    monitors.enter(monitor);
  }

  @Override
  protected void onLeave(Object monitor) {
    monitors.leave(monitor);
  }

  @Override
  protected long awakeNanos() {
    return running.process.awakeNanos();
  }

  @Override
  protected long randomSeed() {
    return running.unobserved > 0 ? 0 : running.process.random.nextLong();
  }
}
