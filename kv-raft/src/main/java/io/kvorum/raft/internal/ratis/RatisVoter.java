// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.LogPosition;
import io.kvorum.fsm.checkpoint.DiskFailure;
import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.group.raft.RaftVoter.Vote;
import io.kvorum.raft.internal.group.raft.RaftVoter.VoteRequest;
import io.kvorum.raft.internal.group.rules.VoteRule;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows {@link VoteRule} on the state of a Ratis server. Thread-safe. */
final class RatisVoter implements RaftVoter, VoteRule.Voter {
  /*
   * Implementation notes. Ratis's own answer to a candidate departs from Raft in ways that leave a
   * running majority without a leader. It refuses a candidate that its log does not name yet. It
   * refuses all candidates if it has started as a listener, or in the middle of a change of the
   * members that concerns it. So VoteRule answers in its place.
   *
   * A pre-vote changes nothing here, not even the timer. So the timer tells how long the leader has
   * been silent, and a promise can rest on it.
   */

  private static final Logger LOG = LoggerFactory.getLogger(RatisVoter.class);

  private final RatisGroup server;
  private final RaftServer.Division division;
  private final RatisElection election;
  private final Path directory;
  private final Consumer<Throwable> failed;
  private final Object syncing = new Object();

  private volatile RaftStorageMetadata durable;

  /**
   * Makes a server that has just started a follower whose election timer is held.
   *
   * @param failed told when the term cannot be stored
   */
  RatisVoter(RatisGroup server, Consumer<Throwable> failed) throws IOException {
    this.server = server;
    this.division = server.division();
    this.election = server.election();
    this.directory = division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    this.failed = failed;
    synchronized (division) {
      election.startAsFollower();
      election.holdTimer(true);
      this.durable = stored();
      DurableFiles.sync(directory); // a killed process may have left the name in the page cache
    }
  }

  @Override
  public long durableTerm() {
    return durable.getTerm();
  }

  @Override
  public LogPosition lastEntry() {
    TermIndex last = election.lastEntry();
    return last == null ? LogPosition.NONE : new LogPosition(last.getTerm(), last.getIndex());
  }

  @Override
  public boolean isVoter() {
    return server.voters().current().contains(server.self());
  }

  @Override
  public Set<String> otherVoters() {
    return server.voters().besides(server.self());
  }

  @Override
  public long waitsMillisFor(String leader) {
    // Read the timer first: only the leader that is known afterwards can have set it.
    long silentMillis = election.silentMillis();
    return division.getInfo().isFollower() && server.leader().filter(leader::equals).isPresent()
        ? VoteRule.waitsMillis(electionMinMillis(), silentMillis)
        : 0;
  }

  @Override
  public void holdElectionTimer(boolean hold) {
    election.holdTimer(hold);
  }

  /* Ratis fsyncs the file and renames it, and then holds the written values in memory. */
  @Override
  public void syncTermAndVote() throws IOException {
    if (stored().equals(durable)) {
      return;
    }
    synchronized (syncing) {
      RaftStorageMetadata stored = stored();
      if (!stored.equals(durable)) {
        store(() -> DurableFiles.sync(directory));
        durable = stored;
      }
    }
  }

  private RaftStorageMetadata stored() throws IOException {
    return division.getRaftLog().loadMetadata();
  }

  @Override
  public void enterTerm(long term) throws IOException {
    if (term <= durableTerm() && server.term() == durableTerm()) {
      return;
    }
    var _ =
        election.inOneStep(() -> {
          checkAlive();
          if (term > server.term()) {
            election.follow(term, "leader of a later term");
          }
          // Also a term that Ratis has entered by itself, and has failed to write.
          if (stored().getTerm() < server.term()) {
            store(election::writeTermAndVote);
          }
          syncTermAndVote();
          return true;
        });
  }

  @Override
  public Vote vote(VoteRequest request) throws IOException {
    Vote reply = election.inOneStep(() -> reply(request, decide(request)));
    LOG.debug(
        "{}: {} of term {} for {}: {}",
        division.getMemberId(),
        request.isPreVote() ? "pre-vote" : "vote",
        request.term(),
        request.candidate(),
        reply.isGranted() ? "granted" : "refused");
    return reply;
  }

  private boolean decide(VoteRequest request) throws IOException {
    checkAlive();
    VoteRule.Decision decision = VoteRule.decide(request, this);
    if (decision.entersTerm()) {
      RaftPeerId candidate = RaftPeerId.valueOf(request.candidate());
      election.follow(request.term(), "candidate " + candidate);
      if (decision.grants()) {
        election.grantVote(candidate);
      }
      election.restartTimer(); // last: the former leader is forgotten, and gets no promise by it
      store(election::writeTermAndVote);
    }
    syncTermAndVote();
    return decision.grants();
  }

  @Override
  public long term() {
    return server.term();
  }

  @Override
  public @Nullable String votedFor() {
    return nameOf(election.votedFor());
  }

  @Override
  public @Nullable String knownLeader() {
    return nameOf(division.getInfo().getLeaderId());
  }

  private static @Nullable String nameOf(@Nullable RaftPeerId peer) {
    return peer == null ? null : peer.toString();
  }

  @Override
  public boolean leads() {
    return division.getInfo().isLeader();
  }

  @Override
  public boolean keepsLeadership() {
    return election.keepsLeadership();
  }

  @Override
  public long silentMillis() {
    return election.silentMillis();
  }

  @Override
  public int electionMinMillis() {
    return server.electionMinMillis();
  }

  @Override
  public Vote refuse(VoteRequest request) {
    return reply(request, false);
  }

  private Vote reply(VoteRequest request, boolean grants) {
    boolean isRemoved =
        !grants
            && election.isRemoved(RaftPeerId.valueOf(request.candidate()), lastEntryOf(request));
    return new Vote(server.self(), grants, durableTerm(), isRemoved);
  }

  private static TermIndex lastEntryOf(VoteRequest request) {
    return TermIndex.valueOf(request.lastEntry().term(), request.lastEntry().index());
  }

  private void checkAlive() throws IOException {
    if (!server.isAlive()) {
      throw new IOException("this replica is closing");
    }
  }

  private interface Write {
    void run() throws IOException;
  }

  /* A replica that cannot keep its term stops. An interrupt is no failure of the disk. */
  private void store(Write write) throws IOException {
    try {
      write.run();
    } catch (IOException e) {
      if (server.isAlive() && !Thread.currentThread().isInterrupted()) {
        failed.accept(DiskFailure.of("the term and vote could not be written", e));
      }
      throw e;
    }
  }
}
