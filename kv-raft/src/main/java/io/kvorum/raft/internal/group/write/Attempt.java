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
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.observe.EntryTimes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One try to bring a command into the log: here, or through the leader. An attempt reports its end
 * to its submission once: applied, certainly in no log, or perhaps in a log.
 */
final class Attempt implements ProposalBatcher.Proposal {

  private final Submission owner;
  private final CommandPart command;
  private final @Nullable String leader;
  private final long begun;
  private final long sender;
  private final @Nullable PendingRequest request;
  private volatile boolean isAdmitted;
  private @Nullable EntryTimes entry; // set before the owner is told that it is applied

  private Attempt(Submission owner, CommandPart command, @Nullable String leader, long begun) {
    this.owner = owner;
    this.command = command;
    this.leader = leader;
    this.begun = begun;
    this.sender = owner.sender();
    this.request = owner.arbiter().read(command);
  }

  /**
   * An attempt by this replica, which leads.
   *
   * @param begun when the command was submitted, as System.nanoTime
   */
  static Attempt here(Submission owner, CommandPart command, long begun) {
    return new Attempt(owner, command, null, begun);
  }

  /** An attempt through another replica. */
  static Attempt through(Submission owner, CommandPart command, String leader) {
    return new Attempt(owner, command, leader, 0);
  }

  /** The replica that the command is sent to; empty if the command is proposed here. */
  Optional<String> leader() {
    return Optional.ofNullable(leader);
  }

  /**
   * The times of the entry that carried the command; null unless the command was applied, and
   * proposed here.
   */
  @Nullable EntryTimes entry() {
    return entry;
  }

  // ---- contention ----------------------------------------------------------------------------

  /** See {@link Arbiter#admit}. */
  long sender() {
    return sender;
  }

  /** Runs the next step at the leader, once no reservation delays the command. */
  void whenDue(Deadline deadline, Runnable step) {
    CompletableFuture<?> delay =
        request == null ? null : owner.arbiter().delayOf(request, deadline);
    if (delay == null) {
      step.run();
    } else {
      var _ = delay.thenRun(step);
    }
  }

  @Override
  public @Nullable Runnable enter() {
    Tail.Refusal refusal = request == null ? null : owner.arbiter().admit(request, sender);
    isAdmitted = request != null && refusal == null;
    return refusal == null ? null : () -> refuse(refusal);
  }

  @Override
  public @Nullable PendingRequest request() {
    return request;
  }

  private void refuse(Tail.Refusal refusal) {
    Reply reply = new Reply(LogPosition.NONE, false, List.of(refusal.outcome()));
    CompletableFuture<Void> _ =
        owner.arbiter().refused(refusal, sender).thenRun(() -> applied(reply));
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
      owner.arbiter().ended(request, outcome);
    }
  }

  // ---- this replica leads --------------------------------------------------------------------

  @Override
  public CommandPart command() {
    return command;
  }

  @Override
  public long begun() {
    return begun;
  }

  @Override
  public boolean take() {
    if (request != null && leader == null) {
      request.taken();
    }
    boolean begins = owner.begins(this);
    if (!begins) {
      owner.dropped(this);
    }
    return begins;
  }

  @Override
  public void applied(Reply reply, @Nullable EntryTimes times) {
    entry = times;
    applied(reply);
  }

  private void applied(Reply reply) {
    if (reply.alreadyApplied() || reply.outcomes().isEmpty()) {
      owner.lost(this, "the write was applied, but its outcome was lost in a restart", null);
    } else {
      owner.applied(this, reply);
    }
  }

  @Override
  public void lost(@Nullable Throwable why) {
    owner.lost(this, "the leader abandoned the write after proposing it; it may still commit", why);
  }

  @Override
  public void refused(@Nullable Throwable why) {
    String text = String.valueOf(why);
    if (why instanceof OverloadedException overloaded) {
      owner.refused(this, overloaded, String.valueOf(why.getMessage()));
    } else if (why instanceof RaftGroup.CommandRefusedException && why.getCause() != null) {
      owner.refused(this, refusal(why.getCause()), text);
    } else {
      owner.refused(this, null, text);
    }
  }

  private static RuntimeException refusal(Throwable cause) {
    return cause instanceof InvalidArgumentException || cause instanceof KvException
        ? (RuntimeException) cause
        : new KvException("the write was refused: " + cause.getMessage(), cause);
  }

  // ---- another replica leads -----------------------------------------------------------------

  /** How long the leader may take from now on; 0: too little time is left to ask it. */
  long timeoutMillis() {
    return owner.leaderMillis();
  }

  /** The leader has answered for this command. */
  void answered(Response<PeerAnswer.Applied> response) {
    PeerAnswer.Applied applied = response.answer().orElse(null);
    PeerAnswer.Refused refused = response.refusal().orElse(null);
    if (applied != null) {
      Reply reply;
      try {
        reply = Replies.decode(applied.reply());
      } catch (RuntimeException e) {
        unreadable(e);
        return;
      }
      applied(reply);
    } else if (refused != null) {
      refused(leader + ": " + refused.why(), refused);
    } else {
      unreadable(response.cause());
    }
  }

  private void unreadable(Throwable why) {
    owner.lost(this, "the answer of " + leader + " could not be read", why);
  }

  /** No answer will come. */
  void failed(Throwable cause) {
    if (cause instanceof NeverSentException) {
      notSent(String.valueOf(cause.getMessage()));
    } else {
      owner.lost(
          this,
          "the connection to the leader " + leader + " broke; the write may still commit",
          cause);
    }
  }

  /** The leader has not got the command. */
  void notSent(String why) {
    owner.refused(this, null, why);
  }

  private void refused(String why, PeerAnswer.Refused refused) {
    switch (refused.refusal()) {
      case NOT_LEADER, UNAVAILABLE, STOPPED -> owner.refused(this, null, why);
      case OVERLOADED ->
          owner.refused(this, new OverloadedException(why, Duration.ofMillis(10)), why);
      case DISK_FULL ->
          owner.refused(this, new DiskFullException(why, Duration.ofMillis(500)), why);
      case INVALID -> owner.refused(this, new InvalidArgumentException(refused.why()), why);
      case OUTCOME_UNKNOWN -> owner.lost(this, why, null);
    }
  }
}
