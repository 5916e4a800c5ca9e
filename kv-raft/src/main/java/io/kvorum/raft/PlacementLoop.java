// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.hosting.HostedReplica;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.placement.Layout;
import io.kvorum.raft.internal.placement.LeaderMoves;
import io.kvorum.raft.internal.placement.PlacementCatalog;
import io.kvorum.raft.internal.placement.PlacementPlan;
import io.kvorum.raft.internal.placement.Step;
import io.kvorum.raft.internal.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.replica.Membership;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.shard.Sharding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the placement true, in rounds on one thread. Every node starts and deletes its replicas as
 * the catalog says. The leader of the first group also takes the steps of the {@link
 * PlacementPlan}. A round begins with what the nodes tell, so any step may fail or be cut short.
 */
final class PlacementLoop {

  private static final Logger LOG = LoggerFactory.getLogger(PlacementLoop.class);
  private static final Duration STEP = Duration.ofSeconds(10);
  private static final String FAILED = "failed";

  private final Host host;
  private final Replica first;
  private final KvGroups groups;
  private final Placement placement;
  private final Sharding sharding;
  private final ExecutorService thread;
  private final SortedMap<String, Long> counts = new ConcurrentSkipListMap<>();
  private volatile boolean closed;
  private volatile @Nullable ClusterStatus newest;

  // Of the round that is under way: there is one at a time.
  private final Map<String, Long> silentSince = new HashMap<>();
  private final LeaderMoves leaderMoves;
  private long term = -1;
  private String trouble = "";

  PlacementLoop(Host host, Replica first, KvGroups groups, Placement placement, Sharding sharding) {
    this.host = host;
    this.first = first;
    this.groups = groups;
    this.placement = placement;
    this.sharding = sharding;
    this.thread = host.scheduler().pool("kvorum-" + host.id() + "-placement", 1);
    this.leaderMoves = new LeaderMoves(host.settings().electionMax(), host.scheduler());
    Stream.of(Step.Kind.values()).forEach(kind -> counts.put(countedAs(kind), 0L));
    counts.put(FAILED, 0L);
  }

  /** Begins, if replicas are placed; once. */
  void start() {
    if (host.settings().replicas() > 0) {
      later();
    }
  }

  /** Breaks off the round. To be called while no replica is being started or deleted. */
  synchronized void close() {
    closed = true;
    var unused = thread.shutdownNow();
  }

  /** What the last round has found; empty unless this node runs the loop. */
  Optional<ClusterStatus> newest() {
    return closed || !first.server().isReadyLeader()
        ? Optional.empty()
        : Optional.ofNullable(newest);
  }

  /** See {@link KvCluster#steps}. */
  SortedMap<String, Long> counts() {
    return new TreeMap<>(counts);
  }

  private static String countedAs(Step.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  private void later() {
    host.scheduler()
        .later(
            Math.min(host.settings().electionMin().toNanos() / 2, TimeUnit.SECONDS.toNanos(1)),
            this::begin);
  }

  private synchronized void begin() {
    if (!closed) {
      thread.execute(this::round);
    }
  }

  private void round() {
    if (closed || !first.health().live().isYes()) {
      return;
    }
    try {
      attempt("following the catalog", this::followCatalog);
      if (first.server().isReadyLeader()) {
        attempt("planning", this::lead);
      } else {
        newest = null;
        placement.tell("");
      }
    } finally {
      later();
    }
  }

  /* Nothing was promised to a caller, and the next round begins anew. */
  private void attempt(String what, Runnable work) {
    try {
      work.run();
    } catch (KvException | InvalidArgumentException | IllegalStateException e) {
      String why = what + " has failed: " + e.getMessage();
      if (!closed && !why.equals(trouble)) {
        LOG.info("{}: {}", host.id(), why);
      }
      trouble = why;
      counts.merge(FAILED, 1L, Long::sum);
      placement.tell(why);
    }
  }

  // ---- on every node --------------------------------------------------------------------------

  private void followCatalog() {
    PlacementCatalog known = sharding.knownPlacement();
    placement.moving(
        known.groups().entrySet().stream()
            .filter(
                group ->
                    !group.getValue().containsVoters(host.id())
                        || group.getValue().getOutgoing().equals(host.id()))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet()));
    if (first.caughtUp().behind().isPresent()
        || known.groups().keySet().stream().allMatch(name -> isInStep(known, name))) {
      return;
    }
    Map<String, HostedReplica> before =
        Map.copyOf(groups.replicas().further()); // the catalog says nothing about later ones
    PlacementCatalog catalog = sharding.placement(host.scheduler().deadline(STEP));
    Survey survey = placement.survey(catalog);
    catalog
        .groups()
        .forEach(
            (name, placed) -> {
              if (!closed
                  && Objects.equals(before.get(name), groups.replicas().further().get(name))
                  && !isInStep(catalog, name)) {
                attempt(
                    "placing group " + name + " on " + host.id(),
                    () -> follow(name, placed, survey));
              }
            });
  }

  /* A replica that has failed for another reason than its removal is left to the operator. */
  private boolean isInStep(PlacementCatalog catalog, String name) {
    HostedReplica own = groups.replicas().further().get(name);
    if (!catalog.wants(name, host.id())) {
      // During a pause the operator may change members by hand, so the catalog says too little.
      return own == null || catalog.content().getPaused();
    }
    return own != null && !own.isRemoved() && !isOutdated(catalog, name, own);
  }

  /* The group is to take this node in, whose copy still counts itself as a member. */
  private boolean isOutdated(PlacementCatalog catalog, String name, HostedReplica own) {
    PlacementProto.Group placed = catalog.groups().get(name);
    return placed != null
        && placed.getIncoming().equals(host.id())
        && own.failure().isEmpty()
        && own.replica().hasTakenPart()
        && own.behind().isPresent();
  }

  /* A group of this node alone is no copy of a placed group that only has the same name. */
  private boolean isNamesake(String name, Survey survey) {
    List<Census.View> views = survey.census().named(name);
    return views.size() > 1
        && views.stream().anyMatch(view -> view.members().keySet().equals(Set.of(host.id())));
  }

  private void follow(String name, PlacementProto.Group placed, Survey survey) {
    Layout.Group group = survey.group(name);
    HostedReplica own = groups.replicas().further().get(name);
    if (own != null) {
      // One that has caught up is a member, whatever replicas of an older history tell.
      if (own.behind().isPresent()
          && PlacementPlan.mayDiscard(group, host.id(), host.settings().replicas())
          && !isNamesake(name, survey)) {
        LOG.info("{}: its copy of group {} is not needed, and is deleted", host.id(), name);
        groups.discard(name);
      }
    } else if (placed.getFounding()) {
      KvGroup unused =
          groups.add(
              name,
              placed.getVotersMap().entrySet().stream()
                  .map(
                      voter ->
                          voter.getKey()
                              + "="
                              + (voter.getKey().equals(host.id())
                                  ? host.settings().self().address()
                                  : voter.getValue()))
                  .collect(Collectors.joining(",")));
    } else {
      // The catalog may still name a voter that was just removed.
      survey
          .view(name)
          .filter(view -> view.has(host.id()) || placed.getIncoming().equals(host.id()))
          .ifPresent(groups::join);
    }
  }

  // ---- on the leader --------------------------------------------------------------------------

  private void lead() {
    if (term != first.server().term()) { // it has not watched the nodes under another leader
      term = first.server().term();
      silentSince.clear();
    }
    PlacementCatalog catalog = sharding.placement(host.scheduler().deadline(STEP));
    Survey survey = placement.survey(catalog);
    newest = survey.status();
    long now = host.scheduler().nanos();
    Set<String> silent = new TreeSet<>(survey.nodes().keySet());
    silent.removeIf(survey.census()::hasAnswered);
    silentSince.keySet().retainAll(silent);
    silent.forEach(node -> silentSince.putIfAbsent(node, now));
    if (!survey.dissenters().isEmpty()) {
      placement.tell(
          "waiting: "
              + survey.dissenters()
              + " do not run with replicas("
              + host.settings().replicas()
              + ")");
      return;
    } else if (FeatureLevel.of(first.state().store()) < Request.PLACEMENT_LEVEL) {
      placement.tell("waiting: not all members are upgraded, or the feature level is held");
      return;
    }
    PlacementProto.Builder next = catalog.content().toBuilder();
    note(survey, next);
    if (catalog.content().getPaused()) {
      store(catalog, next);
      placement.tell("paused");
      return;
    }
    Layout layout =
        survey.layout(
            node -> now - silentSince.getOrDefault(node, now) >= catalog.repairDelay().toNanos());
    // The plan does not know the groups that were made by hand, which must keep their members.
    List<Step> steps =
        PlacementPlan.next(layout).stream()
            .filter(
                step ->
                    step.kind() != Step.Kind.FORGET
                        || survey.census().groupsOf(step.node()).stream()
                            .allMatch(view -> catalog.groups().containsKey(view.group())))
            .toList();
    steps.forEach(step -> note(step, next));
    store(catalog, next);
    placement.tell(describe(layout, steps, catalog));
    for (Step step : steps) {
      // A step can take seconds, and the operator may have paused the loop or drained a node.
      if (closed
          || !first.server().isReadyLeader()
          || !sharding.knownPlacement().content().getDrainedMap().equals(next.getDrainedMap())
          || sharding.knownPlacement().content().getPaused()) {
        return;
      }
      Layout.Group group =
          step.group().equals(Layout.FIRST) ? layout.first() : survey.group(step.group());
      attempt(step.toString(), () -> leaderMoves.take(step, group, () -> take(step, survey)));
    }
  }

  /* The catalog follows the groups: their own logs say who votes. Groups with routes are adopted. */
  private void note(Survey survey, PlacementProto.Builder next) {
    Set<String> names = new TreeSet<>(next.getGroupsMap().keySet());
    names.addAll(sharding.knownGroups());
    for (String name : names) {
      Layout.Group group = survey.group(name);
      if (group.leader() != null) {
        next.putGroups(
            name,
            PlacementProto.Group.newBuilder()
                .putAllVoters(survey.addresses(name))
                .setIncoming(Objects.toString(group.incoming(), ""))
                .build());
      }
    }
  }

  private static void note(Step step, PlacementProto.Builder next) {
    if (step.kind() == Step.Kind.FORGET) {
      next.removeDrained(step.node());
    } else if (!step.group().equals(Layout.FIRST) && step.kind() != Step.Kind.LEAD) {
      PlacementProto.Group.Builder group = next.getGroupsOrThrow(step.group()).toBuilder();
      if (step.kind() == Step.Kind.REMOVE) {
        group.setOutgoing(step.node());
      } else {
        group.setIncoming(step.kind() == Step.Kind.ADD ? step.node() : "");
      }
      next.putGroups(step.group(), group.build());
    }
  }

  private void store(PlacementCatalog catalog, PlacementProto.Builder next) {
    PlacementProto content = next.build();
    if (!content.equals(catalog.content())) {
      sharding.replacePlacement(
          new PlacementCatalog(catalog.version(), content), host.scheduler().deadline(STEP));
    }
  }

  private String describe(Layout layout, List<Step> steps, PlacementCatalog catalog) {
    List<String> parts = new ArrayList<>();
    steps.forEach(step -> parts.add(step.toString()));
    for (Layout.Group group : layout.groups()) {
      if (group.incoming() != null) {
        parts.add("copying group " + group.name() + " to " + group.incoming());
      }
    }
    if (parts.isEmpty()) {
      Stream.concat(Stream.of(layout.first()), layout.groups().stream())
          .forEach(group -> obstacle(layout, group).ifPresent(parts::add));
    }
    for (Layout.Node node : layout.nodes().values()) {
      if (node.presence() == Layout.Presence.AWAY) {
        parts.add("waiting up to " + catalog.repairDelay().toSeconds() + " s for " + node.id());
      }
    }
    return parts.isEmpty() ? "idle" : String.join("; ", parts);
  }

  /* Of a group that gets no step, while no copy is under way. */
  private static Optional<String> obstacle(Layout layout, Layout.Group group) {
    String name = group.isFirst() ? "the first group" : "group " + group.name();
    if (!group.hasQuorum()) {
      return Optional.of("waiting: " + name + " has no quorum");
    }
    return PlacementPlan.lacksVoters(layout, group)
        ? Optional.of("waiting: no node can take a replica of " + name)
        : Optional.empty();
  }

  private void take(Step step, Survey survey) {
    LOG.info("{}: {}", host.id(), step);
    String node = step.node();
    long millis = STEP.toMillis();
    if (step.group().equals(Layout.FIRST)) {
      takeInFirst(step, survey);
    } else if (step.kind() == Step.Kind.REMOVE) {
      // Its calls would fail with its replica, so it first learns from the catalog to ask others.
      if (survey.servesOwnCalls(node, step.group())) {
        return;
      }
      askLeader(step.group(), survey, new PeerRequest.RemoveMember(node, millis));
    } else if (step.kind() == Step.Kind.LEAD) {
      askLeader(step.group(), survey, new PeerRequest.Transfer(node, millis));
    }
    counts.merge(countedAs(step.kind()), 1L, Long::sum);
  }

  private void takeInFirst(Step step, Survey survey) {
    Membership membership = first.membership();
    String node = step.node();
    String address = survey.members().getOrDefault(node, "");
    long millis = STEP.toMillis();
    if (step.kind() == Step.Kind.ADD) {
      await(membership.changeHere(new PeerRequest.AddMember(node, address, millis)));
    } else if (step.kind() == Step.Kind.FORGET) {
      await(membership.changeHere(new PeerRequest.RemoveMember(node, millis)));
    } else {
      await(membership.demote(node, STEP));
      if (survey.census().hasAnswered(node)) { // it would ask for that itself, but later
        await(membership.changeHere(new PeerRequest.AddMember(node, address, millis, true)));
      }
    }
  }

  private void askLeader(String group, Survey survey, PeerRequest request) {
    String leader = Objects.requireNonNull(survey.group(group).leader());
    PeerLinks links = first.seat().links().inGroup(host.settings().groupId(group), survey::members);
    if (await(links.ask(leader, request)) instanceof PeerAnswer.Refused refused) {
      throw new UnavailableException(refused.why(), null);
    }
  }

  private <T> T await(CompletableFuture<T> work) {
    return Waiting.until(host.scheduler().deadline(STEP), work, UnavailableException::new);
  }
}
