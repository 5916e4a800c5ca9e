// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.raft.internal.client.OneRange;
import io.kvorum.raft.internal.client.remote.CallEffect;
import io.kvorum.raft.internal.client.remote.LeaderCache;
import io.kvorum.raft.internal.client.remote.LeaderCache.MembersReply;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.client.remote.TlsHint;
import io.kvorum.raft.internal.cluster.ErasureState;
import io.kvorum.raft.internal.cluster.admin.AnyNode;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.raft.MembersChange;
import io.kvorum.raft.internal.group.raft.NodeStatuses;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.DrainProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.GroupStepProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.MoveProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementChangeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizeProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizesProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.HostNames;
import io.kvorum.raft.internal.net.rpc.Keepalive;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.observe.Diagnosis;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The operator's calls to a running cluster, for a program that runs no node. It finds the members
 * and the leader by the client's {@link LeaderCache}; one address that answers is enough.
 * Thread-safe.
 */
public final class AdminClient implements AutoCloseable {

  private static final int MAX_ANSWER_BYTES = 1024 * 1024;

  /** A replica that has found no answer in time still says why. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  /** A node takes a few seconds, and the other nodes may be out of reach from here. */
  private static final Duration DIAGNOSIS = Duration.ofSeconds(20);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final CallProto CLUSTER_STATUS =
      CallProto.newBuilder().setClusterStatus(true).build();

  private final List<String> addresses;
  private final Duration timeout;
  private final Network network;
  private final @Nullable String name;
  private final View first;
  private final Scheduler scheduler;
  private final Object mutex = new Object();
  private @Nullable View additional; // guarded by mutex
  private @Nullable RemoteReplica replica; // guarded by mutex
  private final MembersChange change;

  /**
   * Connects to an additional group of these nodes.
   *
   * @param name as in {@link io.kvorum.raft.KvGroups}; null: their first group
   */
  public AdminClient(
      List<String> addresses,
      Duration timeout,
      Dialling dialling,
      @Nullable String name,
      Scheduler scheduler) {

    Deadline.checkTimeout(timeout, "timeout");
    this.addresses = addresses.stream().map(String::trim).toList();
    this.addresses.forEach(HostNames::check);
    this.timeout = timeout;
    this.network = new GrpcNetwork(dialling);
    this.name = name;
    this.scheduler = scheduler.open("admin");
    this.change =
        new MembersChange(this::ask, member -> askStatus(member.address()), this.scheduler);
    this.first = new View(null, null);
    this.scheduler.every(Keepalive.PERIOD_NANOS, first.links::poll);
  }

  // ---- members ---------------------------------------------------------------------------------

  /**
   * The members as the leader sees them, by name; without a leader, as the first member that
   * answers sees them.
   *
   * @throws UnavailableException if none of the addresses answers in time
   */
  public SortedMap<String, GroupMember> members() {
    return Blocking.join(
        NodeStatuses.addTo(
            view().leaderOrContact().view().members(),
            member -> askStatus(member.address()),
            scheduler));
  }

  private CompletableFuture<PeerAnswer> askStatus(String address) {
    return view().links.ask(address, new PeerRequest.AskNodeStatus());
  }

  /** See {@link io.kvorum.raft.KvNode#addMember}. */
  public void add(String id, String address) {
    change.add(id, address, timeout);
  }

  /** See {@link io.kvorum.raft.KvNode#removeMember}. */
  public void remove(String id) {
    change.remove(id, timeout);
  }

  /** See {@link io.kvorum.raft.KvNode#replaceMember}. */
  public void replace(String old, String id, String address) {
    change.replace(old, id, address, timeout);
  }

  /**
   * Asks the replica that leads. The future fails with UnavailableException when there is none, and
   * may stay open for some time, so the caller keeps a deadline.
   */
  private CompletableFuture<PeerAnswer> ask(PeerRequest request) {
    try {
      MembersReply reply = view().leaderOrContact();
      if (!reply.isOfLeader()) {
        throw new UnavailableException("the group has no leader", null);
      }
      return view().links.ask(reply.node(), request);
    } catch (UnavailableException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  // ---- the cluster -----------------------------------------------------------------------------

  /**
   * Has the nodes that wait on empty directories found their cluster, and waits for its leader.
   *
   * @throws UnavailableException if not all initial members say in time that they are empty
   * @throws io.kvorum.api.InvalidArgumentException if the node belongs to a cluster
   */
  public void found() {
    CallProto found =
        CallProto.newBuilder().setGroupStep(GroupStepProto.newBuilder().setFound(true)).build();
    Deadline accepted = scheduler.deadline(timeout);
    for (int tries = 0; ; tries++) {
      String address = addresses.get(tries % addresses.size());
      try {
        Object _ =
            Waiting.until(
                accepted.plus(GRACE),
                CallEffect.CHANGES.call(first.links, address, found),
                CallEffect.CHANGES::lost);
        break;
      } catch (UnavailableException e) {
        if (accepted.hasPassed()) {
          throw e;
        }
        scheduler.pause(POLL_NANOS, "while waiting for the nodes");
      }
    }
    Deadline led = scheduler.deadline(timeout);
    while (Blocking.join(first.cache.askFirst())
        .flatMap(reply -> Blocking.join(first.cache.askLeader(reply.view())))
        .isEmpty()) {
      if (led.hasPassed()) {
        throw CallEffect.CHANGES.lost("the cluster has no leader yet; see the nodes' logs", null);
      }
      scheduler.pause(POLL_NANOS, "while waiting for a leader");
    }
  }

  /**
   * Which group holds which keys.
   *
   * @param underWay the moves in progress, as a sentence; empty if nothing is
   */
  public record Ranges(List<RoutedRange> ranges, String underWay) {}

  /** Which group holds which keys, in the order of the keys; none while no routes are defined. */
  public Ranges ranges() {
    return ranges(call(CallEffect.READS, CallProto.newBuilder().setRanges(true)));
  }

  private static Ranges ranges(ResultProto reply) {
    return new Ranges(
        reply.getRangesList().stream()
            .map(range ->
                new RoutedRange(
                    Protos.range(range.getKeys()),
                    range.getGroup(),
                    range.hasLeader() ? Optional.of(range.getLeader()) : Optional.empty()))
            .toList(),
        reply.getText());
  }

  /** See {@link io.kvorum.raft.KvGroups#move}. */
  public void move(KeyRange keys, String group) {
    var _ =
        call(
            CallEffect.CHANGES,
            CallProto.newBuilder()
                .setMove(
                    MoveProto.newBuilder()
                        .setKeys(Protos.range(keys))
                        .setGroup(group)
                        .setTimeoutMillis(timeout.toMillis())));
  }

  /** See {@link io.kvorum.raft.KvGroups#FIRST}. */
  public void spread() {
    var _ = take("", GroupStepProto.newBuilder().setSpread(true));
  }

  /** See {@link io.kvorum.raft.KvCluster#createGroup}. */
  public void create(String group) {
    var _ = take(group, GroupStepProto.newBuilder().setCreate(true));
  }

  /** See {@link io.kvorum.raft.KvGroups#retire}. */
  public void retire(String group) {
    var _ = take(group, GroupStepProto.newBuilder().setRetire(true));
  }

  /** See {@link io.kvorum.raft.KvGroups#restore}; returns the timestamp of the last commit. */
  public long restore(String group, String backup) {
    return take(group, GroupStepProto.newBuilder().setRestore(backup)).getTimestamp();
  }

  /** See {@link io.kvorum.raft.KvGroups#join}; waits until the new replica follows a leader. */
  public void join(String group) {
    var _ = take(group, GroupStepProto.newBuilder().setJoin(true));
  }

  private ResultProto take(String group, GroupStepProto.Builder step) {
    step.setGroup(group).setTimeoutMillis(timeout.toMillis());
    return call(CallEffect.CHANGES, CallProto.newBuilder().setGroupStep(step));
  }

  /** See {@link io.kvorum.raft.KvGroups#split}. */
  public void split(byte[] key) {
    var _ = call(CallEffect.CHANGES, CallProto.newBuilder().setSplit(Protos.bytes(key)));
  }

  /** See {@link io.kvorum.raft.KvGroups#balance}. */
  public void balance() {
    var _ = call(CallEffect.CHANGES, CallProto.newBuilder().setBalance(timeout.toMillis()));
  }

  /**
   * See {@link io.kvorum.raft.KvCluster#drain}.
   *
   * @param undo whether the nodes may have replicas again instead
   * @param allowsUnknown whether a node that the cluster does not know counts as drained
   */
  public void drain(List<String> ids, boolean undo, boolean allowsUnknown) {
    DrainProto.Builder drain =
        DrainProto.newBuilder()
            .addAllNodes(ids)
            .setUndo(undo)
            .setAllowUnknown(allowsUnknown)
            .setTimeoutMillis(timeout.toMillis());
    var _ = call(CallEffect.CHANGES, CallProto.newBuilder().setDrain(drain));
  }

  /** See {@link io.kvorum.raft.KvCluster#raiseFeatureLevel}. */
  public void raiseFeatureLevel(int level) {
    var _ =
        call(
            CallEffect.CHANGES,
            CallProto.newBuilder().setRaiseLevel(Protos.pair(level, timeout.toMillis())));
  }

  /**
   * See {@link io.kvorum.raft.KvCluster#erase}.
   *
   * @param patience how long to wait for the end; any node can tell how far it is
   * @param progress is told what the erasure waits for, after each look
   */
  public Instant erase(Duration patience, Consumer<String> progress) {
    long wishTs = call(CallEffect.CHANGES, CallProto.newBuilder().setErase(0)).getTimestamp();
    BooleanSupplier hasTime = scheduler.lasting(patience.toMillis());
    while (true) {
      String waitsFor;
      try {
        ResultProto state = call(CallEffect.READS, CallProto.newBuilder().setErase(wishTs));
        if (!state.getMore()) {
          return new ErasureState(state.getTimestamp(), true, "").erasedBefore();
        }
        waitsFor = state.getText();
      } catch (UnavailableException e) {
        waitsFor = "an answer: " + e.getMessage();
      }
      if (!hasTime.getAsBoolean()) {
        throw ErasureState.goesOn(waitsFor);
      }
      progress.accept(waitsFor);
      scheduler.pause(POLL_NANOS, "while erasing; the erasure goes on");
    }
  }

  /** See {@link io.kvorum.raft.KvCluster#pause}. */
  public void setPaused(boolean isPaused) {
    change(PlacementChangeProto.newBuilder().setPaused(isPaused));
  }

  /** See {@link io.kvorum.raft.KvCluster#setRepairDelay}. */
  public void setRepairDelay(Duration delay) {
    change(PlacementChangeProto.newBuilder().setRepairMillis(delay.toMillis()));
  }

  /** See {@link io.kvorum.raft.KvCluster#setZone}. */
  public void setZone(String node, String zone) {
    change(PlacementChangeProto.newBuilder().setNode(node).setZone(zone));
  }

  private void change(PlacementChangeProto.Builder step) {
    var _ = call(CallEffect.CHANGES, CallProto.newBuilder().setPlacement(step));
  }

  /* To the first member that is reached. The member has the whole timeout, and then says why. */
  private ResultProto call(CallEffect effect, CallProto.Builder call) {
    Deadline deadline = scheduler.deadline(timeout).plus(GRACE.dividedBy(2));
    String address = view().contact().node();
    call.setCaller(Origin.here().caller());
    return Waiting.until(deadline, effect.call(view().links, address, call.build()), effect::lost);
  }

  // ---- one replica -----------------------------------------------------------------------------

  /** The status of the first given replica that answers, by name; also of a failed replica. */
  public Map<String, String> status() {
    return replica().status();
  }

  /**
   * The {@link #status} of the replica at an address.
   *
   * @param group null: the first group
   */
  public CompletableFuture<Map<String, String>> report(
      String address, String cluster, @Nullable String group) {
    PeerLinks links =
        group == null
            ? first.links
            : first.links.inGroup(GroupSettings.groupId(cluster, group), Map::of);
    return CallEffect.READS
        .call(links, address, CallProto.newBuilder().setReport(true).build())
        .thenApply(ResultProto::getFactsMap);
  }

  /** The additional groups that have a replica at an address. */
  public CompletableFuture<Set<String>> additionalGroups(String address) {
    return first
        .links
        .call(address, new PeerRequest.AskNodeStatus())
        .thenApply(response ->
            response.answer().stream()
                .flatMap(node -> node.status().getGroupsMap().keySet().stream())
                .filter(group -> !group.isEmpty())
                .collect(Collectors.toSet()));
  }

  /** That node's view of all nodes and groups, by name. */
  public Map<String, String> clusterStatus() {
    return new LinkedHashMap<>(replica().ask(CLUSTER_STATUS.toBuilder()).getFactsMap());
  }

  /** The {@link #clusterStatus()} of the node at an address. */
  public CompletableFuture<Map<String, String>> clusterStatus(String address) {
    return CallEffect.READS
        .call(first.links, address, CLUSTER_STATUS)
        .thenApply(ResultProto::getFactsMap);
  }

  /** See {@link io.kvorum.raft.KvCluster#diagnose}; of the whole cluster, whatever the group. */
  public Diagnosis diagnose() {
    return problems().diagnosis();
  }

  /** As {@link #diagnose}, with the topics of the problems. */
  public Problems problems() {
    return new Problems(anyNode().diagnose(first.links, scheduler.deadline(DIAGNOSIS)));
  }

  /**
   * The keys and bytes below a prefix, by the longer prefixes in their order: of this client's
   * additional group, or else of the store of {@code node.kv()}.
   *
   * @param isSharded of the groups with routes, also if the first group has none
   */
  public List<PrefixSize> sizes(byte[] prefix, boolean isSharded) {
    var _ = first.contact(); // waits for a slow node
    ResultProto report =
        anyNode()
            .ask(
                first.links,
                CallProto.newBuilder().setReport(true).build(),
                scheduler.deadline(timeout));
    String own = Objects.requireNonNullElse(name, OneRange.FIRST);
    List<RoutedRange> parts =
        name != null || isSharded || report.getSpread() ? routesOf(own, isSharded) : List.of();
    if (parts.isEmpty()) {
      parts = List.of(new RoutedRange(KeyRange.all(), own, Optional.empty()));
    }
    List<SizeProto> found = new ArrayList<>();
    for (RoutedRange part : parts) {
      KeyRange keys = part.keys().intersection(KeyRange.prefix(prefix));
      if (!keys.isEmpty() && (name == null || name.equals(part.group()))) {
        found.addAll(sizes(report.getFactsOrDefault("cluster", ""), part.group(), prefix, keys));
      }
    }
    return PrefixSize.sum(found);
  }

  /* A group with routes may still have keys that it has given away. */
  private List<RoutedRange> routesOf(String group, boolean isSharded) {
    CallProto call = CallProto.newBuilder().setRanges(true).build();
    List<RoutedRange> routes =
        ranges(anyNode().ask(first.links, call, scheduler.deadline(timeout))).ranges();
    if (isSharded && routes.isEmpty()) {
      throw new UnavailableException("no routes are defined", null);
    }
    return name == null || routes.stream().anyMatch(part -> part.group().equals(group))
        ? routes
        : List.of();
  }

  private List<SizeProto> sizes(String cluster, String group, byte[] prefix, KeyRange keys) {
    PeerLinks links =
        group.equals(OneRange.FIRST)
            ? first.links
            : first.links.inGroup(GroupSettings.groupId(cluster, group), Map::of);
    SizesProto.Builder sizes =
        SizesProto.newBuilder().setPrefix(Protos.bytes(prefix)).setKeys(Protos.range(keys));
    return anyNode()
        .ask(links, CallProto.newBuilder().setSizes(sizes).build(), scheduler.deadline(timeout))
        .getSizesList();
  }

  private AnyNode anyNode() {
    return new AnyNode(
        addresses,
        () ->
            first.contact().view().members().values().stream().map(GroupMember::address).toList());
  }

  /**
   * The progress of {@link #moveLargeValues}.
   *
   * @param values how many values were moved
   * @param bytes of these values
   * @param ended false: the move goes on
   */
  public record Moved(long values, long bytes, boolean ended) {}

  /**
   * Has that replica move the bytes of large values out of the store into files beside it, for a
   * store of 0.1; or asks for the progress. Returns at once.
   *
   * @throws KvException if the move has ended early, saying why
   */
  public Moved moveLargeValues() {
    ResultProto result = replica().ask(CallProto.newBuilder().setRelocate(true));
    Moved moved =
        new Moved(result.getMoved().getFirst(), result.getMoved().getSecond(), !result.getMore());
    if (result.hasText()) {
      throw new KvException(
          moved.values()
              + " large values were moved to blob files, and then the move failed: "
              + result.getText());
    }
    return moved;
  }

  private RemoteReplica replica() {
    synchronized (mutex) {
      if (replica == null) {
        replica =
            RemoteReplica.reach(addresses, view().links, network, scheduler, timeout).replica();
      }
      return replica;
    }
  }

  // ---- finding the nodes -----------------------------------------------------------------------

  /* The id of an additional group follows from the name of the cluster. */
  private View view() {
    synchronized (mutex) {
      if (name == null) {
        return first;
      } else if (additional == null) {
        Map<String, String> report =
            RemoteReplica.reach(addresses, first.links, network, scheduler, timeout).report();
        additional =
            new View(GroupSettings.groupId(report.getOrDefault("cluster", ""), name), first);
      }
      return additional;
    }
  }

  /** One group of the nodes, and the connections to it. */
  private final class View {
    final LeaderCache cache;
    final PeerLinks links;

    /** Both arguments are null for the first group. */
    View(@Nullable UUID group, @Nullable View ofFirst) {
      cache = new LeaderCache(group, this::askMembers, this::nodes, null, scheduler);
      links =
          ofFirst == null
              ? PeerLinks.ofClient(cache::addresses, network, MAX_ANSWER_BYTES, timeout.plus(GRACE))
              : ofFirst.links.inGroup(group, cache::addresses);
    }

    private Set<String> nodes() {
      Set<String> nodes = new LinkedHashSet<>(addresses);
      nodes.addAll(cache.addresses().keySet());
      return nodes;
    }

    /* A failure other than silence becomes a refusal whose words tell the operator what to do. */
    private CompletableFuture<PeerAnswer> askMembers(String node, PeerRequest request) {
      return new MemberLookup(links, scheduler, timeout.toMillis())
          .ask(node)
          .thenApply(response -> {
            if (response.failure().filter(PeerLinks::isSilence).isPresent()) {
              throw new CompletionException(response.cause());
            } else if (response.failure().isPresent()) {
              return unavailable(response.why() + TlsHint.of(network, response.cause()));
            }
            return response
                .answer()
                .map(PeerAnswer.class::cast)
                .orElseGet(() -> unavailable(response.why()));
          });
    }

    /** The first node that answers, beginning with the given addresses. */
    MembersReply contact() {
      Deadline search = scheduler.deadline(timeout);
      while (true) {
        Optional<MembersReply> reply = Blocking.join(cache.askFirst());
        if (reply.isPresent()) {
          return reply.get();
        }
        Map<String, String> errors = cache.errors();
        if (search.hasPassed() || !cache.hasTimeout()) {
          throw new UnavailableException(
              addresses.stream()
                  .map(address -> address + " (" + errors.get(address) + ")")
                  .collect(Collectors.joining(", ", "no member of a group answers at ", "")),
              null);
        }
        scheduler.pause(POLL_NANOS, "while waiting for a node");
      }
    }

    MembersReply leaderOrContact() {
      MembersReply contact = contact();
      return contact.isOfLeader()
          ? contact
          : Blocking.join(cache.askLeader(contact.view())).orElse(contact);
    }
  }

  private static PeerAnswer unavailable(String why) {
    return new PeerAnswer.Refused(StatusProto.Type.UNAVAILABLE, why);
  }

  @Override
  public void close() {
    first.links.close(); // an additional group borrows them
    scheduler.close();
  }
}
