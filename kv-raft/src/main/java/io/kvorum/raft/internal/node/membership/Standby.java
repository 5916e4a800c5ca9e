// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ManualRemovals;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Keeps a node in its first group while replicas are placed, with or without a vote. A node that
 * the leader does not count, because it was away for long, asks to be a learner again.
 *
 * <p>A node that starts at another address tells the voters only. So the leader tells the learners
 * where it is, and they keep asking it where the other members are.
 */
public final class Standby {

  private static final long ANSWER_MILLIS = 2_000;
  private static final long ADD_MILLIS = 10_000;

  private final GroupSettings settings;
  private final GroupHandle handle;
  private final RaftGroup server;
  private final Removal removal;
  private final ManualRemovals manualRemovals;
  private final MemberLookup lookup;
  private final AtomicBoolean asking = new AtomicBoolean();

  public Standby(GroupSettings settings, GroupHandle handle, Removal removal) {
    this.removal = removal;
    this.manualRemovals =
        Objects.requireNonNullElseGet(settings.node().manualRemovals(), ManualRemovals::new);
    this.settings = settings;
    this.handle = handle;
    this.server = handle.server();
    this.lookup = new MemberLookup(handle.links(), settings.node().scheduler(), ANSWER_MILLIS);
  }

  /** Polls now and then, until the timer is closed. */
  public void begin(Scheduler scheduler) {
    manualRemovals.forget(server.self()); // a restarted node rejoins
    scheduler.every(settings.node().electionMax().toNanos(), this::poll);
  }

  private void greetLearners() {
    handle.members().learners().keySet().forEach(handle.eligibility()::introduceTo);
  }

  /* A replica that has not been admitted yet asks through its JoinRequest. */
  private void poll() {
    if (server.isElected()) {
      greetLearners();
    }
    boolean isCounted =
        server.leader().isPresent() && handle.members().all().containsKey(server.self());
    if ((isCounted && !server.isLearner())
        || !server.isAlive()
        || !handle.eligibility().isComplete()
        || asking.getAndSet(true)) {
      return;
    }
    CompletableFuture<Void> _ =
        server
            .leader()
            .filter(leader -> isCounted)
            .map(this::followOrSearch)
            .orElseGet(this::search)
            .whenComplete((nothing, error) -> asking.set(false));
  }

  private CompletableFuture<Void> followOrSearch(String leader) {
    return lookup
        .find(server.group(), leader)
        .thenCompose(reply -> {
          reply.ifPresent(this::follow);
          return reply.isPresent() ? CompletableFuture.allOf() : search();
        });
  }

  /* Asks all known nodes and the seeds for the leader. */
  private CompletableFuture<Void> search() {
    Set<String> addresses = new TreeSet<>(handle.members().known().values());
    addresses.addAll(settings.join());
    addresses.remove(settings.self().address());
    return lookup
        .findAll(server.group(), addresses)
        .thenCompose(replies ->
            CompletableFuture.allOf(
                leaders(replies).map(this::rejoin).toArray(CompletableFuture<?>[]::new)));
  }

  private Stream<String> leaders(List<PeerAnswer.Members> replies) {
    return replies.stream()
        .flatMap(reply -> reply.leader().stream())
        .filter(leader -> !leader.id().equals(server.self()))
        .map(GroupMember::address)
        .distinct();
  }

  private void follow(PeerAnswer.Members reply) {
    if (!reply.isFromLeader()) {
      return;
    }
    handle
        .members()
        .all()
        .forEach((id, address) -> {
          GroupMember member = reply.members().get(id);
          if (member != null && !id.equals(server.self()) && !member.address().equals(address)) {
            handle.port().addresses().announced(id, member.address());
          }
        });
  }

  /* After any failure, the next poll asks again. */
  private CompletableFuture<?> rejoin(String leader) {
    return lookup
        .find(server.group(), leader)
        .thenCompose(reply ->
            reply.isPresent() ? askToBeAdded(leader, reply.get()) : CompletableFuture.allOf());
  }

  private CompletableFuture<Void> askToBeAdded(String leader, PeerAnswer.Members reply) {
    if (manualRemovals.contains(server.self())) {
      removal.stopIfRemoved(reply);
      return CompletableFuture.allOf();
    }
    follow(reply);
    handle.eligibility().follows(reply.addresses().keySet()); // its log may name none of them
    PeerRequest.AddMember add =
        new PeerRequest.AddMember(
            server.self(), settings.self().address(), ADD_MILLIS, true, Origin.NEWCOMER);
    return handle.links().call(leader, add, lookup.ticker(), ADD_MILLIS).thenRun(() -> {});
  }
}
