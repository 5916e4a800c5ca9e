// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.PendingRequest;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.raft.internal.group.write.Submission.Kind;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import io.kvorum.raft.observe.EntryTimes;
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
 * 3     it takes a place in flight           submit, in the caller's thread
 * 4     it passes the gates                  gates
 * 5     it joins a message or an entry       Forwarder, and 3 again at the leader; ProposalBatcher
 * 6, 7  the log takes the entry              LeaderRoute.propose
 * 8, 9  each replica carries it out          ApplyLoop; Submission has the outcome
 * </pre>
 *
 * <p>Stages 4 and 5 are steps of one {@link SerialExecutor}. Only its owner touches the batcher,
 * the forwarders and the tail, so the order of the tail is the order of the entries. Thread-safe.
 */
final class WritePipeline {

  /* A new leader is announced. Only a client that gives up its contact is not. */
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Must not block. An exception refuses the write. */
  private interface Gate {
    Verdict check(Attempt attempt);
  }

  private final List<Gate> gates =
      List.of(
          this::isAllowed,
          this::meetsCondition,
          this::hasNumber,
          this::fitsDisk,
          this::findsLeader,
          atLeader(this::isFounded),
          atLeader(this::keepsPaceWithMove),
          atLeader(this::sparesReservations),
          this::mayWin,
          atLeader(this::isNotPaused));

  final LeaderRoute route;
  final Scheduler scheduler;
  final SerialExecutor owner;
  final WriteAdmission inFlight;
  final WriteAdmission delayed;
  final WriteSessions sessions;
  final Arbiter arbiter;
  final MoveThrottle throttle;
  final OpenCalls<Submission> open;
  final UnansweredCalls unanswered;

  private final ReserveGate reserve;
  private final Supplier<String> waiter;
  private final AtomicBoolean awaitsNews = new AtomicBoolean();
  private volatile @Nullable Supplier<KvException> stopped;

  // of the owner
  private final PauseGate pauses = new PauseGate();
  private final ProposalBatcher batcher;
  private final Map<String, Forwarder> forwarders = new HashMap<>(); // by leader

  /**
   * See {@link Submitter}.
   *
   * @param waiter see {@link Forwarder}
   */
  WritePipeline(
      LeaderRoute route,
      Scheduler scheduler,
      ReserveGate reserve,
      WriteBudget budget,
      Duration sessionTimeToLive,
      Supplier<String> waiter,
      Consumer<EntryTimes> observer) {
    this.route = route;
    this.scheduler = scheduler;
    this.reserve = reserve;
    this.waiter = waiter;
    this.owner = new SerialExecutor(scheduler, /* mayBlock= */ false);
    this.inFlight = new WriteAdmission(budget.inFlight);
    this.delayed = new WriteAdmission(budget.delayed);
    this.open = new OpenCalls<>(scheduler);
    this.unanswered =
        new UnansweredCalls(() -> open.all().stream().anyMatch(Submission::isOrdinary));
    this.sessions =
        new WriteSessions(own(Kind.REPEATABLE), scheduler, sessionTimeToLive, scheduler::nanos);
    this.arbiter = new Arbiter(route, scheduler, owner, delayed::hold, own(Kind.URGENT));
    this.throttle = new MoveThrottle(scheduler);
    this.batcher =
        new ProposalBatcher(this::propose, owner, scheduler, ProposalBatcher.BATCH_BYTES, observer);
  }

  // ---- 3: a place in flight ------------------------------------------------------------------

  /** Throws if the node has stopped, or the write finds no room on the disk or in flight. */
  Submission submit(Submission write) {
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      throw reason.get();
    }
    reserve.check(write.kind, write.content);
    write.countIn(inFlight);
    return submitBeyondLimits(write);
  }

  /** For the few commands that others wait for, so that they cannot wait too. */
  Submission submitBeyondLimits(Submission write) {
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

  private BiFunction<ByteString, Deadline, CompletableFuture<Reply>> own(Kind kind) {
    return (command, deadline) ->
        submitBeyondLimits(new Submission(this, kind, command, Submitter.Condition.NONE, deadline))
            .reply();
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

  private Verdict meetsCondition(Attempt attempt) {
    KvException unmet = attempt.write.unmetCondition();
    return unmet == null ? Verdict.PASS : Verdict.notYet(String.valueOf(unmet.getMessage()));
  }

  private Verdict hasNumber(Attempt attempt) {
    Submission write = attempt.write;
    return write.lacksNumber()
        ? new Verdict.Wait(sessions.ticket().handle(write::numbered))
        : Verdict.PASS;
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
    } else if (attempt.write.kind.isForwarded()) {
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
    if (obstacle.isPresent() && attempt.write.kind.isForwarded()) {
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
    return Verdict.passAfter(delay);
  }

  private Verdict mayWin(Attempt attempt) {
    PendingRequest request = attempt.request();
    Tail.Refusal refusal = request == null ? null : arbiter.admit(request, attempt.sender());
    if (refusal == null) {
      attempt.admitted();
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
              leader -> new Forwarder(route, leader, waiter, owner, scheduler))
          .add(attempt);
    } else if (request != null && request.overtakes()) {
      batcher.addBefore(
          attempt, other -> other instanceof Attempt rival && request.overtakes(rival.request()));
    } else {
      batcher.add(attempt);
    }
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
      open.all().forEach(write -> write.follow(leader));
    }
    awaitsNews.set(false); // first: a later submission waits by itself
    if (!open.isEmpty()) {
      awaitNews(seen);
    }
  }

  CompletableFuture<@Nullable Void> pause(Predicate<Request> passes) {
    return CompletableFuture.runAsync(() -> pauses.pause(passes), owner)
        .thenComposeAsync(paused -> batcher.quiet(), owner);
  }

  void resume() {
    owner.execute(pauses::resume);
  }

  void stop(Supplier<KvException> reason) {
    stopped = reason;
    open.all().forEach(write -> write.stop(reason.get()));
    arbiter.stop();
    throttle.stop();
    owner.executeAlone(pauses::stop);
  }
}
