// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.write.Submission.Kind;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The ways into the {@link WritePipeline}, which brings commands into the log, wherever the leader
 * is. Thread-safe; never blocks for long.
 *
 * <p>A submission ends, on a thread that must not be held up, with the state machine's reply, with
 * a refusal of the {@link Arbiter} as a reply without a position, or with one of:
 * UnavailableException (never proposed), OutcomeUnknownException (perhaps proposed),
 * InvalidArgumentException, DiskFullException when it is the leader's disk, OverloadedException
 * when it is the leader's load, or the exception that was given to {@link #stop}.
 */
public final class Submitter {

  private static final long AWAITS_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Something that a command waits for before each attempt. Any thread; never blocks. */
  public interface Condition {
    /** Always holds. */
    Condition NONE = Optional::empty;

    /** Why the command must wait; empty if it need not. */
    Optional<KvException> obstacle();
  }

  private final WritePipeline pipeline;
  private final int maxCommandBytes;
  private volatile long awaitsUntil;

  /**
   * @param budget limits the commands under way
   * @param maxCommandBytes the longest command
   * @param sessionTimeToLive how long a session lives without a sign of life
   * @param observer is called with the times of each entry that this replica brings through the log
   */
  public Submitter(
      LeaderRoute route,
      Scheduler scheduler,
      ReserveGate reserve,
      WriteBudget budget,
      int maxCommandBytes,
      Duration sessionTimeToLive,
      Consumer<EntryTimes> observer) {
    this.pipeline =
        new WritePipeline(
            route, scheduler, reserve, budget, sessionTimeToLive, this::waiter, observer);
    this.maxCommandBytes = maxCommandBytes;
    this.awaitsUntil = scheduler.nanos();
  }

  /**
   * Submits a request that takes effect at most once: it gets a number, and is tried again with it
   * until its deadline. The reply holds its first outcome, at the position of the entry that
   * carried it then.
   *
   * @param request as {@link io.kvorum.fsm.wire.Commands#request} makes it
   * @throws InvalidArgumentException if it is too long
   * @throws io.kvorum.api.DiskFullException if this disk has no room, see {@link ReserveGate}
   * @throws io.kvorum.api.OverloadedException if too much is under way
   */
  public PendingWrite write(ByteString request, Condition condition, Deadline deadline) {
    return write(request, condition, true, null, deadline);
  }

  /**
   * As {@link #write(ByteString, Condition, Deadline)}.
   *
   * @param mayBeRefused false: a transaction goes to the log, whatever the {@link Arbiter} predicts
   * @param callInDoubt for a write that is a step of a longer call: the session keeps its outcome
   *     until this completes, and for good if with true. It must complete, and not fail
   */
  public PendingWrite write(
      ByteString request,
      Condition condition,
      boolean mayBeRefused,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    long sender = mayBeRefused ? arbiter().process() : Arbiter.SENT_BEFORE;
    return admit(
        new Submission(pipeline, Kind.NUMBERED, request, condition, sender, callInDoubt, deadline));
  }

  /**
   * Submits a write later, with a request that is known only after the wait. Waiting writes have
   * the same limits as writes in flight, but are counted apart: they must not keep out the writes
   * that need not wait.
   *
   * @param heldBytes of memory that the write takes while it waits
   * @param isPlain whether it is no transaction, and so yields to a call that reserves
   */
  public PendingWrite writeAfter(
      long heldBytes,
      Supplier<CompletableFuture<ByteString>> request,
      boolean isPlain,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    Runnable leave = pipeline.delayed.hold(heldBytes);
    CompletableFuture<ByteString> known = request.get().whenComplete((bytes, error) -> leave.run());
    return new DelayedWrite(
        known.thenAccept(bytes -> {}),
        () -> write(Blocking.join(known), Condition.NONE, isPlain, callInDoubt, deadline));
  }

  /**
   * Checks the length of a command.
   *
   * @throws InvalidArgumentException if it is too long
   */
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

  /**
   * Submits a command that does no harm when it is carried out twice, and throws as {@link #write}.
   */
  public CompletableFuture<Reply> submit(ByteString command, Deadline deadline) {
    return admit(new Submission(pipeline, Kind.REPEATABLE, command, Condition.NONE, deadline))
        .reply();
  }

  /**
   * Submits a command for another replica, if this replica leads; at most once. Throws as {@link
   * #write}.
   *
   * @param firstSendBy see {@link Arbiter#admit}
   */
  public CompletableFuture<Reply> submitHere(
      ByteString command, long firstSendBy, Deadline deadline) {
    try {
      return admit(
              new Submission(
                  pipeline, Kind.FORWARDED, command, Condition.NONE, firstSendBy, null, deadline))
          .reply();
    } catch (OverloadedException | DiskFullException e) {
      if (Urgency.is(command, request -> true)) {
        return urgentHere(command, deadline);
      } else if (e instanceof OverloadedException && Commands.isLease(command)) {
        return beside(Kind.FORWARDED, command, Condition.NONE, deadline);
      }
      throw e;
    }
  }

  /** Runs code that submits several commands. If this replica leads, they share an entry. */
  public <T> CompletableFuture<T> together(Supplier<CompletableFuture<T>> submitting) {
    return CompletableFuture.completedFuture(submitting)
        .thenComposeAsync(Supplier::get, pipeline.owner::together);
  }

  /**
   * Submits a batch of a lease. The batch is accepted even beyond the in-flight limits: a lease has
   * one batch under way at a time, and loses its locks if that waits.
   */
  public CompletableFuture<Reply> lease(
      ByteString command, Condition condition, Deadline deadline) {
    return beside(Kind.REPEATABLE, command, condition, deadline);
  }

  /**
   * Submits a short command that others wait for, see {@link Urgency}. The command is accepted even
   * beyond the in-flight limits, and while the disk is low.
   */
  public CompletableFuture<Reply> urgent(
      ByteString command, Condition condition, Deadline deadline) {
    return beside(Kind.URGENT, command, condition, deadline);
  }

  /** As {@link #urgent(ByteString, Condition, Deadline)}, for an entry that any log takes. */
  public CompletableFuture<Reply> urgent(ByteString command, Deadline deadline) {
    return urgent(command, Condition.NONE, deadline);
  }

  /** As {@link #urgent}, but only if this replica leads, and at most once. */
  public CompletableFuture<Reply> urgentHere(ByteString command, Deadline deadline) {
    return beside(Kind.FORWARDED_URGENT, command, Condition.NONE, deadline);
  }

  private Submission admit(Submission write) {
    checkLength(write.bytes(), maxCommandBytes);
    return pipeline.submit(write);
  }

  private CompletableFuture<Reply> beside(
      Kind kind, ByteString command, Condition condition, Deadline deadline) {
    return pipeline
        .submitBeyondLimits(new Submission(pipeline, kind, command, condition, deadline))
        .reply();
  }

  /**
   * Holds up the commands that this replica would propose as the leader, until {@link #resume}.
   *
   * @param passes tells which urgent requests are proposed all the same
   * @return completes when nothing is under way any more
   */
  public CompletableFuture<@Nullable Void> pause(Predicate<Request> passes) {
    return pipeline.pause(passes);
  }

  /** Ends one pause. */
  public void resume() {
    pipeline.resume();
  }

  /** Refuses everything from now on, and settles the pending submissions. */
  public void stop(Supplier<KvException> reason) {
    pipeline.stop(reason);
  }

  /** The requests and bytes in flight, and their limits. */
  public NodeStatistics.InFlight inFlight() {
    return pipeline.inFlight.now();
  }

  /** Whether ordinary writes get answers. */
  public UnansweredCalls unanswered() {
    return pipeline.unanswered;
  }

  /** The sessions of this node. */
  public WriteSessions sessions() {
    return pipeline.sessions;
  }

  public Arbiter arbiter() {
    return pipeline.arbiter;
  }

  /** Applies to the writes that this replica proposes as the leader. */
  public MoveThrottle throttle() {
    return pipeline.throttle;
  }

  /**
   * A transaction begins at this follower, and waits until the node's own commits are applied here.
   * More will probably follow, so for a moment the leader is asked to tell those commits at once.
   */
  public void awaitsOwnCommits() {
    awaitsUntil = scheduler().nanos() + AWAITS_NANOS;
  }

  private String waiter() {
    return awaitsUntil - scheduler().nanos() > 0 ? pipeline.route.self() : "";
  }

  public Scheduler scheduler() {
    return pipeline.scheduler;
  }
}
