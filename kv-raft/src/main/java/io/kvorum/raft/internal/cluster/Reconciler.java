// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import static io.kvorum.raft.internal.cluster.LeaderCalls.STEP;
import static io.kvorum.raft.internal.cluster.LeaderCalls.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.LeaderMoves;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.cluster.placement.PlacementPlan;
import io.kvorum.raft.internal.cluster.placement.Step;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.membership.Membership;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which replicas of additional groups this node starts and deletes, and has the leaders of
 * groups take steps. It works in rounds, one at a time. A round begins with a new view, so any step
 * may fail or be cut short. Thread-safe.
 */
public final class Reconciler {

  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long SLOWEST_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long DISCOVERY_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final String FAILED = "failed";

  private final NodeContext context;
  private final Scheduler scheduler;
  private final Replica first;
  private final Replicas replicas;
  private final Sharding sharding;
  private final ClusterMonitor monitor;
  private final ReplicaCalls replicaCalls;
  private final LeaderCalls leaders;
  private final Worker rounds;
  private final SortedMap<String, Long> counts = new ConcurrentSkipListMap<>();
  private volatile boolean closed;
  private volatile @Nullable ClusterView newest;

  // Of the rounds.
  private final Planner planner;
  private final LeaderMoves leaderMoves;
  private long polledAt;
  private long routesFollowedAt;
  private String lastError = "";

  public Reconciler(
      NodeContext context,
      Replicas replicas,
      Sharding sharding,
      ClusterMonitor monitor,
      ReplicaCalls replicaCalls,
      LeaderCalls leaders) {
    this.context = context;
    this.scheduler = context.scheduler();
    this.first = replicas.first();
    this.replicas = replicas;
    this.sharding = sharding;
    this.monitor = monitor;
    this.replicaCalls = replicaCalls;
    this.leaders = leaders;
    this.planner = new Planner(scheduler, sharding, monitor);
    this.rounds = scheduler.worker(this::round);
    this.leaderMoves = new LeaderMoves(context.settings().electionMax(), scheduler);
    this.routesFollowedAt = scheduler.nanos();
    Stream.of(Step.Kind.values()).forEach(kind -> counts.put(countedAs(kind), 0L));
    counts.put(FAILED, 0L);
  }

  /** Begins the rounds, once the replicas in the directory were started. */
  public void start() {
    monitor.start();
    rounds.start();
  }

  /** Breaks off the round. A replica that is being started or deleted is not disturbed. */
  public void close() {
    closed = true;
    rounds.breakOff();
  }

  /** The view of the last round; empty unless this node plans. */
  public Optional<ClusterView> newest() {
    return closed || !first.server().isReadyLeader()
        ? Optional.empty()
        : Optional.ofNullable(newest);
  }

  /** How many steps of placement this node has taken, by kind. */
  public SortedMap<String, Long> counts() {
    return new TreeMap<>(counts);
  }

  private static String countedAs(Step.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private boolean isPlaced() {
    return context.settings().replicas() > 0;
  }

  // ---- rounds ----------------------------------------------------------------------------------

  private void round() {
    if (closed || !first.health().live().isYes()) {
      return;
    }
    try {
      attempt("applying route changes", this::followRoutes);
      attempt("planning", this::reconcile);
      if (!monitor.waitsForView() && first.caughtUp().behind().isEmpty()) {
        attempt("noting the groups of this node", replicaCalls::noteUnplaced);
      }
    } finally {
      long pause = isPlaced() ? context.settings().electionMin().toNanos() / 2 : SLOWEST_NANOS;
      rounds.startAfter(Math.min(pause, monitor.waitsForView() ? SOON_NANOS : SLOWEST_NANOS));
    }
  }

  /* Nothing was promised to a caller, and the next round begins anew. */
  private Optional<String> attempt(String what, Runnable work) {
    try {
      work.run();
      return Optional.empty();
    } catch (KvException | InvalidArgumentException | IllegalStateException e) {
      String why = what + " has failed: " + e.getMessage();
      if (!closed && !why.equals(lastError)) {
        LOG.info("{}: {}", context.id(), why);
      }
      lastError = why;
      counts.merge(FAILED, 1L, Long::sum);
      monitor.report(why);
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private void reconcile() {
    PlacementCatalog known = isPlaced() ? sharding.knownPlacement() : PlacementCatalog.NONE;
    monitor.follow(known);
    boolean isCaughtUp = first.caughtUp().behind().isEmpty();
    boolean plans = isPlaced() && first.server().isReadyLeader();
    boolean follows =
        isCaughtUp && !known.groups().keySet().stream().allMatch(name -> isInStep(known, name));
    boolean discovers =
        monitor.isDiscovering(isCaughtUp)
            && (monitor.waitsForView() || scheduler.nanos() - polledAt >= DISCOVERY_NANOS);
    if (!plans) {
      newest = null;
      monitor.report("");
      if (!follows && !discovers) {
        return;
      }
    }
    // The catalog says nothing about replicas that start after it was read.
    Map<String, HostedReplica> before = Map.copyOf(replicas.additional());
    ClusterView view =
        monitor.poll(plans || follows ? sharding.placement(scheduler.deadline(STEP)) : known);
    polledAt = scheduler.nanos();
    if (follows) {
      followPlacement(view, before);
    }
    if (monitor.isDiscovering(isCaughtUp)) {
      if (isCaughtUp) {
        monitor.missing(view).forEach(group -> replicas.takeUp(group.group(), group.members()));
      }
      monitor.discovered(view, isCaughtUp);
    }
    if (plans) {
      newest = view;
      takeAll(planner.plan(view, scheduler.deadline(STEP)), view);
    }
  }

  // ---- this node's replicas, by the routes -----------------------------------------------------

  /* Ends the replicas of retired groups, and those from before a recovery or restore. */
  private void followRoutes() {
    if (scheduler.nanos() - routesFollowedAt < SLOWEST_NANOS || !sharding.knowsRoutes()) {
      return;
    }
    routesFollowedAt = scheduler.nanos();
    for (HostedReplica hosted : replicas.additional().values()) {
      attempt("applying route changes to group " + hosted.name(), () -> followRoutes(hosted));
    }
  }

  private void followRoutes(HostedReplica hosted) {
    String name = hosted.name();
    Lineage lineage = hosted.lineage();
    boolean isOutdated = sharding.forks().isOutdated(name, lineage);
    boolean hasEnded = sharding.isRetired(name) || isOutdated;
    if (hasEnded && !wasNeverRouted(hosted)) {
      discard(hosted, isOutdated);
    } else if (hasEnded && hosted.leader().isEmpty() && monitor.poll().isAbandoned(name)) {
      setAsideAbandoned(hosted);
    } else if (hosted.failure().isEmpty()) {
      sharding.forks().note(name, lineage);
    }
  }

  /** Needed for a group directory of 0.2, whose nodes could make a second group of one name. */
  public static boolean wasNeverRouted(HostedReplica hosted) {
    return hosted.failure().isEmpty()
        && hosted.replica().hasTakenPart()
        && StateReads.twoPhases(hosted.replica().state().store()).holdingsTs() == 0;
  }

  /*
   * A replica also knows no routes if it was away when they came, or has lost its store's last
   * writes, and only a leader could tell it. It may still be of a second group, so its data stay.
   */
  private void setAsideAbandoned(HostedReplica hosted) {
    replicas.runExclusively(() -> {
      if (!replicas.isClosed() && replicas.additional().containsValue(hosted)) {
        LOG.warn(
            "{}: group {} was removed on the other nodes; stopping this node's replica"
                + " and moving its directory aside",
            context.id(),
            hosted.name());
        replicas.setAside(hosted.name());
      }
    });
  }

  /* A replica of an older history may have writes that the group has lost, so its data are kept. */
  private void discard(HostedReplica hosted, boolean isOutdated) {
    String name = hosted.name();
    replicas.runExclusively(() -> {
      if (replicas.isClosed() || !replicas.additional().containsValue(hosted)) {
        return;
      } else if (!sharding.isRetired(name) && isOutdated) {
        LOG.warn(
            "{}: this node's replica of group {} is outdated because the group was"
                + " recovered or restored; moving the replica's directory aside",
            context.id(),
            name);
        replicas.setAside(name);
      } else if (new DivergenceNote(GroupFolder.of(context.directory(), name).path()).exists()) {
        LOG.warn(
            "{}: this node's replica of group {} has diverged from the other"
                + " replicas; moving its directory aside",
            context.id(),
            name);
        replicas.setAside(name);
      } else {
        LOG.info(
            "{}: deleting the local replica of group {}, which is no longer needed",
            context.id(),
            name);
        replicas.delete(name);
      }
    });
  }

  // ---- this node's replicas, by the catalog of placement ---------------------------------------

  private void followPlacement(ClusterView view, Map<String, HostedReplica> before) {
    for (String name : view.catalog().groups().keySet()) {
      HostedReplica own = before.get(name);
      if (closed
          || !replicas.find(name).equals(Optional.ofNullable(own))
          || isInStep(view.catalog(), name)) {
        continue;
      }
      attempt(
              "placing group " + name + " on " + context.id(),
              own == null ? () -> startPlaced(name, view) : () -> discardPlaced(own, view))
          .filter(why -> own == null)
          .ifPresent(why -> monitor.reportFailedStart(name, why));
    }
  }

  /* A replica that has failed stays until its group has replaced it. */
  private boolean isInStep(PlacementCatalog catalog, String name) {
    HostedReplica own = replicas.find(name).orElse(null);
    if (!catalog.wants(name, context.id())) {
      // During a pause the operator may change members by hand, so the catalog says too little.
      return own == null || catalog.content().getPaused();
    }
    // The group may have to take this node in, whose replica still counts itself as a member.
    return own != null
        && !own.isRemoved()
        && !(catalog.content().getGroupsOrThrow(name).getIncoming().equals(context.id())
            && own.running().filter(Replica::hasTakenPart).isPresent()
            && own.behind().isPresent());
  }

  private void startPlaced(String name, ClusterView view) {
    replicaCalls.checkMayStart(name);
    PlacementProto.Group placed = view.catalog().content().getGroupsOrThrow(name);
    if (placed.getFounding()) {
      SortedMap<String, String> voters = new TreeMap<>(placed.getVotersMap());
      voters.put(context.id(), context.settings().self().address());
      HostedReplica _ =
          replicaCalls.add(
              name,
              voters.entrySet().stream()
                  .map(voter -> voter.getKey() + "=" + voter.getValue())
                  .collect(Collectors.joining(",")));
    } else {
      // The catalog may still name a voter that was just removed.
      view.configuration(name)
          .filter(group -> group.has(context.id()) || placed.getIncoming().equals(context.id()))
          .ifPresent(group -> replicas.join(name, group.members()));
    }
  }

  private void discardPlaced(HostedReplica own, ClusterView view) {
    Layout.Group group = view.group(own.name());
    // A group of this node alone is no copy of a placed group that only has the same name.
    List<ClusterView.Configuration> named = view.named(own.name());
    boolean isNamesake =
        named.size() > 1
            && named.stream()
                .anyMatch(each -> each.members().keySet().equals(Set.of(context.id())));
    // A replica that has caught up is a member, whatever replicas of an older history report.
    if (own.behind().isEmpty() || isNamesake) {
      return;
    } else if (PlacementPlan.mayDiscard(group, context.id(), context.settings().replicas())) {
      discard(own, sharding.forks().isOutdated(own.name(), own.lineage()));
    } else if (own.started().filter(replica -> !replica.hasTakenPart()).isPresent()
        && worksWithoutSelf(group)) {
      endCancelledCopy(own);
    }
  }

  private boolean worksWithoutSelf(Layout.Group group) {
    return group.hasQuorum() && !group.voters().contains(context.id());
  }

  /*
   * The copy keeps the next node from joining. The leader may still make this node a voter for an
   * election timeout after its last answer, and the group may then need its vote.
   */
  private void endCancelledCopy(HostedReplica copy) {
    String name = copy.name();
    if (!replicas.unload(copy)) {
      return;
    }
    scheduler.pause(
        2 * context.settings().electionMax().toNanos(), "while cancelling the copy of a replica");
    ClusterView view = monitor.poll();
    if (worksWithoutSelf(view.group(name))) {
      if (replicas.deleteUnloaded(name)) {
        LOG.info(
            "{}: deleting the incomplete replica of group {}, because the transfer to this"
                + " node was cancelled",
            context.id(),
            name);
      }
    } else {
      var _ = replicas.join(name, view.voters(name));
    }
  }

  // ---- steps -----------------------------------------------------------------------------------

  private void takeAll(List<Step> steps, ClusterView view) {
    Set<String> drained = new TreeSet<>(view.catalog().content().getDrainedMap().keySet());
    steps.stream()
        .filter(step -> step.kind() == Step.Kind.FORGET)
        .forEach(step -> drained.remove(step.node()));
    for (Step step : steps) {
      // A step can take seconds, and the operator may have paused placement or drained a node.
      PlacementProto now = sharding.knownPlacement().content();
      if (closed
          || !first.server().isReadyLeader()
          || now.getPaused()
          || !now.getDrainedMap().keySet().equals(drained)) {
        return;
      }
      Layout.Group group = view.group(step.group());
      attempt(step.toString(), () -> leaderMoves.take(step, group, () -> take(step, group, view)));
    }
  }

  /* The catalog has the steps that add to an additional group, or cancel its copy. */
  private void take(Step step, Layout.Group group, ClusterView view) {
    LOG.info("{}: {}", context.id(), step);
    Deadline deadline = scheduler.deadline(STEP);
    String node = step.node();
    if (group.isFirst()) {
      takeInFirst(step, view, deadline);
    } else if (step.kind() == Step.Kind.LEAD) {
      leaders.transfer(step, Objects.requireNonNull(group.leader()), deadline);
    } else if (step.kind() == Step.Kind.REMOVE) {
      // The node's calls would fail with its replica, so it first learns to ask other nodes.
      ReplicaStatusProto replica = view.replica(node, group.name());
      if (replica.getCaughtUp() && !replica.getMoving()) {
        return;
      }
      await(
          deadline,
          leaders.ask(
              group.name(),
              List.of(Objects.requireNonNull(group.leader())),
              new PeerRequest.RemoveMember(node, STEP.toMillis(), Origin.PLACEMENT)));
    }
    counts.merge(countedAs(step.kind()), 1L, Long::sum);
  }

  private void takeInFirst(Step step, ClusterView view, Deadline deadline) {
    Membership membership = first.membership();
    String node = step.node();
    String address = view.members().getOrDefault(node, "");
    long millis = STEP.toMillis();
    if (step.kind() == Step.Kind.ADD) {
      await(
          deadline,
          membership.changeHere(
              new PeerRequest.AddMember(node, address, millis, false, Origin.PLACEMENT), null));
    } else if (step.kind() == Step.Kind.FORGET) {
      await(
          deadline,
          membership.changeHere(
              new PeerRequest.RemoveMember(node, millis, Origin.PLACEMENT), null));
    } else {
      await(deadline, membership.demote(node, STEP));
      if (view.hasAnswered(node)) { // it would ask for that itself, but later
        await(
            deadline.anew(),
            membership.changeHere(
                new PeerRequest.AddMember(node, address, millis, true, Origin.PLACEMENT), null));
      }
    }
  }
}
