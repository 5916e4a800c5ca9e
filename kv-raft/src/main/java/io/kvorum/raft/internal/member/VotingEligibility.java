// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What a replica may do in its group; the package tells the steps. It is asked for every message of
 * Raft, by any thread, and answers from memory.
 */
public final class VotingEligibility {

  private enum Step {
    /** Hears nobody, and promises nothing. */
    ASKING,
    /** Takes entries, and votes only where its vote cannot do harm. */
    LEARNING,
    ADMITTED
  }

  /* Replaced as a whole. */
  private record State(Step step, long floor, boolean votes) {}

  private volatile State state;

  /* Members that may know of promises which this replica has forgotten, and were not asked yet. */
  private final Set<String> unasked = ConcurrentHashMap.newKeySet();

  /* Members that it has heard of before its own log names them. */
  private volatile Set<String> leaders = Set.of();

  private volatile boolean standsBack;
  private volatile boolean outlivesRemoval;

  /** Begins with a replica that hears nobody. */
  public VotingEligibility() {
    this.state = new State(Step.ASKING, 0, false);
  }

  /** Whether it has all its rights. */
  public boolean isComplete() {
    return state.step == Step.ADMITTED;
  }

  /** Whether it gets what the group has committed, before it has all its rights. */
  public boolean isLearning() {
    return state.step == Step.LEARNING;
  }

  /** Whether it may answer anything for which its memory counts. */
  public boolean hears() {
    return state.step != Step.ASKING;
  }

  /** Whether it may take entries of the leader of this term. */
  public boolean mayFollow(long leaderTerm) {
    State now = state;
    return now.step != Step.ASKING && leaderTerm >= now.floor;
  }

  /** Whether it may vote in this term, for itself too. */
  public boolean mayVote(long term) {
    State now = state;
    return now.votes && term > now.floor;
  }

  /** Whether it may tell a replica that it would vote for it, in the term after this one. */
  public boolean mayEncourage(long term) {
    State now = state;
    return now.votes && term >= now.floor;
  }

  /**
   * Whether it may give this replica its vote, and ask for that one's: not before it has asked
   * whether its own directory is an older copy.
   */
  public boolean hasAsked(String peer) {
    return !unasked.contains(peer);
  }

  /** Keeps it from beginning an election, or lets it again. It votes all the same. */
  public void standBack(boolean back) {
    standsBack = back;
  }

  /** From now on Ratis does not close the replica when a leader says that it was removed. */
  public void outliveRemoval() {
    outlivesRemoval = true;
  }

  boolean outlivesRemoval() {
    return outlivesRemoval;
  }

  boolean standsBack() {
    return standsBack;
  }

  /** It takes these for members, whatever its own log says. */
  public void follows(Set<String> members) {
    leaders = Set.copyOf(members);
  }

  /** Whether it takes this replica for a member before its own log names it. */
  boolean follows(String replica) {
    return leaders.contains(replica);
  }

  /** It is to ask these first. */
  void asks(Set<String> peers) {
    unasked.addAll(peers);
  }

  /** This one has answered, and knows of nothing that was forgotten. */
  void hasAnswered(String peer) {
    unasked.remove(peer);
  }

  /** The highest term that it may have promised something in, beside the one it is in. */
  public long floor() {
    return state.floor;
  }

  /** It has found out below which term it may have promised something. */
  void learn(long floor, boolean votes) {
    state = new State(Step.LEARNING, floor, votes);
  }

  /** Its directory holds all that it has promised, and says so durably. */
  void admit(long votesAbove) {
    state = new State(Step.ADMITTED, votesAbove, true);
  }
}
