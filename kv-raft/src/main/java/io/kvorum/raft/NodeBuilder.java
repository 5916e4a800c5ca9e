// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.fsm.checkpoint.CheckpointSchedule;
import io.kvorum.fsm.interpret.InterpreterLimits;
import io.kvorum.raft.internal.cluster.restore.RestoredDirectory;
import io.kvorum.raft.internal.group.clock.MovableClock;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.net.tls.Tls;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.net.tls.Wiretap;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.Founding;
import io.kvorum.raft.internal.node.resources.GroupProfile;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.ManualRemovals;
import io.kvorum.raft.internal.node.resources.NodeMemory;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.resources.Startup;
import io.kvorum.raft.internal.node.startup.DefaultId;
import io.kvorum.raft.internal.node.startup.MemberNames;
import io.kvorum.raft.internal.node.startup.StartPlan;
import io.kvorum.raft.internal.ratis.RatisEnvironment;
import io.kvorum.raft.internal.ratis.RatisLogLevels;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.store.MemoryBudget;
import io.kvorum.store.NativePath;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Collects and checks the description of a replica. */
final class NodeBuilder
    implements KvNode.Builder, MovableClock, ManualRemovals.Target, Wiretap.Target {

  static final String DEFAULT_ID = "n1";
  private static final String USUAL_WAY =
      "The usual way is to give all replicas the same seeds and replicas(3)";
  private static final String DEFAULT_CLUSTER = "kvorum";
  private static final long MAX_MEMTABLES_TWICE = 256L << 20;
  private static final int MAX_REPLICAS = 7;
  private static final long COMPACTION_BYTES = 256L << 20;
  private static final long MIN_CHECKPOINT_BYTES = 1L << 20;
  private static final Duration MIN_RETENTION = Duration.ofSeconds(1);
  private static final Duration MAX_RETENTION = Duration.ofDays(36_500);
  private static final Duration MIN_ERASURE = Duration.ofSeconds(10);
  private static final Duration MIN_ELECTION = Duration.ofMillis(50);
  private static final Duration MAX_ELECTION = Duration.ofMinutes(10);
  private static final Duration MIN_SESSION =
      Duration.ofMillis(InterpreterLimits.MIN_SESSION_MILLIS);
  private static final Duration MAX_SESSION =
      Duration.ofMillis(InterpreterLimits.MAX_SESSION_MILLIS);
  private static final Duration MIN_UPLOAD = Duration.ofMillis(InterpreterLimits.MIN_UPLOAD_MILLIS);
  private static final Duration MAX_UPLOAD = Duration.ofMillis(InterpreterLimits.MAX_UPLOAD_MILLIS);

  private @Nullable Path dataDir;
  private @Nullable PeerAddress peer;
  private @Nullable String idInGroup;
  private @Nullable PeerAddress announced; // its id does not count, nor does that of the next one
  private @Nullable PeerAddress bind;
  private Duration startTimeout = Duration.ofMinutes(5);
  private @Nullable Map<String, PeerAddress> group;
  private String cluster = DEFAULT_CLUSTER;
  private StoreOptions storeOptions = StoreOptions.defaults();
  private @Nullable SyncMode syncMode;
  private Duration requestTimeout = Duration.ofSeconds(10);
  private Duration electionMin = NodeSettings.DEFAULT_ELECTION_MIN;
  private Duration electionMax = NodeSettings.DEFAULT_ELECTION_MAX;
  private long checkpointEvery = 100_000;
  private long checkpointBytes = 256L << 20;
  private int maxRequests = NodeSettings.DEFAULT_WRITES_IN_FLIGHT;
  private @Nullable Long maxBytes;
  private @Nullable Long diskReserveBytes;
  private @Nullable LongSupplier freeBytes;
  private Duration retention = Duration.ofMinutes(10);
  private Duration eraseWithin = Duration.ofDays(30);
  private Duration sessionTimeToLive = Duration.ofHours(1);
  private Duration uploadTimeToLive = Duration.ofMinutes(10);
  private Scheduler scheduler = Scheduler.SYSTEM;
  private Environment environment = new RatisEnvironment();
  private @Nullable LongSupplier epochMillis;
  private SkippedTime skipped = new SkippedTime();
  private @Nullable ManualRemovals manualRemovals;
  private UnaryOperator<LeaderRoute> route = UnaryOperator.identity();
  private boolean insecureTransport;
  private Transport transport = Transport.PLAIN;
  private int replicas;
  private Founding.@Nullable Mode founding; // null: the addresses decide
  private @Nullable Path backups;
  private @Nullable Integer heldLevel;
  private boolean localReads;
  private List<String> seeds = List.of();
  private @Nullable NodeListener listener;
  private @Nullable Function<String, Optional<String>> addresses;

  NodeBuilder() {
    RatisLogLevels.recommend(); // some settings load classes of Ratis already
  }

  @Override
  public KvNode.Builder dataDir(Path dir) {
    Preconditions.notNull(dir, "dir");
    dataDir = dir;
    return this;
  }

  @Override
  public KvNode.Builder peer(String id, String address) {
    Preconditions.notNull(id, "id");
    Preconditions.notNull(address, "address");
    peer = PeerAddress.of(id, address);
    idInGroup = null;
    return this;
  }

  @Override
  public KvNode.Builder peer(String id) {
    Preconditions.notNull(id, "id");
    peer = null;
    idInGroup = id;
    return this;
  }

  @Override
  public KvNode.Builder address(String address) {
    Preconditions.notNull(address, "address");
    announced = PeerAddress.of("self", address);
    return this;
  }

  @Override
  public KvNode.Builder bind(String address) {
    Preconditions.notNull(address, "address");
    bind = PeerAddress.of("self", address);
    return this;
  }

  @Override
  public KvNode.Builder startTimeout(Duration timeout) {
    Deadline.checkTimeout(timeout, "startTimeout");
    startTimeout = timeout;
    return this;
  }

  @Override
  public KvNode.Builder group(String peers) {
    Preconditions.notNull(peers, "peers");
    group = PeerAddress.group(peers);
    return this;
  }

  @Override
  public KvNode.Builder seeds(String addresses) {
    seeds = addressList(addresses);
    return this;
  }

  @Override
  public KvNode.Builder replicas(int count) {
    if (count < 1 || count > MAX_REPLICAS) {
      throw new InvalidArgumentException(
          "replicas is " + count + ", but the values allowed are 1 to " + MAX_REPLICAS);
    }
    replicas = count;
    return this;
  }

  @Override
  public KvNode.Builder founding(boolean allowed) {
    founding = allowed ? Founding.Mode.WITH_MAJORITY : Founding.Mode.ON_REQUEST;
    return this;
  }

  @Override
  public KvNode.Builder checkBackupsBeforeFounding(Path folder) {
    Preconditions.notNull(folder, "folder");
    backups = folder;
    return this;
  }

  @Override
  public KvNode.Builder localReads(boolean isOn) {
    localReads = isOn;
    return this;
  }

  @Override
  public KvNode.Builder holdFeatureLevel(int level) {
    GroupLevel.checkKnown(level);
    heldLevel = level;
    return this;
  }

  private static List<String> addressList(String addresses) {
    Preconditions.notNull(addresses, "addresses");
    List<String> given = new ArrayList<>();
    for (String address : addresses.split(",", -1)) {
      given.add(PeerAddress.of("joined", address.trim()).address());
    }
    return List.copyOf(given);
  }

  @Override
  public KvNode.Builder addresses(Function<String, Optional<String>> lookup) {
    Preconditions.notNull(lookup, "lookup");
    addresses = lookup;
    return this;
  }

  @Override
  public KvNode.Builder cluster(String name) {
    Preconditions.notNull(name, "name");
    if (name.isBlank()) {
      throw new InvalidArgumentException("the cluster name is blank");
    }
    cluster = name;
    return this;
  }

  @Override
  public KvNode.Builder storeOptions(StoreOptions options) {
    Preconditions.notNull(options, "options");
    if (options.maxValueBytes() > NodeSettings.MAX_VALUE_BYTES) {
      throw new InvalidArgumentException(
          "maxValueBytes is "
              + options.maxValueBytes()
              + ", but a replicated store allows at most "
              + NodeSettings.MAX_VALUE_BYTES);
    }
    storeOptions = options;
    return this;
  }

  @Override
  public KvNode.Builder fsmSyncMode(@Nullable SyncMode mode) {
    syncMode = mode;
    return this;
  }

  @Override
  public KvNode.Builder requestTimeout(Duration timeout) {
    Deadline.checkTimeout(timeout, "requestTimeout");
    requestTimeout = timeout;
    return this;
  }

  @Override
  public KvNode.Builder electionTimeout(Duration min, Duration max) {
    Preconditions.notNull(min, "min");
    Preconditions.notNull(max, "max");
    if (min.compareTo(MIN_ELECTION) < 0
        || max.compareTo(MAX_ELECTION) > 0
        || min.compareTo(max) >= 0) {
      throw new InvalidArgumentException(
          "electionTimeout is "
              + min
              + " to "
              + max
              + ", but must be between "
              + MIN_ELECTION
              + " and "
              + MAX_ELECTION
              + ", with min below max");
    }
    electionMin = min;
    electionMax = max;
    return this;
  }

  @Override
  public KvNode.Builder checkpointEvery(long entries) {
    if (entries < 1) {
      throw new InvalidArgumentException(
          "checkpointEvery is " + entries + ", but must be positive");
    }
    checkpointEvery = entries;
    return this;
  }

  @Override
  public KvNode.Builder checkpointBytes(long bytes) {
    if (bytes < MIN_CHECKPOINT_BYTES) {
      throw new InvalidArgumentException(
          "checkpointBytes is " + bytes + ", but must be at least " + MIN_CHECKPOINT_BYTES);
    }
    checkpointBytes = bytes;
    return this;
  }

  @Override
  public KvNode.Builder maxInFlight(int requests, long bytes) {
    if (requests < 1 || bytes < 1) {
      throw new InvalidArgumentException(
          "maxInFlight is " + requests + " requests, " + bytes + " bytes: both must be positive");
    }
    maxRequests = requests;
    maxBytes = bytes;
    return this;
  }

  @Override
  public KvNode.Builder diskReserve(long bytes) {
    if (bytes < 0) {
      throw new InvalidArgumentException("diskReserve is " + bytes + ", but must not be negative");
    }
    diskReserveBytes = bytes;
    return this;
  }

  @Override
  public KvNode.Builder retention(Duration time) {
    between(time, MIN_RETENTION, MAX_RETENTION, "retention");
    retention = time;
    return this;
  }

  @Override
  public KvNode.Builder eraseWithin(Duration time) {
    between(time, MIN_ERASURE, MAX_RETENTION, "eraseWithin");
    eraseWithin = time;
    return this;
  }

  @Override
  public KvNode.Builder outcomeTimeToLive(Duration timeToLive) {
    between(timeToLive, MIN_SESSION, MAX_SESSION, "outcomeTimeToLive");
    sessionTimeToLive = timeToLive;
    return this;
  }

  @Override
  public KvNode.Builder uploadTimeToLive(Duration timeToLive) {
    between(timeToLive, MIN_UPLOAD, MAX_UPLOAD, "uploadTimeToLive");
    uploadTimeToLive = timeToLive;
    return this;
  }

  private static void between(Duration given, Duration lowest, Duration highest, String what) {
    Preconditions.notNull(given, what);
    if (given.compareTo(lowest) < 0 || given.compareTo(highest) > 0) {
      throw new InvalidArgumentException(
          what + " is " + given + ", allowed are " + lowest + " to " + highest);
    }
  }

  /** For tests: puts faults into the node's ways into the log. */
  NodeBuilder route(UnaryOperator<LeaderRoute> around) {
    route = around;
    return this;
  }

  /** For a simulation: what the node runs on. */
  NodeBuilder simulated(Scheduler itsScheduler, Environment itsEnvironment) {
    scheduler = itsScheduler;
    environment = itsEnvironment;
    return this;
  }

  /** For tests: the clock of this replica's host. */
  NodeBuilder clock(LongSupplier millisSince1970) {
    epochMillis = millisSince1970;
    return this;
  }

  @Override
  public void moveClockBy(SkippedTime time) {
    skipped = time;
  }

  @Override
  public void share(ManualRemovals removals) {
    manualRemovals = removals;
  }

  @Override
  public void tap(Wiretap wiretap) {
    transport = transport.through(wiretap);
  }

  /** For tests: tells what is left on the disk. */
  NodeBuilder freeBytes(LongSupplier reading) {
    freeBytes = reading;
    return this;
  }

  @Override
  public KvNode.Builder insecureTransport() {
    insecureTransport = true;
    return this;
  }

  @Override
  public KvNode.Builder listener(NodeListener userListener) {
    Preconditions.notNull(userListener, "listener");
    listener = userListener;
    return this;
  }

  @Override
  public KvNode.Builder tls(TlsOptions options) {
    Preconditions.notNull(options, "options");
    transport = options.transport();
    return this;
  }

  @Override
  public Commit restore(Path source, long commitTs) {
    StackReserve.check();
    Preconditions.notNull(source, "source");
    environment.checkLibraries();
    return RestoredDirectory.fill(settings(), source, commitTs);
  }

  @Override
  public void init() {
    StackReserve.check();
    environment.checkLibraries();
    StartPlan.init(settings());
  }

  @Override
  public KvNode start() {
    StackReserve.check();
    GroupSettings settings = settings();
    MemberNames.check(settings);
    String id = settings.self().id();
    if (Thread.currentThread().isInterrupted()) {
      throw new UnavailableException(
          "replica "
              + id
              + " cannot start: the thread that starts it is interrupted; start the replica from"
              + " another thread, or clear the flag with Thread.interrupted()",
          null);
    }
    return scheduler.callUntilExit(
        "kvorum-" + id + "-start",
        () -> {
          environment.checkLibraries();
          return new KvNode(settings);
        });
  }

  /** Checks what only the whole description tells. */
  GroupSettings settings() {
    if (NodeBuilder.class.getClassLoader().getResource("org/rocksdb/RocksDB.class") == null) {
      throw new InvalidArgumentException(
          "a node needs org.rocksdb:rocksdbjni on the class path, but kv-client excludes it; start"
              + " a KvorumClient (kvorum.client=true), or depend on kv-raft instead");
    }
    Path dir = dataDir;
    if (dir == null) {
      throw new InvalidArgumentException(
          "dataDir is missing: say where the replica keeps its data");
    }
    var _ = NativePath.of(dir.toAbsolutePath().normalize());
    if (!seeds.isEmpty() && group != null) {
      throw new InvalidArgumentException("seeds(...) cannot be combined with group(...)");
    }
    if (announced != null && (seeds.isEmpty() || peer != null)) {
      throw new InvalidArgumentException(
          "address(...) requires seeds(...) and cannot be combined with peer(id,"
              + " address). "
              + USUAL_WAY);
    }
    PeerAddress self = peer;
    Map<String, PeerAddress> members = group;
    String hostId = null;
    if (self == null && !seeds.isEmpty()) {
      String address = announced != null ? announced.address() : addressOfThisHost();
      String id = idInGroup;
      if (id == null) {
        hostId = MemberNames.idOf(MemberNames.ownHost(nameTimeout(), scheduler));
        id = DefaultId.of(dir, hostId);
      }
      self = PeerAddress.of(id, address);
    } else if (idInGroup != null) {
      self = inGroup(idInGroup, members);
    } else if (self == null && members == null) {
      self = new PeerAddress(DEFAULT_ID, "127.0.0.1", 0);
    } else if (self == null) {
      throw new InvalidArgumentException(
          "peer is missing: set peer(id) to this replica's id in the group");
    }
    if (members == null) {
      members = Map.of(self.id(), self);
    }
    PeerAddress listed = inGroup(self.id(), members);
    if (!listed.equals(self)) {
      throw new InvalidArgumentException(
          "peer "
              + self.id()
              + " has the address "
              + self.address()
              + ", but group(...) lists it at "
              + listed.address());
    }
    if (bind != null && self.port() == 0) {
      throw new InvalidArgumentException(
          "bind(...) also requires the address that other replicas connect to; set"
              + " address(...) or peer(id, address)");
    }
    PeerAddress bound = bind == null ? self : PeerAddress.of(self.id(), bind.address());
    checkLoopback(bound);
    checkCertificate(self);
    StoreOptions options =
        NodeMemory.fitted(syncMode == null ? storeOptions : storeOptions.withFsmSyncMode(syncMode));
    long inFlight = maxBytes != null ? maxBytes : NodeMemory.defaultInFlight(options);
    NodeSettings node =
        new NodeSettings(
            self,
            options,
            requestTimeout,
            electionMin,
            electionMax,
            new CheckpointSchedule(checkpointEvery, checkpointBytes),
            maxRequests,
            inFlight,
            diskReserveBytes != null ? diskReserveBytes : defaultReserve(options, inFlight),
            retention,
            eraseWithin,
            freeBytes != null
                ? freeBytes
                : dir.toAbsolutePath().normalize().toFile()::getUsableSpace,
            sessionTimeToLive,
            uploadTimeToLive,
            epochMillis != null ? epochMillis : scheduler::epochMillis,
            skipped,
            manualRemovals,
            scheduler,
            environment,
            route,
            new Startup(
                bind == null ? null : bound,
                startTimeout,
                hostId,
                new Founding(founding(self, members), backups, scheduler)),
            listener,
            insecureTransport ? transport.trustingAllUsers() : transport,
            addresses,
            replicas,
            heldLevel,
            localReads);
    return new GroupSettings(
        node,
        dir,
        cluster,
        List.copyOf(members.values()),
        seeds,
        bootstrap(self, members.size()),
        GroupProfile.first(options),
        0);
  }

  private Founding.Mode founding(PeerAddress self, Map<String, PeerAddress> members) {
    if (founding != null) {
      return founding;
    }
    List<PeerAddress> initial = new ArrayList<>(List.of(self));
    initial.addAll(members.values());
    seeds.forEach(seed -> initial.add(PeerAddress.of("seed", seed)));
    return MemberNames.areOnLoopback(initial) ? Founding.Mode.WITH_ALL : Founding.Mode.ON_REQUEST;
  }

  private String addressOfThisHost() {
    List<Integer> ports =
        seeds.stream().map(seed -> PeerAddress.of("seed", seed).port()).distinct().toList();
    if (ports.size() > 1) {
      throw new InvalidArgumentException(
          "cannot choose a port to listen on, because it is ambiguous: the seeds have the"
              + " ports "
              + ports
              + ". The replica needs an address of its own: set"
              + " address(\"host:port\") to one of the seeds. If replicas share a host, also"
              + " set peer(id). "
              + USUAL_WAY);
    }
    return MemberNames.ownHost(nameTimeout(), scheduler) + ":" + ports.get(0);
  }

  private Duration nameTimeout() {
    return replicas > 0 && !seeds.isEmpty() ? startTimeout : Duration.ZERO;
  }

  private Bootstrap bootstrap(PeerAddress self, int members) {
    if (!seeds.isEmpty()) {
      return Bootstrap.SEEDS;
    }
    return members == 1 && self.port() != 0 ? Bootstrap.LONE : Bootstrap.NAMED;
  }

  /*
   * What may still be written after the last write was taken. Of each byte in flight: once in the
   * Raft log, once in the store's log, once in a table file. The memtables, at most 128 MiB and a
   * third of the budget, once flushed and once as the log that a checkpoint copies. The segment
   * of the Raft log that is filled and the next one, allocated in advance. And the output of a
   * compaction, whose input is deleted only afterwards.
   */
  private static long defaultReserve(StoreOptions options, long maxBytes) {
    long inFlight = 3 * Math.min(maxBytes, Long.MAX_VALUE / 8);
    return inFlight
        + Math.min(MemoryBudget.of(options), MAX_MEMTABLES_TWICE)
        + 2L * NodeSettings.SEGMENT_BYTES
        + COMPACTION_BYTES;
  }

  private static PeerAddress inGroup(String id, @Nullable Map<String, PeerAddress> members) {
    if (members == null) {
      throw new InvalidArgumentException(
          "peer "
              + id
              + " has no address: set peer(id, address), or list it in group(...). "
              + USUAL_WAY);
    }
    PeerAddress listed = members.get(id);
    if (listed == null) {
      throw new InvalidArgumentException("peer " + id + " is not in the group " + members.keySet());
    }
    return listed;
  }

  private void checkCertificate(PeerAddress self) {
    Tls tls = transport.tls();
    Optional<String> flaw = tls == null ? Optional.empty() : tls.flaw(self.host());
    if (flaw.isPresent()) {
      throw new InvalidArgumentException(
          "the other replicas would refuse replica " + self.id() + ": " + flaw.get());
    } else if (tls != null && !transport.rule().isSet()) {
      throw new InvalidArgumentException(
          "TLS needs an access rule: name the hosts of the nodes with TlsOptions.allowJoin or the"
              + " property allow-join. With \"*\", every certificate of the authorities may join,"
              + " read and write");
    }
  }

  private void checkLoopback(PeerAddress self) {
    InetAddress address = MemberNames.addressOf(self, nameTimeout(), scheduler);
    MemberNames.warnOfLoopback(self, address);
    if (!address.isLoopbackAddress() && transport.takesPlainText() && !insecureTransport) {
      throw new InvalidArgumentException(
          "cannot start: address "
              + self.address()
              + " is not loopback, and replicas neither encrypt nor authenticate their messages"
              + (transport.tls() == null ? "" : " while TLS is optional")
              + "; call tls(...), or insecureTransport() if the network is trusted");
    }
  }
}
