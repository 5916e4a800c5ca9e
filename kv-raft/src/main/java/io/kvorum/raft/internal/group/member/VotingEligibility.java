// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.api.LogPosition;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a replica may do in its group; the package describes the steps. Any thread consults this
 * class for every Raft message, and the class answers from memory.
 */
public final class VotingEligibility {

  private enum Step {
    /** Accepts no messages, and promises nothing. */
    ASKING,
    /** Takes entries, and votes only where its vote cannot do harm. */
    LEARNING,
    ADMITTED
  }

  /**
   * Replaced as a whole.
   *
   * @param lacks the index that the log of a newcomer must reach before it votes; NEVER if none is
   *     known
   * @param holdsAll whether that index has been reached, or the replica is admitted
   * @param isOfPair whether the replica votes without having reached it
   */
  private record State(Step step, long floor, long lacks, boolean holdsAll, boolean isOfPair) {
    boolean votes() {
      return holdsAll || isOfPair;
    }
  }

  private static final long NEVER = Long.MAX_VALUE;
  private static final State ASKING = new State(Step.ASKING, 0, NEVER, false, false);

  private volatile State state = ASKING; // written under this
  private volatile Runnable changed = () -> {};

  /* The peers that know of this start, and of no later start. */
  private final Set<String> answered = ConcurrentHashMap.newKeySet();
  private volatile BiConsumer<String, Stream<String>> greet = (peer, addresses) -> {};

  /* Members that the replica has heard of before its own log names them. */
  private volatile Set<String> leaders = Set.of();

  private volatile boolean standsBack;
  private volatile boolean outlivesRemoval;

  /** Whether the replica is admitted, with all its rights. */
  public boolean isComplete() {
    return state.step == Step.ADMITTED;
  }

  /** Whether the replica receives committed entries, but is not admitted yet. */
  public boolean isLearning() {
    return state.step == Step.LEARNING;
  }

  /** Whether the replica may answer requests that depend on its earlier promises. */
  public boolean hears() {
    return state.step != Step.ASKING;
  }

  /** Whether the replica may take entries of the leader of this term. */
  public boolean mayFollow(long leaderTerm) {
    State now = state;
    return now.step != Step.ASKING && leaderTerm >= now.floor;
  }

  /** Whether the replica may vote in this term, for itself too. */
  public boolean mayVote(long term) {
    State now = state;
    return now.votes() && term > now.floor;
  }

  /** Whether the replica may grant a pre-vote for the term after this one. */
  public boolean mayEncourage(long term) {
    State now = state;
    return now.votes() && term >= now.floor;
  }

  /**
   * Whether the replica may stand for election.
   *
   * @param otherVoters as its log has them
   */
  boolean mayStand(Supplier<Set<String>> otherVoters) {
    State now = state;
    // The log of a replica that catches up may name the members of long ago, such as itself alone.
    return now.holdsAll || (now.isOfPair && otherVoters.get().equals(leaders));
  }

  /**
   * Whether this peer has said that it knows of no later start of this replica. Until then the peer
   * gets no vote, acknowledgement or term, because the directory may be an older copy. A peer that
   * has not said so is greeted now. Does not block.
   *
   * @param addresses of the peer, in case the log does not name it
   */
  boolean isAnsweredBy(String peer, Supplier<Stream<String>> addresses) {
    if (hasAnswered(peer)) {
      return true;
    }
    greet.accept(peer, addresses.get());
    return false;
  }

  /** Greets a member, unless it has answered since this start. Does not block. */
  public void introduceTo(String member) {
    boolean _ = isAnsweredBy(member, Stream::empty);
  }

  /** As {@link #isAnsweredBy}, without a greeting. */
  public boolean hasAnswered(String peer) {
    return answered.contains(peer);
  }

  /**
   * Keeps the replica from beginning an election, or allows elections again. The replica still
   * votes.
   */
  public void standBack(boolean back) {
    standsBack = back;
  }

  /** From now on Ratis does not close the replica when a leader says that it was removed. */
  public void outliveRemoval() {
    outlivesRemoval = true;
  }

  /**
   * Whether the replica stays open when a leader says that it was removed. One that is not admitted
   * may stand for election because of a change of the members that was never committed.
   */
  public boolean outlivesRemoval() {
    return outlivesRemoval || !isComplete();
  }

  boolean standsBack() {
    return standsBack;
  }

  /** Treats these replicas as members, regardless of the local log. */
  public void follows(Set<String> members) {
    leaders = Set.copyOf(members);
  }

  /** Whether the given replica counts as a member before the local log names it. */
  boolean follows(String replica) {
    return leaders.contains(replica);
  }

  /** Sets how a peer is greeted. */
  void greetBy(BiConsumer<String, Stream<String>> greeting) {
    greet = greeting;
  }

  /** Sets the action that runs after each step of the admission. */
  void onChange(Runnable action) {
    changed = action;
  }

  /** This peer has answered, and knows of nothing that was forgotten. */
  void answeredBy(String peer) {
    answered.add(peer);
  }

  /**
   * The highest term in which the replica may have promised something, besides its current term.
   */
  public long floor() {
    return state.floor;
  }

  /** Returns to asking, because the directory has turned out to be an older copy. */
  void ask() {
    set(ASKING);
    answered.clear();
  }

  /**
   * Starts learning: the replica has found the bound on the terms in which it may have promised
   * something.
   *
   * @param isOfPair whether the group has just one other member
   */
  void learn(long floor, boolean isOfPair) {
    set(new State(Step.LEARNING, floor, NEVER, false, isOfPair));
  }

  /**
   * Starts learning as a newcomer, which votes once its log holds the entries that a leader has
   * committed without it.
   */
  void learnUpTo(LogPosition committed) {
    set(new State(Step.LEARNING, committed.term(), committed.index(), false, state.isOfPair));
  }

  /**
   * Reports the end of the replica's log. An entry of an earlier term may never have been
   * committed.
   */
  synchronized void logEndsAt(LogPosition last) {
    State now = state;
    if (!now.holdsAll && last.term() >= now.floor && last.index() >= now.lacks) {
      state = new State(now.step, now.floor, now.lacks, true, now.isOfPair);
    }
  }

  /** Admits the replica: its directory holds all its promises, and records that durably. */
  void admit(long votesAbove) {
    set(new State(Step.ADMITTED, votesAbove, NEVER, true, false));
  }

  private void set(State next) {
    synchronized (this) {
      state = next;
    }
    changed.run();
  }
}
