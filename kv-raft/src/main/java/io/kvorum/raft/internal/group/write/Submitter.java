// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import io.kvorum.raft.observe.EntryTimes;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Brings commands into the log, wherever the leader is. Thread-safe; never blocks for long.
 *
 * <p>A submission ends, on a thread that must not be held up, with the state machine's reply, with
 * a refusal of the {@link Arbiter} as a reply without a position, or with one of:
 * UnavailableException (never proposed), OutcomeUnknownException (perhaps proposed),
 * InvalidArgumentException, DiskFullException when it is the leader's disk, OverloadedException
 * when it is the leader's load, or the exception that was given to {@link #stop}.
 */
public final class Submitter {

  /* A new leader is announced. Only a client that gives up its contact is not. */
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long AWAITS_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Something that a command waits for before each attempt. Any thread; never blocks. */
  public interface Condition {
    /** Always holds. */
    Condition NONE = Optional::empty;

    /** Why the command must wait; empty if it need not. */
    Optional<KvException> obstacle();
  }

  private final LeaderRoute route;
  private final Scheduler scheduler;
  private final WriteAdmission inFlight;
  private final WriteAdmission delayed;
  private final ReserveGate reserve;
  private final ProposalBatcher groups;
  private final Map<String, Forwarder> forwarders = new ConcurrentHashMap<>(); // by leader
  private final WriteSessions sessions;
  private final Arbiter arbiter;
  private final MoveThrottle throttle;
  private final int maxCommandBytes;
  private final OpenCalls<Submission> open;

  private final UnansweredCalls unanswered;
  private final AtomicBoolean awaitsNews = new AtomicBoolean();

  private volatile @Nullable Supplier<KvException> stopped;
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
    this.route = route;
    this.scheduler = scheduler;
    this.awaitsUntil = scheduler.nanos();
    this.open = new OpenCalls<>(scheduler);
    this.unanswered =
        new UnansweredCalls(() -> open.all().stream().anyMatch(Submission::isOrdinary));
    this.reserve = reserve;
    this.inFlight = new WriteAdmission(budget.inFlight);
    this.delayed = new WriteAdmission(budget.delayed);
    this.arbiter = new Arbiter(route, scheduler, this::awaitsTurn, this::urgent);
    this.throttle = new MoveThrottle(scheduler);
    this.groups =
        new ProposalBatcher(this::propose, scheduler, ProposalBatcher.BATCH_BYTES, observer);
    this.sessions = new WriteSessions(this::beside, scheduler, sessionTimeToLive, scheduler::nanos);

    this.maxCommandBytes = maxCommandBytes;
  }

  private CompletableFuture<Reply> propose(ProposalGate entry) {
    return route
        .propose(entry)
        .thenApply(reply -> {
          arbiter.hotKeys().countConflicts(reply);
          return reply;
        });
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
    int bytes = request.size() + CommandPart.NUMBER_BYTES;
    long sender = mayBeRefused ? arbiter.process() : Arbiter.SENT_BEFORE;
    return admit(
        Submission.Kind.NUMBERED, request, bytes, condition, sender, callInDoubt, deadline);
  }

  /**
   * Submits a write later, with a request that is known only after the wait. Waiting writes have
   * the same limits as writes in flight, but are counted apart: they must not keep out the writes
   * that need not wait.
   *
   * @param heldBytes of memory that the write takes while it waits
   */
  public PendingWrite writeAfter(
      long heldBytes,
      Supplier<CompletableFuture<ByteString>> request,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    delayed.enter(heldBytes);
    CompletableFuture<ByteString> known =
        request.get().whenComplete((bytes, error) -> delayed.leave(heldBytes));
    return new DelayedWrite(
        known.thenAccept(bytes -> {}),
        () -> write(Blocking.join(known), Condition.NONE, true, callInDoubt, deadline));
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
    return admit(
            Submission.Kind.REPEATABLE,
            command,
            command.size(),
            Condition.NONE,
            Arbiter.SENT_BEFORE,
            null,
            deadline)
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
              Submission.Kind.FORWARDED,
              command,
              command.size(),
              Condition.NONE,
              firstSendBy,
              null,
              deadline)
          .reply();
    } catch (OverloadedException | DiskFullException e) {
      if (Urgency.is(command, request -> true)) {
        return urgentHere(command, deadline);
      } else if (e instanceof OverloadedException && Commands.isLease(command)) {
        return beside(Submission.Kind.FORWARDED, command, Condition.NONE, deadline);
      }
      throw e;
    }
  }

  /** Runs code that submits several commands. If this replica leads, they share an entry. */
  public <T> T together(Supplier<T> submitting) {
    return groups.together(submitting);
  }

  /**
   * Submits a batch of a lease. The batch is accepted even beyond the in-flight limits: a lease has
   * one batch under way at a time, and loses its locks if that waits.
   */
  public CompletableFuture<Reply> lease(
      ByteString command, Condition condition, Deadline deadline) {
    return beside(Submission.Kind.REPEATABLE, command, condition, deadline);
  }

  /**
   * Submits a short command that others wait for, see {@link Urgency}. The command is accepted even
   * beyond the in-flight limits, and while the disk is low.
   */
  public CompletableFuture<Reply> urgent(
      ByteString command, Condition condition, Deadline deadline) {
    return beside(Submission.Kind.URGENT, command, condition, deadline);
  }

  /** As {@link #urgent(ByteString, Condition, Deadline)}, for an entry that any log takes. */
  public CompletableFuture<Reply> urgent(ByteString command, Deadline deadline) {
    return urgent(command, Condition.NONE, deadline);
  }

  /** As {@link #urgent}, but only if this replica leads, and at most once. */
  public CompletableFuture<Reply> urgentHere(ByteString command, Deadline deadline) {
    return beside(Submission.Kind.FORWARDED_URGENT, command, Condition.NONE, deadline);
  }

  private Submission admit(
      Submission.Kind kind,
      ByteString content,
      int commandBytes,
      Condition condition,
      long firstSendBy,
      @Nullable CompletableFuture<Boolean> callInDoubt,
      Deadline deadline) {
    checkLength(commandBytes, maxCommandBytes);
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      throw reason.get();
    }
    reserve.check(kind, content);
    inFlight.enter(commandBytes);
    return start(
        new Submission(
            this,
            kind,
            content,
            condition,
            firstSendBy,
            callInDoubt,
            deadline,
            () -> inFlight.leave(commandBytes)));
  }

  /* The few commands of the sessions themselves: writes wait for them, so they cannot wait too. */
  private CompletableFuture<Reply> beside(ByteString command, Deadline deadline) {
    return beside(Submission.Kind.REPEATABLE, command, Condition.NONE, deadline);
  }

  private CompletableFuture<Reply> beside(
      Submission.Kind kind, ByteString command, Condition condition, Deadline deadline) {
    return start(
            new Submission(
                this, kind, command, condition, Arbiter.SENT_BEFORE, null, deadline, () -> {}))
        .reply();
  }

  private Submission start(Submission submission) {
    try {
      long seen = scheduler.leaderSignal().count();
      submission.start();
      awaitNews(seen);
    } catch (Error e) { // the caller's thread reports to nobody
      scheduler.fail(e);
      throw e;
    }
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      submission.stop(reason.get());
    }
    return submission;
  }

  /* Only while something is under way. */
  private void awaitNews(long seen) {
    if (!awaitsNews.get() && !awaitsNews.getAndSet(true)) {
      boolean _ = scheduler.leaderSignal().await(seen, POLL_NANOS, this::followLeader);
    }
  }

  private void followLeader() {
    long seen = scheduler.leaderSignal().count();
    if (!open.isEmpty()) {
      Optional<String> leader = route.leader();
      open.all().forEach(submission -> submission.follow(leader));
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
    return groups.pause(command -> Urgency.is(command, passes));
  }

  /** Ends one pause. */
  public void resume() {
    groups.resume();
  }

  /** Refuses everything from now on, and settles the pending submissions. */
  public void stop(Supplier<KvException> reason) {
    stopped = reason;
    open.all().forEach(submission -> submission.stop(reason.get()));
    arbiter.stop();
    throttle.stop();
  }

  /** The requests and bytes in flight, and their limits. */
  public NodeStatistics.InFlight inFlight() {
    return inFlight.now();
  }

  /** Whether ordinary writes get answers. */
  public UnansweredCalls unanswered() {
    return unanswered;
  }

  /** The sessions of this node. */
  public WriteSessions sessions() {
    return sessions;
  }

  public Arbiter arbiter() {
    return arbiter;
  }

  private Runnable awaitsTurn(long heldBytes) {
    delayed.enter(heldBytes);
    return () -> delayed.leave(heldBytes);
  }

  /** Applies to the writes that this replica proposes as the leader. */
  public MoveThrottle throttle() {
    return throttle;
  }

  LeaderRoute route() {
    return route;
  }

  ProposalBatcher groups() {
    return groups;
  }

  Forwarder forwarderTo(String leader) {
    return forwarders.computeIfAbsent(
        leader, id -> new Forwarder(route, id, this::waiter, scheduler));
  }

  /**
   * A transaction begins at this follower, and waits until the node's own commits are applied here.
   * More will probably follow, so for a moment the leader is asked to tell those commits at once.
   */
  public void awaitsOwnCommits() {
    awaitsUntil = scheduler.nanos() + AWAITS_NANOS;
  }

  private String waiter() {
    return awaitsUntil - scheduler.nanos() > 0 ? route.self() : "";
  }

  ReserveGate reserve() {
    return reserve;
  }

  public Scheduler scheduler() {
    return scheduler;
  }

  OpenCalls<Submission> open() {
    return open;
  }
}
