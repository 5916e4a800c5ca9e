// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.replica;

import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.ratis.Absence;
import io.kvorum.raft.internal.ratis.GroupServer;
import io.kvorum.raft.internal.rpc.NeverSentException;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who of the group is there, as far as this replica has to know: everybody while there is no
 * leader, and its followers when it leads. Who is missing, and why, is one line in the log; another
 * one comes when that changes, and one when it is over. A peer that is back while there is no
 * leader gets its vote asked for at once.
 *
 * <p>It looks once in the shortest election timeout, or twice without a leader, on the timer, and
 * asks nobody while all is well.
 */
final class FailureDetector {

  private static final Logger LOG = LoggerFactory.getLogger(FailureDetector.class);
  private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final GroupServer server;
  private final PeerLinks links;
  private final Scheduler scheduler;
  private final long periodNanos;
  private final long electionNanos;
  private final long patienceNanos;

  /* Peers that could not be connected to. Raft's own connections to them may wait for long. */
  private final Set<String> lost = ConcurrentHashMap.newKeySet();

  // Of the look that is under way: there is one at a time.
  private long ledNanos = Ticker.SYSTEM.nanos();
  private long leadsNanos; // since when this replica leads in this term
  private long ledTerm = -1;
  private boolean saidAsLeader;
  private String seen = "";
  private String said = "";
  private long saidNanos;

  FailureDetector(GroupServer server, PeerLinks links, Scheduler scheduler) {
    this.server = server;
    this.links = links;
    this.scheduler = scheduler;
    this.periodNanos = TimeUnit.MILLISECONDS.toNanos(server.electionMinMillis());
    this.electionNanos = TimeUnit.MILLISECONDS.toNanos(server.electionMaxMillis());
    this.patienceNanos = 3 * electionNanos;
  }

  /** Begins; once. It ends with the timer. */
  void start() {
    scheduler.later(periodNanos, this::look);
  }

  private synchronized void look() {
    try {
      links.look();
      tell(trouble());
    } finally {
      scheduler.later(server.leader().isEmpty() ? periodNanos / 2 : periodNanos, this::look);
    }
  }

  /* What to say now; empty while all is well, or not known to be otherwise. */
  private String trouble() {
    long now = scheduler.ticker().nanos();
    if (server.leader().isEmpty()) {
      Set<String> others = new TreeSet<>(server.voters().current());
      others.remove(server.self());
      if (now - ledNanos > electionNanos) { // else it is an election as there are many
        others.forEach(this::call);
      }
      return now - ledNanos < patienceNanos ? said : withoutLeader(now - ledNanos);
    }
    ledNanos = now;
    if (!server.isElected()) {
      return saidAsLeader ? said : ""; // how its followers do, only the leader knows
    }
    long term = server.term();
    if (term != ledTerm) { // one that is elected anew counts the silence of the others anew
      ledTerm = term;
      leadsNanos = now;
    }
    Set<String> silent = server.silentSince(TimeUnit.NANOSECONDS.toMillis(patienceNanos));
    if (silent.isEmpty() && now - leadsNanos < patienceNanos) {
      return said; // it has not missed anybody yet
    }
    silent.forEach(this::call); // what keeps it away, only a question can tell
    SortedMap<String, String> reasons = new TreeMap<>(links.unreachable());
    reasons.keySet().retainAll(silent);
    return reasons.keySet().equals(silent) ? new Absence(reasons, false).toString() : said;
  }

  private String withoutLeader(long nanos) {
    Absence absence = Absence.of(server.voters(), links.unreachable());
    if (absence.leavesNoMajority()) {
      return absence.toString();
    }
    // They can be reached, so they will agree on a leader; and if not, there is more to it.
    return nanos < 4 * patienceNanos
        ? said
        : absence.orElse("no leader is elected, though a majority of the replicas can be reached");
  }

  private void call(String peer) {
    CompletableFuture<Void> unused =
        links
            .ask(peer, new PeerRequest.TermProbe(server.self()))
            .handle(
                (answer, error) -> {
                  if (error != null && error.getCause() instanceof NeverSentException) {
                    lost.add(peer);
                  } else if (error == null && server.leader().isEmpty() && lost.remove(peer)) {
                    server.redial(peer);
                  }
                  return null;
                });
  }

  /*
   * Only what two looks agree on, and no more than a line in some seconds: a peer that goes away
   * gives more than one reason at first, and one that is overloaded comes and goes.
   */
  private void tell(String trouble) {
    boolean same = trouble.equals(seen);
    seen = trouble;
    long now = scheduler.ticker().nanos();
    long quiet = trouble.equals(said) ? REPEAT_NANOS : GAP_NANOS;
    boolean old = saidAsLeader && !server.isElected() && trouble.equals(said);
    if (!same || old || (said.isEmpty() ? trouble.isEmpty() : now - saidNanos < quiet)) {
      return;
    }
    if (trouble.isEmpty()) {
      Optional<String> leader = server.leader();
      if (leader.isEmpty()) {
        return; // it was lost since this look began
      }
      // As loud as what it ends. Whether all are there, only the leader knows.
      LOG.warn(
          "{}: {}",
          server.self(),
          server.isElected() ? "all is well again" : "there is a leader again, " + leader.get());
    } else {
      LOG.warn("{}: {}", server.self(), trouble);
    }
    said = trouble;
    saidAsLeader = !trouble.isEmpty() && server.isElected();
    saidNanos = now;
  }
}
