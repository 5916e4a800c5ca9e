// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.DiskFullException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.OverloadedException;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Replies;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.turns.Arbiter;
import io.kvorum.raft.internal.group.turns.PendingRequest;
import io.kvorum.raft.internal.group.turns.Tail;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.observe.EntryTimes;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One try to bring a command into the log: here, or through the leader. An attempt reports its end
 * to its submission once: applied, certainly in no log, or perhaps in a log.
 */
final class Attempt implements ProposalBatcher.Proposal {

  final Submission write;

  // Set by goesTo, before any other thread knows the attempt.
  private @Nullable CommandPart command;
  private @Nullable String leader;
  private long sender;
  private @Nullable PendingRequest request;

  private volatile boolean isAdmitted;

  Attempt(Submission write) {
    this.write = write;
  }

  /**
   * Makes this the current attempt of its submission.
   *
   * @param replica the leader; null if this replica leads
   */
  Verdict goesTo(@Nullable String replica) {
    leader = replica;
    sender = write.progress.mayBeInLog() ? Arbiter.SENT_BEFORE : write.firstSendBy;
    if ((replica != null && timeoutMillis() == 0) || !write.becomes(this)) {
      return Verdict.notYet(write.progress.problem()); // it has ended, or is about to
    }
    command = write.command();
    request = write.pipeline.arbiter.read(command, isHere());
    return Verdict.PASS;
  }

  boolean isHere() {
    return leader == null;
  }

  /** A gate has refused it. */
  void refused(Verdict.Refuse refusal) {
    Outcome outcome = refusal.outcome();
    if (outcome != null) {
      applied(new Reply(LogPosition.NONE, false, List.of(outcome)), null);
    } else if (command == null) {
      write.refused(refusal.error(), refusal.why());
    } else {
      write.refused(this, refusal.error(), refusal.why());
    }
  }

  /** The replica that the command is sent to; empty if the command is proposed here. */
  Optional<String> leader() {
    return Optional.ofNullable(leader);
  }

  // ---- contention ----------------------------------------------------------------------------

  /** See {@link Arbiter#admit}. */
  long sender() {
    return sender;
  }

  /** What the arbiter knows of the command; null if nothing. */
  @Nullable PendingRequest request() {
    return request;
  }

  /** Has the arbiter judge it; null if it may go on. The arbiter is then told its end. */
  Tail.@Nullable Refusal admit() {
    Tail.Refusal refusal = request == null ? null : write.pipeline.arbiter.admit(request, sender);
    isAdmitted = refusal == null;
    return refusal;
  }

  @Override
  public void proposed() {
    if (request != null) {
      request.proposed();
    }
  }

  /** Tells the tail how the attempt has ended; null: without an outcome. */
  void ended(@Nullable Outcome outcome) {
    if (isAdmitted && request != null) {
      write.pipeline.arbiter.ended(request, outcome);
    }
  }

  // ---- this replica leads --------------------------------------------------------------------

  @Override
  public CommandPart command() {
    return Objects.requireNonNull(command);
  }

  @Override
  public long begun() {
    return write.begun;
  }

  @Override
  public boolean take() {
    if (request != null && leader == null) {
      request.taken();
    }
    boolean begins = write.progress.begin(this);
    if (!begins) {
      write.dropped(this);
    }
    return begins;
  }

  @Override
  public void applied(Reply reply, @Nullable EntryTimes times) {
    if (reply.alreadyApplied() || reply.outcomes().isEmpty()) {
      write.lost(this, "the write was applied, but its outcome was lost in a restart", null);
    } else {
      write.applied(this, reply, times);
    }
  }

  @Override
  public void lost(@Nullable Throwable why) {
    write.lost(this, "the leader abandoned the write after proposing it; it may still commit", why);
  }

  @Override
  public void refused(@Nullable Throwable why) {
    RuntimeException refusal = why instanceof OverloadedException overloaded ? overloaded : null;
    if (why instanceof RaftGroup.CommandRefusedException && why.getCause() != null) {
      refusal = refusal(why.getCause());
    }
    write.refused(this, refusal, String.valueOf(why));
  }

  private static RuntimeException refusal(Throwable cause) {
    return cause instanceof InvalidArgumentException || cause instanceof KvException
        ? (RuntimeException) cause
        : new KvException("the write was refused: " + cause.getMessage(), cause);
  }

  // ---- another replica leads -----------------------------------------------------------------

  /** For the leader, whose verdict must arrive in time; 0: too little is left to ask it. */
  long timeoutMillis() {
    return write.deadline.remainingMillis() * 9 / 10;
  }

  /** The leader has answered for this command. */
  void answered(Response<PeerAnswer.Applied> response) {
    PeerAnswer.Applied applied = response.answer().orElse(null);
    if (applied == null) {
      response.refusal().ifPresentOrElse(this::refusedByLeader, () -> unreadable(response.cause()));
      return;
    }
    Reply reply;
    try {
      reply = Replies.decode(applied.reply());
    } catch (RuntimeException e) {
      unreadable(e);
      return;
    }
    applied(reply, null);
  }

  private void unreadable(Throwable why) {
    write.lost(this, "the answer of " + leader + " could not be read", why);
  }

  /** No answer will come. */
  void failed(Throwable cause) {
    if (cause instanceof NeverSentException) {
      notSent(String.valueOf(cause.getMessage()));
    } else {
      String why = "the connection to the leader " + leader + " broke; the write may still commit";
      write.lost(this, why, cause);
    }
  }

  /** The leader has not got the command. */
  void notSent(String why) {
    write.refused(this, null, why);
  }

  private void refusedByLeader(PeerAnswer.Refused refused) {
    String why = leader + ": " + refused.why();
    switch (refused.type()) {
      case NOT_LEADER, NOT_CONFIRMED, UNAVAILABLE, LOCK_BUSY, STORE_FAILED, STORE_CORRUPT ->
          write.refused(this, null, why);
      case OVERLOADED ->
          write.refused(this, new OverloadedException(why, Duration.ofMillis(10)), why);
      case DISK_FULL ->
          write.refused(this, new DiskFullException(why, Duration.ofMillis(500)), why);
      case INVALID_ARGUMENT ->
          write.refused(this, new InvalidArgumentException(refused.why()), why);
      default -> write.lost(this, why, null); // nothing is known after an unexpected failure
    }
  }
}
