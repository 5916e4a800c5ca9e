// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.group;

import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.LogDigests;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.backup.BackupSource;
import io.kvorum.raft.backup.Backups;
import io.kvorum.raft.call.CallThreads;
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.Serving;
import io.kvorum.raft.call.Timer;
import io.kvorum.raft.call.Waiting;
import io.kvorum.raft.health.Callbacks;
import io.kvorum.raft.health.CaughtUp;
import io.kvorum.raft.health.DiskUse;
import io.kvorum.raft.health.Health;
import io.kvorum.raft.health.Observation;
import io.kvorum.raft.health.Statistics;
import io.kvorum.raft.host.GroupSeat;
import io.kvorum.raft.host.Host;
import io.kvorum.raft.host.NodeSettings;
import io.kvorum.raft.kv.GroupGround;
import io.kvorum.raft.kv.LargeReads;
import io.kvorum.raft.kv.NodeKv;
import io.kvorum.raft.kv.NodeLeases;
import io.kvorum.raft.kv.NodeOutcomes;
import io.kvorum.raft.kv.NodeReads;
import io.kvorum.raft.kv.NodeTransactions;
import io.kvorum.raft.kv.NodeWrites;
import io.kvorum.raft.kv.Relocation;
import io.kvorum.raft.member.AddressLookup;
import io.kvorum.raft.member.Admission;
import io.kvorum.raft.member.Admitting;
import io.kvorum.raft.member.Greetings;
import io.kvorum.raft.member.Identities;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.raft.parts.PartSource;
import io.kvorum.raft.parts.PartSpread;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.peer.PeerLinks;
import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.read.ForkCheck;
import io.kvorum.raft.read.ReadIndexes;
import io.kvorum.raft.read.ReadPoints;
import io.kvorum.raft.remote.RemoteCalls;
import io.kvorum.raft.server.Absence;
import io.kvorum.raft.server.GroupLevel;
import io.kvorum.raft.server.GroupServer;
import io.kvorum.raft.submit.ReserveGate;
import io.kvorum.raft.submit.Route;
import io.kvorum.raft.submit.Submitter;
import io.kvorum.raft.txn.StoreId;
import io.kvorum.raft.upkeep.Upkeep;
import io.kvorum.raft.watch.Watches;
import io.kvorum.store.MemoryBudget;
import io.kvorum.store.rocks.StoreFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One replica of one group, with everything that works on its state. */
public final class GroupReplica {

  private static final Logger LOG = LoggerFactory.getLogger(GroupReplica.class);
  private static final Duration HAND_OVER = Duration.ofSeconds(1);
  private static final Duration LEVEL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SESSIONS_PATIENCE = Duration.ofMillis(300);

  private final ReplicaState state;
  private final GroupServer server;
  private final Submitter submitter;
  private final ReadIndexes reads;
  private final ReadPoints readPoints;
  private final Watches watches;
  private final Leadership leadership;
  private final ReplicaDisk disk;
  private final Membership membership;
  private final GroupLevel level;
  private final PartSource partSource;
  private final GroupParts parts;
  private final LargeReads largeReads;
  private final NodeWrites writes;
  private final NodeKv kv;
  private final Pauses pauses;
  private final Upkeep upkeep;
  private final Admission admission;
  private final Admitting admitting;
  private final Removal removal;
  private final AddressLookup lookup;
  private final PeerService service;
  private final Backups backups;
  private final RemoteCalls remoteCalls;
  private final PeerLinks links;
  private final Timer timer;
  private final Host host;
  private final CaughtUp caughtUp;
  private final Health health;
  private final Statistics statistics;
  private final @Nullable Callbacks callbacks;

  /**
   * Connects a replica's state to its group.
   *
   * @param seat where the group's Raft server runs already
   */
  public GroupReplica(Host host, ReplicaState state, GroupSeat seat) {
    NodeSettings settings = host.settings();
    Serving serving = state.serving();
    this.state = state;
    this.timer = host.timer();
    this.host = host;
    this.server = seat.server();
    this.links = seat.links();
    this.submitter =
        new Submitter(
            settings.route().apply(Route.of(server, links)),
            timer,
            new ReserveGate(host.reserve(), StoreFiles.of(state.store())::bytesOf),
            settings.maxRequests(),
            settings.maxBytes(),
            settings.maxCommandBytes(),
            settings.sessionTimeToLive(),
            state.observation().times()::applied);
    Greetings greetings =
        new Greetings(
            host.directory().identity(),
            host.directory().acquaintances(),
            seat.admission(),
            server::term,
            seat.members()::addresses,
            seat.port()::follow,
            state.clock());
    this.reads = new ReadIndexes(server, links, timer, greetings::knownTerm);
    this.readPoints =
        new ReadPoints(
            reads, state.applied(), new ForkCheck(state.store()), timer, serving::refusal);
    this.watches =
        new Watches(host.id(), state.store(), state.applied(), timer, state.clock()::millis);
    this.leadership = new Leadership(server, links, reads);
    this.disk = ReplicaDisk.of(host, state, seat, submitter, leadership);
    this.membership =
        new Membership(
            server,
            seat.members(),
            seat.roster(),
            links,
            leadership,
            () -> FeatureLevel.of(state.store()),
            this::ask,
            timer);
    this.level =
        new GroupLevel(
            () -> FeatureLevel.of(state.store()),
            membership::others,
            links::ask,
            this::raiseLevel,
            timer);
    this.partSource = new PartSource(host.parts(), true, membership::others, links::ask);
    this.parts = new GroupParts(host, state, readPoints, partSource, membership::others);
    this.largeReads = new LargeReads(state.store(), partSource, host.parts().readers());
    this.writes = writes(host);
    this.kv = kv(host);
    this.pauses = new Pauses(server, links, submitter, state.store(), state.applied(), timer);
    this.upkeep =
        new Upkeep(
            server,
            links,
            state.store(),
            state.clock(),
            settings.retention(),
            state.events()::broken);
    Identities identities = seat.identities();
    seat.port().connect(server.group(), greetings, identities);
    if (settings.isFirst()) {
      new SplitBrain(server, state, host.directory().identity(), settings.bootstrap())
          .watch(seat.port().calls());
    }
    this.admission = seat.admission();
    this.admitting =
        new Admitting(
            host.id(),
            settings.self().address(),
            host.directory().identity().members(),
            host.directory().identity(),
            host.directory().acquaintances(),
            seat.admission(),
            links::ask,
            new NewEntry(
                server,
                submitter,
                state.applied(),
                membership,
                settings.join().isEmpty() ? null : settings.self().address()),
            state.clock(),
            state.events()::broken,
            settings.electionMax());
    this.removal =
        new Removal(
            server,
            settings.isFirst(),
            host.directory().identity()::remembers,
            membership::others,
            links::ask,
            state.events()::broken);
    this.lookup =
        new AddressLookup(host.id(), settings.addresses(), membership::others, seat.port()::follow);
    this.caughtUp =
        new CaughtUp(
            server,
            state.applied(),
            readPoints,
            admission::isComplete,
            parts,
            () -> Absence.of(server.voters(), links.unreachable()));
    this.health = new Health(server, caughtUp, host.reserve(), disk.fitness(), serving);
    BackupSource backupSource =
        new BackupSource(
            state.machine(),
            server.log(),
            state.store(),
            state.applied()::last,
            () -> health.ready().isYes(),
            serving::isClosing,
            partSource,
            host.parts().readers());
    this.backups = new Backups(host.id(), backupSource);
    this.remoteCalls =
        new RemoteCalls(
            kv,
            state.store(),
            backupSource,
            new Relocation(largeReads, writes, host.threads().users()),
            new ReplicaReport(host, state, server, membership, health)::lines,
            host.threads().users(),
            timer);
    this.service =
        new PeerService(
            server,
            submitter,
            reads,
            leadership,
            membership,
            greetings,
            identities,
            state.machine().digests(),
            remoteCalls,
            pauses,
            host.parts(),
            parts,
            health);
    this.statistics = statistics(host);
    NodeListener listener = settings.listener();
    this.callbacks =
        listener == null
            ? null
            : new Callbacks(host.id(), listener, server::leader, host.reserve(), serving::failure);
  }

  private Statistics statistics(Host host) {
    Path log = host.directory().log(host.settings());
    return new Statistics(
        host.settings().cluster(),
        server,
        state.applied(),
        submitter,
        watches,
        state.observation().counts(),
        () ->
            new NodeStatistics.Memory(
                MemoryBudget.of(host.settings().storeOptions()),
                state.store().memoryBytes(),
                host.memory().store(),
                host.privateStore().memoryBytes(),
                host.memory().local()),
        new DiskUse(
            log,
            log.resolveSibling("sm"),
            host.directory().parts(),
            () -> state.store().fileBytes(),
            host.reserve()),
        host.settings().transport()::expires);
  }

  private NodeWrites writes(Host host) {
    return new NodeWrites(
        submitter,
        level,
        () -> Math.max(LogTime.ofMillis(state.clock().millis()), state.applied().lastCommitTs()),
        host.settings().storeOptions().maxValueBytes(),
        host.settings().uploadTimeToLive(),
        state.serving(),
        new PartSpread(host.id(), host.parts(), server::voters, this::ask, links::unreachable));
  }

  private NodeKv kv(Host host) {
    Serving serving = state.serving();
    CallThreads threads = host.threads();
    Observation observation = state.observation();
    GroupGround ground =
        new GroupGround(
            state.store(),
            writes,
            server,
            state.applied(),
            readPoints,
            serving,
            new StoreId(server.group(), host.directory().identity()::history));
    return new NodeKv(
        new NodeReads(
            call -> state.store(), largeReads, readPoints, threads, serving, observation.times()),
        writes,
        new NodeTransactions(ground, threads, observation.counts()),
        new NodeOutcomes(call -> state.store(), submitter, readPoints, threads, serving),
        new NodeLeases(host.id(), serving, observation.lostLeases(), writes),
        watches,
        threads,
        observation.times(),
        host.settings().requestTimeout());
  }

  /**
   * Begins what the replica does by itself, and answers others; once.
   *
   * @param whenFailed run once after a failure, from before or later
   */
  public void start(Runnable whenFailed) {
    state
        .events()
        .watchLeases(
            lease -> {
              if (server.isReadyLeader()) {
                state.observation().lostLeases().expired(server.self(), lease);
              }
            });
    state
        .events()
        .connect(
            service,
            () -> {
              whenFailed.run();
              wakeListener();
            },
            this::wakeListener);
    if (callbacks != null) {
      callbacks.start();
    }
    caughtUp.start(timer);
    lookup.start();
    admitting.start();
    LogDigests digests = state.machine().digests();
    new LogComparison(
            digests::newest, digests::of, membership::others, links::ask, state.events()::broken)
        .begin(timer);
    removal.begin(timer);
    upkeep.start();
    disk.fitness().start(timer);
    disk.files().start(timer);
    host.keeper().add(host.settings().cluster(), parts);
    level.start();
    new Presence(server, links, timer).start();
  }

  /* Any replica, this one included. */
  private CompletableFuture<PeerAnswer> ask(String replica, PeerRequest request) {
    if (replica.equals(server.self())) {
      if (request instanceof PeerRequest.HoldsParts holds) {
        return parts.answer(holds);
      } else if (request instanceof PeerRequest.AskCondition) {
        return CompletableFuture.completedFuture(health.condition());
      }
    }
    return links.ask(replica, request);
  }

  private CompletableFuture<?> raiseLevel(int to) {
    Request raise =
        to >= Request.HISTORY_LEVEL && !level.has(Request.HISTORY_LEVEL)
            ? new Request.BeginHistory(UUID.randomUUID(), 0)
            : new Request.RaiseLevel(to);
    return server.isReadyLeader()
        ? submitter.submit(Commands.of(raise), Deadline.after(LEVEL_TIMEOUT))
        : CompletableFuture.completedFuture(null);
  }

  /** Has the listener hear of further groups of the node that have failed, by name. */
  public void watchOver(Supplier<? extends Map<String, Throwable>> failures) {
    if (callbacks != null) {
      callbacks.watchOver(failures);
    }
  }

  private void wakeListener() {
    if (callbacks != null) {
      callbacks.wake();
    }
  }

  // ---- its parts -----------------------------------------------------------------------------

  /** The replicated store. */
  public NodeKv kv() {
    return kv;
  }

  /** The way of its writes into the log. */
  public NodeWrites writes() {
    return writes;
  }

  /**
   * Has the log let time pass, or end a transaction of several groups. That is taken whatever else
   * is under way, and may be carried out twice.
   */
  public CompletableFuture<Reply> urgently(Request request, Deadline deadline) {
    return submitter.urgent(Commands.of(request), deadline);
  }

  /** Holds up the writes of the group for moments. */
  public Pauses pauses() {
    return pauses;
  }

  /** The id of the leader that this replica knows; empty while it knows none. */
  public Optional<String> leader() {
    return state.serving().isClosing() ? Optional.empty() : server.leader();
  }

  /** Waits until the group has a leader that a majority follows, and returns its id. */
  public String awaitLeader(Duration timeout) {
    Deadline deadline = Deadline.after(timeout);
    while (true) {
      state.serving().check();
      // What a linearizable read needs is just that; who leads may be known a little later.
      long unused =
          Waiting.until(
              deadline,
              readPoints.find(ReadOptions.linearizable(), deadline),
              UnavailableException::new);
      caughtUp.confirm();
      Optional<String> leader = leader();
      if (leader.isPresent()) {
        return leader.get();
      }
    }
  }

  /**
   * Whether it still gets the data that the group had without it, because it joins or has lost its
   * directory. Only the others can answer for the group until then.
   */
  public boolean getsData() {
    boolean joins = !host.settings().join().isEmpty() && !host.directory().identity().remembers();
    return (joins || admission.isLearning()) && !server.isElected();
  }

  /** Whether it has never taken part, and does not ask to be taken in. */
  public boolean waitsToBeAdded() {
    return host.settings().join().isEmpty() && !host.directory().identity().remembers();
  }

  /** Whether the members have removed this replica. */
  public boolean isRemoved() {
    return state.serving().failure().filter(Removal::is).isPresent();
  }

  public ReplicaState state() {
    return state;
  }

  public GroupServer server() {
    return server;
  }

  public ReadPoints readPoints() {
    return readPoints;
  }

  public Leadership leadership() {
    return leadership;
  }

  public Membership membership() {
    return membership;
  }

  public Backups backups() {
    return backups;
  }

  public Watches watches() {
    return watches;
  }

  public CaughtUp caughtUp() {
    return caughtUp;
  }

  public Health health() {
    return health;
  }

  public Statistics statistics() {
    return statistics;
  }

  /** Whether the calling thread runs code of a user for this group. */
  public boolean isOwn() {
    return watches.isOwn() || (callbacks != null && callbacks.isOwn());
  }

  // ---- its end, in this order ----------------------------------------------------------------

  /**
   * Ends the sessions of its writes, and then hands leadership over. Both are bounded, and left out
   * when they are of no use. Here the entry that ends the sessions is the nearest; without a leader
   * they just expire.
   */
  public void leave() {
    Serving serving = state.serving();
    if (callbacks != null) {
      callbacks.close(); // its owner knows what happens now
    }
    if (serving.failure().isPresent()) {
      return;
    }
    if (server.leader().isPresent()) {
      submitter.sessions().close(serving::refusal, SESSIONS_PATIENCE);
    }
    if (membership.addresses().size() == 1 || !server.isReadyLeader()) {
      return;
    }
    try {
      Deadline deadline = Deadline.after(HAND_OVER);
      Void unused =
          Waiting.until(deadline, leadership.handOver(deadline), UnavailableException::new);
    } catch (KvException e) {
      // Then the others elect one when they miss this one.
      LOG.info(
          "{}: leadership was not handed over before closing: {}", server.self(), e.getMessage());
    }
  }

  /** Refuses new calls, and settles those under way. */
  public void settle() {
    Supplier<KvException> reason = state.serving()::refusal;
    submitter.stop(reason);
    reads.stop(reason);
    watches.stop(reason);
    state.applied().stop(reason);
  }

  /** Ends the threads that write by themselves. */
  public void endThreads() {
    host.keeper().remove(host.settings().cluster());
    lookup.close();
    admitting.close();
    upkeep.close();
    disk.files().close();
    remoteCalls.close();
  }
}
