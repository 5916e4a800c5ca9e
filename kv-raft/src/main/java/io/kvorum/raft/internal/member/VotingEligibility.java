// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.member;

import io.kvorum.api.LogPosition;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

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

  /**
   * Replaced as a whole.
   *
   * @param lacks the index that the log of a newcomer must reach before it votes; NEVER if none is
   *     known
   * @param holdsAll whether it has been reached, or the replica is admitted
   * @param isOfPair whether it votes without that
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

  /* The peers that know of this start, and of no later one. */
  private final Set<String> answered = ConcurrentHashMap.newKeySet();
  private volatile BiConsumer<String, Stream<String>> greet = (peer, addresses) -> {};

  /* Members that it has heard of before its own log names them. */
  private volatile Set<String> leaders = Set.of();

  private volatile boolean standsBack;
  private volatile boolean outlivesRemoval;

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
    return now.votes() && term > now.floor;
  }

  /** Whether it may tell a replica that it would vote for it, in the term after this one. */
  public boolean mayEncourage(long term) {
    State now = state;
    return now.votes() && term >= now.floor;
  }

  /**
   * Whether it may stand for election.
   *
   * @param otherVoters as its log has them
   */
  boolean mayStand(Supplier<Set<String>> otherVoters) {
    State now = state;
    // The log of a replica that catches up may name the members of long ago, such as itself alone.
    return now.holdsAll || (now.isOfPair && otherVoters.get().equals(leaders));
  }

  /**
   * Whether this peer has said that it knows of no later start of this replica. Until then it gets
   * no vote, acknowledgement or term, because the directory may be an older copy. A peer that has
   * not said so is greeted now. Does not block.
   *
   * @param addresses of the peer, in case that the log does not name it
   */
  boolean isAnsweredBy(String peer, Supplier<Stream<String>> addresses) {
    if (hasAnswered(peer)) {
      return true;
    }
    greet.accept(peer, addresses.get());
    return false;
  }

  boolean hasAnswered(String peer) {
    return answered.contains(peer);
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

  /** Sets how a peer is greeted. */
  void greetBy(BiConsumer<String, Stream<String>> greeting) {
    greet = greeting;
  }

  /** Sets what runs after each step of the admission. */
  void onChange(Runnable action) {
    changed = action;
  }

  /** This peer has answered, and knows of nothing that was forgotten. */
  void answeredBy(String peer) {
    answered.add(peer);
  }

  /** The highest term that it may have promised something in, beside the one it is in. */
  public long floor() {
    return state.floor;
  }

  /** Its directory has turned out to be an older copy. */
  void ask() {
    set(ASKING);
    answered.clear();
  }

  /**
   * It has found out below which term it may have promised something.
   *
   * @param isOfPair whether the group has just one other member
   */
  void learn(long floor, boolean isOfPair) {
    set(new State(Step.LEARNING, floor, NEVER, false, isOfPair));
  }

  /** It is a newcomer, and votes once its log holds what a leader has committed without it. */
  void learnUpTo(LogPosition committed) {
    set(new State(Step.LEARNING, committed.term(), committed.index(), false, state.isOfPair));
  }

  /** Its log ends here. An entry of an earlier term may be one that was never committed. */
  synchronized void logEndsAt(LogPosition last) {
    State now = state;
    if (!now.holdsAll && last.term() >= now.floor && last.index() >= now.lacks) {
      state = new State(now.step, now.floor, now.lacks, true, now.isOfPair);
    }
  }

  /** Its directory holds all that it has promised, and says so durably. */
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
