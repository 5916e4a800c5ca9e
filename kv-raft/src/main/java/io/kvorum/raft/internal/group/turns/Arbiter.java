// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.turns;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Priority;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.turns.PendingRequest.Kind;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Owner;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.SerialExecutor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decides which requests of one group go into the log now, in this process and as the leader. Each
 * attempt of a request calls {@link #read}, {@link #delayOf}, {@link #admit} and {@link #ended}, in
 * this order, and the first three as the owner of the pipeline. Thread-safe; never blocks.
 */
public final class Arbiter {

  /** In place of a process: the request may be in a log already, so it must not be refused. */
  public static final long SENT_BEFORE = 0;

  /** The holder in a refusal for the claim of another process. */
  public static final TransactionId CLAIM = Priority.reservationOf(-1);

  private final LeaderRoute route;
  private final Scheduler scheduler;
  private final LongFunction<Runnable> waiting;
  private final BiFunction<ByteString, Deadline, CompletableFuture<Reply>> urgently;
  private final long number;
  private final Tail tail;
  private final HotKeys hotKeys;
  private final Claims claims;
  private final Turns turns;
  private final WriteHolds holds;

  /**
   * @param waiting counts a call of so many bytes among the writes that wait, until its result is
   *     run; throws {@link OverloadedException} if too many wait
   * @param urgently submits a command regardless of the load
   */
  public Arbiter(
      LeaderRoute route,
      Scheduler scheduler,
      SerialExecutor pipeline,
      LongFunction<Runnable> waiting,
      BiFunction<ByteString, Deadline, CompletableFuture<Reply>> urgently) {
    this.waiting = waiting;
    this.urgently = urgently;
    this.route = route;
    this.scheduler = scheduler;
    this.number = scheduler.random().nextLong(1, Long.MAX_VALUE);
    this.tail = new Tail(scheduler, pipeline);
    this.hotKeys = new HotKeys(scheduler);
    this.claims = new Claims(hotKeys, scheduler);
    this.turns = new Turns(this::process, this::leader, scheduler);
    this.holds = new WriteHolds(scheduler);
  }

  /** Names this process in its claims and first sends; negative if it has no replica. */
  public long process() {
    return tail.hasReplica() ? number : -number;
  }

  public Tail tail() {
    return tail;
  }

  Turns turns() {
    return turns;
  }

  /** The contention that this replica has seen as the leader. */
  public HotKeys hotKeys() {
    return hotKeys;
  }

  /**
   * See {@link Turns#join}.
   *
   * @throws OverloadedException if too many calls wait; the call has left the line then
   */
  public Turns.Turn join(
      List<ByteString> keys, Standing standing, Deadline deadline, Turns.@Nullable Turn before) {
    tail.keep(standing.needsTail());
    Turns.Turn turn = turns.join(keys, standing, deadline, before);
    if (!turn.reached().isDone()) {
      try {
        Runnable leave = waiting.apply(keys.stream().mapToLong(ByteString::size).sum());
        CompletableFuture<?> _ = turn.reached().whenComplete((hasTurn, error) -> leave.run());
      } catch (OverloadedException full) {
        turn.leave();
        throw new OverloadedException(
            "the transaction would have to wait for the contended key "
                + KeyText.of(keys.get(0).toByteArray())
                + ", but as many calls wait already as maxInFlight allows. Nothing was written",
            full.retryAfter());
      }
    }
    return turn;
  }

  /** Ends the reservation of the call with this age. If the request is lost, it ends by itself. */
  void release(long since) {
    ByteString abort = Commands.of(new Request.Abort(Priority.reservationOf(since)));
    Duration life = Duration.ofMillis(InterpreterLimits.MAX_RESERVATION_MILLIS);
    var _ = urgently.apply(abort, scheduler.deadline(life));
  }

  /** Answers another node or a client, whose claims end with it. */
  public CompletableFuture<PeerAnswer> answer(PeerRequest.Turn request, Owner asker) {
    CompletableFuture<PeerAnswer> answer = claims.answer(request, asker);
    tail.keep(!answer.isDone()); // processes compete for a key
    return answer;
  }

  private Function<PeerRequest.Turn, CompletableFuture<?>> leader() {
    String leader = route.leader().orElse(route.self());
    return request ->
        leader.equals(route.self()) ? answer(request, Owner.PROCESS) : route.ask(leader, request);
  }

  /** Has the leader count a conflict that has not reached the log. */
  void report(ByteString key) {
    if (route.isElected() || !turns.isClaimed(key)) { // the leader counts the time of claims
      var _ = leader().apply(new PeerRequest.Turn(PeerRequest.Turn.Step.END, Claims.NO_CLAIM, key));
    }
  }

  /**
   * Reports the refusal of a request.
   *
   * @return completes when the sender can see the rival's write. Its next run would lose before
   */
  public CompletableFuture<?> refused(Tail.Refusal refusal, long sender) {
    if (refusal.outcome() instanceof Outcome.Conflict conflict) {
      report(ByteString.copyFrom(conflict.key()));
    }
    return sender == process()
        ? CompletableFuture.completedFuture(true)
        : refusal.visibleAt(sender > 0);
  }

  public void stop() {
    turns.stop();
    tail.clear();
  }

  /**
   * The request of a command; null if contention does not concern it.
   *
   * @param leads whether this replica does, and so judges requests of any length
   */
  public @Nullable PendingRequest read(CommandPart command, boolean leads) {
    List<Request> requests =
        (leads ? tail.isKept() || claims.keepsKeys() : tail.mayHold(command.mostBytes()))
            ? Commands.requestsOf(command.command())
            : List.of();
    if (requests.size() != 1) {
      return null;
    } else if (requests.get(0) instanceof Request.Abort abort
        && Priority.isReservation(abort.id())) {
      holds.end(abort.id().low());
    }
    return tail.parse(requests.get(0), Long.MAX_VALUE);
  }

  /**
   * Completes when the leader is to admit a request; null if it need not wait. A plain write waits
   * once, for half of its time at most.
   *
   * @param request as {@link #read} has returned it
   * @param sender as in {@link #admit}
   */
  public @Nullable CompletableFuture<Boolean> delayOf(
      CommandPart command, @Nullable PendingRequest request, long sender, Deadline deadline) {
    CompletableFuture<Boolean> hold = null;
    if (request == null) {
      hold = sender == SENT_BEFORE ? null : holds.of(keys -> endsUploadTo(command, keys));
    } else if (request.id.kind() == Kind.WRITE) {
      hold = holds.of(request::changesOneOf);
    } else if (request.transaction.priority().reserves()) {
      holds.begin(request);
    }
    return hold == null
        ? null
        : scheduler.completeOnTimeout(
            hold, true, deadline.remainingNanos() / 2, TimeUnit.NANOSECONDS);
  }

  /* The keys of a staged write are in its upload, so they may be any. */
  private static boolean endsUploadTo(CommandPart command, Predicate<byte[]> keys) {
    return Commands.requestsOf(command.command()).stream()
        .map(Request::unnumbered)
        .anyMatch(request ->
            (request instanceof Request.Staged staged && !staged.ofMove())
                || (request instanceof Request.FinishUpload end && keys.test(end.key())));
  }

  /**
   * Gives a request its place in the tail, or refuses it.
   *
   * @param sender the process whose first send this is, or {@link #SENT_BEFORE}
   * @return null if the request is to go on
   */
  public Tail.@Nullable Refusal admit(PendingRequest request, long sender) {
    boolean mayRefuse =
        sender != SENT_BEFORE
            && request.id.kind() == Kind.ONE_PHASE
            && !request.transaction.priority().reserves(); // only the log makes a reservation
    byte[] claimed = mayRefuse && claims.keepsKeys() ? claims.keptFrom(sender, request) : null;
    return claimed == null
        ? tail.enter(request, mayRefuse)
        : new Tail.Refusal(new Outcome.Locked(claimed, CLAIM), null);
  }

  /**
   * An attempt of an admitted request has ended.
   *
   * @param outcome null if it is not known
   */
  public void ended(PendingRequest request, @Nullable Outcome outcome) {
    tail.answered(request, outcome);
    if (outcome instanceof Outcome.Committed || outcome instanceof Outcome.Prepared) {
      holds.end(request.transaction.priority().since());
    }
  }
}
