// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KvException;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.NotConfirmedException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.UnansweredCalls;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out up to which log index a read must wait so that it sees everything acknowledged before
 * it began; the package says why that is right. Thread-safe; never blocks.
 */
public final class ReadIndexes {

  private final RaftGroup server;
  private final PeerLinks peers;
  private final Scheduler scheduler;
  private final Function<String, OptionalLong> ownTerm;
  private final long roundNanos;
  private final QuorumRounds rounds;
  private final LeaderLease lease;
  private final SharedRounds<ReadIndex> strictQuestions;
  private final SharedRounds<ReadIndex> leaseQuestions;
  private final OpenCalls<ReadIndexSearch> open;

  private final UnansweredCalls unanswered;
  private final Queue<Question> questions = new ConcurrentLinkedQueue<>(); // a few, see Pacing
  private volatile @Nullable Supplier<KvException> stopped;

  /**
   * @param ownTerm the term that this replica would answer to a term probe of a leader; empty if it
   *     would refuse
   */
  public ReadIndexes(
      RaftGroup server,
      PeerLinks peers,
      Scheduler scheduler,
      Function<String, OptionalLong> ownTerm) {
    this.ownTerm = ownTerm;
    this.server = server;
    this.peers = peers;
    this.scheduler = scheduler;
    this.open = new OpenCalls<>(scheduler);
    this.unanswered = new UnansweredCalls(() -> !open.isEmpty());
    // A round of probes that has no majority by then fails.
    this.roundNanos = TimeUnit.MILLISECONDS.toNanos(server.electionMinMillis());
    this.lease =
        new LeaderLease(
            2 * TimeUnit.MILLISECONDS.toNanos(server.electionMaxMillis()), scheduler::hostTime);
    this.rounds = new QuorumRounds(server, peers, scheduler, lease, roundNanos);
    this.strictQuestions = SharedRounds.overlapping(scheduler, () -> askLeader(false));
    this.leaseQuestions = SharedRounds.overlapping(scheduler, () -> askLeader(true));
  }

  /**
   * The index for a read that begins now. The future completes on a thread that must not be held
   * up; it fails with UnavailableException at the deadline.
   *
   * @param mayForward false: only if this replica leads; fails with {@link NotConfirmedException}
   *     when another replica leads
   * @param byLease whether the leader's lease is enough of a confirmation
   */
  public CompletableFuture<ReadIndex> find(Deadline deadline, boolean mayForward, boolean byLease) {
    ReadIndex leased = byLease ? leased() : null;
    if (leased != null) { // nothing to search for, and nothing that could last
      return CompletableFuture.completedFuture(leased);
    }
    ReadIndexSearch search =
        new ReadIndexSearch(new Leader(mayForward, byLease), scheduler, deadline, open, unanswered);
    unanswered.asked();
    try {
      search.start();
    } catch (Error e) { // the caller's thread reports to nobody
      scheduler.fail(e);
      throw e;
    }
    Supplier<KvException> reason = stopped;
    if (reason != null) {
      search.fail(reason.get());
    }
    return search.result();
  }

  /** As {@link #find} for another replica, if this replica leads. */
  public CompletableFuture<ReadIndex> findFor(PeerRequest.ReadIndex question, Deadline deadline) {
    long term = server.term();
    if (stopped == null && server.isReadyLeader()) {
      long index = server.commitIndex();
      if (confirms(question, server.self(), term, server.voters()) && server.term() == term) {
        return CompletableFuture.completedFuture(new ReadIndex(term, index));
      }
    }
    return find(deadline, false, question.byLease());
  }

  /** Whether the asker and the leader are a majority that is in no later term. */
  static boolean confirms(PeerRequest.ReadIndex question, String leader, long term, Voters voters) {
    return question.term().isPresent()
        && question.term().getAsLong() <= term
        && !question.asker().equals(leader)
        && voters.isMajority(Set.of(leader, question.asker()));
  }

  /** The index for a read that begins now, if this replica leads by its lease; else null. */
  @Nullable ReadIndex leased() {
    return stopped == null ? leased(server.term()) : null;
  }

  /** Begins a round that prolongs the leader lease. */
  void renewLease() {
    var _ = rounds.confirm();
  }

  /** The term that this replica adds to a question to a leader. */
  OptionalLong termFor(String leader) {
    return ownTerm.apply(leader);
  }

  /** Whether reads get their index. */
  public UnansweredCalls unanswered() {
    return unanswered;
  }

  /** To be called before leadership is handed over: no lease holds for a while. */
  public void handingOver() {
    lease.block();
  }

  /** Refuses everything from now on, and fails the pending reads. */
  public void stop(Supplier<KvException> reason) {
    stopped = reason;
    open.all().forEach(search -> search.fail(reason.get()));
  }

  /**
   * The index as this replica, the leader, knows it. Fails with {@link NotConfirmedException}.
   *
   * <p>The commit index is taken first: after the call began, and before the round that confirms
   * the leadership began.
   */
  private CompletableFuture<ReadIndex> here() {
    long term = server.term();
    if (!server.isReadyLeader()) {
      return CompletableFuture.failedFuture(
          new NotConfirmedException("this replica is not the leader, or was only just elected"));
    }
    long index = server.commitIndex();
    return rounds
        .confirm()
        .thenApply(confirmed -> {
          if (confirmed != term || server.term() != term || !server.isElected()) {
            throw new NotConfirmedException("the leader changed during the read");
          }
          return new ReadIndex(term, index);
        });
  }

  /* The commit index, taken before its lease was found to hold; null if this is no ready leader. */
  private @Nullable ReadIndex leased(long term) {
    if (!server.isReadyLeader()) {
      return null;
    }
    long index = server.commitIndex();
    Voters voters = server.voters();
    boolean holds = lease.holds(term, voters) || voters.isMajority(Set.of(server.self()));
    return holds && server.term() == term ? new ReadIndex(term, index) : null;
  }

  /**
   * The index as the leader, another replica, knows it; fails with {@link NotConfirmedException}.
   */
  private CompletableFuture<ReadIndex> there(boolean byLease) {
    return (byLease ? leaseQuestions : strictQuestions).ask();
  }

  private CompletableFuture<ReadIndex> askLeader(boolean byLease) {
    String leader = server.leader().orElse(server.self());
    if (leader.equals(server.self())) {
      return CompletableFuture.failedFuture(new NotConfirmedException("no leader is known"));
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(2 * roundNanos);
    // The leader gets a little less time, so that its own verdict still arrives here in time.
    PeerRequest.ReadIndex question =
        new PeerRequest.ReadIndex(server.self(), millis * 9 / 10, byLease, ownTerm.apply(leader));
    CompletableFuture<PeerAnswer> answer = peers.ask(leader, question);
    Question asked = new Question(leader, answer);
    questions.add(asked);
    if (isSuperseded(asked)) {
      followLeader();
    }
    return Response.to(question, scheduler.orTimeout(answer, millis, TimeUnit.MILLISECONDS))
        .whenComplete((response, never) -> questions.remove(asked))
        .thenApply(response ->
            response
                .answer()
                .orElseThrow(() -> new NotConfirmedException(leader + ": " + response.why())))
        .thenApply(found -> new ReadIndex(found.term(), found.index()));
  }

  /** Gives up the questions to a replica that does not lead any more: it may never answer. */
  public void followLeader() {
    for (Question asked : questions) {
      if (isSuperseded(asked)) {
        asked.answer().completeExceptionally(new KvException("another replica is now the leader"));
      }
    }
  }

  private boolean isSuperseded(Question asked) {
    return !server.leader().orElse(asked.leader()).equals(asked.leader());
  }

  private record Question(String leader, CompletableFuture<PeerAnswer> answer) {}

  /* Whichever replica leads at the moment of a question. */
  private final class Leader implements ReadIndexSearch.Oracle {

    private final boolean mayForward;
    private final boolean byLease;

    Leader(boolean mayForward, boolean byLease) {
      this.mayForward = mayForward;
      this.byLease = byLease;
    }

    @Override
    public @Nullable CompletableFuture<ReadIndex> ask() {
      if (server.isElected()) {
        return here();
      }
      return mayForward ? there(byLease) : null;
    }

    @Override
    public String cause(String lastError) {
      return UnreachableVoters.of(server.voters(), peers.unreachable()).orElse(lastError);
    }
  }
}
