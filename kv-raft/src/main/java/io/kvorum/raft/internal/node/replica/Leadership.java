// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.ReadIndexes;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Moves leadership from one replica to another. */
public final class Leadership {

  private static final long MIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /* A replica that is further behind could not catch up within an election, and writes wait
   * meanwhile. */
  private static final long MAX_BEHIND = 1_000;

  private final RaftGroup server;
  private final PeerLinks links;
  private final ReadIndexes reads;
  private final ClosedTimestamps closed;
  private final Ticker ticker;

  Leadership(
      RaftGroup server,
      PeerLinks links,
      ReadIndexes reads,
      ClosedTimestamps closed,
      Ticker ticker) {
    this.server = server;
    this.links = links;
    this.reads = reads;
    this.closed = closed;
    this.ticker = ticker;
  }

  /**
   * Moves leadership to a peer, from whichever replica leads; see {@link
   * KvNode#transferLeadership}.
   */
  public void transfer(String to, Duration timeout) {
    Deadline deadline = ticker.deadline(timeout);
    if (!server.voters().current().contains(to)) {
      throw new InvalidArgumentException(
          "peer " + to + " is not one of the replicas " + new TreeSet<>(server.voters().current()));
    }
    String why = "no leader is known";
    long absentSince = 0;
    long next = ticker.nanos();
    long poll = MIN_POLL_NANOS;
    while (!deadline.hasPassed()) {
      Optional<String> leader = server.leader();
      long began = ticker.nanos();
      if (leader.isPresent() && leader.get().equals(to)) {
        if (!to.equals(server.self()) || server.isReadyLeader()) {
          return;
        }
      } else if (leader.isPresent() && began - next >= 0) {
        Optional<String> absence = absence(to);
        if (absence.isEmpty()) {
          absentSince = 0;
          why = ask(leader.get(), to, deadline);
        } else if (absentSince == 0) {
          absentSince = began;
        } else if (began - absentSince > electionNanos()) {
          throw new UnavailableException(
              absence.get() + "; leadership stays with " + leader.get(), null);
        }
        // Writes wait while leadership moves, so they get twice that time between two attempts.
        next = ticker.nanos() + 2 * (ticker.nanos() - began);
        poll = MIN_POLL_NANOS;
      }
      ticker.park(poll);
      poll = Math.min(2 * poll, MAX_POLL_NANOS);
      if (Thread.interrupted()) {
        Thread.currentThread().interrupt();
        throw new UnavailableException("interrupted while leadership moved to " + to, null);
      }
    }
    throw new UnavailableException(
        why + "; leadership did not move to " + to + " within " + timeout, null);
  }

  /* Why a peer cannot be reached from here. */
  private Optional<String> absence(String peer) {
    if (peer.equals(server.self())) {
      return Optional.empty();
    }
    try {
      PeerAnswer unused =
          ticker
              .orTimeout(
                  links.ask(peer, new PeerRequest.TermProbe(server.self())),
                  electionNanos(),
                  TimeUnit.NANOSECONDS)
              .join();
      return Optional.empty();
    } catch (CompletionException e) {
      String why = links.unreachable().getOrDefault(peer, "no answer");
      return Optional.of(peer + " (" + why + ") cannot be reached");
    }
  }

  private long electionNanos() {
    return TimeUnit.MILLISECONDS.toNanos(server.electionMaxMillis());
  }

  /**
   * Moves leadership from this replica, which must lead, to the best of the others that can be
   * reached.
   */
  CompletableFuture<Void> handOver(Deadline deadline) {
    Set<String> others = new TreeSet<>(server.others());
    others.removeAll(links.unreachable().keySet());
    others.removeAll(server.silentSince(server.electionMaxMillis()));
    return nodeStatuses(others, deadline.remainingMillis() / 4)
        .thenCompose(
            reported -> {
              Set<String> able = new TreeSet<>(reported.keySet());
              reported.forEach(
                  (id, nodeStatus) -> {
                    if (nodeStatus.unfit().isPresent() || nodeStatus.behind().isPresent()) {
                      able.remove(id);
                    }
                  });
              return handOver(able.isEmpty() ? others : able, deadline);
            });
  }

  /** Moves leadership from this replica, which must lead, to the successor that is least behind. */
  CompletableFuture<Void> handOver(Set<String> successors, Deadline deadline) {
    return successors.stream()
        .min(Comparator.comparingLong(server::entriesBehind))
        .map(nearest -> move(nearest, deadline))
        .orElseGet(() -> refused("no other replica can be reached"));
  }

  /**
   * The statuses of those peers that answer within the given time, and an election timeout at most.
   * The status of an older version has no facts. The future never fails.
   */
  CompletableFuture<Map<String, PeerAnswer.NodeStatus>> nodeStatuses(
      Set<String> peers, long millis) {
    Map<String, PeerAnswer.NodeStatus> reported = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> asked = new ArrayList<>();
    for (String peer : peers) {
      asked.add(
          links
              .call(peer, new PeerRequest.AskNodeStatus())
              .thenAccept(
                  response -> {
                    if (response.isInvalid()) {
                      reported.put(peer, new PeerAnswer.NodeStatus(Map.of()));
                    }
                    response.answer().ifPresent(nodeStatus -> reported.put(peer, nodeStatus));
                  }));
    }
    return ticker
        .orTimeout(
            CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new)),
            Math.min(millis, server.electionMaxMillis()),
            TimeUnit.MILLISECONDS)
        .handle((nothing, missing) -> Map.copyOf(reported));
  }

  /**
   * Moves leadership from this replica, which must lead, unless the peer says that it is unfit. The
   * future fails saying why leadership did not move.
   */
  CompletableFuture<Void> transferHere(String to, Deadline deadline) {
    Set<String> peer = server.others().contains(to) ? Set.of(to) : Set.of();
    return nodeStatuses(peer, deadline.remainingMillis() / 4)
        .thenCompose(
            reported ->
                Optional.ofNullable(reported.get(to))
                    .flatMap(PeerAnswer.NodeStatus::unfit)
                    .map(why -> refused(to + " is unfit to lead: " + why))
                    .orElseGet(() -> move(to, deadline)));
  }

  /*
   * No write is accepted until leadership has moved or the transfer has failed. So no transfer is
   * begun to a replica that could not take over, and a transfer ends after an election timeout.
   */
  private CompletableFuture<Void> move(String to, Deadline deadline) {
    if (server.silentSince(server.electionMaxMillis()).contains(to)) {
      return refused(to + " does not answer the leader");
    }
    long behind = server.entriesBehind(to);
    if (behind > MAX_BEHIND) {
      return refused(to + " is " + behind + " entries behind the leader");
    }
    return closed.handOver(
        deadline.atMost(server.electionMaxMillis() / 4), () -> moveNow(to, deadline));
  }

  private CompletableFuture<Void> moveNow(String to, Deadline deadline) {
    reads.handingOver();
    long millis = Math.max(1, deadline.atMost(server.electionMaxMillis()).remainingMillis());
    return ticker.orTimeout(
        server.transferLeadership(to, millis), 2 * millis, TimeUnit.MILLISECONDS);
  }

  private static CompletableFuture<Void> refused(String why) {
    return CompletableFuture.failedFuture(new UnavailableException(why, null));
  }

  /* Returns why the transfer may not have worked. */
  private String ask(String leader, String to, Deadline deadline) {
    try {
      if (leader.equals(server.self())) {
        Void unused =
            Waiting.until(deadline, transferHere(to, deadline), UnavailableException::new);
        return "the leader agreed, but the new one was not heard of";
      }
      PeerAnswer answer =
          Waiting.until(
              deadline,
              deadline
                  .ticker()
                  .orTimeout(
                      links.ask(leader, new PeerRequest.Transfer(to, deadline.remainingMillis())),
                      Math.max(1, deadline.remainingMillis()),
                      TimeUnit.MILLISECONDS),
              UnavailableException::new);
      return leader + ": " + answer;
    } catch (KvException | CompletionException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
