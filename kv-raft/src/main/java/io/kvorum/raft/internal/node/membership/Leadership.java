// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.ReadIndexes;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.LeaderSignal;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Moves leadership from one replica to another. */
public final class Leadership {

  private static final long MIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long MAX_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /* A replica that is further behind could not catch up within an election, and writes wait
   * meanwhile. */
  private static final long MAX_BEHIND = 1_000;

  private static final long CHOICE_MILLIS = 250;
  private static final long PREPARE_MILLIS = 1_750;
  private static final long MOVE_MILLIS = 1_000;

  /** The longest that {@link #handOverBeforeClose} takes. */
  public static final Duration BEFORE_CLOSE =
      Duration.ofMillis(CHOICE_MILLIS + PREPARE_MILLIS + MOVE_MILLIS);

  private static final Duration MAX_WAIT = Duration.ofSeconds(2);
  private static final String NO_SUCCESSOR = "no other replica can be reached";

  private final RaftGroup server;
  private final PeerLinks links;
  private final ReadIndexes reads;
  private final AppliedWaiters applied;
  private final ClosedTime closed;
  private final Scheduler scheduler;

  public Leadership(
      RaftGroup server,
      PeerLinks links,
      ReadIndexes reads,
      AppliedWaiters applied,
      ClosedTime closed,
      Scheduler scheduler) {
    this.server = server;
    this.links = links;
    this.reads = reads;
    this.applied = applied;
    this.closed = closed;
    this.scheduler = scheduler;
  }

  /**
   * Moves leadership to a peer, from whichever replica leads; see {@link
   * KvNode#transferLeadership}.
   */
  public void transfer(String to, Duration timeout) {
    Deadline deadline = scheduler.deadline(timeout);
    if (!server.voters().current().contains(to)) {
      throw new InvalidArgumentException(
          "cannot transfer leadership: peer "
              + to
              + " is not one of the replicas "
              + new TreeSet<>(server.voters().current()));
    }
    String why = "no leader is known";
    long absentSince = 0;
    long next = scheduler.nanos();
    long poll = MIN_POLL_NANOS;
    while (!deadline.hasPassed()) {
      long seen = scheduler.leaderSignal().count();
      Optional<String> leader = server.leader();
      long began = scheduler.nanos();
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
        next = scheduler.nanos() + 2 * (scheduler.nanos() - began);
        poll = MIN_POLL_NANOS;
      }
      boolean _ =
          Waiting.until(
              deadline,
              scheduler.leaderSignal().next(seen, poll),
              (late, cause) ->
                  new UnavailableException(
                      "interrupted while transferring leadership to " + to, cause));
      poll = Math.min(2 * poll, MAX_POLL_NANOS);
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
      var _ =
          Blocking.join(
              scheduler.orTimeout(
                  links.ask(peer, new PeerRequest.TermProbe(server.self())),
                  electionNanos(),
                  TimeUnit.NANOSECONDS));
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
    return choose(deadline.remainingMillis() / 4).thenCompose(to -> prepareAndMove(to, deadline));
  }

  /**
   * The same before a close. Each step has a time of its own, {@link #BEFORE_CLOSE} in all.
   * Completes when the successor has committed an entry, which this replica may be the first to
   * confirm.
   */
  public CompletableFuture<?> handOverBeforeClose() {
    Deadline end = scheduler.deadline(BEFORE_CLOSE);
    return choose(CHOICE_MILLIS)
        .thenCompose(to -> prepare(to, PREPARE_MILLIS).thenCompose(prepared -> confirm(to)))
        .thenCompose(to -> {
          Deadline deadline = end.atMost(MOVE_MILLIS);
          long last = server.term();
          return move(to, deadline)
              .thenCompose(moved -> until(() -> applied.applied().term() > last, deadline));
        });
  }

  /* Nodes are often stopped together, and a closing leader has no second attempt. */
  private CompletableFuture<String> confirm(String successor) {
    return nodeStatuses(Set.of(successor), CHOICE_MILLIS)
        .thenCompose(reported ->
            able(reported).isEmpty()
                ? choose(CHOICE_MILLIS)
                : CompletableFuture.completedFuture(successor));
  }

  private CompletableFuture<String> choose(long millis) {
    Set<String> others = new TreeSet<>(server.others());
    others.removeAll(links.unreachable().keySet());
    others.removeAll(server.silentSince(server.electionMaxMillis()));
    return nodeStatuses(others, millis)
        .thenApply(reported -> {
          Set<String> able = able(reported);
          return successor(able.isEmpty() ? others : able, reported)
              .orElseThrow(() -> new UnavailableException(NO_SUCCESSOR, null));
        });
  }

  private static Set<String> able(Map<String, PeerAnswer.NodeStatus> reported) {
    Set<String> able = new TreeSet<>();
    reported.forEach((id, nodeStatus) -> {
      if (nodeStatus.unfit().isEmpty() && nodeStatus.behind().isEmpty()) {
        able.add(id);
      }
    });
    return able;
  }

  /** Moves leadership from this replica, which must lead and is unfit, without any preparation. */
  public CompletableFuture<Void> handOver(Set<String> successors, Deadline deadline) {
    return successor(successors, Map.of())
        .map(to -> move(to, deadline))
        .orElseGet(() -> refused(NO_SUCCESSOR));
  }

  private Optional<String> successor(
      Collection<String> among, Map<String, PeerAnswer.NodeStatus> reported) {
    List<Successors.Candidate> all = new ArrayList<>();
    for (String id : among) {
      PeerAnswer.NodeStatus said = reported.get(id);
      long runs = said == null ? 0 : said.status().getRunsMillis();
      all.add(new Successors.Candidate(id, server.entriesBehind(id), runs));
    }
    return Successors.best(all);
  }

  private CompletableFuture<Void> prepareAndMove(String to, Deadline deadline) {
    return prepare(to, Math.min(PREPARE_MILLIS, deadline.remainingMillis() / 3))
        .thenCompose(prepared -> move(to, deadline));
  }

  /* Writes go on meanwhile. A replica that is not prepared in time takes over all the same. */
  private CompletableFuture<Boolean> prepare(String to, long millis) {
    if (!server.isElected() || !server.others().contains(to) || obstacle(to).isPresent()) {
      return CompletableFuture.completedFuture(false);
    }
    CompletableFuture<?> successor = CompletableFuture.completedFuture(null);
    for (String peer : new TreeSet<>(server.others())) {
      CompletableFuture<?> prepared = links.call(peer, new PeerRequest.PrepareHandOver(to));
      successor = peer.equals(to) ? prepared : successor;
    }
    return atMost(millis, successor);
  }

  /** Answers {@link PeerRequest.PrepareHandOver}. Connects the successor with all voters. */
  public CompletableFuture<?> prepareFor(String successor) {
    List<CompletableFuture<?>> steps = new ArrayList<>();
    boolean succeeds = successor.equals(server.self());
    for (String peer : new TreeSet<>(server.others())) {
      if (succeeds || peer.equals(successor)) {
        steps.add(
            atMost(
                server.electionMinMillis() / 4,
                links.call(peer, new PeerRequest.TermProbe(server.self()))));
      }
    }
    if (succeeds) {
      server.connectToFollowers();
    }
    return CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Boolean> atMost(long millis, CompletableFuture<?> step) {
    return scheduler.completeOnTimeout(
        step.handle((done, error) -> true), false, millis, TimeUnit.MILLISECONDS);
  }

  /** Completes once this replica is elected, or the time has passed: 2 s at most. */
  public CompletableFuture<?> await(long millis) {
    return millis <= 0
        ? CompletableFuture.completedFuture(null)
        : until(server::isElected, scheduler.deadline(MAX_WAIT).atMost(millis));
  }

  /* The condition may change only with news of a leader. Completes with its last value. */
  private CompletableFuture<Boolean> until(BooleanSupplier condition, Deadline end) {
    LeaderSignal news = scheduler.leaderSignal();
    long seen = news.count();
    boolean holds = condition.getAsBoolean();
    return holds || end.hasPassed()
        ? CompletableFuture.completedFuture(holds)
        : news.next(seen, end.remainingNanos()).thenCompose(ended -> until(condition, end));
  }

  /**
   * The statuses of those peers that answer within the given time, and an election timeout at most.
   * The status of an older version has no facts. The future never fails.
   */
  public CompletableFuture<Map<String, PeerAnswer.NodeStatus>> nodeStatuses(
      Set<String> peers, long millis) {
    Map<String, PeerAnswer.NodeStatus> reported = new ConcurrentHashMap<>();
    List<CompletableFuture<Void>> asked = new ArrayList<>();
    for (String peer : peers) {
      asked.add(
          links
              .call(peer, new PeerRequest.AskNodeStatus())
              .thenAccept(response ->
                  response.answer().ifPresent(nodeStatus -> reported.put(peer, nodeStatus))));
    }
    return scheduler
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
  public CompletableFuture<Void> transferHere(String to, Deadline deadline) {
    Set<String> peer = server.others().contains(to) ? Set.of(to) : Set.of();
    return nodeStatuses(peer, deadline.remainingMillis() / 4)
        .thenCompose(reported ->
            Optional.ofNullable(reported.get(to))
                .flatMap(PeerAnswer.NodeStatus::unfit)
                .map(why -> refused(to + " is unfit to lead: " + why))
                .orElseGet(() -> prepareAndMove(to, deadline)));
  }

  /*
   * No write is accepted until leadership has moved or the transfer has failed. So no transfer is
   * begun to a replica that could not take over, and a transfer ends after an election timeout.
   */
  private CompletableFuture<Void> move(String to, Deadline deadline) {
    Optional<String> obstacle = obstacle(to);
    return obstacle.isPresent()
        ? refused(obstacle.get())
        : closed.handOver(
            deadline.atMost(server.electionMaxMillis() / 4), () -> moveNow(to, deadline));
  }

  private Optional<String> obstacle(String to) {
    if (server.silentSince(server.electionMaxMillis()).contains(to)) {
      return Optional.of(to + " does not answer the leader");
    }
    long behind = server.entriesBehind(to);
    return behind > MAX_BEHIND
        ? Optional.of(to + " is " + behind + " entries behind the leader")
        : Optional.empty();
  }

  private CompletableFuture<Void> moveNow(String to, Deadline deadline) {
    reads.handingOver();
    long millis = Math.max(1, deadline.atMost(server.electionMaxMillis()).remainingMillis());
    return scheduler.orTimeout(
        server.transferLeadership(to, millis), 2 * millis, TimeUnit.MILLISECONDS);
  }

  private static CompletableFuture<Void> refused(String why) {
    return CompletableFuture.failedFuture(new UnavailableException(why, null));
  }

  /* Returns why the transfer may not have worked. */
  private String ask(String leader, String to, Deadline deadline) {
    try {
      if (leader.equals(server.self())) {
        Void _ = Waiting.until(deadline, transferHere(to, deadline), UnavailableException::new);
        return "the leader accepted the transfer, but the new leader has not taken over";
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

  /** Runs a transfer once this leader has given up its closed timestamps. */
  public interface ClosedTime {
    CompletableFuture<Void> handOver(Deadline deadline, Supplier<CompletableFuture<Void>> transfer);
  }
}
