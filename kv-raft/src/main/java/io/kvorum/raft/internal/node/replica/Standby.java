// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.GroupMember;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.node.bootstrap.GroupHandle;
import io.kvorum.raft.internal.node.bootstrap.GroupSettings;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Keeps a node in its first group while replicas are placed, with or without a vote. A node that
 * the leader does not count, because it was away for long, asks to be a learner again.
 *
 * <p>A node that starts at another address tells the voters only. So a learner keeps asking the
 * leader where the members are.
 */
final class Standby {

  private static final long ANSWER_MILLIS = 2_000;
  private static final long ADD_MILLIS = 10_000;

  private final GroupSettings settings;
  private final GroupHandle handle;
  private final RaftGroup server;
  private final AtomicBoolean asking = new AtomicBoolean();

  Standby(GroupSettings settings, GroupHandle handle) {
    this.settings = settings;
    this.handle = handle;
    this.server = handle.server();
  }

  /** Polls now and then, until the timer is closed. */
  void begin(Scheduler scheduler) {
    scheduler.every(settings.node().electionMax().toNanos(), this::poll);
  }

  /* A replica that has not been admitted yet asks through its Joiner. */
  private void poll() {
    boolean isCounted =
        server.leader().isPresent() && handle.members().all().containsKey(server.self());
    if ((isCounted && !server.isLearner())
        || !server.isAlive()
        || !handle.eligibility().isComplete()
        || asking.getAndSet(true)) {
      return;
    }
    CompletableFuture<Void> unused =
        server
            .leader()
            .filter(leader -> isCounted)
            .map(
                leader ->
                    members(leader)
                        .thenAccept(this::follow)
                        .exceptionallyCompose(silence -> search()))
            .orElseGet(this::search)
            .whenComplete((nothing, error) -> asking.set(false));
  }

  /* Asks all known nodes and the seeds for the leader. */
  private CompletableFuture<Void> search() {
    Set<String> addresses = new TreeSet<>(handle.members().known().values());
    addresses.addAll(settings.join());
    addresses.remove(settings.self().address());
    Set<String> leaders = ConcurrentHashMap.newKeySet();
    return each(
            addresses,
            address ->
                members(address)
                    .thenAccept(
                        reply ->
                            reply.members().values().stream()
                                .filter(
                                    member -> member.leads() && !member.id().equals(server.self()))
                                .forEach(member -> leaders.add(member.address()))))
        .thenCompose(nothing -> each(leaders, this::rejoin));
  }

  private void follow(PeerAnswer.Members reply) {
    GroupMember teller = reply.members().get(reply.self());
    if (teller == null || !teller.leads()) {
      return;
    }
    handle
        .members()
        .all()
        .forEach(
            (id, address) -> {
              GroupMember member = reply.members().get(id);
              if (member != null
                  && !id.equals(server.self())
                  && !member.address().equals(address)) {
                handle.port().follow(id, member.address());
              }
            });
  }

  /* Never fails: the next poll asks again. */
  private static CompletableFuture<Void> each(
      Set<String> addresses, Function<String, CompletableFuture<?>> question) {
    return CompletableFuture.allOf(
            addresses.stream().map(question).toArray(CompletableFuture<?>[]::new))
        .exceptionally(silence -> null);
  }

  private CompletableFuture<?> rejoin(String leader) {
    return members(leader)
        .thenCompose(
            reply -> {
              follow(reply);
              handle
                  .eligibility()
                  .follows(reply.addresses().keySet()); // its log may name none of them
              return ask(
                  leader,
                  new PeerRequest.AddMember(
                      server.self(), settings.self().address(), ADD_MILLIS, true),
                  ADD_MILLIS);
            });
  }

  private CompletableFuture<PeerAnswer.Members> members(String address) {
    return ask(address, new PeerRequest.AskMembers(), ANSWER_MILLIS)
        .thenApply(
            response ->
                response
                    .answer()
                    .filter(reply -> reply.group().equals(server.group()))
                    .orElseThrow(
                        () ->
                            new UnavailableException(
                                address + " tells no members of this group", null)));
  }

  private <A extends PeerAnswer> CompletableFuture<Response<A>> ask(
      String address, PeerRequest.Expects<A> request, long millis) {
    return handle.links().call(address, request, settings.node().scheduler(), millis);
  }
}
