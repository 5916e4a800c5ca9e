// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.ConflictKind;
import io.kvorum.api.KeyRange;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.PeerRequest.Turn.Step;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Each key has a line. A call stands in the lines of all its keys, and all
 * lines have one order, so no calls wait in a circle. Its turn lasts while its body runs: the next
 * caller finds its writes in the tail.
 *
 * Other processes are kept out by a claim at the leader. One claim serves all calls whose keys are
 * connected, because each claim costs a round trip and a commit. Where processes compete, a line may
 * be shared (Standing.shares): its keys are then written only under an open claim, with or without a
 * turn. Any other line that has met a claim only waits for its end. If it claimed in return, claims
 * would never stop.
 */

/**
 * The turns of one process's transactions in one group. Turns only avoid conflicts; no result
 * depends on them. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) a key has one running turn at most; (2) every turn is reached or refused by
 * its deadline; (3) no turn or claim holds up others for longer than {@link #MAX_NANOS}; (4)
 * nothing is kept of a key without callers.
 */
public final class Turns {

  /** After this time a turn or a claim ends, regardless of its callers. */
  static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long a claim takes on further runs. */
  static final long OPEN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MAX_CLAIMED_KEYS = 256;

  private static final Comparator<Turn> ORDER =
      Comparator.<Turn>comparingLong(turn -> turn.rank).thenComparingLong(turn -> turn.number);

  private final ShortLock lock = new ShortLock();
  private final LongSupplier process;
  private final Supplier<Function<PeerRequest.Turn, CompletableFuture<?>>> leader;
  private final Scheduler scheduler;

  /* Changed under lock. */
  private final Map<ByteString, Line> lines = new ConcurrentHashMap<>();

  // guarded by lock
  private final NavigableSet<Turn> waiting = new TreeSet<>(ORDER);
  private final Queue<Runnable> effects = new ArrayDeque<>(); // to be run outside the lock
  private boolean runsEffects;
  private long turns;
  private boolean stopped;

  /**
   * @param process names this process at the leader
   * @param leader sends requests to the replica that leads now
   */
  Turns(
      LongSupplier process,
      Supplier<Function<PeerRequest.Turn, CompletableFuture<?>>> leader,
      Scheduler scheduler) {
    this.process = process;
    this.leader = leader;
    this.scheduler = scheduler;
  }

  /** The keys whose turns a run must respect. The start of a scan stands for its moving head. */
  static Stream<ByteString> keysOf(Stream<byte[]> written, List<KeyRange> scans) {
    return Stream.concat(written, scans.stream().map(Turns::startOf)).map(ByteString::copyFrom);
  }

  static byte[] startOf(KeyRange scan) {
    byte[] start = scan.start();
    return start == null || start.length == 0 ? new byte[1] : start;
  }

  static void cancel(@Nullable Future<?> alarm) {
    if (alarm != null) {
      alarm.cancel(false);
    }
  }

  /** Whether no key has a line. */
  boolean isQuiet() {
    return lines.isEmpty();
  }

  boolean hasLine(ByteString key) {
    return lines.containsKey(key);
  }

  boolean isClaimed(ByteString key) {
    try (var _ = lock.hold()) {
      Line line = lines.get(key);
      return line != null && line.claim != null;
    }
  }

  /**
   * The first key that a run must leave to others for now; null if the run may be submitted.
   *
   * @param own the turn of the run; null if it has none
   */
  @Nullable ByteString keptFrom(@Nullable Turn own, List<ByteString> keys) {
    try (var _ = lock.hold()) {
      long now = scheduler.nanos();
      // A call in its turn may write new keys, on which the calls behind it have lost.
      boolean isInTurn = own != null && own.own.stream().anyMatch(line -> line.running == own);
      for (ByteString key : keys) {
        Line line = lines.get(key);
        if (line != null
            && (own == null || line.running != own)
            && ((line.running != null && line.running.standing.excludesOthers())
                || (!isInTurn && line.isShared(now) && !line.isOpen(now)))) {
          return key;
        }
      }
      return null;
    }
  }

  /** Keeps the claims of a submitted run until its outcome, so that its caller may come back. */
  void submitted(List<ByteString> keys, CompletableFuture<?> outcome) {
    Set<Claim> used = new LinkedHashSet<>();
    try (var _ = lock.hold()) {
      long now = scheduler.nanos();
      for (ByteString key : keys) {
        Line line = lines.get(key);
        if (line != null && line.claim != null && line.claim.isGranted && line.isShared(now)) {
          used.add(line.claim);
        }
      }
      used.forEach(claim -> claim.users++);
    }
    releaseAfter(outcome, used);
  }

  private void releaseAfter(CompletableFuture<?> outcome, Collection<Claim> used) {
    if (!used.isEmpty()) {
      var _ = outcome.whenComplete((_, _) -> change(() -> used.forEach(Claim::release)));
    }
  }

  /**
   * Queues a call, which must {@link Turn#leave} in the end.
   *
   * @param keys distinct; the first is the one that it has lost on
   * @param before its last turn, which ends now and whose place it keeps; null if it has had none
   */
  Turn join(List<ByteString> keys, Standing standing, Deadline deadline, @Nullable Turn before) {
    Turn turn = new Turn(keys.get(0), standing, deadline);
    change(() -> {
      long now = scheduler.nanos();
      for (ByteString key : keys) {
        Line line = lines.computeIfAbsent(key, Line::new);
        if (standing.shares(line.waiting.size() + 1)) {
          line.sharedUntil = now + MAX_NANOS;
        }
        line.isTaken |= standing.metClaim() && line.claim == null;
        turn.own.add(line);
      }
      turn.number = turns++;
      turn.rank = before != null && before.isOf(this) ? before.rank : rankOf(turn);
      turn.own.forEach(line -> line.waiting.add(turn));
      waiting.add(turn);
      if (before != null && before.isOf(this)) {
        before.end();
      }
      advance(turn);
      turn.review();
    });
    return turn;
  }

  /*
   * A backlog may outlast a short timeout. So a call passes those at the end of its line that have
   * longer timeouts, except for the first of them: both kinds then get every other turn.
   */
  private static long rankOf(Turn turn) {
    long rank = turn.number;
    for (Turn earlier : turn.own.get(0).waiting.descendingSet()) {
      if (earlier.deadline.timeoutNanos() <= turn.deadline.timeoutNanos()) {
        break;
      }
      rank = earlier.rank;
    }
    return rank;
  }

  /** Lets all callers go on, to find that the replica has stopped. */
  void stop() {
    change(() -> {
      stopped = true;
      List.copyOf(waiting).forEach(Turn::review);
    });
  }

  /* An effect may change the turns again, so effects run in a loop and never nest. */
  private void change(Runnable underLock) {
    try (var _ = lock.hold()) {
      underLock.run();
      if (runsEffects || effects.isEmpty()) {
        return;
      }
      runsEffects = true;
    }
    for (Runnable effect = nextEffect(); effect != null; effect = nextEffect()) {
      scheduler.watch(CompletableFuture.runAsync(effect, Runnable::run));
    }
  }

  private @Nullable Runnable nextEffect() {
    try (var _ = lock.hold()) {
      runsEffects = !effects.isEmpty();
      return effects.poll();
    }
  }

  private void advance(Collection<Line> changed) {
    for (Line line : changed) {
      if (!line.waiting.isEmpty()) {
        advance(line.waiting.first());
      } else if (line.running == null && line.claim == null) {
        lines.remove(line.key, line);
      }
    }
  }

  /* Begins the turn if it is due, or gets the claim that it lacks. */
  private void advance(Turn turn) {
    long now = scheduler.nanos();
    boolean needsClaim = turn.standing.isStarving();
    boolean isTaken = false;
    for (Line line : turn.own) {
      if (line.running != null || line.waiting.isEmpty() || line.waiting.first() != turn) {
        return;
      }
      needsClaim |= line.isShared(now);
      isTaken |= line.isTaken;
    }
    if (!(needsClaim || isTaken) || turn.own.stream().allMatch(line -> line.isOpen(now))) {
      turn.begin(needsClaim);
    } else if (turn.own.stream().allMatch(line -> line.claim == null)) {
      long number = needsClaim ? scheduler.random().nextLong() | 1 : Claims.NO_CLAIM;
      new Claim(connectedTo(turn), number).ask(turn);
    } else {
      for (Line line : turn.own) {
        if (line.claim != null && line.claim.isGranted) {
          line.claim.openUntil = now; // it ends with its last commit
        }
      }
    }
  }

  /* Leaves out the calls that wait for another claim, and those behind them. */
  private List<Line> connectedTo(Turn first) {
    Set<Line> connected = new LinkedHashSet<>(first.own);
    Set<Line> blocked = new HashSet<>();
    for (Turn turn : waiting) {
      if (turn.own.stream().anyMatch(line -> line.claim != null || blocked.contains(line))) {
        blocked.addAll(turn.own);
      } else if (!Collections.disjoint(connected, turn.own)
          && connected.size() < MAX_CLAIMED_KEYS) {
        connected.addAll(turn.own);
      }
    }
    return List.copyOf(connected);
  }

  /** The callers of one key. Guarded by the lock of the outer object. */
  private final class Line {
    final ByteString key;
    final NavigableSet<Turn> waiting = new TreeSet<>(ORDER);
    @Nullable Turn running;
    @Nullable Claim claim;
    boolean isTaken; // by the claim of another process
    long advancedAt = scheduler.nanos();
    long sharedUntil = advancedAt;

    Line(ByteString key) {
      this.key = key;
    }

    boolean isShared(long now) {
      return sharedUntil - now > 0;
    }

    boolean isOpen(long now) {
      return claim != null && claim.isGranted && claim.openUntil - now > 0;
    }
  }

  /**
   * This process's request for some keys. It counts as granted if the leader is away or does not
   * answer. Guarded by the lock of the outer object.
   */
  private final class Claim {
    final List<Line> own;
    final long number; // NO_CLAIM if it only waits for the claims of others
    Function<PeerRequest.Turn, CompletableFuture<?>> granter = CompletableFuture::completedFuture;
    boolean isGranted;
    long openUntil;
    int users;
    @Nullable Future<?> alarm;

    Claim(List<Line> own, long number) {
      this.own = own;
      this.number = number;
    }

    void ask(Turn first) {
      own.forEach(line -> line.claim = this);
      alarm = scheduler.after(Claims.TIMEOUT_NANOS, () -> change(this::granted));
      List<ByteString> keys = own.stream().map(line -> line.key).toList();
      long age = first.deadline.timeoutNanos() - first.deadline.remainingNanos();
      effects.add(() -> {
        granter = leader.get();
        var take = new PeerRequest.Turn(Step.TAKE, number, keys, process.getAsLong(), age);
        var _ = granter.apply(take).whenComplete((_, _) -> change(this::granted));
      });
    }

    void granted() {
      if (!isGranted) {
        cancel(alarm);
        alarm = scheduler.after(MAX_NANOS, () -> change(this::end));
        isGranted = true;
        openUntil = scheduler.nanos() + (number == Claims.NO_CLAIM ? 0 : OPEN_NANOS);
        own.forEach(line -> line.isTaken = false);
        users++;
        advance(own);
        release();
      }
    }

    void release() {
      if (--users == 0) {
        end();
      }
    }

    void end() {
      if (own.get(0).claim == this) {
        cancel(alarm);
        own.forEach(line -> line.claim = null);
        if (number != Claims.NO_CLAIM) {
          PeerRequest.Turn end = new PeerRequest.Turn(Step.END, number, own.get(0).key);
          effects.add(() -> granter.apply(end).isDone()); // a grant also ends by itself
        }
        advance(own);
      }
    }
  }

  /** The place of one call in the lines of its keys. */
  public final class Turn {

    private final ByteString lostOn;
    private final Standing standing;
    private final Deadline deadline;
    private final long joined = scheduler.nanos();
    private final CompletableFuture<Boolean> reached = new CompletableFuture<>();

    // guarded by lock
    private final List<Line> own = new ArrayList<>();
    private final Set<Claim> claims = new LinkedHashSet<>();
    private long number;
    private long rank;
    private @Nullable Future<?> alarm;

    private Turn(ByteString lostOn, Standing standing, Deadline deadline) {
      this.lostOn = lostOn;
      this.standing = standing;
      this.deadline = deadline;
    }

    private boolean isOf(Turns other) {
      return Turns.this == other;
    }

    /**
     * Completes when the call is to run, on a thread that must not be held up: with false if its
     * line has stood still for half of its time, so that it runs without a turn. Fails with {@link
     * WriteConflictException} if the line advances, but too slowly for the call's deadline.
     */
    public CompletableFuture<Boolean> reached() {
      return reached;
    }

    /** Lets the next caller go on. May be repeated. */
    public void leave() {
      leave(CompletableFuture.completedFuture(true));
    }

    /** As {@link #leave()}. The claim lasts until the outcome, which other processes must see. */
    public void leave(CompletableFuture<?> outcome) {
      List<Claim> used = new ArrayList<>();
      change(() -> {
        used.addAll(claims);
        claims.clear();
        end();
      });
      releaseAfter(outcome, used);
    }

    private void begin(boolean underClaims) {
      waiting.remove(this);
      for (Line line : own) {
        line.waiting.remove(this);
        line.running = this;
        line.advancedAt = scheduler.nanos();
        if (underClaims && line.claim != null && claims.add(line.claim)) {
          line.claim.users++;
        }
      }
      cancel(alarm);
      alarm = scheduler.after(MAX_NANOS, this::leave);
      effects.add(() -> reached.complete(true));
    }

    private void end() {
      cancel(alarm);
      if (waiting.remove(this)) {
        effects.add(() -> reached.complete(false));
      }
      for (Line line : own) {
        line.waiting.remove(this);
        line.running = line.running == this ? null : line.running;
      }
      List<Line> left = List.copyOf(own);
      own.clear();
      advance(left);
      claims.forEach(Claim::release);
      claims.clear();
    }

    /* Lets a waiting call step out, refuses it, or comes back when either may be due. */
    private void review() {
      if (!waiting.contains(this)) {
        return;
      }
      long now = scheduler.nanos();
      long time = deadline.nanoTime() - joined;
      long still = now - joined;
      for (Line line : own) {
        still = Math.min(still, now - line.advancedAt);
      }
      long untilStepOut = stopped ? 0 : time / 2 - still;
      long untilRefusal = deadline.nanoTime() - now - standing.marginNanos(time);
      if (Math.min(untilStepOut, untilRefusal) > 0) {
        alarm = scheduler.after(Math.min(untilStepOut, untilRefusal), () -> change(this::review));
        return;
      } else if (untilStepOut > 0) {
        byte[] key = lostOn.toByteArray();
        effects.add(() ->
            reached.completeExceptionally(new WriteConflictException(ConflictKind.WRITE, key)));
      }
      end();
    }
  }
}
