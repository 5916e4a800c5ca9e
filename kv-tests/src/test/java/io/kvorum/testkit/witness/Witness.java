// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.witness;

import static java.util.stream.Collectors.toSet;

import io.kvorum.api.LogPosition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.jspecify.annotations.Nullable;

/**
 * Judges each {@link Rule} on the messages of one group, so a violation shows even when no write is
 * lost. It must hear of a message before the receiver acts on it. Otherwise the order is free, and
 * it need not hear of a message that is lost. It uses no rule of the product. Not thread-safe.
 */
public final class Witness {

  /* Which of two logs is newer, by their last entries. */
  private static final Comparator<LogPosition> NEWER =
      Comparator.comparingLong(LogPosition::term).thenComparingLong(LogPosition::index);

  private record Content(long previousTerm, int hash) {}

  /** What was said in one term. */
  private static final class Term {
    @Nullable String leader;
    @Nullable LogPosition committed; // the last entry of this term that its leader has committed
    final Map<String, LogPosition> candidates = new HashMap<>(); // with their last entries
    final Map<String, Set<String>> supporters = new HashMap<>(); // by candidate
    final Map<Long, Long> log = new HashMap<>(); // the leader's: the term at each index
    final List<Set<String>> voters = new ArrayList<>(); // each half of its configurations
    final Map<String, Long> confirmed = new HashMap<>(); // by follower, in entries of this term
  }

  /** What one replica has said and got, by term. */
  private static final class Replica {
    final Map<Long, String> votedFor = new HashMap<>();
    final TreeMap<Long, LogPosition> votedForLog = new TreeMap<>();
    final TreeMap<Long, LogPosition> confirmed = new TreeMap<>();
    final TreeMap<Long, Long> rewrittenFrom = new TreeMap<>(); // perhaps, by that term's leader
  }

  private final BiConsumer<Rule, String> broken;
  private final TreeMap<Long, Term> terms = new TreeMap<>();
  private final Map<String, Replica> replicas = new HashMap<>();
  private final Map<LogPosition, Content> contents = new HashMap<>();
  private long held = -1; // no higher index can be committed

  /**
   * @param broken is told each violation, with its facts
   */
  public Witness(BiConsumer<Rule, String> broken) {
    this.broken = broken;
  }

  // ---- elections -----------------------------------------------------------------------------

  /** A candidate asks for a vote, which is no pre-vote. */
  public void asks(String candidate, long term, LogPosition last) {
    term(term).candidates.put(candidate, last);
    votes(candidate, candidate, term);
  }

  /** A replica grants that vote. */
  public void grants(String voter, String candidate, long term, LogPosition candidatesLast) {
    votes(voter, candidate, term);
    supports(voter, term, candidatesLast);
  }

  private void votes(String voter, String candidate, long term) {
    term(term).supporters.computeIfAbsent(candidate, _ -> new HashSet<>()).add(voter);
    String first = replica(voter).votedFor.computeIfAbsent(term, _ -> candidate);
    if (!first.equals(candidate)) {
      report(Rule.ONE_VOTE, voter, "votes for", first, "and for", candidate, "in term", term);
    }
  }

  private void supports(String voter, long term, LogPosition last) {
    replica(voter).votedForLog.put(term, last);
    Long earlier = replica(voter).confirmed.lowerKey(term);
    if (earlier != null) {
      checkCounted(voter, earlier);
    }
  }

  private void checkCounted(String voter, long term) {
    Replica replica = replica(voter);
    LogPosition entry = replica.confirmed.getOrDefault(term, LogPosition.NONE);
    Map.Entry<Long, LogPosition> vote = replica.votedForLog.higherEntry(term);
    if (vote != null
        && NEWER.compare(vote.getValue(), entry) < 0
        && replica.rewrittenFrom.subMap(term, false, vote.getKey(), true).values().stream()
            .allMatch(first -> first > entry.index())) {
      report(
          Rule.VOTE_COUNTS_ENTRIES,
          voter + " confirms " + show(entry) + " in term " + term + ",",
          "and votes in term " + vote.getKey() + " for a log up to " + show(vote.getValue()));
    }
  }

  /** A replica acts as the leader of a term. */
  public void leads(String leader, long number) {
    Term term = term(number);
    if (term.leader == null) {
      term.leader = leader;
      votes(leader, leader, number);
      // Only a winner's last entry is surely the one that it had when it voted for itself.
      LogPosition last = term.candidates.get(leader);
      if (last != null) {
        supports(leader, number, last);
      }
      terms.headMap(number).values().forEach(earlier -> checkComplete(number, earlier.committed));
    } else if (!term.leader.equals(leader)) {
      report(Rule.ONE_LEADER, term.leader, "and", leader, "lead term", number);
    }
  }

  private void checkComplete(long number, @Nullable LogPosition committed) {
    Term term = term(number);
    LogPosition last = term.candidates.get(term.leader);
    if (committed != null && last != null && NEWER.compare(last, committed) < 0) {
      report(
          Rule.LEADER_COMPLETENESS,
          term.leader + " leads term " + number + " with a log up to " + show(last) + ",",
          "but " + show(committed) + " is committed");
    }
  }

  // ---- the log -------------------------------------------------------------------------------

  /** A leader sends entries, or a heartbeat if there are none. */
  public void sends(
      String leader,
      String follower,
      long term,
      LogPosition previous,
      List<LogEntryProto> entries,
      long committed) {
    leads(leader, term);
    names(leader, term, previous);
    LogPosition before = previous;
    for (LogEntryProto sent : entries) {
      LogPosition entry = new LogPosition(sent.getTerm(), sent.getIndex());
      names(leader, term, entry);
      Content content = new Content(before.term(), sent.hashCode());
      Content known = contents.putIfAbsent(entry, content);
      if (known == null && sent.hasConfigurationEntry()) {
        noteVoters(sent, before.term() < entry.term());
      } else if (known != null && !known.equals(content)) {
        report(Rule.LOG_MATCHING, "two entries", show(entry), "differ, or follow different ones");
      }
      before = entry;
    }
    if (!entries.isEmpty()) {
      mayRewrite(follower, term, previous.index() + 1);
    }
    commits(leader, term, committed);
  }

  /** A leader sends a part of the checkpoint that ends with this entry. */
  public void sendsCheckpoint(String leader, String follower, long term, LogPosition last) {
    leads(leader, term);
    names(leader, term, last);
    mayRewrite(follower, term, 0);
    commits(leader, term, last.index());
  }

  /** A follower confirms the entries up to this one to the leader of a term. */
  public void confirms(String follower, long number, LogPosition last) {
    replica(follower).confirmed.merge(number, last, (a, b) -> NEWER.compare(a, b) > 0 ? a : b);
    checkCounted(follower, number);
    Term term = term(number);
    if (last.term() == number) {
      term.confirmed.merge(follower, last.index(), Math::max);
      term.voters.forEach(voters -> held = Math.max(held, heldByMajority(term, voters)));
    }
  }

  /** A replica tells its commit index to the leader of a term, or is that leader. */
  public void commits(String replica, long number, long index) {
    if (index > held && !mayActAlone(number)) {
      report(Rule.COMMIT, replica, "has committed index", index, "but a majority holds", held);
    }
    held = Math.max(held, index);
    Term term = term(number);
    if (replica.equals(term.leader)
        && term.log.getOrDefault(index, -1L) == number
        && (term.committed == null || term.committed.index() < index)) {
      term.committed = new LogPosition(number, index);
      terms.tailMap(number, false).keySet().forEach(later -> checkComplete(later, term.committed));
    }
  }

  private void names(String leader, long term, LogPosition entry) {
    long known = term(term).log.computeIfAbsent(entry.index(), _ -> entry.term());
    if (known != entry.term()) {
      report(
          Rule.LEADER_ONLY_APPENDS,
          leader + " had " + known + ":" + entry.index() + " as the leader of term " + term + ",",
          "and now has " + show(entry));
    }
  }

  /* A message that follows a vote in its term cannot have changed the log before that vote. */
  private void mayRewrite(String follower, long term, long first) {
    Replica replica = replica(follower);
    if (replica.votedForLog.ceilingKey(term) == null) {
      replica.rewrittenFrom.merge(term, first, Math::min);
    }
  }

  // ---- majorities ----------------------------------------------------------------------------

  private void noteVoters(LogEntryProto entry, boolean beginsTerm) {
    Term term = term(entry.getTerm());
    Set<String> voters = names(entry.getConfigurationEntry().getPeersList());
    term.voters.add(voters);
    if (entry.getConfigurationEntry().getOldPeersCount() > 0) {
      term.voters.add(names(entry.getConfigurationEntry().getOldPeersList()));
    }
    if (beginsTerm && term.leader != null && !mayActAlone(entry.getTerm())) {
      Set<String> supporters = term.supporters.getOrDefault(term.leader, Set.of());
      if (voters.stream().filter(supporters::contains).count() <= voters.size() / 2) {
        report(Rule.ELECTED, term.leader, "leads term", entry.getTerm(), "by", supporters);
      }
    }
  }

  private static Set<String> names(List<RaftPeerProto> peers) {
    return peers.stream().map(peer -> peer.getId().toStringUtf8()).collect(toSet());
  }

  /* The leader holds all that it has sent. */
  private static long heldByMajority(Term term, Set<String> voters) {
    long sent = term.confirmed.values().stream().max(Long::compare).orElse(-1L);
    return voters.stream()
        .map(voter -> voter.equals(term.leader) ? sent : term.confirmed.getOrDefault(voter, -1L))
        .sorted()
        .toList()
        .get((voters.size() - 1) / 2);
  }

  /* A lone voter is elected and commits without a message. So may the voter of a restored group. */
  private boolean mayActAlone(long number) {
    return terms.headMap(number, false).sequencedValues().reversed().stream()
            .filter(earlier -> !earlier.voters.isEmpty())
            .findFirst()
            .map(Witness::hasLoneVoter)
            .orElse(true)
        || hasLoneVoter(term(number));
  }

  private static boolean hasLoneVoter(Term term) {
    return term.voters.stream().anyMatch(voters -> voters.size() == 1);
  }

  // ---- what it knows -------------------------------------------------------------------------

  /** A replica's disk was replaced, so it need not stand by what it has said. */
  public void forget(String replica) {
    replicas.remove(replica);
  }

  /** The leaders so far, by their terms. */
  public SortedMap<Long, String> leaders() {
    SortedMap<Long, String> leaders = new TreeMap<>();
    terms.forEach((number, term) -> {
      if (term.leader != null) {
        leaders.put(number, term.leader);
      }
    });
    return leaders;
  }

  public @Nullable String voteOf(String replica, long term) {
    return replica(replica).votedFor.get(term);
  }

  private Term term(long number) {
    return terms.computeIfAbsent(number, _ -> new Term());
  }

  private Replica replica(String name) {
    return replicas.computeIfAbsent(name, _ -> new Replica());
  }

  /** An entry as "term:index". */
  public static String show(LogPosition entry) {
    return entry.term() + ":" + entry.index();
  }

  private void report(Rule rule, Object... words) {
    broken.accept(rule, String.join(" ", List.of(words).stream().map(String::valueOf).toList()));
  }
}
