// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.health.FurtherGroups;
import io.kvorum.raft.internal.hosting.HostedReplica;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.placement.PlacementCatalog;
import io.kvorum.raft.internal.protocol.PeerAnswer;
import io.kvorum.raft.internal.protocol.PeerRequest;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.shard.Sharding;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Keeps the further groups in step with the nodes, by a {@link Census}: a node takes up the groups
 * that count it as a member, a name stands for one group, and a node that leaves strands none.
 * Thread-safe.
 */
final class Placement implements FurtherGroups {

  private static final long ANSWER_MILLIS = 5_000;
  private static final long SEARCH_MILLIS = 2_000; // a search is repeated
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long LATER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A silent minority keeps this node from being ready for so many searches. */
  private static final int PATIENT_SEARCHES = 3;

  private final Host host;
  private final Replica first;
  private final PeerLinks links;
  private final Map<String, HostedReplica> groups;
  private final Sharding sharding;
  private final Consumer<Census.View> takeUp;
  private final Executor threads;
  private volatile boolean isStarted;
  private volatile boolean knowsItsGroups;
  private volatile String activity = "";
  private volatile Set<String> moving = Set.of();
  /* Nodes that know of no group that is missing here. */
  private final Set<String> heard = ConcurrentHashMap.newKeySet();

  private int searches; // of the search that is under way: there is one at a time

  /**
   * @param links of the first group
   * @param groups of this node, by name, as they come and go
   * @param takeUp starts the replica of a group that counts this node, if it is missing
   * @param threads may wait for the disk
   */
  Placement(
      Host host,
      Replica first,
      PeerLinks links,
      Map<String, HostedReplica> groups,
      Sharding sharding,
      Consumer<Census.View> takeUp,
      Executor threads) {
    this.host = host;
    this.first = first;
    this.links = links;
    this.groups = groups;
    this.sharding = sharding;
    this.takeUp = takeUp;
    this.threads = threads;
  }

  /** Begins, once the groups in the directory were started. */
  void start() {
    isStarted = true;
    search();
  }

  @Override
  public Optional<String> behind() {
    if (!knowsItsGroups && !heard.containsAll(nodes())) {
      return Optional.of("the node is asking the others for its further groups");
    }
    return groups.values().stream()
        .filter(group -> !group.isRemoved() && !isMoving(group))
        .flatMap(group -> group.behind().map(why -> "group " + group.name() + ": " + why).stream())
        .reduce((some, more) -> some + "; " + more);
  }

  @Override
  public Map<String, String> facts() {
    Map<String, String> facts = new HashMap<>();
    if (isStarted) {
      facts.put(Census.CLUSTER, host.settings().cluster());
      groups.values().forEach(group -> Census.View.of(group).ifPresent(view -> view.addTo(facts)));
      groups.values().forEach(group -> Survey.addState(facts, group));
      moving.stream()
          .filter(groups::containsKey)
          .forEach(name -> facts.put(Survey.MOVING + name, ""));
      facts.put(Survey.REPLICAS, String.valueOf(host.settings().replicas()));
      if (first.server().isReadyLeader()) {
        facts.put(Survey.ACTIVITY, activity);
      }
    }
    return facts;
  }

  /** Sets what this node tells of the placement loop while it leads the first group. */
  void tell(String doing) {
    activity = doing;
  }

  /** Sets the groups of which this node is no voter by the catalog, or is about to be removed. */
  void moving(Set<String> names) {
    moving = names;
  }

  /** Whether a replica is on its way to this node or away from it; the others serve meanwhile. */
  boolean isMoving(HostedReplica group) {
    return moving.contains(group.name()) && !group.leader().equals(Optional.of(host.id()));
  }

  /** Asks all nodes how they and their groups do. Waits for a few seconds at most. */
  Survey survey(PlacementCatalog catalog) {
    SortedMap<String, String> nodes = first.membership().all();
    Set<String> voters = first.membership().addresses().keySet();
    return new Survey(
        host.settings().cluster(),
        host.settings().replicas(),
        nodes,
        voters,
        catalog,
        answers(nodes.keySet(), SEARCH_MILLIS).join());
  }

  /* A new directory replays the members of long ago; its settings know later ones. */
  private Set<String> nodes() {
    Set<String> nodes = new HashSet<>(first.membership().all().keySet());
    if (!host.directory().identity().remembers()) {
      host.settings().members().forEach(member -> nodes.add(member.id()));
    }
    return nodes;
  }

  private CompletableFuture<Census> census() {
    return census(ANSWER_MILLIS);
  }

  /* Never fails. */
  private CompletableFuture<Census> census(long answerMillis) {
    return answers(nodes(), answerMillis)
        .thenApply(answers -> Census.of(host.settings().cluster(), answers));
  }

  private CompletableFuture<Map<String, PeerAnswer>> answers(Set<String> nodes, long answerMillis) {
    Map<String, PeerAnswer> answers = new ConcurrentHashMap<>();
    answers.put(host.id(), first.health().condition());
    return CompletableFuture.allOf(
            nodes.stream()
                .filter(node -> !node.equals(host.id()))
                .map(
                    node ->
                        host.scheduler()
                            .orTimeout(
                                links.ask(node, new PeerRequest.AskCondition()),
                                answerMillis,
                                TimeUnit.MILLISECONDS)
                            .thenAccept(answer -> answers.put(node, answer)))
                .toArray(CompletableFuture<?>[]::new))
        .handle((nothing, silence) -> Map.copyOf(answers));
  }

  // ---- a node that has lost its directory ------------------------------------------------------

  /*
   * Until all nodes have answered. Only a replica that has caught up knows who the nodes are, but
   * it asks before, so that a node which misses nothing is ready without a delay.
   */
  private void search() {
    boolean knowsNodes = first.caughtUp().behind().isEmpty();
    if (!knowsNodes && heard.containsAll(nodes())) {
      searchAgain();
      return;
    }
    CompletableFuture<Void> unused =
        census(SEARCH_MILLIS)
            .thenAccept(
                census -> {
                  List<Census.View> missing =
                      census.groupsOf(host.id()).stream()
                          .filter(view -> !groups.containsKey(view.group()))
                          .toList();
                  if (missing.isEmpty()) {
                    heard.addAll(census.told()); // an answer stays true when its node goes away
                  } else {
                    heard.clear();
                  }
                  if (!knowsNodes) {
                    searchAgain();
                  } else if (missing.isEmpty()) {
                    searched(census);
                  } else {
                    threads.execute(
                        () -> {
                          missing.forEach(takeUp);
                          searched(census);
                        });
                  }
                });
  }

  private void searched(Census census) {
    Set<String> nodes = nodes();
    long answered = nodes.stream().filter(census::hasAnswered).count();
    Set<String> voters = first.membership().addresses().keySet();
    boolean areEnough =
        answered > nodes.size() / 2
            || (host.settings().keepsLearners()
                && voters.stream().filter(census::hasAnswered).count() > voters.size() / 2);
    if (answered == nodes.size() || (areEnough && ++searches >= PATIENT_SEARCHES)) {
      knowsItsGroups = true;
    }
    if (answered < nodes.size()) {
      searchAgain();
    }
  }

  private void searchAgain() {
    if (first.health().live().isYes()) {
      host.scheduler().later(knowsItsGroups ? LATER_NANOS : SOON_NANOS, this::search);
    }
  }

  // ---- one name, one group ---------------------------------------------------------------------

  /**
   * The group that a new replica with these members belongs to; empty if it may begin one.
   *
   * @throws GroupExistsException if that would be a second group of this name
   */
  Optional<Census.View> existing(String name, Set<String> members) {
    Census census = census().join();
    // A group of one begins at once, and a node on an empty disk has no routes of its own yet.
    boolean asksForRoutes =
        members.size() == 1
            && !host.directory().identity().remembers()
            && census.told().size() > nodes().size() / 2;
    boolean isRouted =
        asksForRoutes ? sharding.isRouted(name) : sharding.knownGroups().contains(name);
    List<Census.View> found = census.named(name);
    Optional<Census.View> meant = found.stream().filter(view -> view.hasAnyOf(members)).findFirst();
    if (meant.isPresent()) {
      return meant;
    } else if (!found.isEmpty()
        && (members.size() > 1
            || sharding.knownPlacement().groups().containsKey(name)
            || sharding.isRouted(name))) {
      // Without routes or placement, each node may keep a group of one under the same name.
      throw new GroupExistsException(
          "group "
              + name
              + " exists with the members "
              + found.get(0).members().keySet()
              + ": call groups().join(name) to take part, or choose another name");
    } else if (isRouted && census.told().containsAll(members)) {
      throw new GroupExistsException(
          "group "
              + name
              + " has routes, and none of "
              + members
              + " has its data: start the nodes that host it, or restore a backup");
    }
    return Optional.empty();
  }

  /** The group of this name, if it runs and does not count this node. */
  Optional<Census.View> withoutSelf(String name) {
    return census().join().named(name).stream().findFirst().filter(view -> !view.has(host.id()));
  }

  /**
   * Checks the groups that are to get their first routes.
   *
   * @throws GroupExistsException if there are two of one name
   */
  void checkUnique(Collection<String> names) {
    if (sharding.knownGroups().containsAll(names)) {
      return;
    }
    Census census = census().join();
    for (String name : names) {
      List<Set<String>> twins =
          census.named(name).stream().map(view -> view.members().keySet()).toList();
      if (twins.size() > 1) {
        throw new GroupExistsException(
            "several groups are named "
                + name
                + ", with the members "
                + twins
                + ": remove all but one");
      }
    }
  }

  // ---- a node that leaves ----------------------------------------------------------------------

  /**
   * Completes when no further group counts a node that is to be removed. A silent node is removed
   * from its groups: with a member that never returns, they would not survive the next lost disk.
   * Fails with InvalidArgumentException if the node runs with such replicas, or a group needs it.
   */
  CompletableFuture<Void> release(PeerRequest.RemoveMember remove) {
    String node = remove.id();
    List<String> routed = sharding.knownGroups();
    return census()
        .thenCompose(
            census -> {
              List<Census.View> counting = census.groupsOf(node);
              if (!census.hasAnswered(node)) {
                Set<String> stranded = census.strandedWithout(node, routed);
                if (!stranded.isEmpty()) {
                  throw new InvalidArgumentException(
                      "removing "
                          + node
                          + " could strand the groups "
                          + stranded
                          + ", which have no majority that answers: start their members first."
                          + " If all disks of a group are gone for good, start "
                          + node
                          + ", on an empty directory if need be, and remove it while it runs");
                }
              } else if (!counting.isEmpty()) {
                throw new InvalidArgumentException(
                    "node "
                        + node
                        + " is a member of the groups "
                        + counting.stream().map(Census.View::group).toList()
                        + ": "
                        + counting.stream()
                            .map(view -> wayOut(view, node, routed))
                            .collect(Collectors.joining("; ")));
              }
              return CompletableFuture.allOf(
                  counting.stream()
                      .map(view -> removeFrom(view, remove))
                      .toArray(CompletableFuture<?>[]::new));
            });
  }

  private static String wayOut(Census.View view, String node, List<String> routed) {
    String name = '"' + view.group() + '"';
    String move =
        "call groups().join("
            + name
            + ") on another node, wait until that is ready, and remove "
            + node
            + " from the group";
    return view.members().size() == 1 && !routed.contains(view.group())
        ? "call groups().remove("
            + name
            + ", deleteData) on "
            + node
            + ", or, to keep the group, "
            + move
        : move;
  }

  /* All members are asked, and the leader among them does it. */
  private CompletableFuture<Void> removeFrom(Census.View view, PeerRequest.RemoveMember remove) {
    PeerLinks inGroup =
        links.inGroup(host.settings().groupId(view.group()), first.membership()::all);
    Map<String, String> refusals = new ConcurrentSkipListMap<>();
    CompletableFuture<Void> end = new CompletableFuture<>();
    CompletableFuture<?>[] asked =
        view.members().keySet().stream()
            .filter(member -> !member.equals(remove.id()))
            .map(
                member ->
                    inGroup
                        .ask(member, remove)
                        .thenAccept(
                            answer -> {
                              if (answer instanceof PeerAnswer.Done) {
                                end.complete(null);
                              } else if (answer instanceof PeerAnswer.Refused refused) {
                                refusals.put(member, refused.why());
                              }
                            }))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Boolean> unused =
        CompletableFuture.allOf(asked)
            .handle(
                (nothing, silence) ->
                    end.completeExceptionally(
                        new UnavailableException(
                            remove.id()
                                + " is still a member of group "
                                + view.group()
                                + ": "
                                + refusals,
                            silence)));
    return end;
  }
}
