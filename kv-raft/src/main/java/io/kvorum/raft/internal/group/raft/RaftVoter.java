// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.LogPosition;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The election state of one Raft replica: term, vote and election timer. It follows Raft's rules
 * alone; {@code VoteGate} adds Kvorum's. Any thread.
 */
public interface RaftVoter {

  /**
   * A request for a vote or a pre-vote.
   *
   * @param lastEntry of the candidate's log
   * @param address of the candidate; null if it does not know its own
   * @param leaderSteppedDown whether the last leader has stepped down for the candidate, which ends
   *     all promises
   */
  record VoteRequest(
      String candidate,
      String voter,
      long term,
      boolean isPreVote,
      LogPosition lastEntry,
      @Nullable String address,
      boolean leaderSteppedDown) {

    /** The same request of a candidate that has seen the last leader step down. */
    public VoteRequest afterStepDown() {
      return new VoteRequest(candidate, voter, term, isPreVote, lastEntry, address, true);
    }
  }

  /**
   * The answer to a candidate.
   *
   * @param voter the replica that has answered; another one than was asked if an address has
   *     changed hands
   * @param term of the voter
   * @param isRemoved whether the voter leads, and knows that the candidate was removed
   */
  record Vote(String voter, boolean isGranted, long term, boolean isRemoved) {}

  /** The newest term that survives a loss of power. Does not block. */
  long durableTerm();

  /** The last entry of the log, or of the checkpoint if the log is empty. */
  LogPosition lastEntry();

  /** Whether the newest configuration in the log gives this replica a vote. */
  boolean isVoter();

  /**
   * The other voters of that configuration, and during a change those of the previous
   * configuration.
   */
  Set<String> otherVoters();

  /**
   * The time for which this replica still waits for this leader before it would take part in an
   * election, in milliseconds; 0 if it follows another leader or none. Does not block.
   */
  long waitsMillisFor(String leader);

  /**
   * Keeps the replica from becoming a candidate, or allows it again. The replica goes on answering.
   */
  void holdElectionTimer(boolean hold);

  /** Makes the present term and vote durable, with the directory entry of their file. */
  void syncTermAndVote() throws IOException;

  /** Becomes a follower in this term if the term is later. The term is durable on return. */
  void enterTerm(long term) throws IOException;

  /** Answers a request for a vote or pre-vote. Term and vote are durable on return. */
  Vote vote(VoteRequest request) throws IOException;

  /** Refuses a request for a vote or pre-vote. Changes nothing, and does not block. */
  Vote refuse(VoteRequest request);
}
