// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The nodes and groups of a cluster as one poll has found them, beside the catalog. Immutable. */
public final class ClusterView {

  private static final ReplicaStatusProto NO_REPLICA = ReplicaStatusProto.getDefaultInstance();

  /**
   * The voters of an additional group, as one of its replicas knows them.
   *
   * @param index of the log entry that names them
   * @param members the address of each voter, by name
   */
  record Configuration(String group, long index, SortedMap<String, String> members) {

    static Configuration of(String group, ReplicaStatusProto replica) {
      return new Configuration(
          group, replica.getVotersIndex(), new TreeMap<>(replica.getVotersMap()));
    }

    boolean has(String node) {
      return members.containsKey(node);
    }

    boolean hasAnyOf(Set<String> nodes) {
      return !Collections.disjoint(members.keySet(), nodes);
    }
  }

  private final NodeStatusProto own;
  private final SortedMap<String, String> members;
  private final PlacementCatalog catalog;
  private final Map<String, Response<PeerAnswer.NodeStatus>> answers;
  private final SortedMap<String, NodeStatusProto> statuses = new TreeMap<>();
  private final Set<String> impersonated = new TreeSet<>(); // another node answers in their place
  private final SortedMap<String, List<Configuration>> configurations = new TreeMap<>();
  private final boolean hasNewNode;
  private final Map<String, String> firstVoters;

  /**
   * @param own the status of the node that has polled
   * @param members the address of each node that was asked, by name
   * @param answers by node. A node whose answer cannot be used counts as silent
   */
  ClusterView(
      NodeStatusProto own,
      SortedMap<String, String> members,
      PlacementCatalog catalog,
      Map<String, Response<PeerAnswer.NodeStatus>> answers) {
    this.own = own;
    this.members = members;
    this.catalog = catalog;
    this.answers = answers;
    statuses.put(own.getId(), own);
    boolean isAnyNew = own.getIsNew();
    for (Map.Entry<String, Response<PeerAnswer.NodeStatus>> answer : answers.entrySet()) {
      String node = answer.getKey();
      NodeStatusProto status =
          answer.getValue().answer().map(PeerAnswer.NodeStatus::status).orElse(null);
      if (status != null && isValid(status)) {
        isAnyNew |= status.getIsNew();
        if (status.getId().isEmpty() || status.getId().equals(node)) {
          statuses.put(node, status);
        } else {
          impersonated.add(node);
        }
      }
    }
    this.hasNewNode = isAnyNew;
    this.firstVoters = findFirstVoters();
    for (NodeStatusProto status : statuses.values()) {
      status
          .getGroupsMap()
          .forEach((name, replica) -> {
            if (!name.equals(Layout.FIRST) && replica.getVotersCount() > 0) {
              configurations
                  .computeIfAbsent(name, absent -> new ArrayList<>())
                  .add(Configuration.of(name, replica));
            }
          });
    }
  }

  private boolean isValid(NodeStatusProto status) {
    try {
      status
          .getGroupsMap()
          .forEach((name, replica) -> {
            if (!name.equals(Layout.FIRST)) {
              GroupFolder.checkName(name); // it becomes the name of a directory
              replica.getVotersMap().forEach(PeerAddress::of);
            }
          });
      return !status.getCluster().isEmpty() && status.getCluster().equals(own.getCluster());
    } catch (InvalidArgumentException e) {
      return false;
    }
  }

  // ---- nodes -----------------------------------------------------------------------------------

  /** The catalog of placement that the view goes by. */
  public PlacementCatalog catalog() {
    return catalog;
  }

  /** The voters and learners of the first group, with their addresses. */
  SortedMap<String, String> members() {
    return members;
  }

  /** The members of the first group, and all nodes that a group counts, with their addresses. */
  public SortedMap<String, String> nodes() {
    SortedMap<String, String> nodes = new TreeMap<>(firstVoters);
    names().forEach(name -> nodes.putAll(voters(name)));
    catalog.groups().values().stream()
        .map(PlacementProto.Group::getIncoming)
        .filter(node -> !node.isEmpty())
        .forEach(node -> nodes.putIfAbsent(node, ""));
    nodes.putAll(members);
    return nodes;
  }

  /** Whether a node runs. */
  public boolean hasAnswered(String node) {
    return statuses.containsKey(node);
  }

  /** Why the request to a node has failed; empty if it has not. */
  public Optional<Throwable> failure(String node) {
    return Optional.ofNullable(answers.get(node)).flatMap(Response::failure);
  }

  /** The nodes that have listed their groups. */
  Set<String> reporters() {
    return statuses.keySet();
  }

  /** Whether a node on an empty directory waits to take the place of a silent node. */
  boolean hasNewNode() {
    return hasNewNode;
  }

  /** Whether a node is silent, and another node answers at its address. */
  boolean isDisplaced(String node) {
    if (hasAnswered(node)) {
      return false;
    }
    String address = nodes().get(node);
    return impersonated.contains(node)
        || reporters().stream()
            .anyMatch(other -> members.getOrDefault(other, other).equals(address));
  }

  /** The nodes that run with another number of replicas than this node, or with none. */
  List<String> dissenters() {
    return members.keySet().stream()
        .filter(this::hasAnswered)
        .filter(node -> status(node).getReplicas() != own.getReplicas())
        .toList();
  }

  /** The status of a node; an empty status if the node is silent. */
  public NodeStatusProto status(String node) {
    return statuses.getOrDefault(node, NodeStatusProto.getDefaultInstance());
  }

  /** The status of a node's replica; an empty status if the node is silent or has no replica. */
  public ReplicaStatusProto replica(String node, String group) {
    return status(node).getGroupsOrDefault(group, NO_REPLICA);
  }

  // ---- configurations --------------------------------------------------------------------------

  /**
   * The additional groups that are placed or that a replica reports, unless they have not begun;
   * and those that a silent node has noted.
   */
  public Set<String> begunGroups() {
    Set<String> begun =
        select(names(), name -> !named(name).isEmpty() || !placed(name).getFounding());
    select(members.keySet(), node -> status(node).getId().isEmpty())
        .forEach(node -> begun.addAll(catalog.unplaced(node)));
    return begun;
  }

  /** Whether several groups have this name, and none of them is placed. */
  public boolean isAmbiguous(String name) {
    return named(name).size() > 1 && !catalog.groups().containsKey(name);
  }

  /** Whether every node has listed its groups. */
  public boolean isComplete() {
    return members.keySet().stream()
        .map(node -> statuses.get(node))
        .allMatch(status -> status != null && !status.getId().isEmpty());
  }

  private Set<String> names() {
    Set<String> names = new TreeSet<>(catalog.groups().keySet());
    names.addAll(configurations.keySet());
    return names;
  }

  /**
   * The newest configuration of each group of this name. Configurations that share no member are of
   * two groups.
   */
  List<Configuration> named(String group) {
    List<Configuration> newest = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    for (Configuration each :
        configurations.getOrDefault(group, List.of()).stream()
            .sorted(Comparator.comparingLong(Configuration::index).reversed())
            .toList()) {
      if (!each.hasAnyOf(seen)) {
        newest.add(each);
      }
      seen.addAll(each.members().keySet());
    }
    return newest;
  }

  /** The additional groups that count a node as a member, in the order of their names. */
  List<Configuration> groupsOf(String node) {
    return configurations.keySet().stream()
        .flatMap(group -> named(group).stream())
        .filter(configuration -> configuration.has(node))
        .toList();
  }

  /**
   * The groups that may never go on without a silent node: those without a majority that answers,
   * and those with routes of which no replica answers.
   */
  Set<String> strandedWithout(String node, Collection<String> routed) {
    Set<String> stranded = new TreeSet<>();
    for (Configuration each : groupsOf(node)) {
      if (each.members().keySet().stream().filter(this::hasAnswered).count()
          <= each.members().size() / 2) {
        stranded.add(each.group());
      }
    }
    routed.stream().filter(group -> named(group).isEmpty()).forEach(stranded::add);
    return stranded;
  }

  /**
   * Whether this node's replica can get no leader any more: too many of its voters answer without a
   * replica that counts this node, or have left the cluster. At least one of them must answer.
   */
  boolean isAbandoned(String group) {
    Set<String> voters = replica(own.getId(), group).getVotersMap().keySet();
    Set<String> gone =
        select(
            voters,
            node ->
                !node.equals(own.getId())
                    && reporters().contains(node)
                    && !replica(node, group).hasFailure()
                    && !replica(node, group).containsVoters(own.getId()));
    Set<String> left = select(voters, node -> members.containsKey(node) && !gone.contains(node));
    return !gone.isEmpty() && left.size() <= voters.size() / 2;
  }

  /**
   * The configuration of an additional group: that of its leader, or else the newest. A node that
   * was away may bring a group of its own with the name of a placed group. That group does not
   * count while the placed group may exist.
   */
  Optional<Configuration> configuration(String name) {
    Set<String> placed = placed(name).getVotersMap().keySet();
    boolean mayBeSilent =
        placed(name).getFounding()
            || placed.stream().anyMatch(node -> members.containsKey(node) && !hasAnswered(node));
    List<Configuration> found = named(name);
    return found.stream()
        .filter(each -> each.hasAnyOf(placed))
        .findFirst()
        .or(() ->
            found.stream().filter(each -> each.members().size() > 1 || !mayBeSilent).findFirst())
        .map(newest ->
            leader(name, newest.members().keySet())
                .map(leader -> Configuration.of(name, replica(leader, name)))
                .orElse(newest));
  }

  /** The voters of an additional group, as its replicas report them or else as the catalog does. */
  Map<String, String> voters(String name) {
    return configuration(name)
        .<Map<String, String>>map(Configuration::members)
        .orElse(placed(name).getVotersMap());
  }

  /* This node's own log may name the voters of long ago. */
  private Map<String, String> findFirstVoters() {
    String source = leader(Layout.FIRST, members.keySet()).orElse(own.getId());

    return replica(source, Layout.FIRST).getVotersMap();
  }

  private PlacementProto.Group placed(String name) {
    return catalog.content().getGroupsOrDefault(name, PlacementProto.Group.getDefaultInstance());
  }

  /* A deposed leader may not know it yet. */
  private Optional<String> leader(String group, Set<String> nodes) {
    return nodes.stream()
        .filter(node -> replica(node, group).getLeads())
        .max(Comparator.comparingLong(node -> replica(node, group).getTerm()))
        .filter(node -> !isDeposed(group, replica(node, group)));
  }

  /* A replica may have failed before it has told anyone its term. */
  private boolean isDeposed(String group, ReplicaStatusProto leader) {
    return leader.getVotersMap().keySet().stream()
        .map(voter -> replica(voter, group))
        .anyMatch(voter -> !voter.hasFailure() && voter.getTerm() > leader.getTerm());
  }

  // ---- groups ----------------------------------------------------------------------------------

  /** The first group, then the additional groups in the order of their names. */
  public List<Layout.Group> groups() {
    return Stream.concat(Stream.of(Layout.FIRST), names().stream()).map(this::group).toList();
  }

  /**
   * The groups that the leader of the first group knows, and that {@link #groups} lacks, sorted.
   * None of their replicas has answered, and this node's catalog of placement lacks them.
   */
  public List<String> unseenGroups() {
    Set<String> unseen = new TreeSet<>();
    statuses.values().forEach(status -> unseen.addAll(status.getKnownGroupsList()));
    unseen.removeAll(names());
    return List.copyOf(unseen);
  }

  /** An additional group, or {@link Layout#FIRST}. */
  Layout.Group group(String name) {
    return group(name, Layout.Faults.NONE);
  }

  private Layout.Group group(String name, Layout.Faults history) {
    boolean isFirst = name.equals(Layout.FIRST);
    Set<String> voters = new TreeSet<>((isFirst ? firstVoters : voters(name)).keySet());
    Set<String> replicas = isFirst ? members.keySet() : voters;
    String incoming = placed(name).getIncoming();
    return new Layout.Group(
        name,
        voters,
        select(replicas, node -> replica(node, name).getCaughtUp()),
        leader(name, replicas).orElse(null),
        incoming.isEmpty() || voters.contains(incoming) ? null : incoming,
        new Layout.Faults(
            select(replicas, node -> replica(node, name).getUnfit() || status(node).hasUnfit()),
            history.failed(),
            history.isCopyLate(),
            history.failedCopies()));
  }

  /** Whether a majority of the voters answers, and has not failed. No repair goes without one. */
  boolean hasWorkingMajority(Layout.Group group) {
    return select(
                group.voters(),
                node -> hasAnswered(node) && !replica(node, group.name()).hasFailure())
            .size()
        > group.voters().size() / 2;
  }

  private static Set<String> select(Set<String> nodes, Predicate<String> test) {
    return nodes.stream().filter(test).collect(Collectors.toCollection(TreeSet::new));
  }

  /** The layout of these additional groups, in which each silent node counts as lost. */
  Layout layout(Collection<String> additional) {
    return layout(
        additional,
        node -> hasAnswered(node) ? Layout.Presence.UP : Layout.Presence.LOST,
        group -> Layout.Faults.NONE);
  }

  /** The input of the plan, with what earlier views have shown. */
  Layout layout(
      Collection<String> additional,
      Function<String, Layout.Presence> presence,
      Function<String, Layout.Faults> faults) {
    Map<String, Layout.Node> nodes = new TreeMap<>();
    for (String id : nodes().keySet()) {
      nodes.put(
          id,
          new Layout.Node(
              id,
              catalog.content().getZonesOrDefault(id, ""),
              presence.apply(id),
              catalog.content().containsDrained(id),
              !status(id).hasUnfit() && !status(id).hasBehind()));
    }
    return new Layout(
        own.getReplicas(),
        nodes,
        group(Layout.FIRST, faults.apply(Layout.FIRST)),
        additional.stream().map(name -> group(name, faults.apply(name))).toList());
  }

  /**
   * Whether this view can tell if a group needs a node. The group's leader must have named the
   * voters, unless the node has no replica at all.
   */
  public boolean knowsNeed(Layout.Group group, String node) {
    String leader = group.leader();
    if (leader == null) {
      return statuses.containsKey(node)
          && !status(node).containsGroups(group.name())
          && !group.voters().contains(node);
    } else if (replica(leader, group.name()).getEarlierVotersList().contains(node)) {
      return false; // a change of the members may still need it
    }
    return members.keySet().containsAll(firstVoters.keySet()); // else some were not asked
  }

  /** The number of voters that a group should have. */
  public int wanted(Layout.Group group) {
    boolean isPlaced = group.isFirst() || catalog.content().containsGroups(group.name());
    return own.getReplicas() > 0 && isPlaced ? own.getReplicas() : group.voters().size();
  }

  /** What placement does, or what holds it up. */
  public String activity() {
    String leader = group(Layout.FIRST).leader();
    if (own.getReplicas() == 0) {
      return "off: members change by calls alone";
    } else if (leader == null) {
      return "waiting: the first group has no leader";
    }
    String activity = status(leader).getActivity();
    return activity.isEmpty()
        ? "waiting: " + leader + " has not begun to place replicas"
        : activity;
  }
}
