// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.ConflictException;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The callers of a node queue by key, and the node asks the leader for a turn
 * on behalf of the queue. A turn serves as many callers as wait when it begins, so nodes get shares
 * in proportion to their numbers of callers.
 *
 * If each caller waited for the commit before it, a key would take one commit for each round of the
 * log, and fewer at a follower. So a caller may hand its submitted writes to the next caller, which
 * runs at once on top of these writes; the state machine checks that they came true. The commits of
 * a turn then share a few entries.
 *
 * A caller runs out of turn once half of its timeout has passed. So a call with a short timeout can
 * pass slow calls with long ones. There are two exceptions, both for a backlog:
 *
 * - A caller stays queued while the log answers the callers before it, because runs out of turn
 *   would only conflict with each other and with the turn. It is refused shortly before its
 *   deadline, so that it gets no unknown outcome and the next caller has time to commit.
 * - A backlog of calls with long timeouts can outlast the whole of a short timeout. Calls with short
 *   timeouts therefore get every other turn.
 */

/**
 * Lets the transactions of one group take turns on contended keys. Turns only avoid conflicts; no
 * result depends on them. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) every waiter is reached or refused by the end of its timeout; (2) the oldest
 * call of a queue is served first, or after one call with a far shorter timeout; (3) no turn holds
 * up others for longer than {@link #MAX_NANOS}; (4) nothing is kept of a key without callers; (5) a
 * caller leaves a backlog only if that has stood still for half of the time that the caller had
 * left when it came; (6) no caller is refused in the first half of its call, or without a backlog.
 */
public final class KeyWaitQueue {

  /** After this time a turn ends, regardless of its callers. */
  public static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long a turn takes on further callers, once its first caller is through. */
  private static final long OPEN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MAX_CALLERS = 128;

  /** A commit may take longer than the last: by one part in so many of a caller's time. */
  private static final int SLACK_SHARE = 10;

  /** A caller passes a backlog of calls that have more than this many times its timeout. */
  private static final int SHORT_TIMEOUT_FACTOR = 4;

  private static final Comparator<Waiter> OLDEST_FIRST =
      (a, b) ->
          a.since == b.since ? Long.compare(a.number, b.number) : Long.signum(a.since - b.since);

  private final Scheduler scheduler;
  private final KeyWaitCoordinator grants;

  /* Changed under the lock of this. A key is here while a turn on it is asked for or runs. */
  private final Map<ByteString, Queue> queues = new ConcurrentHashMap<>();

  // guarded by this
  private long waiters;
  private boolean stopped;

  public KeyWaitQueue(LeaderRoute route, HotKeys hotKeys, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.grants = new KeyWaitCoordinator(route, hotKeys, scheduler);
  }

  /** Whether no key is contended. */
  public boolean isQuiet() {
    return queues.isEmpty() && grants.isQuiet();
  }

  /** Whether a transaction that writes the key should wait for a turn. */
  public boolean isContended(byte[] key) {
    ByteString wanted = ByteString.copyFrom(key);
    return queues.containsKey(wanted) || grants.isWanted(wanted);
  }

  /** A transaction has lost in its turn, so some callers do not know yet that others wait. */
  public void lostInTurn(byte[] key) {
    grants.lostInTurn(ByteString.copyFrom(key));
  }

  /** A transaction has lost before it reached the log, and still counts towards {@link HotKeys}. */
  public void lostEarly(byte[] key) {
    grants.lostEarly(ByteString.copyFrom(key));
  }

  /** Answers another node or a client, whose requests for turns end with it. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest.Turn request, Owner asker) {
    return grants.answer(request, asker);
  }

  /**
   * Queues a caller, who must {@link Waiter#leave} in the end.
   *
   * @param since when its call began, as System.nanoTime
   * @param canRunOn whether it can run on top of these pending writes; asked under a lock
   * @param remainingNanos until the deadline of its call
   */
  public Waiter join(byte[] key, long since, Predicate<TurnWrites> canRunOn, long remainingNanos) {
    ByteString wanted = ByteString.copyFrom(key);
    Waiter waiter;
    boolean isFirst;
    synchronized (this) {
      Queue known = queues.get(wanted);
      isFirst = known == null;
      Queue queue = known == null ? new Queue(wanted, scheduler.nanos()) : known;
      waiter = new Waiter(queue, since, canRunOn, remainingNanos);
      if (stopped) {
        waiter.reached.complete(null);
        return waiter;
      }
      queues.put(wanted, queue);
      queue.waiters.add(waiter);
      queue.leastTimeoutNanos = Math.min(queue.leastTimeoutNanos, waiter.timeoutNanos());
    }
    waiter.review();
    if (isFirst) {
      askForTurn(waiter.queue, since);
    }
    return waiter;
  }

  private void askForTurn(Queue queue, long since) {
    CompletableFuture<Void> unused =
        grants.take(queue.key, since).thenAccept(end -> new Turn(queue, end).begin());
  }

  /** Lets all callers go on, to find that the replica has stopped. */
  public void stop() {
    List<Waiter> waiting = new ArrayList<>();
    synchronized (this) {
      stopped = true;
      queues.values().forEach(queue -> waiting.addAll(queue.waiters));
    }
    waiting.forEach(Waiter::stepOut);
  }

  static void cancel(@Nullable Future<?> alarm) {
    if (alarm != null) {
      alarm.cancel(false);
    }
  }

  private record Submitted(CompletableFuture<?> outcome, @Nullable TurnWrites pending) {}

  /** The callers that wait for one key. Guarded by the lock of the outer object. */
  private static final class Queue {
    final ByteString key;
    final NavigableSet<Waiter> waiters = new TreeSet<>(OLDEST_FIRST);

    /** When the log last answered a caller of this queue, or else when the queue began. */
    long advancedAt;

    /** How long that caller took from its turn to that answer. */
    long serviceNanos;

    /** Of all callers so far. It spares most queues the search for a short timeout. */
    long leastTimeoutNanos = Long.MAX_VALUE;

    /** Whether the caller that was served last has passed the oldest. */
    boolean wasPassed;

    Queue(ByteString key, long now) {
      this.key = key;
      this.advancedAt = now;
    }

    /** The caller to serve next; there must be one. */
    Waiter next(long now) {
      Waiter oldest = waiters.first();
      long shortNanos = oldest.timeoutNanos() / SHORT_TIMEOUT_FACTOR;
      if (wasPassed || leastTimeoutNanos >= shortNanos || !oldest.hasWaitedLong(now)) {
        return oldest;
      }
      return waiters.stream()
          .filter(one -> one.timeoutNanos() < shortNanos)
          .findFirst()
          .orElse(oldest);
    }
  }

  /** One caller in the queue of a key. */
  public final class Waiter {

    private final Queue queue;
    private final long since;
    private final long number = waiters++;
    private final Predicate<TurnWrites> canRunOn;
    private final long joined = scheduler.nanos();
    private final long timeNanos; // from then to its deadline
    private final CompletableFuture<@Nullable TurnWrites> reached = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Submitted> left = new CompletableFuture<>();

    // guarded by KeyWaitQueue.this
    private @Nullable Future<?> timeout;
    private boolean isInBacklog;

    private Waiter(Queue queue, long since, Predicate<TurnWrites> canRunOn, long timeNanos) {
      this.queue = queue;
      this.since = since;
      this.canRunOn = canRunOn;
      this.timeNanos = timeNanos;
    }

    /**
     * Completes when the caller is to run, on a thread that must not be held up: with the writes to
     * run on top of, or with null for the newest snapshot. Fails with {@link
     * WriteConflictException} if the queue advances, but too slowly for the caller's deadline.
     */
    public CompletableFuture<@Nullable TurnWrites> reached() {
      return reached;
    }

    /** The caller has submitted nothing. Only the first call of a leave method counts. */
    public void leave() {
      if (!left.isDone()) {
        boolean unused = dequeue();
        left.complete(null);
      }
    }

    /**
     * The caller has submitted its transaction.
     *
     * @param pending the writes on top of which the next caller may run; null: that caller waits
     *     for the outcome
     */
    public void leave(CompletableFuture<?> outcome, @Nullable TurnWrites pending) {
      left.complete(new Submitted(outcome, pending));
    }

    /* Lets the caller go on out of turn, refuses it, or comes back when either may be due. */
    private void review() {
      boolean stepsOut;
      synchronized (KeyWaitQueue.this) {
        if (!queue.waiters.contains(this)) {
          return;
        }
        long now = scheduler.nanos();
        Waiter other =
            queue.waiters.first() == this ? queue.waiters.higher(this) : queue.waiters.first();
        isInBacklog |= other != null && other.hasWaitedLong(now);
        long waited = isInBacklog ? Math.min(now - joined, now - queue.advancedAt) : now - joined;
        long untilStepOut = timeNanos / 2 - waited;
        long wait = isInBacklog ? Math.min(untilStepOut, untilRefusal(now)) : untilStepOut;
        if (wait > 0) {
          timeout = scheduler.after(wait, this::review);
          return;
        }
        queue.waiters.remove(this);
        stepsOut = untilStepOut <= 0;
      }
      if (stepsOut) {
        reached.complete(null);
      } else {
        reached.completeExceptionally(
            new WriteConflictException(ConflictKind.WRITE, queue.key.toByteArray()));
      }
    }

    /* Less than half, so that the oldest caller of a backlog finds it true of the next one. */
    private boolean hasWaitedLong(long now) {
      return now - since >= timeoutNanos() / 5 * 2;
    }

    private long timeoutNanos() {
      return joined - since + timeNanos;
    }

    private long untilRefusal(long now) {
      long deadline = joined + timeNanos;
      long needed = queue.serviceNanos + Math.min(MAX_NANOS, timeNanos / SLACK_SHARE);
      return deadline - now - Math.min(needed, (deadline - since) / 2);
    }

    private void stepOut() {
      if (dequeue()) {
        reached.complete(null);
      }
    }

    private boolean dequeue() {
      synchronized (KeyWaitQueue.this) {
        cancel(timeout);
        return queue.waiters.remove(this);
      }
    }
  }

  /** One turn of this node. Its steps follow each other; only its end may come at any time. */
  private final class Turn {

    private final Queue queue;
    private final Runnable giveBack;
    private CompletableFuture<?> outcomes = CompletableFuture.completedFuture(null);

    // guarded by KeyWaitQueue.this
    private int callers;
    private int served;
    private long openUntil;
    private boolean hasEnded;
    private @Nullable Future<?> lapse;

    Turn(Queue queue, Runnable giveBack) {
      this.queue = queue;
      this.giveBack = giveBack;
    }

    void begin() {
      synchronized (KeyWaitQueue.this) {
        callers = Math.min(MAX_CALLERS, queue.waiters.size());
        lapse = scheduler.after(MAX_NANOS, this::end);
      }
      serve(null);
    }

    private void serve(@Nullable TurnWrites pending) {
      Waiter waiter = next(pending);
      if (waiter != null) {
        long begun = scheduler.nanos();
        CompletableFuture<Void> unused =
            waiter.left.thenAccept(submitted -> goOn(submitted, begun));
        waiter.reached.complete(pending);
      } else if (pending != null) {
        serveAfterOutcomes();
      } else {
        end();
      }
    }

    private @Nullable Waiter next(@Nullable TurnWrites pending) {
      synchronized (KeyWaitQueue.this) {
        if (served == 1) {
          openUntil = scheduler.nanos() + OPEN_NANOS;
        }
        boolean isOpen = served < callers && (served <= 1 || openUntil - scheduler.nanos() > 0);
        if (hasEnded || !isOpen || queue.waiters.isEmpty()) {
          return null;
        }
        Waiter next = queue.next(scheduler.nanos());
        if (pending != null && !next.canRunOn.test(pending)) {
          return null;
        }
        served++;
        queue.wasPassed = next != queue.waiters.first();
        return next.dequeue() ? next : null;
      }
    }

    private void goOn(@Nullable Submitted submitted, long begun) {
      if (submitted == null) { // perhaps from inside serve, which must not nest without a bound
        scheduler.later(0, this::serveAfterOutcomes);
        return;
      }
      outcomes =
          CompletableFuture.allOf(
              outcomes, submitted.outcome().whenComplete((done, error) -> ended(begun, error)));
      if (submitted.pending() == null) {
        serveAfterOutcomes();
      } else {
        serve(submitted.pending());
      }
    }

    private void ended(long begun, @Nullable Throwable error) {
      if (error == null || CompletionCause.of(error) instanceof ConflictException) {
        synchronized (KeyWaitQueue.this) {
          queue.advancedAt = scheduler.nanos();
          queue.serviceNanos = queue.advancedAt - begun;
        }
      }
    }

    private void serveAfterOutcomes() {
      CompletableFuture<?> unused = outcomes.whenComplete((all, error) -> serve(null));
    }

    private void end() {
      Waiter oldest;
      synchronized (KeyWaitQueue.this) {
        if (hasEnded) {
          return;
        }
        hasEnded = true;
        cancel(lapse);
        oldest = queue.waiters.isEmpty() ? null : queue.waiters.first();
        if (oldest == null) {
          queues.remove(queue.key);
        }
      }
      giveBack.run();
      if (oldest != null) {
        askForTurn(queue, oldest.since);
      }
    }
  }
}
