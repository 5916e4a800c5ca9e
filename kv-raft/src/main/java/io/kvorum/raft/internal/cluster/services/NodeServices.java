// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.raft.backup.BackupStatus;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.internal.backup.SingleBackup;
import io.kvorum.raft.internal.backup.folder.Pruning;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.client.remote.ClientContext;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.cluster.ClusterMonitor;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.LeaderCalls;
import io.kvorum.raft.internal.cluster.PlacementControl;
import io.kvorum.raft.internal.cluster.Reconciler;
import io.kvorum.raft.internal.cluster.ReplicaCalls;
import io.kvorum.raft.internal.cluster.diagnosis.ClusterDiagnosis;
import io.kvorum.raft.internal.cluster.diagnosis.NodeFindings;
import io.kvorum.raft.internal.cluster.restore.GroupRestore;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.health.AdditionalGroups;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.node.HostedReplica;
import io.kvorum.raft.internal.node.NodeExtension;
import io.kvorum.raft.internal.node.Replicas;
import io.kvorum.raft.internal.node.replica.Replica;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ManualRemovals;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.store.ArgumentChecks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Builds sharding, placement and backups on a node, and carries out the calls that need several of
 * them. Thread-safe.
 */
public final class NodeServices implements NodeExtension {

  private final NodeContext context;
  private final Replica first;
  private final Replicas replicas;
  private final Sharding sharding;
  private final ClusterMonitor monitor;
  private final ReplicaCalls replicaCalls;
  private final LeaderCalls leaderCalls;
  private final Reconciler reconciler;
  private final PlacementControl control;
  private final ReplicaAdmin firstAdmin;
  private final GroupRestore restore;
  private final ClusterDiagnosis diagnosis;
  private final Set<BackupKeeper> keepers = ConcurrentHashMap.newKeySet();

  /**
   * Adds the handlers to the first replica, which has not started yet.
   *
   * @param describe turns a view of the cluster into the lines of {@code kv status}
   */
  public NodeServices(
      NodeContext context, Replicas replicas, Function<ClusterView, Map<String, String>> describe) {
    this.context = context;
    this.first = replicas.first();
    this.replicas = replicas;
    this.sharding =
        new Sharding(
            first,
            context.directory().root(),
            this::openSmall,
            name -> answering(name).map(own -> own.replica().router().group()),
            this::elsewhere,
            name -> context.group().groupId(name).getMostSignificantBits(),
            context.scheduler(),
            context.threads(),
            context.settings().requestTimeout());
    this.monitor = new ClusterMonitor(context, replicas, sharding);
    this.control = new PlacementControl(context, first, sharding, monitor);
    this.replicaCalls = new ReplicaCalls(context, replicas, sharding, monitor, control);
    this.leaderCalls = new LeaderCalls(context, first, sharding, monitor);
    this.reconciler =
        new Reconciler(context, replicas, sharding, monitor, replicaCalls, leaderCalls);
    sharding.register();
    this.firstAdmin = new ReplicaAdmin(first, sharding.nodeKv());
    this.restore = new GroupRestore(replicas, sharding, control);
    this.diagnosis =
        new ClusterDiagnosis(
            first,
            this::poll,
            new NodeFindings(replicas, sharding, firstAdmin.backups().age(), this::backupStatus));
    diagnosis.register(context.threads().background());
    RouteCalls.register(
        first.dispatcher(),
        this,
        () -> describe.apply(poll()),
        context.threads().background(),
        context.scheduler());
  }

  public Replicas replicas() {
    return replicas;
  }

  public Sharding sharding() {
    return sharding;
  }

  public Reconciler reconciler() {
    return reconciler;
  }

  public ReplicaCalls replicaCalls() {
    return replicaCalls;
  }

  public PlacementControl control() {
    return control;
  }

  public ClusterDiagnosis diagnosis() {
    return diagnosis;
  }

  public GroupRestore restore() {
    return restore;
  }

  // ---- calls of users and operators ----------------------------------------------------------

  /** Asks all nodes how they and their groups do. */
  public ClusterView poll() {
    first.state().lifecycle().check();
    return monitor.poll();
  }

  /** See {@link io.kvorum.raft.KvCluster#raiseFeatureLevel}. */
  public void raiseFeatureLevel(int level, Duration timeout) {
    GroupLevel.checkKnown(level);
    Deadline deadline = context.scheduler().deadline(timeout);
    first.state().lifecycle().check();
    first.level().raise(level, deadline);
  }

  /** See {@link io.kvorum.raft.KvGroups#add}. */
  public HostedReplica add(String name, String members) {
    GroupFolder.checkName(name);
    Preconditions.notNull(members, "members");
    Map<String, PeerAddress> given = PeerAddress.group(members);
    PeerAddress self = context.settings().self();
    if (!self.equals(given.get(self.id()))) {
      throw new InvalidArgumentException(
          "the members of group "
              + name
              + " must include this node as "
              + self.id()
              + "="
              + self.address()
              + ", but are "
              + members);
    }
    return replicaCalls.add(name, members);
  }

  /** See {@link io.kvorum.raft.KvGroups#join}. */
  public HostedReplica join(String name) {
    GroupFolder.checkName(name);
    return replicaCalls.join(name);
  }

  /** See {@link io.kvorum.raft.KvGroups#route}. */
  public void route(Routes routes) {
    Preconditions.notNull(routes, "routes");
    if (routes.groups().contains(Sharding.FIRST) && routes.groups().size() > 1) {
      throw new InvalidArgumentException(
          "cannot divide keys between the first group and other groups with route(). Call"
              + " route(Routes.all(FIRST)), and then move keys to the other groups");
    }
    List<String> additional =
        routes.groups().stream()
            .filter(name -> !name.equals(Sharding.FIRST) && !sharding.isRetired(name))
            .toList();
    additional.forEach(this::find);
    replicaCalls.checkUnique(additional);
    sharding.define(routes);
  }

  /** See {@link io.kvorum.raft.KvGroups#move}. */
  public void move(KeyRange keys, String group, Duration timeout) {
    ArgumentChecks.range(keys);
    Deadline.checkTimeout(timeout, "timeout");
    find(group);
    replicaCalls.checkUnique(group.equals(Sharding.FIRST) ? List.of() : List.of(group));
    sharding.move(keys, group, timeout);
  }

  /** See {@link io.kvorum.raft.KvGroups#split}. */
  public void split(byte[] key) {
    ArgumentChecks.writeKey(key);
    sharding.split(key.clone());
  }

  /** See {@link io.kvorum.raft.KvGroups#balance}. */
  public void balance(Duration timeout) {
    Deadline.checkTimeout(timeout, "timeout");
    sharding.balance(timeout, leaderCalls::balanceLeaders);
  }

  /** See {@link io.kvorum.raft.KvGroups#retire}. */
  public void retire(String name, Duration timeout) {
    GroupFolder.checkName(name);
    sharding.retire(name, timeout);
  }

  /** A backup that this node is to take. */
  public SingleBackup backup(Path folder) {
    Lifecycle lifecycle = first.state().lifecycle();
    lifecycle.check();
    return new SingleBackup(
        context.id(), kept(), folder, lifecycle::isClosing, context.scheduler());
  }

  /** See {@link io.kvorum.raft.KvNode#keepClusterBackups}. */
  public ClusterBackup keepClusterBackups(
      Path folder, Duration every, @Nullable Pruning retention) {
    Preconditions.notNull(folder, "folder");
    first.state().lifecycle().check();
    BackupKeeper keeper =
        new BackupKeeper(context.id(), this::kept, folder, every, retention, context.scheduler());
    keeper.start(context.settings().requestTimeout());
    keepers.removeIf(BackupKeeper::isClosed);
    keepers.add(keeper);
    if (first.state().lifecycle().isClosing()) { // the node has missed it
      keeper.close();
    }
    return keeper;
  }

  /**
   * See {@link io.kvorum.raft.KvNode#backupStatus}. Of several keepers, the one that does worst.
   */
  public Optional<BackupStatus> backupStatus() {
    return keepers.stream()
        .filter(keeper -> !keeper.isClosed())
        .map(BackupKeeper::status)
        .max(
            Comparator.comparing((BackupStatus status) -> status.problem().isPresent())
                .thenComparing(BackupStatus::isKeeper)
                .thenComparing(status -> status.fullBackupAge().orElse(Duration.ZERO)));
  }

  /**
   * The folder of backups that an operator has named. The node has keys only for its own bucket.
   */
  Path backupFolder(String name) {
    if (!name.startsWith("s3:")) {
      return Path.of(name);
    }
    return keepers.stream()
        .map(BackupKeeper::folder)
        .filter(folder -> name.matches(Pattern.quote(folder.toString()) + "/?"))
        .findFirst()
        .orElseThrow(() ->
            new InvalidArgumentException(
                "the requested bucket is not this cluster's backup bucket; a node can read only the bucket that is configured for its cluster's backups"));
  }

  /** The groups as a new backup sees them. */
  public BackupKeeper.Host kept() {
    return new KeptGroups(firstAdmin.backups(), replicas, this::answering, sharding, monitor);
  }

  private MvccStore openSmall(Path folder) {
    SyncMode mode = context.settings().storeOptions().fsmSyncMode();
    StoreOptions options = StoreOptions.defaults();
    return context
        .stores()
        .lean()
        .open(folder, mode == null ? options : options.withFsmSyncMode(mode));
  }

  /* Empty also while the replica comes or goes. */
  private Optional<HostedReplica> answering(String name) {
    return replicas
        .find(name)
        .filter(hosted -> !monitor.isMoving(hosted))
        .filter(hosted -> hosted.running().filter(own -> !own.getsData()).isPresent());
  }

  private RemoteGroup elsewhere(String name) {
    GroupSettings settings = context.group();
    ClientContext client =
        new ClientContext(
            context.id(),
            context.scheduler(),
            context.threads(),
            context.blobs(),
            first.watches(),
            first.handle().links(),
            first.membership()::all,
            null,
            first.state().clock()::millis,
            false);
    UUID id = settings.groupId(name);
    return new RemoteGroup(
        client,
        id,
        id,
        settings
            .ofGroup(name, settings.dataDir(), List.of(), List.of())
            .writeLimits(context.writes()));
  }

  /* It may live on other nodes. */
  private void find(String name) {
    if (Sharding.FIRST.equals(name)) {
      return;
    }
    GroupFolder.checkName(name);
    sharding.checkNotRetired(name);
    if (replicas.find(name).isEmpty() && !sharding.isAnswered(name)) {
      throw new UnknownGroupException(
          "no node answers for group "
              + name
              + "; check the group's name and that its nodes are running. Additional groups on this"
              + " node: "
              + replicas.additional().keySet());
    }
  }

  // ---- the extension of the node -------------------------------------------------------------

  @Override
  public Replica.Attachment attach(Replica replica) {
    return replica == first ? firstAdmin : new ReplicaAdmin(replica, replica.kv());
  }

  @Override
  public KvClient kv(Replica ofFirstGroup) {
    return sharding.nodeKv();
  }

  @Override
  public TimestampSource timestamps(ReadProto.Scope scope) {
    return scope == ReadProto.Scope.ALL_SHARDS
        ? sharding.timestampsOfAll()
        : sharding.timestampsOf(Sharding.FIRST, scope);
  }

  @Override
  public TimestampSource timestamps(String group, ReadProto.Scope scope) {
    return sharding.timestampsOf(group, scope);
  }

  @Override
  public CompletableFuture<ResultProto> mark(ResultProto result) {
    return sharding.mark(result);
  }

  @Override
  public void catalogChanged() {
    sharding.catalogChanged();
  }

  @Override
  public CompletableFuture<Void> beforeRemoval(PeerRequest.RemoveMember remove) {
    ManualRemovals removals = context.settings().manualRemovals();
    CompletableFuture<Void> released = leaderCalls.release(remove);
    return removals == null || Origin.PLACEMENT.equals(remove.caller())
        ? released
        : released.thenRun(() -> removals.add(remove.id()));
  }

  @Override
  public Optional<AdditionalGroups> additionalGroups() {
    return Optional.of(monitor);
  }

  @Override
  public boolean isPlacedAsNew(String group) {
    PlacementProto.Group placed = sharding.knownPlacement().groups().get(group);
    return placed != null && placed.getFounding();
  }

  @Override
  public void start() {
    sharding.start();
    reconciler.start();
  }

  @Override
  public void close() {
    keepers.forEach(ClusterBackup::close);
    sharding.close();
    reconciler.close();
  }
}
