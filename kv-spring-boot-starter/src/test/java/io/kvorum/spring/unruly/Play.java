// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring.unruly;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvException;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RequestOutcome;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One blocking call with its disturbance, and the judgement of how it has ended. */
final class Play {

  enum Disturbance {
    NONE,
    INTERRUPT,
    /** The flag is set before the call, and again and again during it. */
    INTERRUPTS,
    /** Another thread closes one of the call's objects. A call without any is interrupted. */
    CLOSE
  }

  /** Prepares its objects, calls {@link Play#disturbed} once, and checks the result. */
  interface Call {
    void run(Play play) throws Exception;
  }

  interface Action {
    void run() throws Exception;
  }

  /** The duration of each call's last undisturbed run, from which the moments are drawn. */
  private static final Map<String, Long> NANOS = new ConcurrentHashMap<>();

  private static final ThreadLocal<@Nullable Play> CURRENT = new ThreadLocal<>();

  /** A name that no other play uses. */
  final String name;

  final Random random;

  /** The store of a node or of the client. */
  final ReplicatedKv kv;

  final KvNode node;
  final Path folder;

  private final String kind;
  private final Call call;
  private final Disturbance disturbance;
  private final Deque<AutoCloseable> objects = new ArrayDeque<>();
  private final List<AutoCloseable> closable = new ArrayList<>();
  private final List<Class<? extends Exception>> afterInterrupt =
      new ArrayList<>(
          List.of(
              UnavailableException.class,
              OutcomeUnknownException.class,
              InterruptedException.class));
  private final List<Class<? extends Exception>> afterClose =
      new ArrayList<>(List.of(IllegalStateException.class));
  private String ending = "undisturbed";

  private volatile boolean wasInterrupted;
  private volatile boolean wasClosed;
  private volatile @Nullable Throwable closeFailure;

  Play(String kind, int number, Call call, Stage stage, Disturbance disturbance, long seed) {
    this.kind = kind;
    this.call = call;
    this.disturbance = disturbance;
    this.random = new Random(seed);
    this.name = (random.nextBoolean() ? Stage.IN_FIRST_GROUP : Stage.IN_SECOND_GROUP) + number;
    this.node = stage.nodes().get(random.nextInt(stage.nodes().size()));
    this.kv = random.nextInt(3) == 0 ? stage.client.kv() : node.kv();
    this.folder = stage.folder.resolve(name);
  }

  /** Returns how the call has ended, or throws if that was wrong. */
  String perform() throws Exception {
    assertThat(CURRENT.get()).as("the call inside which this task runs").isNull();
    CURRENT.set(this);
    try {
      call.run(this);
    } finally {
      CURRENT.remove();
      while (!objects.isEmpty()) {
        objects.pop().close();
      }
      Stage.delete(folder);
    }
    return ending;
  }

  byte[] key() {
    return name.getBytes(UTF_8);
  }

  /** The object is closed at the end of the play. */
  <T extends AutoCloseable> T own(T object) {
    objects.push(object);
    return object;
  }

  /** As {@link #own}, and another thread may close the object during the call. */
  synchronized <T extends AutoCloseable> T closable(T object) {
    closable.add(object);
    return own(object);
  }

  /** Adds an exception that the manual names for this call after an interrupt. */
  void afterInterrupt(Class<? extends Exception> documented) {
    afterInterrupt.add(documented);
  }

  /** Adds an exception that the manual names for this call after a close. */
  void afterClose(Class<? extends Exception> documented) {
    afterClose.add(documented);
  }

  /** As {@link #disturbed}, for one commit. Tells the check whether it has taken effect. */
  void commits(Action write, Consumer<Boolean> check) throws Exception {
    Exception thrown = disturbed(write);
    if (thrown instanceof OutcomeUnknownException unknown) {
      RequestOutcome outcome = kv.outcomeOf(unknown.requestId().orElseThrow());
      assertThat(outcome).isNotInstanceOf(RequestOutcome.Forgotten.class);
      check.accept(outcome instanceof RequestOutcome.Committed);
    } else {
      check.accept(thrown == null);
    }
  }

  /** Runs the action under this play's disturbance. Returns its documented exception, if any. */
  @Nullable Exception disturbed(Action action) throws Exception {
    long moment = (long) (random.nextDouble() * NANOS.getOrDefault(kind, 0L));
    CountDownLatch ended = new CountDownLatch(1);
    Thread caller = Thread.currentThread();
    int choice = random.nextInt(Integer.MAX_VALUE);
    Thread other = new Thread(() -> disturb(caller, moment, choice, ended), "disturbs " + this);
    other.start();
    if (disturbance == Disturbance.INTERRUPTS && random.nextBoolean()) {
      interrupt(caller);
    }
    long begun = System.nanoTime();
    Exception thrown = null;
    boolean isFlagSet;
    try {
      action.run();
    } catch (Exception e) {
      thrown = e;
    } finally {
      ended.countDown();
      isFlagSet = awaitEnd(other);
    }
    if (disturbance == Disturbance.NONE) {
      NANOS.put(kind, System.nanoTime() - begun);
    }
    judge(thrown, isFlagSet);
    return thrown;
  }

  private void judge(@Nullable Exception thrown, boolean isFlagSet) throws Exception {
    if (closeFailure != null) {
      throw new AssertionError("the close in another thread has thrown", closeFailure);
    } else if (thrown != null
        && !(wasInterrupted && isOfInterruptedFile(thrown))
        && Stream.concat(
                wasInterrupted ? afterInterrupt.stream() : Stream.empty(),
                wasClosed ? afterClose.stream() : Stream.empty())
            .noneMatch(type -> type.isInstance(thrown))) {
      throw thrown;
    } else if (!(thrown instanceof InterruptedException) && isFlagSet != wasInterrupted) {
      throw new AssertionError("the call has changed its thread's interrupt flag", thrown);
    }
    if (wasInterrupted || wasClosed) {
      ending =
          (wasClosed ? "closed, " : "interrupted, ")
              + (thrown == null ? "returned" : thrown.getClass().getSimpleName());
    }
  }

  /* How a backup or a restore ends. A StoreFailedException would blame the disk. */
  private static boolean isOfInterruptedFile(Exception thrown) {
    return thrown.getClass() == KvException.class
        && thrown.getCause() instanceof ClosedByInterruptException;
  }

  private void disturb(Thread caller, long moment, int choice, CountDownLatch ended) {
    try {
      if (disturbance == Disturbance.NONE || ended.await(moment, TimeUnit.NANOSECONDS)) {
        return;
      }
      AutoCloseable object = disturbance == Disturbance.CLOSE ? chosen(choice) : null;
      if (object != null) {
        wasClosed = true;
        object.close();
        return;
      }
      do {
        interrupt(caller);
      } while (disturbance == Disturbance.INTERRUPTS && !ended.await(1, TimeUnit.MILLISECONDS));
    } catch (Throwable e) {
      closeFailure = e;
    }
  }

  private synchronized @Nullable AutoCloseable chosen(int choice) {
    return closable.isEmpty() ? null : closable.get(choice % closable.size());
  }

  private void interrupt(Thread caller) {
    wasInterrupted = true;
    caller.interrupt();
  }

  /* Returns this thread's interrupt flag, and clears it. */
  private static boolean awaitEnd(Thread other) {
    boolean isFlagSet = false;
    while (other.isAlive()) {
      try {
        other.join();
      } catch (InterruptedException e) {
        isFlagSet = true;
      }
    }
    return Thread.interrupted() || isFlagSet;
  }

  @Override
  public String toString() {
    return kind + " (" + disturbance + ", " + name + ")";
  }
}
