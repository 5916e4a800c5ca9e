// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.group.raft.RaftVoter.Vote;
import io.kvorum.raft.internal.group.raft.RaftVoter.VoteRequest;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Every vote, candidacy and new term of one replica passes here. Thread-safe.
 *
 * <ol>
 *   <li><b>V1.</b> A term or vote is durable before a message reveals it.
 *   <li><b>V2.</b> While a promise to a leader lasts, the replica gives no vote and asks for none,
 *       unless that leader has stepped down or a later leader is known. Lease reads rest on this. A
 *       start counts as a promise of the longest kind, because the promises before it are
 *       forgotten.
 *   <li><b>V3.</b> A replica that {@link VotingEligibility} allows to vote answers every candidate,
 *       regardless of the members in its own log. It stands for election as soon as its log makes
 *       it a voter.
 *   <li><b>V4.</b> Any other replica stays a follower. Its election timer is held.
 *   <li><b>V5.</b> A replica promises nothing to a peer that has not answered its greeting.
 * </ol>
 */
public final class VoteGate {

  /** Sends a request for a vote to the peer that it names. */
  public interface Line {
    Vote send(VoteRequest request) throws IOException;
  }

  /*
   * A leader has told this replica to stand in this term, without a pre-vote. The order may have
   * been late, and the leader may hold a new lease by now. So only the leader's answer in the new
   * term ends the promises, those of this replica and those of the other voters.
   */
  private static final class HandOver {
    final String leader;
    final long term;
    final long beganNanos;
    final CountDownLatch answered = new CountDownLatch(1);
    volatile boolean hasSteppedDown;

    HandOver(String leader, long term, long beganNanos) {
      this.beganNanos = beganNanos;
      this.leader = leader;
      this.term = term;
    }

    boolean awaitStepDown(long nanos) throws InterruptedException {
      return answered.await(nanos, TimeUnit.NANOSECONDS) && hasSteppedDown;
    }
  }

  private final RaftVoter voter;
  private final VotingEligibility eligibility;
  private final Scheduler scheduler;
  private final long longestPromiseNanos;
  private final Object timer = new Object();

  private volatile boolean wasToldRemoved;
  private volatile boolean hasJustStarted;
  private volatile @Nullable HandOver handOver;

  // Guarded by this. The network's threads take that lock, so nothing blocks under it.
  private long promisedUntilNanos;
  private volatile long promisedTerm; // the leader of this term has the promise
  private int votesUnderWay;

  /**
   * Takes over a replica that has started and has heard no message yet.
   *
   * @param longestPromise the shortest election timeout
   */
  public VoteGate(
      RaftVoter voter,
      VotingEligibility eligibility,
      Scheduler scheduler,
      Duration longestPromise) {
    this.voter = voter;
    this.eligibility = eligibility;
    this.scheduler = scheduler;
    this.longestPromiseNanos = longestPromise.toNanos();

    this.hasJustStarted = voter.durableTerm() > 0 && !voter.otherVoters().isEmpty();
    this.promisedTerm = voter.durableTerm();
    this.promisedUntilNanos = now() + (hasJustStarted ? longestPromiseNanos : 0);
    eligibility.onChange(this::updateTimer);
    updateTimer();
    if (hasJustStarted) {
      scheduler.later(
          longestPromiseNanos,
          () -> {
            hasJustStarted = false;
            updateTimer();
          });
    }
  }

  /** How far this replica may take part. */
  public VotingEligibility eligibility() {
    return eligibility;
  }

  /** The newest term that this replica may reveal. */
  public long term() {
    return voter.durableTerm();
  }

  /**
   * Promises a leader to support no other leader, and returns for how many milliseconds. That is 0
   * for a leader that this replica does not follow. Does not block.
   */
  public synchronized long promiseTo(String leader) {
    long millis = votesUnderWay > 0 ? 0 : voter.waitsMillisFor(leader);
    long until = now() + TimeUnit.MILLISECONDS.toNanos(millis);
    if (until - promisedUntilNanos > 0) {
      promisedUntilNanos = until;
    }
    return millis;
  }

  // ---- as a follower -------------------------------------------------------------------------

  /**
   * Whether a message of a leader may reach Raft. If so, the leader's term is durable on return.
   *
   * @param addresses where the message says that the leader is
   */
  public boolean follows(String leader, long term, Supplier<Stream<String>> addresses)
      throws IOException {
    if (!eligibility.mayFollow(term) || !eligibility.isAnsweredBy(leader, addresses)) {
      return false;
    }
    voter.enterTerm(term);
    noteLeaderOf(term);
    return true;
  }

  /* A later leader was elected only after the lease of the earlier leader had ended. */
  private void noteLeaderOf(long term) {
    if (term > promisedTerm) {
      synchronized (this) {
        if (term > promisedTerm) {
          promisedUntilNanos = now();
          promisedTerm = term;
        }
      }
    }
  }

  /** Holds or releases the election timer. To be called when the log has changed. */
  public void updateTimer() {
    synchronized (timer) {
      voter.holdElectionTimer(!mayStand() || hasJustStarted);
    }
  }

  private boolean mayStand() {
    if (eligibility.isLearning()) {
      eligibility.logEndsAt(voter.lastEntry());
    }
    return voter.isVoter() && eligibility.mayStand(voter::otherVoters);
  }

  // ---- as a voter ----------------------------------------------------------------------------

  /** Answers a candidate; null if this replica may not answer it yet. */
  public @Nullable Vote answer(VoteRequest request) throws IOException {

    if (!takesPartIn(request)
        || !eligibility.isAnsweredBy(
            request.candidate(), () -> Stream.ofNullable(request.address()))) {
      return null;
    }
    synchronized (this) {
      if (promisedNanos() > 0 && !request.leaderSteppedDown()) {
        return voter.refuse(request);
      }
      votesUnderWay++;
    }
    try {
      return voter.vote(request);
    } finally {
      synchronized (this) {
        votesUnderWay--;
      }
    }
  }

  /** Refuses a vote to a replica that is no member. The leader adds that it was removed. */
  public Vote refuse(VoteRequest request) {
    return voter.refuse(request);
  }

  private boolean takesPartIn(VoteRequest request) {
    long term = request.term();
    return request.isPreVote() ? eligibility.mayEncourage(term) : eligibility.mayVote(term);
  }

  // ---- as a candidate ------------------------------------------------------------------------

  /** Whether this replica takes leadership over from the leader of this term. */
  public boolean takesOver(String leader, long term) {
    if (!mayStand()) {
      return false;
    }
    handOver = new HandOver(leader, term + 1, now());
    return true;
  }

  /**
   * Whether a message of this term was overtaken by the hand-over that its sender has just begun.
   * The sender hears of the new term by the request for its vote, so the message needs no answer.
   */
  public boolean isOvertaken(long term) {
    HandOver given = handOver;
    return given != null
        && term == given.term - 1
        && now() - given.beganNanos < longestPromiseNanos
        && voter.durableTerm() >= given.term;
  }

  /**
   * Asks a peer for its vote.
   *
   * @throws IOException if this replica may not; Raft counts that as a peer without an answer
   */
  public Vote ask(VoteRequest request, Line line) throws IOException {
    Vote vote = send(request, line);
    if (vote.isRemoved()) {
      wasToldRemoved = true;
    }
    return vote;
  }

  /** Whether a leader has answered that this replica is no member any more. */
  public boolean wasToldRemoved() {
    return wasToldRemoved;
  }

  private Vote send(VoteRequest request, Line line) throws IOException {
    String peer = request.voter();
    if (!takesPartIn(request)) {
      throw new IOException(
          "this replica cannot start an election because it is not allowed to vote yet");
    } else if (request.isPreVote() && eligibility.standsBack()) {
      throw new IOException(
          "this replica is postponing its election because it is unfit to lead and another replica"
              + " may be healthier");
    } else if (!eligibility.isAnsweredBy(peer, Stream::empty)) {
      throw new IOException(
          "replica " + peer + " has not yet completed the handshake with this replica");
    }
    voter.syncTermAndVote();
    if (request.isPreVote()) {
      return line.send(request);
    }
    HandOver given = handOver;
    try {
      if (given != null && given.term == request.term()) {
        if (peer.equals(given.leader)) {
          return askLeader(given, request, line);
        } else if (given.awaitStepDown(longestPromiseNanos / 2)) {
          return line.send(request.afterStepDown());
        }
      }
      while (promisedNanos() > 0) { // its own vote is a part of the majority
        scheduler.park(promisedNanos());
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "the vote request was cancelled because the election is over");
    }
    return line.send(request);
  }

  private static Vote askLeader(HandOver given, VoteRequest request, Line line) throws IOException {
    try {
      Vote reply = line.send(request);
      given.hasSteppedDown = reply.term() >= given.term;
      return reply;
    } finally {
      given.answered.countDown();
    }
  }

  /** To be called before this replica sends a message as the leader. */
  public void lead() throws IOException {
    voter.syncTermAndVote(); // a lone voter has asked no peer
    noteLeaderOf(voter.durableTerm());
  }

  private synchronized long promisedNanos() {
    return Math.max(0, promisedUntilNanos - now());
  }

  private long now() {
    return scheduler.nanos();
  }
}
