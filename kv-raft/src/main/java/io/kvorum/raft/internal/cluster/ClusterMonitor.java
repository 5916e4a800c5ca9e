// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.cluster.placement.PlacementPlan;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.health.AdditionalGroups;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.NodeContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/**
 * Reports the status of this node, and polls the status of all nodes. Thread-safe; the reconciler's
 * thread makes all changes.
 */
public final class ClusterMonitor implements AdditionalGroups {

  /** The timeout of a poll that is repeated. */
  private static final long POLL_MILLIS = 2_000;

  /** The timeout of a poll that decides a call by hand. */
  private static final long PATIENT_POLL_MILLIS = 5_000;

  /** A silent minority keeps this node from being ready for so many polls. */
  private static final int PATIENT_POLLS = 3;

  private final NodeContext context;
  private final Replica first;
  private final Replicas replicas;
  private final Sharding sharding;

  private volatile boolean isStarted;
  private volatile String activity = "";
  private volatile Set<String> knownGroups = Set.of(); // placed, or with routes
  private volatile Set<String> moving = Set.of();
  private final Map<String, String> startFailures = new ConcurrentHashMap<>(); // by group

  // After a start, the node asks the others which groups count it: it may have lost its directory.
  private final Set<String> heard = ConcurrentHashMap.newKeySet(); // they know of no missing group
  private volatile boolean hasHeardEnough;
  private volatile boolean hasHeardAll;
  private volatile boolean isNew;
  private boolean hasMissedNode;
  private int calmPolls; // in a row, that have shown no repair
  private int polls;

  public ClusterMonitor(NodeContext context, Replicas replicas, Sharding sharding) {
    this.context = context;
    this.first = replicas.first();
    this.replicas = replicas;
    this.sharding = sharding;
    this.isNew =
        context.settings().replicas() > 0
            && !first.hasTakenPart()
            && context.group().members().size() > 1;
    heard.add(context.id());
  }

  // ---- this node -------------------------------------------------------------------------------

  /** The replicas in the directory were started, so the status lists all of them from now on. */
  void start() {
    isStarted = true;
  }

  @Override
  public Optional<String> behind() {
    if (!hasHeardEnough && !heard.containsAll(members().keySet())) {
      return Optional.of("the node is discovering its additional groups from the other nodes");
    } else if (isNew) {
      return Optional.of(
          "the node is new, and is waiting until all unreachable voters have been replaced");
    }
    return replicas.additional().values().stream()
        .filter(hosted -> !hosted.isRemoved() && !isMoving(hosted))
        .flatMap(
            hosted -> hosted.behind().map(why -> "group " + hosted.name() + ": " + why).stream())
        .reduce((some, more) -> some + "; " + more);
  }

  @Override
  public void describe(NodeStatusProto.Builder status) {
    if (isStarted) {
      describeStarted(status);
    }
  }

  private void describeStarted(NodeStatusProto.Builder status) {
    status
        .setCluster(context.group().cluster())
        .setId(context.id())
        .setReplicas(context.settings().replicas())
        .setActivity(activity)
        .setIsNew(isNew)
        .addAllKnownGroups(first.server().isReadyLeader() ? knownGroups : Set.of())
        .putGroups(
            Layout.FIRST,
            describe(first).clearVoters().putAllVoters(first.membership().addresses()).build());
    startFailures.forEach((name, why) ->
        status.putGroups(name, ReplicaStatusProto.newBuilder().setFailure(why).build()));
    replicas.additional().forEach((name, hosted) -> status.putGroups(name, describe(hosted)));
  }

  private ReplicaStatusProto describe(HostedReplica hosted) {
    ReplicaStatusProto.Builder status =
        ReplicaStatusProto.newBuilder().setMoving(moving.contains(hosted.name()));
    if (hosted.isRemoved()) {
      return status.build();
    }
    hosted.started().ifPresent(replica -> status.mergeFrom(describe(replica).build()));
    hosted.failure().ifPresent(why -> status.setFailure(String.valueOf(why.getMessage())));
    return status.build();
  }

  /* A node that closes is lost to all its groups, though it closes their replicas later. */
  private ReplicaStatusProto.Builder describe(Replica replica) {
    boolean isLive = replica.health().live().isYes() && !first.state().lifecycle().isClosing();
    ReplicaStatusProto.Builder status =
        ReplicaStatusProto.newBuilder()
            .setCaughtUp(isLive && replica.caughtUp().behind().isEmpty())
            .setLeads(isLive && replica.server().isReadyLeader())
            .setUnfit(replica.health().isUnfit())
            .putAllDiffersFrom(replica.differences())
            .setTerm(replica.server().term())
            .setLeader(replica.leader().orElse(""));
    replica
        .state()
        .lifecycle()
        .failure()
        .ifPresent(why -> status.setFailure(String.valueOf(why.getMessage())));
    replica.health().brokenLink().ifPresent(status::setBrokenLink);
    replica.erasure().status().ifPresent(status::setErasure);
    RaftGroup.Configuration members = replica.server().configuration();
    return members.index() < 0
        ? status
        : status
            .putAllVoters(members.voters())
            .addAllEarlierVoters(members.leaving().keySet())
            .setVotersIndex(members.index());
  }

  /** Sets the activity of placement, which this node reports while it leads the first group. */
  void report(String doing) {
    activity = doing;
  }

  /** Reports that a replica which the catalog wants here could not be started. */
  void reportFailedStart(String group, String why) {
    startFailures.put(group, why);
  }

  /** Takes note of the groups, and of the replicas that move to this node or away. */
  void follow(PlacementCatalog catalog) {
    Set<String> known = new TreeSet<>(catalog.groups().keySet());
    known.addAll(sharding.knownGroups());
    knownGroups = known;
    moving =
        catalog.groups().entrySet().stream()
            .filter(group ->
                !group.getValue().containsVoters(context.id())
                    || group.getValue().getOutgoing().equals(context.id()))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    startFailures
        .keySet()
        .removeIf(name -> !catalog.wants(name, context.id()) || replicas.find(name).isPresent());
  }

  /** Whether a replica is on its way to this node or away from it; the others serve meanwhile. */
  public boolean isMoving(HostedReplica hosted) {
    return moving.contains(hosted.name()) && !hosted.leader().equals(Optional.of(context.id()));
  }

  // ---- all nodes -------------------------------------------------------------------------------

  /**
   * Polls all nodes, beside the catalog as far as this node knows it. Waits for two seconds at
   * most.
   */
  public ClusterView poll() {
    return poll(sharding.knownPlacement());
  }

  ClusterView poll(PlacementCatalog catalog) {
    return Blocking.join(poll(catalog, POLL_MILLIS));
  }

  /** Polls for a call by hand, with more time for slow nodes. The future never fails. */
  CompletableFuture<ClusterView> pollPatiently() {
    return poll(sharding.knownPlacement(), PATIENT_POLL_MILLIS);
  }

  private CompletableFuture<ClusterView> poll(PlacementCatalog catalog, long millis) {
    SortedMap<String, String> members = members();
    NodeStatusProto.Builder own = first.health().nodeStatus().status().toBuilder();
    if (own.getId().isEmpty()) {
      describeStarted(own);
    }
    Map<String, Response<PeerAnswer.NodeStatus>> answers = new ConcurrentSkipListMap<>();
    return CompletableFuture.allOf(
            members.keySet().stream()
                .filter(node -> !node.equals(context.id()))
                .map(node ->
                    ask(node, members.getOrDefault(node, node), millis)
                        .thenAccept(answer -> answers.put(node, answer)))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(nothing -> new ClusterView(own.build(), members, catalog, answers));
  }

  /* The view learns the id of a node that has taken the address, and whether that node is new. */
  private CompletableFuture<Response<PeerAnswer.NodeStatus>> ask(
      String node, String address, long millis) {
    Peers peers = first.handle().links();
    return peers
        .call(node, new PeerRequest.AskNodeStatus(), context.scheduler(), millis)
        .thenCompose(response ->
            response.failure().filter(NeverSentException.OtherNode.class::isInstance).isPresent()
                ? peers.call(address, new PeerRequest.AskNodeStatus(), context.scheduler(), millis)
                : CompletableFuture.completedFuture(response));
  }

  /* A new directory replays the members of long ago; its settings know later ones. */
  private SortedMap<String, String> members() {
    SortedMap<String, String> members = new TreeMap<>(first.membership().all());
    if (!first.hasTakenPart()) {
      context
          .group()
          .members()
          .forEach(member -> members.putIfAbsent(member.id(), member.address()));
    }
    return members;
  }

  // ---- after a start ---------------------------------------------------------------------------

  /** Whether the node is not ready until it has seen another view. */
  boolean waitsForView() {
    return !hasHeardEnough || isNew;
  }

  /**
   * Whether another view could show a group that counts this node. Only a replica that has caught
   * up knows all nodes, but it polls before, so that a node which misses nothing is ready at once.
   */
  boolean isDiscovering(boolean isCaughtUp) {
    return isCaughtUp ? !hasHeardAll || isNew : !heard.containsAll(members().keySet());
  }

  /** The groups that count this node, and have no replica here. */
  List<ClusterView.Configuration> missing(ClusterView view) {
    return view.groupsOf(context.id()).stream()
        .filter(group -> replicas.find(group.group()).isEmpty())
        .toList();
  }

  /**
   * Takes note of a view.
   *
   * @param isCaughtUp whether the first group had caught up before the poll; the {@link #missing}
   *     replicas must have been started then
   */
  void discovered(ClusterView view, boolean isCaughtUp) {
    if (missing(view).isEmpty()) {
      heard.addAll(view.reporters()); // an answer stays true when its node goes away
    } else {
      heard.clear();
    }
    // A group may lose its silent voter before it gets the successor.
    hasMissedNode |= !view.nodes().keySet().stream().allMatch(view::hasAnswered);
    if (isNew) {
      // One view can miss a slow voter, or find the successor in the middle of its promotion.
      calmPolls = isCaughtUp && !isRepairing(view) ? calmPolls + 1 : 0;
      isNew = hasMissedNode && calmPolls < PATIENT_POLLS;
    }
    if (isCaughtUp) {
      Set<String> nodes = view.members().keySet();
      hasHeardAll = nodes.stream().allMatch(view::hasAnswered);
      boolean areEnough =
          isMajority(nodes, view)
              || (context.group().keepsLearners()
                  && isMajority(view.group(Layout.FIRST).voters(), view));
      if (hasHeardAll || (areEnough && ++polls >= PATIENT_POLLS)) {
        hasHeardEnough = true;
      }
    }
  }

  private static boolean isMajority(Set<String> nodes, ClusterView view) {
    return nodes.stream().filter(view::hasAnswered).count() > nodes.size() / 2;
  }

  /* An operator takes the next host away when this node is ready. */
  private boolean isRepairing(ClusterView view) {
    Layout layout = view.layout(view.catalog().groups().keySet());
    return !view.catalog().content().getPaused()
        && Planner.obstacle(view).isEmpty()
        && layout.all().stream()
            .filter(view::hasWorkingMajority)
            .anyMatch(group -> PlacementPlan.isRepairing(layout, group));
  }
}
