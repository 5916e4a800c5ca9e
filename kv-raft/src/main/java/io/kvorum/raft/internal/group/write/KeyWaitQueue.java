// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.Mutation;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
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
 */

/**
 * Lets the transactions of one group take turns on contended keys. Turns only avoid conflicts; no
 * result depends on them. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) every place is reached, in a turn or out of it, by the end of its timeout; (2)
 * the oldest call of a queue is served first; (3) no turn holds up others for longer than {@link
 * #MAX_NANOS}; (4) nothing is kept of a key without callers.
 */
public final class KeyWaitQueue {

  /** After this time a turn ends, regardless of its callers. */
  public static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long a turn takes on further callers, once its first caller is through. */
  private static final long OPEN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MAX_CALLERS = 128;

  private static final Comparator<Place> OLDEST_FIRST =
      (a, b) ->
          a.since == b.since ? Long.compare(a.number, b.number) : Long.signum(a.since - b.since);

  private final Scheduler scheduler;
  private final KeyWaitCoordinator grants;

  /* Changed under the lock of this. A key is here while a turn on it is asked for or runs. */
  private final Map<ByteString, NavigableSet<Place>> queues = new ConcurrentHashMap<>();

  // guarded by this
  private long places;
  private boolean stopped;

  KeyWaitQueue(LeaderRoute route, HotKeys hotKeys, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.grants = new KeyWaitCoordinator(route, hotKeys, scheduler);
  }

  /**
   * The state that the callers before a place leave behind if all of them commit.
   *
   * @param readTs the snapshot that they have read
   * @param writes their submitted writes, one for each key
   */
  public record Pending(long readTs, List<Mutation> writes) {}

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
   * Queues a caller, who must {@link Place#leave} in the end.
   *
   * @param since when its call began, as System.nanoTime
   * @param takesPending whether it can run on top of writes that are not committed yet
   * @param timeoutNanos after this time the caller goes on out of turn
   */
  public Place join(byte[] key, long since, boolean takesPending, long timeoutNanos) {
    ByteString wanted = ByteString.copyFrom(key);
    Place place;
    boolean isFirst;
    synchronized (this) {
      place = new Place(wanted, since, places++, takesPending);
      if (stopped) {
        place.reached.complete(null);
        return place;
      }
      isFirst = !queues.containsKey(wanted);
      queues.computeIfAbsent(wanted, k -> new TreeSet<>(OLDEST_FIRST)).add(place);
      place.timeout = scheduler.after(timeoutNanos, place::stepOut);
    }
    if (isFirst) {
      askForTurn(wanted, since);
    }
    return place;
  }

  private void askForTurn(ByteString key, long since) {
    CompletableFuture<Void> unused =
        grants.take(key, since).thenAccept(end -> new Turn(key, end).begin());
  }

  /** Lets all callers go on, to find that the replica has stopped. */
  void stop() {
    List<Place> waiting = new ArrayList<>();
    synchronized (this) {
      stopped = true;
      queues.values().forEach(waiting::addAll);
    }
    waiting.forEach(Place::stepOut);
  }

  static void cancel(@Nullable Future<?> alarm) {
    if (alarm != null) {
      alarm.cancel(false);
    }
  }

  private record Submitted(CompletableFuture<?> outcome, @Nullable Pending pending) {}

  /** The place of one caller in the queue of a key. */
  public final class Place {

    private final ByteString key;
    private final long since;
    private final long number;
    private final boolean takesPending;
    private final CompletableFuture<@Nullable Pending> reached = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Submitted> left = new CompletableFuture<>();
    private @Nullable Future<?> timeout; // guarded by KeyWaitQueue.this

    private Place(ByteString key, long since, long number, boolean takesPending) {
      this.key = key;
      this.since = since;
      this.number = number;
      this.takesPending = takesPending;
    }

    /**
     * Completes when the caller is to run, on a thread that must not be held up: with the writes to
     * run on top of, or with null for the newest snapshot.
     */
    public CompletableFuture<@Nullable Pending> reached() {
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
    public void leave(CompletableFuture<?> outcome, @Nullable Pending pending) {
      left.complete(new Submitted(outcome, pending));
    }

    private void stepOut() {
      if (dequeue()) {
        reached.complete(null);
      }
    }

    private boolean dequeue() {
      synchronized (KeyWaitQueue.this) {
        cancel(timeout);
        NavigableSet<Place> queue = queues.get(key);
        return queue != null && queue.remove(this);
      }
    }
  }

  /** One turn of this node. Its steps follow each other; only its end may come at any time. */
  private final class Turn {

    private final ByteString key;
    private final Runnable giveBack;
    private CompletableFuture<?> outcomes = CompletableFuture.completedFuture(null);

    // guarded by KeyWaitQueue.this
    private int callers;
    private int served;
    private long openUntil;
    private boolean hasEnded;
    private @Nullable Future<?> lapse;

    Turn(ByteString key, Runnable giveBack) {
      this.key = key;
      this.giveBack = giveBack;
    }

    void begin() {
      synchronized (KeyWaitQueue.this) {
        callers = Math.min(MAX_CALLERS, queue().size());
        lapse = scheduler.after(MAX_NANOS, this::end);
      }
      serve(null);
    }

    private void serve(@Nullable Pending pending) {
      Place place = next(pending != null);
      if (place != null) {
        CompletableFuture<Void> unused = place.left.thenAccept(this::goOn);
        place.reached.complete(pending);
      } else if (pending != null) {
        serveAfterOutcomes();
      } else {
        end();
      }
    }

    private @Nullable Place next(boolean onPending) {
      synchronized (KeyWaitQueue.this) {
        if (served == 1) {
          openUntil = scheduler.nanos() + OPEN_NANOS;
        }
        boolean isOpen = served < callers && (served <= 1 || openUntil - scheduler.nanos() > 0);
        if (hasEnded || !isOpen || queue().isEmpty()) {
          return null;
        }
        Place first = queue().first();
        if (onPending && !first.takesPending) {
          return null;
        }
        served++;
        return first.dequeue() ? first : null;
      }
    }

    private void goOn(@Nullable Submitted submitted) {
      if (submitted == null) { // perhaps from inside serve, which must not nest without a bound
        scheduler.later(0, this::serveAfterOutcomes);
        return;
      }
      outcomes = CompletableFuture.allOf(outcomes, submitted.outcome());
      if (submitted.pending() == null) {
        serveAfterOutcomes();
      } else {
        serve(submitted.pending());
      }
    }

    private void serveAfterOutcomes() {
      CompletableFuture<?> unused = outcomes.whenComplete((all, error) -> serve(null));
    }

    private void end() {
      Place oldest;
      synchronized (KeyWaitQueue.this) {
        if (hasEnded) {
          return;
        }
        hasEnded = true;
        cancel(lapse);
        oldest = queue().isEmpty() ? null : queue().first();
        if (oldest == null) {
          queues.remove(key);
        }
      }
      giveBack.run();
      if (oldest != null) {
        askForTurn(key, oldest.since);
      }
    }

    private NavigableSet<Place> queue() {
      return Objects.requireNonNull(queues.get(key));
    }
  }
}
