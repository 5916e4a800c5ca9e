// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.CriticalPath;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.PendingRequest;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The path of a write, from top to bottom. The stages are those of docs/design/architecture.md.
 *
 * <pre>
 * 1, 2  a body runs, and becomes a request   TransactionCall
 * 3     it takes a place in flight           write and submit, in the caller's thread
 * 4     it passes the gates                  gates
 * 5     it joins a message or an entry       Forwarder, and 3 again at the leader; ProposalBatcher
 * 6     a new leader prepares its log        OutageGate, ClosedTimestamps: also for its own entries
 * 7     the log takes the entry              RaftGroup.propose
 * 8, 9  each replica carries it out          ApplyLoop; Submission has the outcome
 * </pre>
 *
 * <p>Stages 4 and 5 are steps of one {@link SerialExecutor}. Only its owner touches the batcher,
 * the forwarders and the tail, so the order of the tail is the order of the entries. Thread-safe.
 *
 * <p>A write ends, on a thread that must not be held up, with the state machine's reply, with a
 * refusal of the {@link Arbiter} as a reply without a position, or with one of:
 * UnavailableException (never proposed), OutcomeUnknownException (perhaps proposed),
 * InvalidArgumentException, DiskFullException and OverloadedException (of the leader), or the
 * reason of {@link #stop}.
 */
public final class WritePipeline {

  /** Something that a command waits for before each attempt. Any thread; never blocks. */
  public interface Condition {
    Condition NONE = Optional::empty;

    /** Why the command must wait; empty if it need not. */
    Optional<KvException> obstacle();
  }

  /* A new leader is announced. Only a client that gives up its contact is not. */
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long AWAITS_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Must not block. An exception refuses the write. */
  private interface Gate {
    Verdict check(Attempt attempt);
  }

  private final List<Gate> gates =
      List.of(
          this::isAllowed,
          attempt -> attempt.write.meetsCondition(),
          attempt -> attempt.write.takesNumber(),
          this::fitsDisk,
          this::findsLeader,
          atLeader(this::isFounded),
          atLeader(this::keepsPaceWithMove),
          atLeader(this::sparesReservations),
          this::mayWin,
          atLeader(this::isNotPaused));

  final LeaderRoute route;
  final Scheduler scheduler;
  final WriteSessions sessions;
  final Arbiter arbiter;
  final OpenCalls<Submission> open;
  final UnansweredCalls unanswered;

  private final SerialExecutor owner;
  private final ReserveGate reserve;
  private final WriteAdmission inFlight;
  private final WriteAdmission delayed;
  private final MoveThrottle throttle;
  private final int maxCommandBytes;
  private final AtomicBoolean awaitsNews = new AtomicBoolean();
  private volatile long awaitsCommitsUntil;
  private volatile @Nullable Supplier<KvException> stopped;

  // of the owner
  private final PauseGate pauses = new PauseGate();
  private final ProposalBatcher batcher;
  private final Map<String, Forwarder> forwarders = new HashMap<>(); // by leader

  /**
   * @param sessionTimeToLive how long a session lives without a sign of life
   * @param observer is called with the times of each entry that this replica brings through the log
   */
  public WritePipeline(
      LeaderRoute route,
      Scheduler scheduler,
      ReserveGate reserve,
      WriteBudget budget,
      int maxCommandBytes,
      Duration sessionTimeToLive,
      Consumer<EntryTimes> observer) {
    this.route = route;
    this.scheduler = scheduler;
    this.reserve = reserve;
    this.maxCommandBytes = maxCommandBytes;
    this.awaitsCommitsUntil = scheduler.nanos();
    this.owner = new SerialExecutor(scheduler, this::wouldHoldUpTheNode);
    this.inFlight = new WriteAdmission(budget.inFlight);
    this.delayed = new WriteAdmission(budget.delayed);
    this.open = new OpenCalls<>(scheduler);
    this.unanswered =
        new UnansweredCalls(() -> open.all().stream().anyMatch(Submission::isOrdinary));
    this.sessions = new WriteSessions(own(WriteKind.SIGN_OF_LIFE), scheduler, sessionTimeToLive);
    this.arbiter = new Arbiter(route, scheduler, owner, this::delay, own(WriteKind.URGENT));
    this.throttle = new MoveThrottle(scheduler);
    this.batcher =
        new ProposalBatcher(this::propose, owner, scheduler, ProposalBatcher.BATCH_BYTES, observer);
  }

  private BiFunction<ByteString, Deadline, CompletableFuture<Reply>> own(WriteKind kind) {
    return (command, deadline) -> submit(kind, command, deadline);
  }

  /* Predictions on a short tail cost the apply or a timer less than a change of threads. */
  private boolean wouldHoldUpTheNode() {
    return arbiter.tail().isLong() && CriticalPath.isOn();
  }

  // ---- 3: a place in flight ------------------------------------------------------------------

  /**
   * Submits a request that takes effect at most once. The reply holds its first outcome, at the
   * position of the entry that carried it then.
   *
   * @param request as {@link Commands#request} makes it
   * @param mayBeRefused false: a transaction goes to the log, whatever the {@link Arbiter} predicts
   * @param callInDoubt for a write that is a step of a longer call: the session keeps its outcome
   *     until this completes, and for good if with true. It must complete, and not fail
   * @throws InvalidArgumentException if it is too long
   * @throws DiskFullException if this disk has no room, see {@link ReserveGate}
   * @throws OverloadedException if too much is under way
   */
  public PendingWrite write(
      ByteString request,
      Condition condition,
      boolean mayBeRefused,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    long sender = mayBeRefused ? arbiter.process() : Arbiter.SENT_BEFORE;
    return admit(
        new Submission(
            this, WriteKind.NUMBERED, request, condition, sender, callInDoubt, deadline));
  }

  /** Submits a command that gets no number. One that needs a place throws as {@link #write}. */
  public CompletableFuture<Reply> submit(
      WriteKind kind, ByteString command, Condition condition, Deadline deadline) {
    Submission write =
        new Submission(this, kind, command, condition, Arbiter.SENT_BEFORE, null, deadline);
    return (kind.needsPlace() ? admit(write) : begin(write)).reply();
  }

  /** Likewise, for a command that any log takes. */
  public CompletableFuture<Reply> submit(WriteKind kind, ByteString command, Deadline deadline) {
    return submit(kind, command, Condition.NONE, deadline);
  }

  /**
   * Submits a command for another replica, whose kind only its bytes tell. Throws as {@link
   * #write}.
   *
   * @param firstSendBy see {@link Arbiter#admit}
   */
  public CompletableFuture<Reply> submitHere(
      ByteString command, long firstSendBy, Deadline deadline) {
    Submission write =
        new Submission(
            this, WriteKind.FORWARDED, command, Condition.NONE, firstSendBy, null, deadline);
    try {
      return admit(write).reply();
    } catch (OverloadedException | DiskFullException e) {
      if (Urgency.is(command, _ -> true)) {
        return submit(WriteKind.URGENT_HERE, command, deadline);
      } else if (e instanceof OverloadedException && Commands.isLease(command)) {
        return begin(write).reply();
      }
      throw e;
    }
  }

  /** Runs code that submits several commands. If this replica leads, they share an entry. */
  public <T> CompletableFuture<T> together(Supplier<CompletableFuture<T>> submitting) {
    return CompletableFuture.completedFuture(submitting)
        .thenComposeAsync(Supplier::get, owner::together);
  }

  /**
   * Counts a write that waits, until the result is run. Such writes have the limits of those in
   * flight, but are counted apart: they must not keep out the writes that need not wait.
   */
  public Runnable delay(long heldBytes) {
    return delayed.enter(heldBytes);
  }

  /** Throws InvalidArgumentException if a command is too long. */
  public static void checkLength(int commandBytes, int maxCommandBytes) {
    if (commandBytes > maxCommandBytes) {
      throw new InvalidArgumentException(
          "the write is "
              + commandBytes
              + " bytes long as a log entry, but the longest entries allowed are "
              + maxCommandBytes
              + " bytes; split the write, or raise maxValueBytes on every replica");
    }
  }

  private Submission admit(Submission write) {
    checkLength(write.bytes(), maxCommandBytes);
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      throw reason.get();
    }
    reserve.check(write.kind, write.content);
    write.countIn(inFlight);
    return begin(write);
  }

  private Submission begin(Submission write) {
    try {
      long seen = scheduler.leaderSignal().count();
      if (write.isOrdinary()) {
        unanswered.asked();
      }
      open.add(write, write.deadline.remainingNanos());
      attempt(write);
      awaitNews(seen);
    } catch (Error e) { // the caller's thread reports to nobody
      scheduler.fail(e);
      throw e;
    }
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      write.stop(reason.get());
    }
    return write;
  }

  // ---- 4: the gates --------------------------------------------------------------------------

  /** Has the owner take a write through all gates, once more. */
  void attempt(Submission write) {
    owner.execute(() -> {
      if (write.isDue()) {
        proceed(new Attempt(write), 0, Verdict.PASS);
      }
    });
  }

  /* Goes on with a gate, after the verdict of the gate before it. */
  private void proceed(Attempt attempt, int gate, Verdict before) {
    switch (before) {
      case Verdict.Pass _ when gate == gates.size() -> enqueue(attempt);
      case Verdict.Pass _ -> proceed(attempt, gate + 1, check(gates.get(gate), attempt));
      case Verdict.Refuse refusal -> attempt.refused(refusal);
      case Verdict.Wait wait ->
          scheduler.watch(
              wait.answer().thenAcceptAsync(later -> proceed(attempt, gate, later), this::asOwner));
    }
  }

  private static Verdict check(Gate gate, Attempt attempt) {
    try {
      return gate.check(attempt);
    } catch (RuntimeException e) {
      return Verdict.refuse(e);
    }
  }

  private void asOwner(Runnable step) {
    if (owner.isOwn()) {
      step.run();
    } else {
      owner.execute(step);
    }
  }

  private static Gate atLeader(Gate gate) {
    return attempt -> attempt.isHere() ? gate.check(attempt) : Verdict.PASS;
  }

  private Verdict isAllowed(Attempt attempt) {
    return route.denial().map(Verdict::refuse).orElse(Verdict.PASS);
  }

  /* Again, because stage 3 may be long ago. */
  private Verdict fitsDisk(Attempt attempt) {
    reserve.check(attempt.write.kind, attempt.write.content);
    return Verdict.PASS;
  }

  private Verdict findsLeader(Attempt attempt) {
    Optional<String> leader = route.leader();
    if (route.isElected()) {
      return attempt.goesTo(null);
    } else if (attempt.write.kind.staysHere()) {
      throw new NotLeaderHereException(
          "this replica is not the leader; "
              + leader.map(id -> "the leader is " + id).orElse("no leader is known"));
    }
    return leader.isEmpty() || leader.get().equals(route.self())
        ? Verdict.notYet("no leader is known")
        : attempt.goesTo(leader.get());
  }

  private Verdict isFounded(Attempt attempt) {
    Optional<String> obstacle = route.obstacleTo(attempt.command());
    if (obstacle.isPresent() && attempt.write.kind.staysHere()) {
      throw new UnavailableException(obstacle.get(), null); // its sender tries again
    }
    return obstacle.map(Verdict::notYet).orElse(Verdict.PASS);
  }

  private Verdict keepsPaceWithMove(Attempt attempt) {
    return throttle.check(attempt.command(), attempt.write.deadline);
  }

  /* A delayed write must not take the place of the writes to other keys. */
  private Verdict sparesReservations(Attempt attempt) {
    CompletableFuture<?> delay =
        arbiter.delayOf(
            attempt.command(), attempt.request(), attempt.sender(), attempt.write.deadline);
    if (delay == null) {
      return Verdict.PASS;
    }
    attempt.write.countIn(delayed);
    return new Verdict.Wait(delay.thenApply(_ -> Verdict.PASS));
  }

  private Verdict mayWin(Attempt attempt) {
    Tail.Refusal refusal = attempt.admit();
    if (refusal == null) {
      return Verdict.PASS;
    }
    Verdict lost = new Verdict.Refuse("it would lose", null, refusal.outcome());
    return new Verdict.Wait(arbiter.refused(refusal, attempt.sender()).thenApply(seen -> lost));
  }

  private Verdict isNotPaused(Attempt attempt) {
    return pauses.check(attempt.command());
  }

  // ---- 5: a message or an entry --------------------------------------------------------------

  private void enqueue(Attempt attempt) {
    PendingRequest request = attempt.request();
    if (!attempt.isHere()) {
      forwarders
          .computeIfAbsent(
              attempt.leader().orElseThrow(),
              leader -> new Forwarder(route, leader, this::waiter, owner, scheduler))
          .add(attempt);
    } else if (request != null && request.overtakes()) {
      batcher.addBefore(
          attempt, other -> other instanceof Attempt rival && request.overtakes(rival.request()));
    } else {
      batcher.add(attempt);
    }
  }

  /**
   * A transaction begins at this follower, and waits until the node's own commits are applied here.
   * More will probably follow, so for a moment the leader is asked to tell those commits at once.
   */
  public void awaitsOwnCommits() {
    awaitsCommitsUntil = scheduler.nanos() + AWAITS_NANOS;
  }

  private String waiter() {
    return awaitsCommitsUntil - scheduler.nanos() > 0 ? route.self() : "";
  }

  // ---- 6 and 7: the log ----------------------------------------------------------------------

  private CompletableFuture<Reply> propose(ProposalGate entry) {
    return route
        .propose(entry)
        .thenApply(reply -> {
          arbiter.hotKeys().countConflicts(reply);
          return reply;
        });
  }

  // ---- changes of the leader, pauses and the end ---------------------------------------------

  /* Only while something is under way. */
  private void awaitNews(long seen) {
    if (!awaitsNews.get() && !awaitsNews.getAndSet(true)) {
      boolean _ =
          scheduler.leaderSignal().await(seen, POLL_NANOS, () -> owner.execute(this::followLeader));
    }
  }

  private void followLeader() {
    long seen = scheduler.leaderSignal().count();
    if (!open.isEmpty()) {
      Optional<String> leader = route.leader();
      for (Submission write : open.all()) {
        if (write.progress.leave(leader)) { // its attempt went to a former leader
          attempt(write);
        }
      }
    }
    awaitsNews.set(false); // first: a later submission waits by itself
    if (!open.isEmpty()) {
      awaitNews(seen);
    }
  }

  /**
   * Holds up the commands that this replica would propose as the leader, until {@link #resume}.
   *
   * @param passes tells which urgent requests are proposed all the same
   * @return completes when nothing is under way any more
   */
  public CompletableFuture<@Nullable Void> pause(Predicate<Request> passes) {
    return CompletableFuture.runAsync(() -> pauses.pause(passes), owner)
        .thenComposeAsync(paused -> batcher.quiet(), owner);
  }

  /** Ends one pause. */
  public void resume() {
    owner.execute(pauses::resume);
  }

  /** Refuses everything from now on, and settles the pending writes. */
  public void stop(Supplier<KvException> reason) {
    stopped = reason;
    open.all().forEach(write -> write.stop(reason.get()));
    arbiter.stop();
    throttle.stop();
    owner.executeAlone(pauses::stop);
  }

  // ---- the parts -----------------------------------------------------------------------------

  public NodeStatistics.InFlight inFlight() {
    return inFlight.now();
  }

  public UnansweredCalls unanswered() {
    return unanswered;
  }

  public WriteSessions sessions() {
    return sessions;
  }

  public Arbiter arbiter() {
    return arbiter;
  }

  public MoveThrottle throttle() {
    return throttle;
  }

  public Scheduler scheduler() {
    return scheduler;
  }
}
