// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides what a replica that may not vote yet does after each round of greetings. It sends
 * nothing, stores nothing and never waits: {@link EligibilityCheck} takes the steps. One thread,
 * except for {@link #objection}.
 */
final class AdmissionPlan {

  /** The next step of a replica whose directory remembers no promises. */
  enum Step {
    /** Greet the members again. */
    WAIT,
    /** Vote at once: the group began with this directory, which has promised nothing since. */
    VOTE,
    /** Begin a new group with the other new members. */
    FOUND,
    /** Find out who the members are now, and greet again. */
    ASK_FOR_MEMBERS,
    /** Catch up, if the admitted members agree on the group and give a {@link Answers#floor}. */
    FIND_FLOOR
  }

  /* A replica that starts this much later than a majority is no part of the first start, see the
   * package. */
  private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final long LOG_AFTER_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final boolean joins;
  private final EligibilityCheck.FoundingRule rule;
  private final BooleanSupplier isAfterRemoval;
  private final long timeoutNanos;
  private final LongSupplier nanos;

  private boolean hasLogged;
  private volatile Optional<String> objection = Optional.empty();
  private long majoritySince; // of a first start; 0: there was none yet

  /**
   * @param joins whether the replica was started to join a group, and so never founds one
   * @param isAfterRemoval whether the node has deleted its earlier data of the group
   * @param timeout the longest time that an election may take
   */
  AdmissionPlan(
      boolean joins,
      EligibilityCheck.FoundingRule rule,
      BooleanSupplier isAfterRemoval,
      Duration timeout,
      LongSupplier nanos) {
    this.joins = joins;
    this.rule = rule;
    this.isAfterRemoval = isAfterRemoval;
    this.timeoutNanos = timeout.toNanos();
    this.nanos = nanos;
  }

  /**
   * Whether a replica that remembers its promises stops waiting for a silent member. An unreachable
   * member gets a shorter timeout than a slow member: the vote of this replica may be needed.
   */
  boolean goesOnWithoutAnswer(long waitedNanos, boolean isSlow) {
    return waitedNanos >= (isSlow ? timeoutNanos : timeoutNanos / 4);
  }

  /**
   * The step that follows from the answers of a round.
   *
   * @param haveGreeted whether each member that has answered has also greeted as a newcomer
   * @param askedAfterNanos how long the replica had waited when the round began
   */
  Step next(Answers answers, boolean haveGreeted, long askedAfterNanos) {
    boolean isFirstStart = !joins && answers.showAFirstStart();
    Optional<String> found =
        rule.objection(isFirstStart && answers.areAll()).filter(any -> isFirstStart);
    hasLogged &= found.isEmpty() || found.equals(objection);
    objection = found;
    if (answers.standings().stream().anyMatch(HandshakeState::beganWithAsker)) {
      return Step.VOTE;
    } else if (answers.showAFirstStart()) {
      // For a replica that joins, the members that remember are away.
      return !joins && found.isEmpty() && mayFound(answers, haveGreeted) ? Step.FOUND : Step.WAIT;
    } else if (joins && answers.standings().isEmpty()) {
      // Another replica may have joined a group of one meanwhile, and would take this replica for a
      // stranger.
      return Step.ASK_FOR_MEMBERS;
    }
    // A vote that its lost directory has given is counted for one election timeout at most.
    return askedAfterNanos >= timeoutNanos ? Step.FIND_FLOOR : Step.WAIT;
  }

  private boolean mayFound(Answers answers, boolean haveGreeted) {
    if (majoritySince == 0) {
      majoritySince = nanos.getAsLong();
    }
    boolean late =
        nanos.getAsLong() - majoritySince >= LATE_NANOS
            && answers.areOfAFirstGroup(isAfterRemoval.getAsBoolean());
    // The other members must be able to rely on this replica, too, once it has gone ahead.
    return (answers.areAll() || late) && haveGreeted;
  }

  /** Why the members could not begin a new group in the last round. */
  Optional<String> objection() {
    return objection;
  }

  /** Whether to warn of the wait now. True once, and once more for each new objection. */
  boolean takeWarning(long beginNanos) {
    boolean isDue = !hasLogged && nanos.getAsLong() - beginNanos >= LOG_AFTER_NANOS;
    hasLogged |= isDue;
    return isDue;
  }
}
