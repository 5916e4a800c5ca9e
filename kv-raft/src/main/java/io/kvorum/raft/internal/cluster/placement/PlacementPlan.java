// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.placement;

import io.kvorum.raft.internal.cluster.placement.Layout.Group;
import io.kvorum.raft.internal.cluster.placement.Layout.Node;
import io.kvorum.raft.internal.cluster.placement.Layout.Presence;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * The next steps towards the wanted placement, as a pure function of a {@link Layout}.
 *
 * <ol>
 *   <li>A group gets one change of its voters at a time, and no step without a quorum.
 *   <li>A voter that runs is removed only when the wanted number of others have caught up.
 *   <li>A lost or failed voter is removed only when its successor has caught up, or has its
 *       address.
 *   <li>A node that is away, but neither lost nor drained, causes no copy and no removal.
 *   <li>At most {@value #MAX_COPIES} copies are under way, and one to each node.
 *   <li>A copy that fails is given up, and so is a late copy if another node can take it. The next
 *       copy goes to a node with the fewest such failures.
 *   <li>An unsteady node, or one that has failed a copy, gets a replica only as a repair.
 * </ol>
 */
public final class PlacementPlan {

  /** Copies of additional groups that may be under way at once. */
  public static final int MAX_COPIES = 4;

  private static final int MAX_TRANSFERS = 4;

  /* kv-2 before kv-10: a deployment that shrinks takes the highest numbers away. */
  private static final Comparator<String> BY_NAME =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  private final Layout layout;
  private final List<Step> steps = new ArrayList<>();
  private final Set<String> changing = new HashSet<>();
  private final Set<String> receiving = new HashSet<>();

  /* Replicas of additional groups on each node, once the changes under way have ended. */
  private final Map<String, Integer> loads = new HashMap<>();

  /* The voter that each group is to lose; the loads leave it out. */
  private final Map<String, String> surpluses = new HashMap<>();

  private PlacementPlan(Layout layout) {
    this.layout = layout;
  }

  /** The steps to take now, in this order; empty when nothing can be improved. */
  public static List<Step> next(Layout layout) {
    PlacementPlan plan = new PlacementPlan(layout);
    plan.countLoads();
    plan.placeFirst();
    layout.groups().forEach(plan::finishChange);
    layout.groups().stream().sorted(Comparator.comparingInt(Group::healthy)).forEach(plan::repair);
    if (plan.isCalm()) {
      layout.groups().forEach(plan::spread);
      plan.spreadLeaders();
    }
    plan.forgetLost();
    return List.copyOf(plan.steps);
  }

  /** The nodes on which a new group begins; fewer than wanted if no more take replicas. */
  public static Set<String> founders(Layout layout) {
    PlacementPlan plan = new PlacementPlan(layout);
    plan.countLoads();
    Set<String> chosen = new TreeSet<>();
    Group group = new Group("new", chosen, Set.of(), null, null);
    for (int i = 0; i < layout.replicas(); i++) {
      plan.successor(group).ifPresent(chosen::add);
    }
    return chosen;
  }

  /**
   * Whether a node may delete its copy of a group: the wanted number of other nodes have all data.
   * A node that is to get a new copy may drop its outdated copy as soon as a quorum has all data.
   */
  public static boolean mayDiscard(Group group, String node, int replicas) {
    return !group.voters().contains(node)
        && group.hasQuorum()
        && (group.healthy() >= replicas || node.equals(group.incoming()));
  }

  /** Whether a group has fewer voters than wanted, besides those that are drained or lost. */
  public static boolean lacksVoters(Layout layout, Group group) {
    return new PlacementPlan(layout).lacksVoters(group);
  }

  /** Whether a group with a majority that answers is being repaired, or is about to be. */
  public static boolean isRepairing(Layout layout, Group group) {
    PlacementPlan plan = new PlacementPlan(layout);
    Set<String> voters = group.voters();
    if (voters.stream().filter(plan::isUp).count() <= voters.size() / 2) {
      return false;
    }
    return plan.lacksVoters(group)
        ? group.incoming() != null || plan.successor(group).isPresent()
        : voters.stream().anyMatch(plan::isLost);
  }

  /**
   * Steps that give the leadership of a group to a voter that leads at least two groups fewer.
   *
   * @param movable the groups whose leaders may change
   * @param refused steps that are not to be repeated
   */
  static List<Step> leaderSteps(Layout layout, List<Group> movable, Set<Step> refused) {
    Map<String, Integer> leads = new HashMap<>();
    layout.all().stream()
        .map(Group::leader)
        .filter(Objects::nonNull)
        .forEach(leader -> leads.merge(leader, 1, Integer::sum));
    ToIntFunction<String> led = node -> leads.getOrDefault(node, 0);
    List<Step> steps = new ArrayList<>();
    for (Group group : movable) {
      String leader = group.leader();
      if (leader == null) {
        continue;
      }
      group.voters().stream()
          .filter(node -> group.caughtUp().contains(node) && layout.node(node).takesReplicas())
          .filter(node -> layout.node(node).presence() == Presence.UP)
          .filter(node -> !group.faults().unfit().contains(node))
          .filter(node -> !refused.contains(new Step(Step.Kind.LEAD, group.name(), node)))
          .min(Comparator.comparingInt(led).thenComparing(BY_NAME))
          .filter(idlest -> led.applyAsInt(leader) - led.applyAsInt(idlest) > 1)
          .ifPresent(idlest -> {
            steps.add(new Step(Step.Kind.LEAD, group.name(), idlest));
            leads.merge(leader, -1, Integer::sum);
            leads.merge(idlest, 1, Integer::sum);
          });
    }
    return steps;
  }

  private void countLoads() {
    for (Group group : layout.groups()) {
      future(group).forEach(node -> loads.merge(node, 1, Integer::sum));
    }
    for (Group group : layout.groups()) {
      if (group.incoming() != null) {
        receiving.add(group.incoming());
      }
      if (future(group).size() > layout.replicas()) {
        String surplus = surplus(group, future(group));
        surpluses.put(group.name(), surplus);
        loads.merge(surplus, -1, Integer::sum);
      }
    }
  }

  private static Set<String> future(Group group) {
    return group.incoming() == null ? group.voters() : with(group.voters(), group.incoming());
  }

  private void placeFirst() {
    Group first = layout.first();
    if (!first.hasQuorum() || removesDisplaced(first)) {
      return;
    }
    if (first.voters().size() > layout.replicas()) {
      shrink(first);
    } else if (lacksVoters(first)) {
      // The first group's learner has the data already. With the lost voter gone first, a smaller
      // majority adds the learner.
      Optional<String> lost =
          first.voters().stream().filter(node -> isGone(first, node)).max(BY_NAME);
      successor(first)
          .ifPresent(node ->
              take(lost.isPresent() ? Step.Kind.REMOVE : Step.Kind.ADD, first, lost.orElse(node)));
    } else {
      // The first group needs no copy, so this step does not wait for calm: the highest numbers may
      // go next.
      improvement(first).ifPresent(node -> take(Step.Kind.ADD, first, node));
    }
  }

  private void finishChange(Group group) {
    String incoming = group.incoming();
    if (incoming != null) {
      changing.add(group.name());
      boolean isNeeded = lacksVoters(group) && candidates(group).allMatch(incoming::equals);
      if (isLeaving(group, incoming) || (group.faults().isCopyLate() && !isNeeded)) {
        take(Step.Kind.CANCEL, group, incoming);
      }
    } else if (!removesDisplaced(group) && group.voters().size() > layout.replicas()) {
      changing.add(group.name());
      shrink(group);
    }
  }

  private boolean removesDisplaced(Group group) {
    Optional<String> displaced =
        group.voters().stream()
            .filter(node -> group.hasQuorum() && layout.node(node).presence() == Presence.DISPLACED)
            .min(BY_NAME);
    displaced.ifPresent(node -> take(Step.Kind.REMOVE, group, node));
    return displaced.isPresent();
  }

  private void shrink(Group group) {
    Set<String> voters = group.voters();
    String surplus = surpluses.getOrDefault(group.name(), surplus(group, voters));
    List<String> staying = voters.stream().filter(node -> !node.equals(surplus)).toList();
    boolean isSafe =
        isGone(group, surplus)
            ? staying.stream()
                .allMatch(
                    node -> group.caughtUp().contains(node) || !isUp(node) || isGone(group, node))
            : (isUp(surplus) || layout.node(surplus).isDrained())
                && staying.stream().filter(group.caughtUp()::contains).count() >= layout.replicas();
    if (group.hasQuorum() && isSafe) {
      take(Step.Kind.REMOVE, group, surplus);
    }
  }

  private void repair(Group group) {
    if (mayCopy(group) && lacksVoters(group)) {
      successor(group).ifPresent(node -> copy(group, node));
    }
  }

  private void spread(Group group) {
    if (mayCopy(group) && !lacksVoters(group)) {
      improvement(group).ifPresent(node -> copy(group, node));
    }
  }

  private boolean mayCopy(Group group) {
    return receiving.size() < MAX_COPIES && !changing.contains(group.name()) && group.hasQuorum();
  }

  private void copy(Group group, String node) {
    if (receiving.add(node)) {
      take(Step.Kind.ADD, group, node);
      loads.merge(node, 1, Integer::sum);
      if (group.voters().size() >= layout.replicas()) {
        loads.merge(surplus(group, with(group.voters(), node)), -1, Integer::sum);
      }
    }
  }

  private boolean lacksVoters(Group group) {
    return staying(group).size() < layout.replicas();
  }

  private List<String> staying(Group group) {
    return group.voters().stream().filter(node -> !isLeaving(group, node)).toList();
  }

  private boolean isLeaving(Group group, String node) {
    return layout.node(node).isLeaving() || group.faults().failed().contains(node);
  }

  /* The replica does not count in a quorum any more. */
  private boolean isGone(Group group, String node) {
    return isLost(node) || group.faults().failed().contains(node);
  }

  private boolean isUnsteady(String node) {
    return layout.node(node).presence() == Presence.UNSTEADY;
  }

  private static int failedCopies(Group group, String node) {
    return group.faults().failedCopies().getOrDefault(node, 0);
  }

  private Stream<String> candidates(Group group) {
    return layout.nodes().values().stream()
        .filter(Node::takesReplicas)
        .map(Node::id)
        .filter(node -> !group.voters().contains(node))
        .filter(node -> !group.isFirst() || group.caughtUp().contains(node));
  }

  /* Of the most reliable nodes: in the zone with the fewest voters, the one with the least load. */
  private Optional<String> successor(Group group) {
    List<String> staying = staying(group);
    return candidates(group)
        .min(
            Comparator.<String>comparingInt(node -> failedCopies(group, node))
                .thenComparing(this::isUnsteady)
                .thenComparingInt(node -> neighbours(node, staying))
                .thenComparing(byLoad(group)));
  }

  /* A node that would be a better voter than one of the group's present voters. */
  private Optional<String> improvement(Group group) {
    if (group.healthy() < group.voters().size()) {
      return Optional.empty();
    }
    Comparator<String> byLoad = byLoad(group);
    Map<String, String> bestOfZone = new HashMap<>();
    candidates(group)
        .filter(node -> !isUnsteady(node) && failedCopies(group, node) == 0)
        .forEach(node ->
            bestOfZone.merge(
                layout.node(node).zone(), node, (a, b) -> byLoad.compare(a, b) < 0 ? a : b));
    return bestOfZone.values().stream()
        .sorted(byLoad)
        .filter(node -> improves(group, node))
        .findFirst();
  }

  private boolean improves(Group group, String node) {
    Set<String> all = with(group.voters(), node);
    String surplus = surplus(group, all);
    if (neighbours(surplus, all) != neighbours(node, all)) {
      return neighbours(surplus, all) > neighbours(node, all);
    }
    return group.isFirst() ? !surplus.equals(node) : load(surplus) - load(node) > 1;
  }

  /* The voter that the group misses the least. */
  private String surplus(Group group, Set<String> voters) {
    return Collections.max(
        voters,
        Comparator.<String, Boolean>comparing(node -> isGone(group, node))
            .thenComparing(node -> layout.node(node).isDrained())
            .thenComparing(this::isUnsteady)
            .thenComparingInt(node -> neighbours(node, voters))
            .thenComparing(byLoad(group)));
  }

  /* How many of these nodes, besides the given node, are in its zone. */
  private int neighbours(String node, Collection<String> nodes) {
    String zone = layout.node(node).zone();
    int count = 0;
    for (String other : nodes) {
      if (!zone.isEmpty() && !other.equals(node) && layout.node(other).zone().equals(zone)) {
        count++;
      }
    }
    return count;
  }

  private Comparator<String> byLoad(Group group) {
    return group.isFirst() ? BY_NAME : Comparator.comparingInt(this::load).thenComparing(BY_NAME);
  }

  /* The first group keeps its leader, which runs the loop. */
  private void spreadLeaders() {
    List<Group> movable =
        layout.groups().stream()
            .filter(group -> !changing.contains(group.name()) && group.hasQuorum())
            .toList();
    leaderSteps(layout, movable, Set.of()).stream().limit(MAX_TRANSFERS).forEach(steps::add);
  }

  private void forgetLost() {
    if (layout.first().hasQuorum() && !changing.contains(Layout.FIRST)) {
      layout.nodes().keySet().stream()
          .filter(this::isLost)
          .filter(node -> !layout.first().voters().contains(node))
          .filter(node -> layout.groups().stream().noneMatch(group -> future(group).contains(node)))
          .sorted(BY_NAME.reversed())
          .forEach(node -> take(Step.Kind.FORGET, layout.first(), node));
    }
  }

  /* During a rolling restart nothing moves that need not. */
  private boolean isCalm() {
    return layout.nodes().values().stream().noneMatch(node -> node.presence() == Presence.AWAY);
  }

  private void take(Step.Kind kind, Group group, String node) {
    steps.add(new Step(kind, group.name(), node));
    changing.add(group.name());
  }

  private boolean isLost(String node) {
    return layout.node(node).presence().isLost();
  }

  private boolean isUp(String node) {
    return layout.node(node).presence().isUp();
  }

  private int load(String node) {
    return loads.getOrDefault(node, 0);
  }

  private static Set<String> with(Set<String> nodes, String node) {
    Set<String> all = new HashSet<>(nodes);
    all.add(node);
    return all;
  }
}
