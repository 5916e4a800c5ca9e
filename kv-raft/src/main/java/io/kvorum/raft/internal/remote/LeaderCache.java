// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Knows which nodes have a group, and which of them leads. Thread-safe; never blocks. */
final class LeaderCache {

  private static final long ANSWER_MILLIS = 2_000;
  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The last answers.
   *
   * @param members the address of each, by name
   * @param voters as the leader has told them
   */
  private record Known(
      SortedMap<String, String> members, Set<String> voters, @Nullable String leader, long at) {}

  private final BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> links;
  private final Supplier<Set<String>> nodes;
  private final Scheduler scheduler;
  private final AtomicBoolean polling = new AtomicBoolean();
  private final AtomicInteger next = new AtomicInteger();
  private final @Nullable String contact;
  private volatile boolean isContactDoubted;
  private volatile Known known;

  /**
   * Knows nothing yet.
   *
   * @param links ask a replica of the group
   * @param nodes all that may have one
   * @param contact stands in for the leader, unless it has failed later than that one; may be null
   */
  LeaderCache(
      BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> links,
      Supplier<Set<String>> nodes,
      @Nullable String contact,
      Scheduler scheduler) {
    this.links = links;
    this.nodes = nodes;
    this.contact = contact;
    this.scheduler = scheduler;
    this.known =
        new Known(new TreeMap<>(), Set.of(), null, scheduler.ticker().nanos() - 2 * FRESH_NANOS);
  }

  /** The contact or the leader, if one is known. */
  Optional<String> leader() {
    String leader = contact == null || isContactDoubted ? fresh().leader() : null;
    return Optional.ofNullable(leader == null ? contact : leader);
  }

  boolean isContact(String member) {
    return member.equals(contact);
  }

  /** The voters; empty as long as the leader has not told them. */
  Set<String> voters() {
    return fresh().voters();
  }

  /** The address of each member, by name; asks nobody. */
  Map<String, String> addresses() {
    return known.members();
  }

  /** Has the nodes asked again, unless that was done a moment ago. */
  void refresh() {
    if (scheduler.ticker().nanos() - known.at() > FRESH_NANOS) {
      poll();
    }
  }

  private Known fresh() {
    refresh();
    return known;
  }

  /**
   * The leader if it is known, else one member after the other; empty if none is known.
   *
   * @param besides those that were asked already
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

  /** That one has not answered as it should. */
  void doubt(String member) {
    synchronized (this) {
      isContactDoubted = isContact(member);
      if (member.equals(known.leader())) {
        known = new Known(known.members(), known.voters(), null, known.at());
      }
    }
    poll();
  }

  /** Asks all nodes; what the leader says of itself counts. */
  void poll() {
    if (!polling.compareAndSet(false, true)) {
      return;
    }
    CompletableFuture<?>[] answers =
        nodes.get().stream()
            .map(
                node ->
                    links
                        .apply(node, new PeerRequest.AskMembers())
                        .orTimeout(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
                        .thenAccept(this::learn))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Void> unused =
        CompletableFuture.allOf(answers).whenComplete((all, silence) -> polling.set(false));
  }

  private synchronized void learn(PeerAnswer answer) {
    if (!(answer instanceof PeerAnswer.Members told)) {
      return;
    }
    SortedMap<String, String> members = new TreeMap<>();
    told.members().forEach((id, member) -> members.put(id, member.address()));
    boolean leads =
        Optional.ofNullable(told.members().get(told.self())).map(GroupMember::leads).orElse(false);
    known =
        new Known(
            members,
            leads ? Set.copyOf(told.addresses().keySet()) : known.voters(),
            leads ? told.self() : known.leader(),
            scheduler.ticker().nanos());
  }
}
