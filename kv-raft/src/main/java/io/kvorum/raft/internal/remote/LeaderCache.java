// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.protocol.Response;
import io.kvorum.raft.internal.rpc.Peers;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Knows which nodes have a group, and which of them leads. Thread-safe; never blocks. */
public final class LeaderCache {

  /** The error text for a node that has not answered in time. */
  public static final String NO_ANSWER = "no answer";

  /**
   * How every release words the refusal of a certificate; its status is that of a transient
   * refusal.
   */
  private static final String NO_RIGHT = "the access rule does not allow";

  private static final long ANSWER_MILLIS = 2_000;
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long LEADERLESS_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * The last answers.
   *
   * @param members the address of each member, by name
   * @param voters as the leader has reported them
   */
  private record Known(
      SortedMap<String, String> members, Set<String> voters, @Nullable String leader) {}

  /**
   * The members as a node has reported them, and the name or address by which that node was asked.
   */
  public record Told(String node, PeerAnswer.Members view) {

    /** Whether that node leads. */
    public boolean isOfLeader() {
      GroupMember self = view.members().get(view.self());
      return self != null && self.leads();
    }
  }

  private final @Nullable UUID group;
  private final Peers peers;
  private final Supplier<Set<String>> nodes;
  private final @Nullable String contact;
  private final Ticker ticker;
  private final Map<String, CompletableFuture<Optional<Told>>> unanswered =
      new ConcurrentHashMap<>();
  private final SortedMap<String, String> troubles = new ConcurrentSkipListMap<>();
  private final AtomicLong polledNanos;
  private final AtomicInteger next = new AtomicInteger();
  private volatile boolean isContactDoubted;
  private volatile Known known = new Known(new TreeMap<>(), Set.of(), null); // written under this

  /**
   * Knows nothing yet.
   *
   * @param group the id of the Raft group; answers for another group do not count. Null: any
   * @param peers reaches the nodes that are asked for the members of the group
   * @param nodes all nodes that may have a replica
   * @param contact stands in for the leader, unless it has failed later than the leader; may be
   *     null
   */
  public LeaderCache(
      @Nullable UUID group,
      Peers peers,
      Supplier<Set<String>> nodes,
      @Nullable String contact,
      Ticker ticker) {
    this.group = group;
    this.peers = peers;
    this.nodes = nodes;
    this.contact = contact;
    this.ticker = ticker;
    this.polledNanos = new AtomicLong(ticker.nanos() - 2 * FRESH_NANOS);
  }

  /** The contact or the leader, if one is known. */
  Optional<String> leader() {
    String leader = contact == null || isContactDoubted ? fresh().leader() : null;
    return Optional.ofNullable(leader == null ? contact : leader);
  }

  /** The leader, if it has answered the last question for the members; sends no request. */
  Optional<String> answeringLeader() {
    return Optional.ofNullable(known.leader()).filter(leader -> !troubles.containsKey(leader));
  }

  /** The nodes whose last answer was missing or of no use, each with the reason. */
  public SortedMap<String, String> troubles() {
    return new TreeMap<>(troubles);
  }

  /** The refusal of this process's certificate, if one node has given it and none can be used. */
  Optional<String> denial() {
    if (troubles.isEmpty()) {
      return Optional.empty();
    }
    Optional<String> denial =
        troubles.entrySet().stream()
            .filter(trouble -> trouble.getValue().contains(NO_RIGHT))
            .map(trouble -> trouble.getKey() + ": " + trouble.getValue())
            .findFirst();
    return denial.filter(why -> troubles.keySet().containsAll(nodes.get()));
  }

  boolean isContact(String member) {
    return member.equals(contact);
  }

  /** The voters; empty as long as the leader has not reported them. */
  Set<String> voters() {
    return fresh().voters();
  }

  /** The address of each member, by name; sends no request. */
  public Map<String, String> addresses() {
    return known.members();
  }

  /** Has the nodes asked again, unless that was done a moment ago. */
  void refresh() {
    long now = ticker.nanos();
    long last = polledNanos.get();
    if (now - last >= (known.leader() == null ? LEADERLESS_NANOS : FRESH_NANOS)
        && polledNanos.compareAndSet(last, now)) {
      poll();
    }
  }

  /**
   * Asks all nodes now. Completes with the first node, in their order, that reports the members.
   */
  public CompletableFuture<Optional<Told>> askFirst() {
    Set<String> all = nodes.get();
    troubles.keySet().retainAll(all);
    CompletableFuture<Optional<Told>> first = CompletableFuture.completedFuture(Optional.empty());
    for (String node : all) {
      CompletableFuture<Optional<Told>> answer = ask(node);
      first =
          first.thenCompose(
              told -> told.isPresent() ? CompletableFuture.completedFuture(told) : answer);
    }
    return first;
  }

  /** Asks the members that a node has named. Completes with the leader; empty if none leads. */
  public CompletableFuture<Optional<Told>> askLeader(PeerAnswer.Members named) {
    CompletableFuture<Optional<Told>> leader = new CompletableFuture<>();
    List<CompletableFuture<Boolean>> answers = new ArrayList<>();
    for (GroupMember member : named.members().values()) {
      answers.add(
          ask(member.address())
              .thenApply(told -> told.filter(one -> one.view().group().equals(named.group())))
              .thenApply(
                  told -> told.filter(Told::isOfLeader).isPresent() && leader.complete(told)));
    }
    CompletableFuture<Boolean> unused =
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
            .thenApply(all -> leader.complete(Optional.empty()));
    return leader;
  }

  private Known fresh() {
    refresh();
    return known;
  }

  /**
   * The leader if it is known, else one member after the other; empty if none is known.
   *
   * @param besides the members that were asked already
   */
  Optional<String> member(Set<String> besides) {
    Optional<String> leader = leader().filter(name -> !besides.contains(name));
    if (leader.isPresent()) {
      return leader;
    }
    List<String> members =
        known.members().keySet().stream().filter(name -> !besides.contains(name)).toList();
    return members.isEmpty()
        ? Optional.empty()
        : Optional.of(members.get(Math.floorMod(next.getAndIncrement(), members.size())));
  }

  /** This member has not answered as it should. */
  void doubt(String member) {
    isContactDoubted = isContact(member);
    depose(member);
    refresh();
  }

  private synchronized void depose(String member) {
    if (member.equals(known.leader())) {
      known = new Known(known.members(), known.voters(), null);
    }
  }

  /*
   * A leader that answers is asked alone: it knows the members, and says so when it leads no more.
   * A node has one question at a time, so a silent node holds up no other.
   */
  private void poll() {
    Set<String> all = nodes.get();
    troubles.keySet().retainAll(all);
    for (String node : answeringLeader().filter(all::contains).map(Set::of).orElse(all)) {
      CompletableFuture<Optional<Told>> unused = ask(node);
    }
  }

  /* The open question, or a new one. Bounded; never fails. */
  private CompletableFuture<Optional<Told>> ask(String node) {
    CompletableFuture<Optional<Told>> end = new CompletableFuture<>();
    CompletableFuture<Optional<Told>> earlier = unanswered.putIfAbsent(node, end);
    if (earlier != null) {
      return earlier;
    }
    PeerRequest.AskMembers request = new PeerRequest.AskMembers();
    CompletableFuture<PeerAnswer> asked =
        CompletableFuture.completedFuture(node).thenCompose(peer -> peers.ask(peer, request));
    CompletableFuture<Boolean> unused =
        Response.to(request, ticker.orTimeout(asked, ANSWER_MILLIS, TimeUnit.MILLISECONDS))
            .thenApply(
                response -> {
                  Optional<Told> told = answered(node, response);
                  unanswered.remove(node);
                  return end.complete(told);
                });
    return end;
  }

  private Optional<Told> answered(String node, Response<PeerAnswer.Members> response) {
    PeerAnswer.Members view = response.answer().orElse(null);
    if (view != null && (group == null || view.group().equals(group))) {
      Told told = new Told(node, view);
      troubles.remove(node);
      learn(view, told.isOfLeader());
      return Optional.of(told);
    } else if (response.failure().orElse(null) instanceof TimeoutException) {
      troubles.put(node, NO_ANSWER); // a leader may be that busy
    } else {
      String why =
          view != null
              ? "it is of another cluster"
              : response.why().replace(node + " could not be reached: ", "");
      troubles.put(node, why);
      depose(node);
    }
    return Optional.empty();
  }

  /* The leader's answer counts. Another member may be behind: its answer only shows where to look
   * for a leader. */
  private synchronized void learn(PeerAnswer.Members told, boolean leads) {
    SortedMap<String, String> members = new TreeMap<>();
    told.members().forEach((id, member) -> members.put(id, member.address()));
    if (leads) {
      known = new Known(members, Set.copyOf(told.addresses().keySet()), told.self());
    } else if (known.leader() == null || told.self().equals(known.leader())) {
      SortedMap<String, String> all = new TreeMap<>(known.members());
      all.putAll(members);
      known = new Known(all, known.voters(), null);
    }
  }
}
