// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import io.kvorum.api.Cancellation;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.internal.backup.ClusterGroups;
import io.kvorum.raft.internal.backup.SingleBackup;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.group.WriteLimits;
import io.kvorum.raft.internal.client.remote.ClientContext;
import io.kvorum.raft.internal.client.remote.KnownCluster;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.client.remote.RemoteReplica.Contact;
import io.kvorum.raft.internal.client.txn.StoreId;
import io.kvorum.raft.internal.cluster.shard.CatalogRoutes;
import io.kvorum.raft.internal.group.blob.LocalBlobs;
import io.kvorum.raft.internal.group.blob.NodeBlobs;
import io.kvorum.raft.internal.group.health.Observation;
import io.kvorum.raft.internal.group.watch.Subscriptions;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.group.write.WriteBudget;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.HostNames;
import io.kvorum.raft.internal.net.rpc.Keepalive;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.node.resources.GroupProfile;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.Diagnosis;
import io.kvorum.raft.observe.HealthAnswer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data of a running cluster, through the one client. It needs no store, no directory and no
 * native library. Thread-safe.
 */
public final class RemoteCluster implements AutoCloseable {

  private static final int MAX_ANSWER_BYTES = 300 << 20;
  private static final int REQUESTS_IN_FLIGHT = 4_096;
  private static final long BYTES_IN_FLIGHT = 512L << 20;
  private static final int BLOBS_IN_MEMORY = 4;
  private static final long CALLBACK_SECONDS = 10;

  /** The outcomes in doubt of a client that is killed or cut off stay this long, as a node's do. */
  private static final Duration SESSION = Duration.ofHours(1);

  /** The unfinished streams of a killed client end after this time. */
  private static final Duration UPLOAD = Duration.ofMinutes(2);

  /** A command may read its stream from a slow pipe. */
  private static final Duration UPLOAD_OF_COMMAND = Duration.ofMinutes(10);

  /** Longer than every backoff, so that each call that waits for a retry learns of the close. */
  private static final long LAST_RETRIES_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The settings, with the connections and the timer that may be in use already. */
  private record Start(
      String id,
      ClientSettings settings,
      Scheduler scheduler,
      PeerLinks links,
      @Nullable Contact contact) {}

  private final String id;
  private final ClientSettings settings;
  private final String cluster;
  private final Scheduler scheduler;
  private final PeerLinks links;
  private final @Nullable String contact;
  private final KnownCluster known;
  private final ClientContext context;
  private final Observation observation;

  // written under mutex

  /* A ConcurrentHashMap must not compute for as long as a dial. */
  private final Map<String, RemoteGroup> additional = new ConcurrentSkipListMap<>();
  private volatile @Nullable RemoteGroup first;
  private volatile @Nullable CatalogRoutes routes;

  private volatile boolean closed;
  private final Object mutex = new Object();

  // guarded by mutex
  private final Map<RemoteGroup, Router> routers = new HashMap<>();

  /**
   * For a command: connects to the first of these nodes that answers, of any cluster. That node is
   * asked for everything as long as it can, so one forwarded port is enough.
   *
   * @param timeout of each call
   * @param marksLeased as in {@link ClientContext}
   * @throws UnavailableException if no node answers, with the reasons
   */
  public RemoteCluster(
      List<String> addresses,
      Dialling dialling,
      Duration timeout,
      boolean marksLeased,
      Scheduler scheduler) {
    this(
        reach(
            addresses.stream().map(String::strip).distinct().toList(),
            dialling,
            timeout,
            scheduler),
        marksLeased);
  }

  /** For a service: connects in the background, and talks to the leaders. */
  public static RemoteCluster start(ClientSettings settings) {
    RemoteCluster started = new RemoteCluster(begin(settings), false);
    var _ = started.first();
    return started;
  }

  private RemoteCluster(Start start, boolean marksLeased) {
    this.observation = new Observation(start.id(), start.scheduler());
    Contact reached = start.contact();
    this.id = start.id();
    this.settings = start.settings();
    this.cluster = settings.cluster();
    this.scheduler = start.scheduler();
    this.links = start.links();
    this.contact = reached == null ? null : reached.address();
    this.known = new KnownCluster(cluster, settings.valueBytes(), scheduler);
    if (reached != null) {
      known.accept(reached.report(), reached.askedNanos());
    }
    links.speakFor(known::history);
    this.context =
        new ClientContext(
            id,
            scheduler,
            new CallThreads(id, scheduler),
            NodeBlobs.open(
                id,
                LocalBlobs.NONE,
                BLOBS_IN_MEMORY,
                new DiskReserve(id, 0, () -> Long.MAX_VALUE, start.scheduler()),
                start.scheduler()),
            new Subscriptions(id, scheduler),
            links,
            this::nodes,
            contact,
            known::millis,
            marksLeased);
    scheduler.every(Keepalive.PERIOD_NANOS, this::poll);
  }

  private static Start begin(ClientSettings settings) {
    Deadline.checkTimeout(settings.timeout(), "timeout");
    settings.seeds().forEach(HostNames::check);
    String id = "client-" + Long.toHexString(settings.scheduler().random().nextLong());
    Scheduler scheduler = settings.scheduler().open(id);
    PeerLinks links =
        PeerLinks.ofClient(Map::of, settings.network(), MAX_ANSWER_BYTES, RemoteReplica.TIMEOUT);
    scheduler.every(Keepalive.PERIOD_NANOS, links::poll);
    return new Start(id, settings, scheduler, links, null);
  }

  private static Start reach(
      List<String> seeds, Dialling dialling, Duration timeout, Scheduler scheduler) {
    Function<Map<String, String>, ClientSettings> settings =
        report ->
            new ClientSettings(
                seeds,
                report.getOrDefault("cluster", ""),
                new GrpcNetwork(dialling),
                timeout,
                Optional.ofNullable(report.get("max_value_bytes"))
                    .map(Integer::parseInt)
                    .orElse(NodeSettings.MAX_VALUE_BYTES),
                REQUESTS_IN_FLIGHT,
                BYTES_IN_FLIGHT,
                scheduler);
    Start start = begin(settings.apply(Map.of()));
    try {
      Contact contact =
          RemoteReplica.reach(
              seeds, start.links(), start.settings().network(), start.scheduler(), timeout);
      return new Start(
          start.id(), settings.apply(contact.report()), start.scheduler(), start.links(), contact);
    } catch (RuntimeException | Error e) {
      start.links().close();
      start.scheduler().close();
      throw e;
    }
  }

  /* A service needs its seeds only to find a leader. A command may reach no other address. */
  private Map<String, String> nodes() {
    Map<String, String> nodes = new LinkedHashMap<>();
    RemoteGroup group = first;
    if (contact != null) {
      nodes.put(contact, contact);
    }
    if (contact != null || group == null || group.answeringLeader().isEmpty()) {
      settings.seeds().forEach(seed -> nodes.put(seed, seed));
    }
    if (group != null) {
      nodes.putAll(group.knownMembers());
    }
    return nodes;
  }

  /* Also while no call is made: the members may be replaced one by one, the seeds among them. */
  private void poll() {
    groups().forEach(RemoteGroup::poll);
    CatalogRoutes followed = routes;
    RemoteGroup catalog = first;
    if (catalog != null && groups().stream().anyMatch(RemoteGroup::isInUse)) {
      catalog.refresh(); // its reports tell of new routes
    }
    if (followed != null && catalog != null) { // a group that is gone could not send it there
      followed.follow(catalog.routes().version());
    }
  }

  private List<RemoteGroup> groups() {
    List<RemoteGroup> groups = new ArrayList<>(additional.values());
    Optional.ofNullable(first).ifPresent(groups::add);
    return groups;
  }

  /** The clock of the cluster, roughly, in milliseconds since 1970. */
  public long millis() {
    return known.millis();
  }

  /** Whether the leader of the first group has answered lately; waits for no answer. */
  public HealthAnswer ready() {
    RemoteGroup group = first;
    if (closed || group == null) {
      return HealthAnswer.no("the client is " + (closed ? "closed" : "not connected"));
    }
    group.refresh();
    String history = known.history() == null ? "; the cluster has no history yet" : "";
    return group
        .answeringLeader()
        .map(leader -> HealthAnswer.yes("the leader " + leader + " answers" + history))
        .orElseGet(() ->
            HealthAnswer.no(
                denial()
                    .map(KvException::getMessage)
                    .orElse(group.absence().orElse("no leader answers"))));
  }

  /** See {@link io.kvorum.raft.KvorumClient#diagnose}. */
  public Diagnosis diagnose() {
    RemoteGroup group = first();
    Deadline deadline = scheduler.deadline(settings.timeout());
    Map<String, String> members = group.findMembers(deadline);
    Stream<String> leader = group.answeringLeader().map(members::get).stream();
    List<String> addresses = Stream.concat(leader, members.values().stream()).toList();
    return new AnyNode(addresses, List::of).diagnose(links, deadline).diagnosis();
  }

  /** Where the times, conflicts and lost leases of this client's calls go. */
  public Observation observation() {
    return observation;
  }

  /**
   * The first of the given nodes that has a replica of a group.
   *
   * @param group null: the first group
   * @throws UnavailableException if no node answers for it
   */
  public RemoteReplica replica(@Nullable String group) {
    if (group == null && contact != null) {
      return new RemoteReplica(contact, links, scheduler, settings.timeout());
    }
    PeerLinks ofGroup =
        group == null ? links : links.inGroup(GroupSettings.groupId(cluster, group), Map::of);
    return RemoteReplica.reach(
            settings.seeds(), ofGroup, settings.network(), scheduler, settings.timeout())
        .replica();
  }

  /**
   * One group as a store. A command waits until it has a report of the group.
   *
   * @param group null: the first group
   */
  public KvClient kv(@Nullable String group) {
    RemoteGroup remote = group == null ? first() : additional(group);
    if (contact != null) {
      remote.awaitReport(scheduler.deadline(settings.timeout()));
    }
    return (group == null ? routes().router() : router(remote, group)).client(settings.timeout());
  }

  private CatalogRoutes routes() {
    synchronized (mutex) {
      CatalogRoutes kept = routes;
      if (kept == null) {
        kept =
            CatalogRoutes.ofClient(
                router(first(), null),
                this::additional,
                name -> GroupSettings.groupId(cluster, name).getMostSignificantBits(),
                context.subscriptions());
        routes = kept;
      }
      return kept;
    }
  }

  /**
   * The groups that have routes as one store.
   *
   * @throws UnavailableException if no routes are defined
   */
  public KvClient sharded() {
    Router router = routes().ofAllGroups(scheduler.deadline(settings.timeout()));
    return router == routes().router() ? kv(null) : router.client(settings.timeout());
  }

  /** As {@link SingleBackup#take}, into a folder of this host. */
  public Backup backup(Path folder, boolean needsMajority) {
    ClusterGroups groups =
        new RemoteGroups(
            name -> replica(name.equals(RestorePoint.FIRST) ? null : name),
            name -> name.equals(RestorePoint.FIRST) ? first() : additional(name),
            settings.timeout());
    return new SingleBackup(id, groups, folder, Cancellation.NEVER, scheduler).take(needsMajority);
  }

  /**
   * The store of one group alone, for its state records.
   *
   * @param group null: the first group
   */
  public StoreReader store(@Nullable String group) {
    return (group == null ? first() : additional(group)).store();
  }

  /** The additional groups that have routes, or a replica on the node that a command talks to. */
  public Set<String> hostedGroups() {
    return replica(null).ask(CallProto.newBuilder().setMoment(false)).getFactsMap().keySet();
  }

  /** The longest value that is written in one piece. */
  public int maxValueBytes() {
    return settings.valueBytes();
  }

  private Router router(RemoteGroup remote, @Nullable String name) {
    synchronized (mutex) {
      StoreId store =
          name == null
              ? new StoreId(GroupSettings.idOf(cluster), known::history)
              : new StoreId(GroupSettings.groupId(cluster, name), () -> null);
      return routers.computeIfAbsent(
          remote,
          missing ->
              new Router(
                  ProcessName.own().label() + " (" + id + ")",
                  remote,
                  store,
                  scheduler,
                  context.threads(),
                  observation,
                  new SkippedTime()));
    }
  }

  private RemoteGroup first() {
    synchronized (mutex) {
      RemoteGroup group = first;
      if (group == null) {
        group = open(GroupSettings.idOf(cluster), null);
        first = group;
      }
      return group;
    }
  }

  private RemoteGroup additional(String name) {
    synchronized (mutex) {
      var _ = first(); // it tells the nodes
      UUID group = GroupSettings.groupId(cluster, name);
      return additional.computeIfAbsent(name, missing -> open(group, group));
    }
  }

  private RemoteGroup open(UUID group, @Nullable UUID address) {
    if (closed) {
      throw new UnavailableException("the client is closed", null);
    }
    int value = maxValueBytes();
    int command =
        (address == null
                ? Math.max(value, StoreOptions.DEFAULT_MAX_VALUE_BYTES)
                : GroupProfile.SMALL_ENTRY_VALUE_BYTES)
            + NodeSettings.COMMAND_SLACK_BYTES;
    return new RemoteGroup(
        context,
        group,
        address,
        new WriteLimits(
            new WriteBudget(settings.requests(), settings.bytes()),
            command,
            value,
            SESSION,
            contact == null ? UPLOAD : UPLOAD_OF_COMMAND),
        address == null && contact == null ? known : null,
        this::denial);
  }

  private Optional<KvException> denial() {
    RemoteGroup group = first;
    return group == null ? Optional.empty() : group.denial();
  }

  /** Ends its sessions and the pending calls. Bounded; a callback does not wait for itself. */
  @Override
  public void close() {
    CatalogRoutes followed = routes;
    if (followed != null && !closed) {
      followed.finishCommits();
    }
    synchronized (mutex) {
      if (closed) {
        return;
      }
      closed = true;
    }
    scheduler.beginStop();
    groups().forEach(RemoteGroup::endSessions);
    groups().forEach(RemoteGroup::close);
    context.subscriptions().stop(() -> new UnavailableException("the client is closed", null));
    links.close();
    boolean isCallback = context.threads().isOwn() || context.subscriptions().isOwn();
    long seconds = isCallback ? 0 : CALLBACK_SECONDS;
    boolean isInterrupted = Thread.interrupted();
    try {
      var _ = context.subscriptions().awaitEnd(TimeUnit.SECONDS.toMillis(seconds));
    } catch (InterruptedException e) {
      isInterrupted = true;
    }
    try {
      var _ = context.threads().end(seconds);
    } catch (InterruptedException e) {
      isInterrupted = true;
    }
    context.blobs().close();
    scheduler.later(LAST_RETRIES_NANOS, scheduler::close);
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
