// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.group.raft.RaftVoter.VoteRequest;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides the answer to a candidate. The members do not matter for a vote (Ongaro's thesis, 4.1),
 * as in the model in Members.tla.
 */
public final class VoteRule {

  /** The replica that is asked. Its role, term and vote must not change during a decision. */
  public interface Voter {

    long term();

    /** Its vote in that term. */
    @Nullable String votedFor();

    /** The leader of that term, however long it has been silent. */
    @Nullable String knownLeader();

    boolean leads();

    /** Whether a majority still answers this leader. */
    boolean keepsLeadership();

    /** For how long this follower has not heard of its leader. */
    long silentMillis();

    int electionMinMillis();

    LogPosition lastEntry();

    Set<String> otherVoters();
  }

  /** What the voter does. A new term or vote must be durable before the answer. */
  public enum Decision {
    /** Says no, and changes nothing. */
    REFUSE,
    /** Says yes to a pre-vote, and changes nothing, not even the timer. */
    ENCOURAGE,
    /** Becomes a follower in the candidate's term, and says no. */
    ENTER_TERM,
    /** Becomes a follower in the candidate's term, and gives it the vote. */
    VOTE;

    public boolean grants() {
      return this == ENCOURAGE || this == VOTE;
    }

    public boolean entersTerm() {
      return this == ENTER_TERM || this == VOTE;
    }
  }

  private VoteRule() {}

  public static Decision decide(VoteRequest request, Voter voter) {
    String candidate = request.candidate();
    boolean hasAll = isUpToDate(request.lastEntry(), voter.lastEntry());
    if (request.isPreVote()) {
      return hasAll && !hasLeaderBesides(candidate, voter) ? Decision.ENCOURAGE : Decision.REFUSE;
    } else if (!isOpen(request.term(), candidate, voter)) {
      return Decision.REFUSE;
    } else if (hasAll) {
      return Decision.VOTE;
    }
    // A replica that was removed must not depose the leader.
    return voter.otherVoters().contains(candidate) ? Decision.ENTER_TERM : Decision.REFUSE;
  }

  /**
   * Whether a log is at least as new as another, by their last entries. The terms decide first,
   * unlike in the order of positions within one log.
   */
  public static boolean isUpToDate(LogPosition last, LogPosition other) {
    return last.term() > other.term()
        || (last.term() == other.term() && last.index() >= other.index());
  }

  /** For how long a follower still waits for its leader before it takes part in an election. */
  public static long waitsMillis(int electionMinMillis, long silentMillis) {
    return Math.max(0, electionMinMillis - 1 - silentMillis); // 1 was rounded away
  }

  /* Whether the voter still has a vote to give to this candidate in this term. */
  private static boolean isOpen(long term, String candidate, Voter voter) {
    String votedFor = voter.votedFor();
    return term > voter.term()
        || (term == voter.term()
            && voter.knownLeader() == null
            && (votedFor == null || votedFor.equals(candidate)));
  }

  private static boolean hasLeaderBesides(String candidate, Voter voter) {
    if (voter.leads()) {
      return voter.keepsLeadership();
    }
    String leader = voter.knownLeader();
    return leader != null
        && !leader.equals(candidate)
        && voter.silentMillis() < voter.electionMinMillis();
  }
}
