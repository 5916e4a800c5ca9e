// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.RequestId;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.store.Platform;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.jfr.FlightRecorder;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * One command on its way into the log. {@link SubmissionState} knows its progress.
 *
 * <p>Invariants: (1) only the end of the current attempt leads to the next attempt; an earlier
 * attempt that was given up can still bring the outcome; (2) the result is UnavailableException, or
 * a refusal before the log, only if the command is in no log and never will be; (3) a command that
 * may be in a log is tried again only with its number, or if it does no harm twice; (4) the command
 * counts as in flight until it is settled and no attempt is under way; (5) a caller that gives up
 * is left in doubt only if the session keeps the outcome, or a commit is about to be reported.
 */
final class Submission extends OpenCalls.Call implements PendingWrite {

  private static final String NOT_PROPOSED =
      "; the write was not proposed before its deadline, so nothing was written";
  private static final String MAY_COMMIT =
      "; the deadline passed after the write was proposed, and it may still commit";
  private static final CompletableFuture<Boolean> NO_DOUBT =
      CompletableFuture.completedFuture(false);

  final WritePipeline pipeline;
  final WriteKind kind;
  final ByteString content;
  final Deadline deadline;
  final long firstSendBy;
  final SubmissionState progress = new SubmissionState();

  private final WritePipeline.Condition condition;
  private final CompletableFuture<Boolean> callInDoubt;
  private final CompletableFuture<Reply> result = new CompletableFuture<>();
  private final AtomicInteger holds = new AtomicInteger(1);
  private final @Nullable WriteEvent event =
      // An event class costs the first write of a JVM 250 classes, also without a recording.
      Platform.HAS_FLIGHT_RECORDER && FlightRecorder.isInitialized() ? WriteEvent.begun() : null;
  final long begun;
  private volatile Runnable leavePlace = () -> {};
  private volatile @Nullable KvException unmet; // of the condition, at the last attempt
  private volatile long newsSeen; // before the last attempt
  private @Nullable EntryTimes entry; // of the thread that settles it

  /**
   * @param content a request if it is to be numbered, else a command
   * @param firstSendBy see {@link Arbiter#admit}
   * @param callInDoubt see {@link WritePipeline#write}
   */
  Submission(
      WritePipeline pipeline,
      WriteKind kind,
      ByteString content,
      WritePipeline.Condition condition,
      long firstSendBy,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    this.pipeline = pipeline;
    this.kind = kind;
    this.content = content;
    this.condition = condition;
    this.firstSendBy = firstSendBy;
    this.callInDoubt = Objects.requireNonNullElse(callInDoubt, NO_DOUBT);
    this.deadline = deadline;
    this.begun = pipeline.scheduler.nanos();
  }

  @Override
  public CompletableFuture<Reply> reply() {
    return result;
  }

  /** The other kinds have shortcuts, and can pass while the ordinary ones are stuck. */
  boolean isOrdinary() {
    return kind == WriteKind.NUMBERED || kind == WriteKind.FORWARDED;
  }

  /** The most that it takes in an entry. */
  int bytes() {
    return content.size() + (kind == WriteKind.NUMBERED ? CommandPart.NUMBER_BYTES : 0);
  }

  /**
   * Takes a place within some limits, instead of its last one. Only before its start, or for an
   * attempt that is under way.
   *
   * @throws OverloadedException if there is none; it keeps its last place then
   */
  void countIn(WriteAdmission limits) {
    Runnable leaveNext = limits.enter(bytes());
    leavePlace.run();
    leavePlace = leaveNext;
  }

  // ---- the next attempt ----------------------------------------------------------------------

  /** Whether an attempt is to begin now. */
  boolean isDue() {
    if (deadline.hasPassed() && !progress.isSettled()) { // the alarm is late
      expire();
    }
    newsSeen = pipeline.scheduler.leaderSignal().count();
    return !progress.isSettled();
  }

  Verdict meetsCondition() {
    KvException found = condition.obstacle().orElse(null);
    unmet = found;
    return found == null ? Verdict.PASS : Verdict.notYet(String.valueOf(found.getMessage()));
  }

  /* A lease has a stream of its own. An urgent command passes a pause that holds the others up.
   * The end of an upload may wait in the MoveThrottle. */
  boolean mayTravelWithOthers() {
    return kind == WriteKind.NUMBERED
        ? !Commands.endsUpload(content)
        : !(kind.isUrgent() || Commands.isLease(content) || Urgency.is(content, request -> true));
  }

  /** Makes an attempt the current one; false if the submission is settled. */
  boolean becomes(Attempt attempt) {
    if (holds.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
      return false; // it has ended meanwhile, and must not leave its place a second time
    }
    boolean current = progress.next(attempt);
    if (!current) {
      release();
    }
    return current;
  }

  private void tryLater(String why) {
    if (progress.isSettled()) {
      return;
    }
    long pause = Math.min(progress.pauseFor(why, pipeline.scheduler), deadline.remainingNanos());
    boolean _ =
        pipeline.scheduler.leaderSignal().await(newsSeen, pause, () -> pipeline.attempt(this));
  }

  // ---- the number ----------------------------------------------------------------------------

  /** Takes a number if it needs one, and waits for a session if none is open. */
  Verdict takesNumber() {
    if (kind != WriteKind.NUMBERED || progress.ticket() != null) {
      return Verdict.PASS;
    }
    SequenceNumber ticket = pipeline.sessions.poll();
    if (ticket == null) {
      return new Verdict.Wait(
          pipeline.sessions.open().handle((_, e) -> e == null ? takesNumber() : withoutSession(e)));
    } else if (!progress.take(ticket)) { // it is settled
      ticket.session().neverProposed(ticket);
    }
    return Verdict.PASS;
  }

  private static Verdict withoutSession(Throwable error) {
    Throwable cause = CompletionCause.of(error);
    return cause instanceof DiskFullException
            || cause instanceof OverloadedException
            || cause instanceof InvalidArgumentException // the access rule
        ? Verdict.refuse((RuntimeException) cause)
        : Verdict.notYet(String.valueOf(cause.getMessage()));
  }

  /** For the current attempt, which has passed the gate of numbers. */
  CommandPart command() {
    if (kind != WriteKind.NUMBERED) {
      return CommandPart.of(content);
    }
    SequenceNumber ticket = Objects.requireNonNull(progress.ticket());
    return CommandPart.once(
        content, ticket.session().id(), ticket.sequence(), ticket.acknowledgedBelow());
  }

  /* The session refused this attempt, so it has no effect; the session refuses every later attempt
   * too. */
  private void expired(Attempt attempt) {
    SequenceNumber ticket = progress.ticket();
    if (ticket != null) {
      pipeline.sessions.expired(ticket.session());
    }
    if (progress.forgetNumber(attempt)) {
      pipeline.attempt(this);
    } else {
      unknown("the write session expired before the write's outcome was known", null);
    }
  }

  // ---- how an attempt ends -------------------------------------------------------------------

  /** The attempt has ended without an outcome. */
  void dropped(Attempt attempt) {
    release();
    attempt.ended(null);
  }

  /** The times are those of its entry, if it was proposed here. */
  void applied(Attempt attempt, Reply reply, @Nullable EntryTimes times) {
    meetDemand();
    release(); // first: a caller that is answered may send its next write at once
    Outcome outcome = reply.outcomes().get(0);
    attempt.ended(outcome instanceof Outcome.Duplicate again ? again.earlier() : outcome);
    if (reply.position().equals(LogPosition.NONE)) {
      keptOut(attempt, reply);
    } else if (kind == WriteKind.NUMBERED && outcome instanceof Outcome.SessionUnknown) {
      expired(attempt);
    } else if (kind == WriteKind.NUMBERED && outcome instanceof Outcome.SequenceForgotten) {
      unknown("the outcome of the write is no longer recorded in its session", null);
    } else if (progress.settle(!outcome.isRefusal())) {
      entry = times;
      settle(
          kind == WriteKind.NUMBERED && outcome instanceof Outcome.Duplicate duplicate
              ? new Reply(duplicate.position(), false, List.of(duplicate.earlier()))
              : reply,
          null);
    }
  }

  /* A refusal leaves no record, so it counts only if no other attempt can be applied. */
  private void keptOut(Attempt attempt, Reply refusal) {
    if (!progress.end(attempt, false)) {
      return;
    } else if (progress.settleUnlessInDoubt()) {
      settle(refusal, null);
    } else {
      tryLater("the leader has refused a write that was sent before");
    }
  }

  /**
   * The attempt is in no log and never will be.
   *
   * @param refusal the exception for the caller; null if another attempt may be made
   */
  void refused(Attempt attempt, @Nullable RuntimeException refusal, String why) {
    dropped(attempt);
    if (progress.end(attempt, false)) {
      refused(refusal, why);
    }
  }

  /** As {@link #refused(Attempt, RuntimeException, String)}, before the attempt was the current. */
  void refused(@Nullable RuntimeException refusal, String why) {
    if (refusal != null) {
      meetDemand();
    }
    if (refusal != null && progress.settleUnlessInDoubt()) { // else an earlier attempt may commit
      settle(null, refusal);
    } else {
      tryLater(refusal == null ? why : String.valueOf(refusal.getMessage()));
    }
  }

  /** The attempt may be in the log, and may commit. */
  void lost(Attempt attempt, String why, @Nullable Throwable cause) {
    dropped(attempt);
    if (!progress.end(attempt, true)) {
      return;
    } else if (kind.staysHere()) {
      unknown(why, cause);
    } else {
      tryLater(why);
    }
  }

  // ---- how the call ends ---------------------------------------------------------------------

  /** Ends the call because the node has stopped. */
  void stop(KvException reason) {
    var _ = end(reason, "the node stopped while the write was in progress", reason);
  }

  @Override
  public KvException giveUp(String why, @Nullable Throwable cause) {
    return end(new UnavailableException(why + "; nothing was written", cause), why, cause);
  }

  @Override
  protected void expire() {
    LeaderRoute route = pipeline.route;
    // The leader's timeout ends with its own verdict, which this replica's verdict replaces.
    String problem = progress.problem().replace(NOT_PROPOSED, "").replace(MAY_COMMIT, "");
    String cause =
        route.absence().orElse(route.leader().isEmpty() ? "no leader is known" : problem);
    KvException ifNowhere =
        unmet instanceof UpgradeIncompleteException upgrade
            ? upgrade
            : new UnavailableException(cause + NOT_PROPOSED, null);
    var _ = end(ifNowhere, cause + MAY_COMMIT, null);
  }

  /* Ends the call as without effect if that is certain, else with an unknown outcome. */
  private KvException end(KvException ifNowhere, String why, @Nullable Throwable cause) {
    boolean first = progress.settle(); // first: no attempt can begin afterwards
    KvException error = progress.mayTakeEffect() ? unknownOutcome(why, cause) : ifNowhere;
    if (first) {
      settle(null, error);
    }
    return error;
  }

  private void unknown(String why, @Nullable Throwable cause) {
    if (progress.settle(true)) {
      settle(null, unknownOutcome(why, cause));
    }
  }

  private OutcomeUnknownException unknownOutcome(String why, @Nullable Throwable cause) {
    SequenceNumber ticket = progress.ticket();
    return ticket == null
        ? new OutcomeUnknownException(why, cause)
        : new OutcomeUnknownException(
            why, new RequestId(ticket.session().id(), ticket.sequence()), cause);
  }

  private void settle(@Nullable Reply reply, @Nullable RuntimeException error) {
    SequenceNumber ticket = progress.ticket();
    if (ticket != null && reply != null && !reply.position().equals(LogPosition.NONE)) {
      ClientSession session = ticket.session();
      var _ =
          callInDoubt.thenAccept(doubt -> {
            if (doubt) {
              session.inDoubt(ticket);
            } else {
              session.answered(ticket);
            }
          });
    } else if (ticket != null && error instanceof OutcomeUnknownException) {
      ticket.session().inDoubt(ticket);
    } else if (ticket != null) {
      ticket.session().neverProposed(ticket);
    }
    pipeline.open.remove(this);
    release();
    if (event != null) {
      event.ended(
          pipeline.route.self(), content.size(), pipeline.scheduler.nanos() - begun, entry, error);
    }
    if (error != null) {
      result.completeExceptionally(error);
    } else if (reply != null) {
      result.complete(reply);
    }
  }

  private void meetDemand() {
    if (isOrdinary()) {
      pipeline.unanswered.answered();
    }
  }

  private void release() {
    if (holds.decrementAndGet() == 0) {
      leavePlace.run();
    }
  }
}
