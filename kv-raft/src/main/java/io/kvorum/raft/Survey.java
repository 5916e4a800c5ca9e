// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.raft.internal.hosting.HostedReplica;
import io.kvorum.raft.internal.placement.Layout;
import io.kvorum.raft.internal.placement.PlacementCatalog;
import io.kvorum.raft.internal.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@link Census} with the condition of each replica, beside the catalog of placement. Each node
 * adds these facts to the condition of its first group:
 *
 * <pre>
 * replicas     its setting; 0: it has none
 * state.NAME   "leads" or "follows"; absent unless its replica of the group has caught up
 * moving.NAME  present if its own calls avoid that replica, or would if it did not lead
 * activity     what the placement loop does; told by the leader of the first group alone
 * </pre>
 */
final class Survey {

  static final String REPLICAS = "replicas";
  static final String ACTIVITY = "activity";
  static final String MOVING = "moving.";
  private static final String STATE = "state.";
  private static final String LEADS = "leads";

  private final int replicas;
  private final SortedMap<String, String> members;
  private final Set<String> voters;
  private final PlacementCatalog catalog;
  private final Census census;
  private final SortedMap<String, PeerAnswer.Condition> told = new TreeMap<>();

  /**
   * @param members the address of each voter and learner of the first group
   * @param voters of the first group
   */
  Survey(
      String cluster,
      int replicas,
      SortedMap<String, String> members,
      Set<String> voters,
      PlacementCatalog catalog,
      Map<String, PeerAnswer> answers) {
    this.replicas = replicas;
    this.members = members;
    this.voters = voters;
    this.catalog = catalog;
    this.census = Census.of(cluster, answers);
    answers.forEach(
        (node, answer) -> {
          if (answer instanceof PeerAnswer.Condition condition && census.told().contains(node)) {
            told.put(node, condition);
          }
        });
  }

  static void addState(Map<String, String> facts, HostedReplica group) {
    if (group.behind().isEmpty()) {
      facts.put(STATE + group.name(), group.isLeader() ? LEADS : "follows");
    }
  }

  /** The voters and learners of the first group, with their addresses. */
  SortedMap<String, String> members() {
    return members;
  }

  Census census() {
    return census;
  }

  private Optional<String> fact(String node, String name) {
    return Optional.ofNullable(told.get(node)).flatMap(condition -> condition.fact(name));
  }

  /** Whether a node runs, and has not prepared for the loss of its replica of a group. */
  boolean servesOwnCalls(String node, String group) {
    return fact(node, STATE + group).isPresent() && fact(node, MOVING + group).isEmpty();
  }

  /** The nodes that run with another number of replicas than this one, or with none. */
  List<String> dissenters() {
    return members.keySet().stream()
        .filter(census::hasAnswered)
        .filter(node -> !fact(node, REPLICAS).equals(Optional.of(String.valueOf(replicas))))
        .toList();
  }

  /** The members of the first group, and all nodes that a further group counts. */
  SortedMap<String, String> nodes() {
    SortedMap<String, String> nodes = new TreeMap<>();
    for (String name : names()) {
      nodes.putAll(addresses(name));
    }
    catalog.groups().values().stream()
        .map(PlacementProto.Group::getIncoming)
        .filter(node -> !node.isEmpty())
        .forEach(node -> nodes.putIfAbsent(node, ""));
    nodes.putAll(members);
    return nodes;
  }

  private Set<String> names() {
    Set<String> names = new TreeSet<>(catalog.groups().keySet());
    census.views().forEach(view -> names.add(view.group()));
    return names;
  }

  /** The voters of a further group: as its replicas tell them, or else as the catalog does. */
  Map<String, String> addresses(String name) {
    return view(name)
        .<Map<String, String>>map(Census.View::members)
        .orElse(placed(name).getVotersMap());
  }

  /**
   * The newest view of a further group. A node that was away may bring a group of its own with the
   * name of a placed one. That view does not count while the placed group may exist.
   */
  Optional<Census.View> view(String name) {
    Set<String> placed = placed(name).getVotersMap().keySet();
    boolean mayBeUntold =
        placed(name).getFounding()
            || placed.stream()
                .anyMatch(node -> members.containsKey(node) && !census.hasAnswered(node));
    List<Census.View> views = census.named(name);
    return views.stream()
        .filter(view -> view.hasAnyOf(placed))
        .findFirst()
        .or(
            () ->
                views.stream()
                    .filter(view -> view.members().size() > 1 || !mayBeUntold)
                    .findFirst());
  }

  private PlacementProto.Group placed(String name) {
    return catalog.content().getGroupsOrDefault(name, PlacementProto.Group.getDefaultInstance());
  }

  Layout.Group first() {
    Set<String> caughtUp =
        told.keySet().stream()
            .filter(node -> fact(node, PeerAnswer.Condition.BEHIND).isEmpty())
            .collect(Collectors.toSet());
    caughtUp.addAll(census.old());
    String leader =
        voters.stream().filter(node -> fact(node, ACTIVITY).isPresent()).findFirst().orElse(null);
    return new Layout.Group(Layout.FIRST, voters, caughtUp, leader, null);
  }

  Layout.Group group(String name) {
    Set<String> itsVoters = new TreeSet<>(addresses(name).keySet());
    Set<String> caughtUp =
        itsVoters.stream()
            .filter(node -> fact(node, STATE + name).isPresent())
            .collect(Collectors.toSet());
    String leader =
        itsVoters.stream()
            .filter(node -> fact(node, STATE + name).equals(Optional.of(LEADS)))
            .findFirst()
            .orElse(null);
    String incoming = placed(name).getIncoming();
    return new Layout.Group(
        name,
        itsVoters,
        caughtUp,
        leader,
        incoming.isEmpty() || itsVoters.contains(incoming) ? null : incoming);
  }

  /** What the plan goes by. */
  Layout layout(Predicate<String> isLost) {
    Map<String, Layout.Node> nodes = new TreeMap<>();
    for (String id : nodes().keySet()) {
      Layout.Presence presence =
          census.hasAnswered(id)
              ? Layout.Presence.UP
              : isLost.test(id) ? Layout.Presence.LOST : Layout.Presence.AWAY;
      nodes.put(
          id,
          new Layout.Node(
              id,
              catalog.content().getZonesOrDefault(id, ""),
              presence,
              catalog.content().containsDrained(id),
              fact(id, PeerAnswer.Condition.UNFIT)
                  .or(() -> fact(id, PeerAnswer.Condition.BEHIND))
                  .isEmpty()));
    }
    return new Layout(
        replicas, nodes, first(), catalog.groups().keySet().stream().map(this::group).toList());
  }

  /** What an operator is shown. */
  ClusterStatus status() {
    Layout.Group first = first();
    List<Layout.Group> all =
        Stream.concat(Stream.of(first), names().stream().map(this::group)).toList();
    List<ClusterStatus.Node> nodes = new ArrayList<>();
    nodes()
        .forEach(
            (id, address) ->
                nodes.add(
                    new ClusterStatus.Node(
                        id,
                        address,
                        catalog.content().getZonesOrDefault(id, ""),
                        census.hasAnswered(id),
                        catalog.content().containsDrained(id),
                        all.stream()
                            .filter(group -> group.voters().contains(id))
                            .map(Layout.Group::name)
                            .toList(),
                        all.stream()
                            .filter(group -> !group.survives(id))
                            .map(Layout.Group::name)
                            .toList())));
    List<ClusterStatus.Group> groups =
        all.stream().map(group -> new ClusterStatus.Group(group, wanted(group))).toList();
    String leader = first.leader();
    String activity =
        replicas == 0
            ? "off: members change by calls alone"
            : leader == null
                ? "waiting: the first group has no leader"
                : fact(leader, ACTIVITY)
                    .filter(text -> !text.isEmpty())
                    .orElse("waiting: " + leader + " has not begun to place replicas");
    return new ClusterStatus(nodes, groups, activity, catalog.content().getPaused());
  }

  private int wanted(Layout.Group group) {
    boolean isPlaced = group.isFirst() || catalog.content().containsGroups(group.name());
    return replicas > 0 && isPlaced ? replicas : group.voters().size();
  }
}
