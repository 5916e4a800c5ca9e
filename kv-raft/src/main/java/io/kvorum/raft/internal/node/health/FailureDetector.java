// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.health;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks which members are reachable, as far as this replica has to know: all members while there
 * is no leader, its followers when it leads, and otherwise its leader. One log line names the
 * missing members and the reasons; another line follows when that changes, and one when all are
 * back. A peer that is back while there is no leader is asked for its vote at once.
 *
 * <p>The detector polls once in the shortest election timeout, or twice without a leader, on the
 * timer. While all is well, its only request is a probe on an idle link to the leader.
 */
public final class FailureDetector {

  // The manual promises this name.
  private static final Logger LOG =
      LoggerFactory.getLogger("io.kvorum.raft.internal.replica.FailureDetector");
  private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final RaftGroup server;
  private final PeerLinks links;
  private final Scheduler scheduler;
  private final long periodNanos;
  private final long electionNanos;
  private final long timeoutNanos;

  /* Peers that could not be connected to. Raft's own connections to them may wait for long. */
  private final Set<String> lost = ConcurrentHashMap.newKeySet();

  private volatile @Nullable BrokenLink brokenLink;

  // Confined to the running poll; there is one poll at a time.
  private String failingLeader = ""; // the leader that each poll since failingNanos has missed
  private long failingNanos;
  private long ledNanos;
  private long leadsNanos; // since when this replica leads in this term
  private long ledTerm = -1;
  private boolean saidAsLeader;
  private String seen = "";
  private String said = "";
  private long saidNanos;

  private record BrokenLink(String leader, String description) {}

  public FailureDetector(RaftGroup server, PeerLinks links, Scheduler scheduler) {
    this.server = server;
    this.links = links;
    this.scheduler = scheduler;
    this.ledNanos = scheduler.nanos();
    this.periodNanos = TimeUnit.MILLISECONDS.toNanos(server.electionMinMillis());
    this.electionNanos = TimeUnit.MILLISECONDS.toNanos(server.electionMaxMillis());
    this.timeoutNanos = 3 * electionNanos;
  }

  /** Starts the polling; call once. Polling ends with the timer. */
  public void start() {
    scheduler.atNextTick(periodNanos, this::poll);
  }

  /**
   * The leader with its address and the cause, if this replica hears the leader but cannot call it.
   * Its reads and writes fail then. Never waits.
   */
  public Optional<String> brokenLink() {
    return Optional.ofNullable(brokenLink)
        .filter(link -> server.leader().equals(Optional.of(link.leader())))
        .map(BrokenLink::description);
  }

  private synchronized void poll() {
    try {
      links.poll();
      brokenLink = checkLinkToLeader();
      tell(problem());
    } finally {
      scheduler.atNextTick(server.leader().isEmpty() ? periodNanos / 2 : periodNanos, this::poll);
    }
  }

  /* A connection that is reset, or a leader that has died, is replaced within the timeout. */
  private @Nullable BrokenLink checkLinkToLeader() {
    String leader = server.leader().orElse(server.self());
    if (!leader.equals(server.self()) && server.isAlive() && links.needsProbe(leader)) {
      call(leader);
    }
    String cause = links.unreachable().get(leader);
    if (cause == null || !leader.equals(failingLeader)) {
      failingLeader = cause == null ? "" : leader;
      failingNanos = scheduler.nanos();
    }
    if (scheduler.nanos() - failingNanos < timeoutNanos) {
      return null;
    }
    String address = server.configuration().voters().get(leader);
    return new BrokenLink(
        leader, leader + (address == null ? "" : " at " + address) + " (" + cause + ")");
  }

  /* The problem to log now; empty while all is well, or not known to be otherwise. */
  private String problem() {
    long now = scheduler.nanos();
    if (server.leader().isEmpty()) {
      Set<String> others = new TreeSet<>(server.voters().current());
      others.remove(server.self());
      if (now - ledNanos > electionNanos) { // else it is an election as there are many
        others.forEach(this::call);
      }
      return now - ledNanos < timeoutNanos ? said : withoutLeader(now - ledNanos);
    }
    ledNanos = now;
    if (!server.isElected()) {
      // Only the leader knows its followers' status.
      return brokenLink()
          .map(link -> "cannot reach the leader " + link)
          .orElse(saidAsLeader ? said : "");
    }
    long term = server.term();
    if (term != ledTerm) { // a new leader restarts the silence timers
      ledTerm = term;
      leadsNanos = now;
    }
    Set<String> silent = server.silentSince(TimeUnit.NANOSECONDS.toMillis(timeoutNanos));
    if (silent.isEmpty() && now - leadsNanos < timeoutNanos) {
      return said; // it has not missed any follower yet
    }
    silent.forEach(this::call); // only a request can show why a peer is away
    SortedMap<String, String> reasons = new TreeMap<>(links.unreachable());
    reasons.keySet().retainAll(silent);
    return reasons.keySet().equals(silent)
        ? new UnreachableVoters(reasons, false).toString()
        : said;
  }

  private String withoutLeader(long nanos) {
    UnreachableVoters absence = UnreachableVoters.of(server.voters(), links.unreachable());
    if (absence.leavesNoMajority()) {
      return absence.toString();
    }
    // The peers can be reached, so they will agree on a leader; and if not, there is more to it.
    String cause =
        server.configuration().index() < 0
            ? "this replica is empty, and waits until its group is founded or has a leader"
            : "no leader is elected, though a majority of the replicas can be reached";
    return nanos < 4 * timeoutNanos ? said : absence.orElse(cause);
  }

  private void call(String peer) {
    CompletableFuture<Void> _ =
        links
            .ask(peer, new PeerRequest.TermProbe(server.self()))
            .handle((answer, error) -> {
              if (error != null && error.getCause() instanceof NeverSentException) {
                lost.add(peer);
              } else if (error == null && server.leader().isEmpty() && lost.remove(peer)) {
                server.redial(peer);
              }
              return null;
            });
  }

  /*
   * Logs only a problem on which two polls agree, and no more than a line in some seconds: a peer
   * that goes away gives more than one reason at first, and an overloaded peer comes and goes.
   */
  private void tell(String problem) {
    boolean same = problem.equals(seen);
    seen = problem;
    long now = scheduler.nanos();
    long quiet = problem.equals(said) ? REPEAT_NANOS : GAP_NANOS;
    boolean old = saidAsLeader && !server.isElected() && problem.equals(said);
    if (!same || old || (said.isEmpty() ? problem.isEmpty() : now - saidNanos < quiet)) {
      return;
    }
    if (problem.isEmpty()) {
      Optional<String> leader = server.leader();
      if (leader.isEmpty()) {
        return; // it was lost since this poll began
      }
      // Logged at the level of the warning that this line ends. Only the leader knows whether all
      // members are there.
      LOG.warn(
          "{}: {}",
          server.self(),
          server.isElected() ? "all is well again" : "there is a leader again: " + leader.get());
    } else {
      LOG.warn("{}: {}", server.self(), problem);
    }
    said = problem;
    saidAsLeader = !problem.isEmpty() && server.isElected();
    saidNanos = now;
  }
}
