// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.net.protocol.NotConfirmedException;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.OpenCalls;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Confirms that this replica still leads, in rounds of term probes that many reads share. Each
 * round ends, at the latest milliseconds after the round timeout, and leaves a lease behind.
 */
final class QuorumRounds {

  private final RaftGroup server;
  private final PeerLinks peers;
  private final Scheduler scheduler;
  private final LeaderLease lease;
  private final long roundNanos;
  private final SharedRounds<Long> rounds;
  private final OpenCalls<Probes> patient;

  private volatile Set<String> lastMajority = Set.of();

  QuorumRounds(
      RaftGroup server, PeerLinks peers, Scheduler scheduler, LeaderLease lease, long roundNanos) {
    this.server = server;
    this.peers = peers;
    this.scheduler = scheduler;
    this.lease = lease;
    this.roundNanos = roundNanos;
    this.patient = new OpenCalls<>(scheduler);
    this.rounds = SharedRounds.overlapping(scheduler, this::round);
  }

  /**
   * Completes with the term in which this replica led when the round began, while a majority was
   * still in that term; fails with {@link NotConfirmedException}.
   */
  CompletableFuture<Long> confirm() {
    long term = server.term();
    if (server.isReadyLeader() && server.voters().isMajority(Set.of(server.self()))) {
      return CompletableFuture.completedFuture(term); // no other replica could have been elected
    }
    return rounds.ask();
  }

  private CompletableFuture<Long> round() {
    HostTime began = scheduler.hostTime();
    long term = server.term();
    if (!server.isReadyLeader()) {
      return CompletableFuture.failedFuture(
          new NotConfirmedException("this replica is not the leader"));
    }
    Voters voters = server.voters();
    Round round = new Round(term, server.self(), voters);
    Probes probes = new Probes(round, lastMajority, peers, scheduler, roundNanos);
    probes.begin(patient);
    return round.verdict().thenApply(confirmation -> granted(confirmation, voters, began));
  }

  private long granted(Round.Confirmation confirmation, Voters voters, HostTime began) {
    lastMajority = confirmation.majority();
    lease.grant(confirmation.term(), voters, began, confirmation.promiseMillis());
    return confirmation.term();
  }
}
