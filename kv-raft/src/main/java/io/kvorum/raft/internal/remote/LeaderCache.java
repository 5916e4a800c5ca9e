// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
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
   * @param voters as the leader has told them
   */
  private record Known(
      List<String> members, Set<String> voters, @Nullable String leader, long at) {}

  private final BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> links;
  private final Supplier<Set<String>> nodes;
  private final Scheduler scheduler;
  private final AtomicBoolean looking = new AtomicBoolean();
  private final AtomicInteger next = new AtomicInteger();
  private volatile Known known =
      new Known(List.of(), Set.of(), null, Ticker.SYSTEM.nanos() - FRESH_NANOS);

  /**
   * @param links ask a replica of the group
   * @param nodes all that may have one
   */
  LeaderCache(
      BiFunction<String, PeerRequest, CompletableFuture<PeerAnswer>> links,
      Supplier<Set<String>> nodes,
      Scheduler scheduler) {
    this.links = links;
    this.nodes = nodes;
    this.scheduler = scheduler;
  }

  /** The leader, if it is known. */
  Optional<String> leader() {
    return Optional.ofNullable(now().leader());
  }

  /** Those who vote; empty as long as the leader has not told them. */
  Set<String> voters() {
    return now().voters();
  }

  private Known now() {
    Known now = known;
    if (scheduler.ticker().nanos() - now.at() > FRESH_NANOS) {
      look();
    }
    return now;
  }

  /**
   * The leader if it is known, else one member after the other; empty if none is known.
   *
   * @param besides those who were asked already
   */
  Optional<String> member(Set<String> besides) {
    Optional<String> leader = leader().filter(name -> !besides.contains(name));
    List<String> members =
        known.members().stream().filter(name -> !besides.contains(name)).toList();
    return leader.isPresent() || members.isEmpty()
        ? leader
        : Optional.of(members.get(Math.floorMod(next.getAndIncrement(), members.size())));
  }

  /** That one has not answered as it should. */
  void doubt(String member) {
    Known now = known;
    if (member.equals(now.leader())) {
      known = new Known(now.members(), now.voters(), null, now.at());
    }
    look();
  }

  /** Asks all nodes; what the leader says of itself counts. */
  void look() {
    if (!looking.compareAndSet(false, true)) {
      return;
    }
    Set<String> asked = nodes.get();
    AtomicInteger left = new AtomicInteger(asked.size());
    for (String node : asked) {
      CompletableFuture<Void> unused =
          links
              .apply(node, new PeerRequest.AskMembers())
              .orTimeout(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
              .handle(
                  (answer, error) -> {
                    if (answer instanceof PeerAnswer.Members members) {
                      learn(node, members);
                    }
                    if (left.decrementAndGet() == 0) {
                      looking.set(false);
                    }
                    return null;
                  });
    }
    scheduler.later(TimeUnit.MILLISECONDS.toNanos(2 * ANSWER_MILLIS), () -> looking.set(false));
  }

  private synchronized void learn(String node, PeerAnswer.Members told) {
    SortedSet<String> members = new TreeSet<>(told.members().keySet());
    boolean leads =
        Optional.ofNullable(told.members().get(node)).map(GroupMember::leads).orElse(false);
    known =
        new Known(
            List.copyOf(members),
            leads ? Set.copyOf(told.addresses().keySet()) : known.voters(),
            leads ? node : known.leader(),
            scheduler.ticker().nanos());
  }
}
