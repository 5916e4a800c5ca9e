// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.KvStateMachine;
import io.kvorum.fsm.checkpoint.HeldCheckpoint;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings back one follower that is behind the start of the leader's log: the follower is sent the
 * newest checkpoint, and then the log after it. Both are held until the follower keeps up.
 *
 * <p>Confined to the appender's passes; any thread may ask for the error and the checkpoint.
 */
final class CatchUp implements AutoCloseable {

  /*
   * Implementation notes. The log is held in rounds. A round lasts until the follower has the
   * entries that the log held when the round began. Later entries belong to the next round; so when
   * a round was short, the follower is only that far behind, and the log's usual tail is enough for
   * it.
   *
   * Ratis makes a newcomer a voter when it is less than 1,000 entries behind and was offered a
   * checkpoint. Ratis is told of the offer when the first round is over: the others may need the
   * newcomer's vote from then on, and the newcomer gives none before it has the entries that were
   * committed when it asked to join.
   */

  private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

  /** A part without an answer for so long, from a follower that answers heartbeats, is lost. */
  private static final long LOST_MILLIS = 60_000;

  /** A follower that has not answered anything for so long is away. */
  private static final long AWAY_MILLIS = 120_000;

  private static final long PAUSE_MILLIS = 1_000; // after a copy that has failed
  private static final long SHORT_ROUND_MILLIS = 1_000;

  private final LogAppender appender;
  private final FollowerInfo follower;
  private final KvStateMachine machine;
  private final RaftConnections connections;

  private volatile @Nullable HeldCheckpoint held;
  private @Nullable CheckpointCopy copy;
  private long failedNanos;
  private boolean failed;
  private volatile @Nullable String problem;
  private long roundNanos;
  private long roundEnd;

  CatchUp(LogAppender appender, KvStateMachine machine, RaftConnections connections) {
    this.connections = connections;
    this.appender = appender;
    this.follower = appender.getFollower();
    this.machine = machine;
    beginRound();
  }

  /**
   * The last entry of the checkpoint that the follower was or is being sent; null when nothing is
   * held.
   */
  @Nullable TermIndex checkpoint() {
    HeldCheckpoint known = held;
    return known == null ? null : known.snapshot().getTermIndex();
  }

  /** Why the follower does not keep up; null while it does. */
  @Nullable String problem() {
    return problem;
  }

  /**
   * Takes note of how far the follower has come. To be called often.
   *
   * @param mayVote asked last, before Ratis is told that the follower has caught up
   * @return whether the follower has just installed the checkpoint
   */
  boolean poll(BooleanSupplier mayVote) {
    if (!follower.hasAttemptedToInstallSnapshot()
        && copy == null
        && follower.getMatchIndex() >= roundEnd
        && mayVote.getAsBoolean()) {
      follower.setAttemptedToInstallSnapshot();
    }
    if (held == null) {
      return false;
    }
    boolean isInstalled = false;
    if (copy != null) {
      isInstalled = pollCopy(copy, held);
    } else if (follower.getMatchIndex() >= roundEnd) {
      if (millisSince(roundNanos) < SHORT_ROUND_MILLIS) {
        LOG.info("{}: the follower has caught up", follower.getName());
        problem = null;
        close();
        return false;
      }
      beginRound();
    }
    if (follower.getLastRpcResponseTime().elapsedTimeMs() > AWAY_MILLIS) {
      LOG.info("{}: the follower became unreachable while it was catching up", follower.getName());
      close();
    }
    if (held != null) {
      held.reached(copy == null ? follower.getMatchIndex() : -1);
    }
    return isInstalled;
  }

  private boolean pollCopy(CheckpointCopy current, HeldCheckpoint sent) {
    long index = sent.snapshot().getIndex();
    if (!current.end().isDone()) {
      boolean answers = follower.getLastRpcResponseTime().elapsedTimeMs() < PAUSE_MILLIS;
      if (answers && current.waitingMillis() > LOST_MILLIS) {
        giveUp("a checkpoint chunk got no answer for " + current.waitingMillis() + " ms", null);
      }
      return false;
    }
    InstallSnapshotReplyProto answer;
    try {
      answer = Blocking.join(current.end());
    } catch (CompletionException e) {
      machine.checkpointer().doubt(); // a file may differ from its hash
      giveUp(String.valueOf(e.getCause()), e.getCause());
      return false;
    }
    switch (answer.getResult()) {
      case SUCCESS, ALREADY_INSTALLED -> {
        LOG.info(
            "{}: the follower installed the checkpoint at log index {}", follower.getName(), index);
        follower.setSnapshotIndex(index);
        current.close();
        copy = null;
        problem =
            "the follower has received its copy of the data and is catching up on later writes";
        beginRound();
        return true;
      }
      case NOT_LEADER -> {
        giveUp("the follower knows of a newer leader", null);
        var _ = appender.onFollowerTerm(answer.getTerm());
      }
      default -> giveUp("the follower answered " + answer.getResult(), null);
    }
    return false;
  }

  private void beginRound() {
    roundNanos = Ticker.SYSTEM.nanos();
    roundEnd = appender.getRaftLog().getNextIndex() - 1;
  }

  private void giveUp(String why, @Nullable Throwable cause) {
    LOG.warn("{}: the checkpoint transfer was aborted: {}", follower.getName(), why);
    LOG.debug("{}: checkpoint transfer aborted", follower.getName(), cause);
    problem = "copying the data to the follower was aborted: " + why + "; retrying";
    close();
    failed = true;
    failedNanos = Ticker.SYSTEM.nanos();
  }

  /** Sends the follower the newest checkpoint, unless that is under way or has just failed. */
  void sendCheckpoint() {
    if (copy != null || (failed && millisSince(failedNanos) < PAUSE_MILLIS)) {
      return;
    }
    close(); // the held log no longer reaches the follower
    HeldCheckpoint newest = machine.holdCheckpoint(follower.getName());
    if (newest == null) {
      return;
    }
    LOG.info(
        "{}: the follower is too far behind to catch up from the Raft log; sending the checkpoint"
            + " at log index {} instead",
        follower.getName(),
        newest.snapshot().getIndex());
    problem =
        "the follower is so far behind that the log does not reach it; sending it a copy"
            + " of the data";
    held = newest;
    copy =
        new CheckpointCopy(
            connections.forCopy(follower.getId().toString()),
            CheckpointCopy.verified(
                appender
                    .newInstallSnapshotRequests(UUID.randomUUID().toString(), newest.snapshot())
                    .iterator(),
                newest.sentFiles()));
    var _ = copy.end().whenComplete((answer, e) -> appender.notifyLogAppender());
  }

  private static long millisSince(long begin) {
    return TimeUnit.NANOSECONDS.toMillis(Ticker.SYSTEM.nanos() - begin);
  }

  /** Cancels a copy in progress, and releases all holds. */
  @Override
  public void close() {
    if (copy != null) {
      copy.close();
      copy = null;
    }
    if (held != null) {
      held.close();
      held = null;
    }
  }
}
