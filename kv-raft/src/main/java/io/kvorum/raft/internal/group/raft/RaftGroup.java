// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.api.LogPosition;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.wire.Reply;
import java.io.IOException;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * One replica's Raft: its role, its log and the members of its group. Committed entries go to the
 * replica's state machine. All methods may be called from any thread, and answer from memory unless
 * they say otherwise.
 */
public interface RaftGroup {

  /**
   * The members as the newest such entry of the log names them, each with the address at which it
   * is reached: after a host was replaced the log may still name the old address.
   *
   * @param index of that entry; negative while only the settings name members
   * @param leaving during a change, the voters before it; otherwise empty
   * @param leavingLearners likewise
   */
  record Configuration(
      long index,
      SortedMap<String, String> voters,
      SortedMap<String, String> learners,
      SortedMap<String, String> leaving,
      SortedMap<String, String> leavingLearners) {}

  /**
   * A follower as its leader sees it.
   *
   * @param matchIndex the last entry that the follower is known to have
   * @param silentMillis for how long the follower has not answered
   * @param problem why the follower does not keep up; null while it does
   */
  record Progress(long matchIndex, long silentMillis, @Nullable String problem) {}

  /** The state machine has refused a command before it reached the log; the cause says why. */
  final class CommandRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    public CommandRefusedException(Throwable cause) {
      super(cause);
    }
  }

  /** A change of the members has failed, and can only succeed under another leader. */
  final class NeedsNewLeaderException extends IOException {
    private static final long serialVersionUID = 1L;

    public NeedsNewLeaderException(Throwable cause) {
      super(cause.getMessage(), cause);
    }
  }

  /** Why a second change of the members is refused. */
  String CHANGE_UNDER_WAY = "another membership change is under way";

  // ---- role ----------------------------------------------------------------------------------

  /** This replica. */
  String self();

  /** The id of the group. */
  UUID group();

  /** The term, which may not be durable yet. */
  long term();

  /**
   * The leader this replica knows of. A replica that cannot stand for election forgets a silent
   * leader, too.
   */
  Optional<String> leader();

  /** Whether this replica has been elected, ready or not. */
  boolean isElected();

  /** Whether this replica leads and has committed an entry of its own term. */
  boolean isReadyLeader();

  /** How long a replica waits for its leader at the least, in milliseconds. */
  int electionMinMillis();

  /** How long a replica waits for its leader at the most, in milliseconds. */
  int electionMaxMillis();

  /** Term, vote and election timer. The timer is held until it is released there. */
  RaftVoter voter();

  /**
   * Has this replica, the leader, hand leadership over. It takes no command meanwhile. The future
   * fails with UnavailableException if leadership has not moved in time.
   */
  CompletableFuture<Void> transferLeadership(String peer, long timeoutMillis);

  /** Begins to open the connections that this replica would need as a leader. */
  default void connectToFollowers() {}

  /** Whether the replica still runs. */
  boolean isAlive();

  /** Whether the replica is closed, and nothing of its Raft runs any more. */
  boolean hasStopped();

  // ---- log -----------------------------------------------------------------------------------

  /**
   * Proposes a command to this replica as the leader. Throws no exception. The future completes
   * when the command is applied here, on a thread that must not be held up. It fails when Raft lets
   * go of the command; the gate then tells whether the command went into the log. A leader that
   * takes no more commands fails it with OverloadedException, and the state machine with {@link
   * CommandRefusedException}.
   */
  CompletableFuture<Reply> propose(ProposalGate command);

  /** Index of the first entry the log holds. */
  long firstIndex();

  /** Index of the last entry the log holds. */
  long lastIndex();

  /** Index of the last entry that is on this replica's disk. */
  long fsyncedIndex();

  /** Index of the last entry that this replica knows to be committed. */
  long commitIndex();

  /**
   * Has the next entry begin a new file, because the log is cut by whole files.
   *
   * @return the last index before that entry
   */
  default long endLogFile() {
    return lastIndex();
  }

  /** Whether the log holds the entry at this position. */
  boolean holds(LogPosition position);

  /** An entry of the log; null if the log does not hold it. May read the disk. */
  LogReplay.@Nullable Entry entry(long index) throws IOException;

  /** Sets the limit of this replica's commits as a leader; once, before it can be elected. */
  void limitCommits(CommitLimit limit);

  /** The limit has risen without an answer of a follower. */
  void commitLimitRose();

  /** Tells this replica that an entry which its log holds is committed. */
  void commit(long index);

  /**
   * The commit index of each member, as far as this replica has heard; it lags by a heartbeat or
   * so.
   */
  SortedMap<String, Long> commits();

  /**
   * Has this replica, the leader, send a follower the commit index now instead of with the next
   * heartbeat. Does nothing if it does not lead, or the follower has said that it knows.
   */
  void tellCommitIndex(String follower);

  /** As {@link #tellCommitIndex}, as soon as the next entries that the follower gets commit. */
  void tellNextCommit(String follower);

  /** The highest index that this replica knows to be committed, here or elsewhere. */
  default long highestCommit() {
    return Collections.max(commits().values());
  }

  /** How many entries of this replica's log a peer is not known to have committed. */
  default long entriesBehind(String peer) {
    return lastIndex() - commits().getOrDefault(peer, 0L);
  }

  // ---- members -------------------------------------------------------------------------------

  /** The members with their addresses, in maps that belong to the caller. */
  Configuration configuration();

  /** The current voters. Cheap enough for each read. */
  Voters voters();

  /** Whether the log names this replica as a member without a vote. */
  default boolean isLearner() {
    return configuration().learners().containsKey(self());
  }

  /** The current voters, without this replica. */
  default Set<String> others() {
    Set<String> others = new HashSet<>(voters().current());
    others.remove(self());
    return others;
  }

  /**
   * Has this replica, the leader, change the members. The future completes when the change is
   * committed; a new voter has caught up then, and a new learner gets its data afterwards. It fails
   * if the members are not those of {@code from} any more, and with UnavailableException during
   * another change.
   */
  CompletableFuture<Void> change(
      Configuration from, SortedMap<String, String> voters, SortedMap<String, String> learners);

  /**
   * Ends the wait of a {@link #change} for a silent new voter: the change fails soon, with {@link
   * NeedsNewLeaderException}. Has no effect on a member.
   */
  void abandon(String newcomer);

  /** A replica to which this replica sends the log; empty unless this replica leads. */
  Optional<Progress> progress(String follower);

  /**
   * Whether a long append of this node may still be on a slow link. The appends of all its groups
   * count, because they share the links.
   */
  boolean isSending();

  /** The voters that this replica, the leader, has not heard from for the given time. */
  Set<String> silentSince(long millis);

  /**
   * The new members that must not vote yet, regardless of their logs, each with the reason. The
   * caller changes this map, and a change of the members waits for it.
   */
  ConcurrentMap<String, String> heldBack();

  /** Replaces Raft's own connections to a peer that was away, without waiting for a backoff. */
  void redial(String peer);

  /** A peer has started. If this replica leads, it sends to the peer without a backoff. */
  default void greetedBy(String peer) {}
}
