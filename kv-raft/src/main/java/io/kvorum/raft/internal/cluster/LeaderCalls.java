// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.LeaderMoves;
import io.kvorum.raft.internal.cluster.placement.Step;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/** Asks the leaders of groups to hand over, or to remove a member. Thread-safe. */
public final class LeaderCalls {

  /** The longest time that one step may take. */
  static final Duration STEP = Duration.ofSeconds(10);

  private final NodeContext context;
  private final Replica first;
  private final Sharding sharding;
  private final ClusterMonitor monitor;

  public LeaderCalls(
      NodeContext context, Replica first, Sharding sharding, ClusterMonitor monitor) {
    this.context = context;
    this.first = first;
    this.sharding = sharding;
    this.monitor = monitor;
  }

  /** Spreads the leaders of the first group and of the routed groups; returns the problems left. */
  public List<String> balanceLeaders(Deadline deadline) {
    return LeaderMoves.balance(
        () -> monitor.poll().layout(sharding.knownGroups()),
        (step, leader) -> transfer(step, leader, deadline),
        deadline);
  }

  void transfer(Step step, String leader, Deadline deadline) {
    Deadline bounded = deadline.atMost(STEP.toMillis());
    await(
        bounded,
        ask(
            step.group(),
            List.of(leader),
            new PeerRequest.Transfer(step.node(), Math.max(1, bounded.remainingMillis()))));
  }

  /* Completes when one of these members, the leader, has carried the request out. */
  CompletableFuture<Void> ask(
      String group, Collection<String> members, PeerRequest.Expects<PeerAnswer.Done> request) {
    UUID id = group.equals(Layout.FIRST) ? null : context.group().groupId(group);
    Peers links = first.handle().links().inGroup(id, first.membership()::all);
    Map<String, String> refusals = new ConcurrentSkipListMap<>();
    CompletableFuture<Void> end = new CompletableFuture<>();
    CompletableFuture<?>[] asked =
        members.stream()
            .map(member ->
                links
                    .call(member, request)
                    .thenAccept(response -> {
                      if (response.isAnswered()) {
                        end.complete(null);
                      } else {
                        refusals.put(member, response.why());
                      }
                    }))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Boolean> _ =
        CompletableFuture.allOf(asked)
            .thenApply(nothing ->
                end.completeExceptionally(new UnavailableException(refusals.toString(), null)));
    return end;
  }

  static void await(Deadline deadline, CompletableFuture<Void> work) {
    Void _ = Waiting.until(deadline, work, UnavailableException::new);
  }

  // ---- a node that leaves ----------------------------------------------------------------------

  /**
   * Completes when no additional group counts a node that is to be removed. A silent node is
   * removed from its groups: with a member that never returns, they would not survive the next lost
   * disk. Fails with InvalidArgumentException if the node runs with such replicas, or a group needs
   * it.
   */
  public CompletableFuture<Void> release(PeerRequest.RemoveMember remove) {
    String node = remove.id();
    List<String> routed = sharding.knownGroups();
    return monitor
        .pollPatiently()
        .thenCompose(view -> {
          checkReleasable(view, node, routed);
          return CompletableFuture.allOf(
              view.groupsOf(node).stream()
                  .map(group -> removeFrom(group, remove))
                  .toArray(CompletableFuture<?>[]::new));
        });
  }

  private static void checkReleasable(ClusterView view, String node, List<String> routed) {
    List<ClusterView.Configuration> counting = view.groupsOf(node);
    if (!view.hasAnswered(node)) {
      Set<String> stranded = view.strandedWithout(node, routed);
      if (!stranded.isEmpty()) {
        throw new InvalidArgumentException(
            "cannot remove node "
                + node
                + ": doing so could strand the groups "
                + stranded
                + ", which have no reachable majority; start their members first. If a group has"
                + " permanently lost all its disks, start "
                + node
                + ", on an empty directory if necessary, and then repeat the removal");
      }
    } else if (!counting.isEmpty()) {
      throw new InvalidArgumentException(
          "cannot remove the node: node "
              + node
              + " is a member of the groups "
              + counting.stream().map(ClusterView.Configuration::group).toList()
              + ": "
              + counting.stream()
                  .map(group -> wayOut(group, node, routed))
                  .collect(Collectors.joining("; ")));
    }
  }

  private static String wayOut(ClusterView.Configuration group, String node, List<String> routed) {
    String name = '"' + group.group() + '"';
    String move =
        "call groups().join("
            + name
            + ") on another node, wait until that node is ready, and remove "
            + node
            + " from the group";
    return group.members().size() == 1 && !routed.contains(group.group())
        ? "call groups().remove("
            + name
            + ", deleteData) on "
            + node
            + ", or, to keep the group, "
            + move
        : move;
  }

  /* The group may be electing its leader, so all other members are asked. */
  private CompletableFuture<Void> removeFrom(
      ClusterView.Configuration group, PeerRequest.RemoveMember remove) {
    Set<String> others = new TreeSet<>(group.members().keySet());
    others.remove(remove.id());
    return ask(group.group(), others, remove)
        .exceptionally(error -> {
          throw new UnavailableException(
              remove.id()
                  + " is still a member of group "
                  + group.group()
                  + ": "
                  + error.getMessage(),
              error);
        });
  }
}
