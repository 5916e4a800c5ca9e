// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.raft.internal.client.Router;
import io.kvorum.raft.internal.client.group.GroupOutcomes;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.LargeReads;
import io.kvorum.raft.internal.client.owners.OwnerSweep;
import io.kvorum.raft.internal.client.txn.StoreId;
import io.kvorum.raft.internal.group.blob.BlobReplicator;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.group.disk.StoreUse;
import io.kvorum.raft.internal.group.health.CaughtUp;
import io.kvorum.raft.internal.group.health.DiskUse;
import io.kvorum.raft.internal.group.health.Health;
import io.kvorum.raft.internal.group.health.ProgressCheck;
import io.kvorum.raft.internal.group.health.Statistics;
import io.kvorum.raft.internal.group.maintenance.Maintenance;
import io.kvorum.raft.internal.group.member.EligibilityCheck;
import io.kvorum.raft.internal.group.member.Handshake;
import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.group.read.ReadTimestamps;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.turns.HotKeys;
import io.kvorum.raft.internal.group.watch.Watches;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.health.DivergenceCheck;
import io.kvorum.raft.internal.node.health.ReplicaProbe;
import io.kvorum.raft.internal.node.membership.Leadership;
import io.kvorum.raft.internal.node.membership.Membership;
import io.kvorum.raft.internal.node.membership.Removal;
import io.kvorum.raft.internal.node.resources.Closer;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.HostedGroup;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.service.Dispatcher;
import io.kvorum.raft.internal.node.service.ReadCalls;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.runtime.Watchdog;
import io.kvorum.raft.internal.runtime.Worker;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.store.MemoryBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of one group: its {@link WriteSide}, {@link ReadSide} and {@link MemberSide}, and the
 * client and background work built on them. Every group of a node opens and closes here; see {@link
 * io.kvorum.raft.internal.node.resources.GroupProfile} for what sets them apart.
 */
public final class Replica implements Watchdog.Part, ReplicaProbe.Subject {

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private static final long SERVER_SECONDS = 60;
  private static final long SUBSCRIBER_SECONDS = 10;

  private final ReplicaState state;
  private final RaftGroup server;
  private final WriteSide writeSide;
  private final ReadSide readSide;
  private final MemberSide memberSide;
  private final ReplicaDisk disk;
  private final GroupWrites writes;
  private final GroupOutcomes outcomes;
  private final Router router;
  private final KvClient kv;
  private final Dispatcher dispatcher;
  private final GroupHandle handle;
  private final ServerStop stop;
  private final Closer opened;
  private final Maintenance maintenance;
  private final GroupErasure erasure;
  private final Worker ownerSweeps;
  private final DivergenceCheck divergence;
  private final PeerLinks links;
  private final Scheduler scheduler;
  private final NodeContext context;
  private final CaughtUp caughtUp;
  private final Health health;
  private final ReplicaProbe probe;
  private final ProgressCheck progress;
  private final Statistics statistics;
  private final ReplicaOwner owner;
  private final AtomicReference<String> loggedLeader = new AtomicReference<>("");

  /** Gives a group its place at the port of the node. */
  public interface GroupRegistrar {
    GroupHandle take(NodeContext context, HostedGroup group, Closer opened) throws IOException;
  }

  /** A service that is built on a replica from outside, and ends with it. */
  public interface Attachment {
    /** No service. */
    Attachment NONE = new Attachment() {};

    /** The replica begins to close; its log can still be read. */
    default void beforeClose() {}

    /** The calls of the replica are settled; its store is still open. */
    default void close() {}
  }

  /**
   * Opens the store and the log of a group. The replica answers no request before {@link #start}.
   *
   * @param limit bounds the feature level of the group
   * @param opened gets what is opened; {@link #close} closes all of it, also what was there before
   */
  public static Replica open(
      NodeContext context,
      GroupRegistrar registrar,
      ReplicaOwner owner,
      GroupLevel.Limit limit,
      Closer opened)
      throws IOException {
    ReplicaState state = ReplicaState.open(context, opened);
    Replica replica =
        new Replica(context, state, registrar.take(context, state, opened), owner, limit, opened);
    var _ = opened.add(context.scheduler()); // so that no task begins on a closed store
    return replica;
  }

  private Replica(
      NodeContext context,
      ReplicaState state,
      GroupHandle handle,
      ReplicaOwner owner,
      GroupLevel.Limit limit,
      Closer opened) {
    this.handle = handle;
    this.owner = owner;
    this.opened = opened;
    this.stop = new ServerStop(handle, state.machine(), context.scheduler());
    NodeSettings settings = context.settings();
    Lifecycle lifecycle = state.lifecycle();
    this.state = state;
    this.scheduler = context.scheduler();
    this.context = context;
    this.server = handle.server();
    this.links = handle.links();
    AutoCloseable _ = opened.add(context.logs().add(server, state.machine().checkpointer()));

    Handshake handshake = newHandshake();
    this.writeSide = new WriteSide(context, state, handle, owner, opened);
    this.readSide =
        new ReadSide(
            context,
            state,
            handle,
            handshake,
            writeSide.log,
            writeSide.pipeline,
            () -> level().has(Request.READ_LEASE_LEVEL),
            () -> membership().others(),
            this::timestamps);
    this.memberSide =
        new MemberSide(context, state, handle, writeSide, readSide, this::ask, owner, limit);

    // The client of this group.
    StoreReader served = ServedStore.of(state);
    this.writes = newWrites();
    this.outcomes =
        new GroupOutcomes(
            call -> served,
            writeSide.pipeline,
            readSide.readTimestamps,
            context.threads(),
            lifecycle);
    this.router =
        new Router(
            context.id(),
            new LocalGroup(this),
            new StoreId(server.group(), context.directory().identity()::history),
            scheduler,
            context.threads(),
            state.observation(),
            settings.skipped());
    this.kv = router.client(settings.requestTimeout());

    // Background work and health.
    this.probe =
        new ReplicaProbe(
            this,
            state.machine().checkpointer(),
            state.applied(),
            writeSide.pipeline,
            readSide.indexes,
            writeSide.log);
    this.progress =
        new ProgressCheck(
            context.id() + " in " + context.group().cluster(),
            probe,
            server.electionMaxMillis(),
            scheduler);
    this.disk =
        ReplicaDisk.of(context, state, handle, writeSide.pipeline, memberSide.leadership, progress);
    this.maintenance = newMaintenance();
    this.erasure = new GroupErasure(this, owner, maintenance, disk.files());
    this.ownerSweeps = opened.add(scheduler.worker(this::sweepOwners));
    this.divergence = newDivergenceCheck();
    this.caughtUp =
        new CaughtUp(
            server,
            state.applied(),
            readSide.readTimestamps,
            handle.eligibility()::isComplete,
            readSide.groupBlobs,
            this::whyNoLeader,
            context.scheduler());
    this.health =
        new Health(
            server,
            links,
            caughtUp,
            disk.fitness(),
            progress,
            memberSide.detector::brokenLink,
            lifecycle,
            owner::additionalGroups,
            () -> owner.unready().or(writeSide.founding::obstacle));
    this.statistics = newStatistics();

    // The requests of other nodes.
    Identities identities = handle.identities();
    handle.port().connect(server.group(), handshake, identities);
    handle.port().checks().add(context.group().cluster(), memberSide.eligibilityCheck);
    this.dispatcher = new Dispatcher(identities, handle.port().first().identities(), owner::mark);
    readSide.readCalls.register(dispatcher);
    erasure.register(dispatcher);
    dispatcher.atOnce(PeerRequest.Checksums.class, (ask, sender) -> divergence.answer(ask));
    new PeerHandlers(
            this,
            writeSide.pipeline,
            readSide.indexes,
            handshake,
            identities,
            context.blobs(),
            readSide.groupBlobs)
        .register(dispatcher);
  }

  private Handshake newHandshake() {
    return new Handshake(
        context.directory().identity(),
        context.directory().incarnations(),
        handle.eligibility(),
        handle.gate()::term,
        handle.members()::addresses,
        handle.members()::learners,
        handle.port().addresses()::announced,
        state.clock());
  }

  private Maintenance newMaintenance() {
    return new Maintenance(
        server,
        writeSide.log,
        links,
        state.store(),
        () -> state.applied().applied().index(),
        state.clock(),
        context.settings().retention(),
        readSide.holds.own(),
        readSide.watches::haveReached,
        state.events()::broken,
        context.scheduler());
  }

  /* A replica that does not lead looks again soon, so that a new leader waits no whole period. */
  private void sweepOwners() {
    boolean leads = server.isReadyLeader();
    ownerSweeps.startAfter((leads ? OwnerSweep.PERIOD : OwnerSweep.NOTICE).toNanos());
    try {
      if (leads) {
        router.sweepOwners(OwnerSweep.NOTICE, context.settings().requestTimeout());
      }
    } catch (KvException | IllegalStateException e) {
      scheduler.reportStep(e);
    }
  }

  private DivergenceCheck newDivergenceCheck() {
    return new DivergenceCheck(
        context.id(),
        state.machine().checksums(),
        context.directory().identity()::history,
        server::voters,
        links,
        new DivergenceNote(context.directory().root()),
        state.events()::broken,
        scheduler);
  }

  private Statistics newStatistics() {
    Path log = context.directory().log(context.group());
    return new Statistics(
        context.group().cluster(),
        server,
        state.applied(),
        writeSide.pipeline,
        readSide.watches,
        readSide.holds.own(),
        state.observation().counts(),
        () ->
            new NodeStatistics.Memory(
                MemoryBudget.of(context.settings().storeOptions()),
                new StoreUse(state.store()).memoryBytes(),
                context.memory().store(),
                new StoreUse(context.privateStore()).memoryBytes(),
                context.memory().local()),
        new DiskUse(
            log,
            log.resolveSibling("sm"),
            context.directory().blobs(),
            new StoreUse(state.store())::fileBytes,
            context.reserve(),
            scheduler),
        context.settings().transport()::expires,
        erasure::erasedTs);
  }

  private GroupWrites newWrites() {
    return new GroupWrites(
        writeSide.pipeline,
        memberSide.level,
        () -> Math.max(LogTime.ofMillis(state.clock().millis()), state.applied().lastCommitTs()),
        context.group().writeLimits(context.writes()),
        state.lifecycle(),
        new BlobReplicator(
            context.id(), context.blobs(), server::voters, this::ask, links::unreachable));
  }

  private TimestampSource timestamps(ReadProto.Scope scope) {
    state.lifecycle().check();
    if (getsData()) { // if it asked others, nodes could ask each other in a circle
      throw new UnavailableException(
          "replica " + context.id() + " of " + context.group().cluster() + " is not ready yet",
          null);
    }
    return scope == ReadProto.Scope.GROUP ? readSide.readTimestamps : owner.timestamps(scope);
  }

  /** Begins what the replica does by itself, and answers others; once. */
  public void start() {
    state.lostHistory().check(state.store(), server.configuration());
    divergence.start(
        context.directory().identity(),
        server.isAlive() ? server.lastIndex() : 0,
        caughtUp.first());
    state
        .events()
        .watchLeases(lease -> {
          if (server.isReadyLeader()) {
            state.observation().lostLeases().expired(server.self(), lease);
          }
        });
    state
        .events()
        .connect(
            dispatcher,
            this::whyRaftClosed,
            this::failed,
            () -> {
              scheduler.later(0, readSide.indexes::followLeader);
              logLeader();
              owner.statusChanged();
            },
            owner::catalogChanged);
    logLeader(); // a group of one may have elected it already

    writeSide.founding.start();
    memberSide.start();
    maintenance.start();
    ownerSweeps.startAfter(OwnerSweep.NOTICE.toNanos());
    disk.start(scheduler);
    erasure.start();
    progress.start();
    context.blobRepair().add(context.group().cluster(), readSide.groupBlobs);
    state.events().watchTerms(caughtUp::termApplied);
    caughtUp.start(scheduler);
    memberSide.level.start();
    memberSide.detector.start();
  }

  private String whyNoLeader() {
    return UnreachableVoters.of(server.voters(), links.unreachable()).orElse("no leader is known")
        + memberSide.eligibilityCheck.foundingObjection().map(why -> "; " + why).orElse("")
        + handle.identities().refusedCandidate().map(why -> "; " + why).orElse("");
  }

  private void logLeader() {
    server
        .leader()
        .filter(leader -> !leader.equals(loggedLeader.getAndSet(leader)))
        .ifPresent(leader ->
            LOG.info(
                "{}: the leader of {} is {}", context.id(), context.group().cluster(), leader));
  }

  /* Any replica, this one included. */
  private CompletableFuture<PeerAnswer> ask(String replica, PeerRequest request) {
    if (replica.equals(server.self())) {
      if (request instanceof PeerRequest.HoldsBlobs holds) {
        return readSide.groupBlobs.answer(holds);
      } else if (request instanceof PeerRequest.AskNodeStatus) {
        return CompletableFuture.completedFuture(health.nodeStatus());
      }
    }
    return links.ask(replica, request);
  }

  // ---- its parts -----------------------------------------------------------------------------

  /** The replicated store. */
  public KvClient kv() {
    return kv;
  }

  /** The group alone, for a client. */
  public Router router() {
    return router;
  }

  /** Takes the handlers of further calls, before {@link #start}. */
  public Dispatcher dispatcher() {
    return dispatcher;
  }

  public GroupHandle handle() {
    return handle;
  }

  WriteSide writeSide() {
    return writeSide;
  }

  ReadSide readSide() {
    return readSide;
  }

  GroupOutcomes outcomes() {
    return outcomes;
  }

  /** The way of its writes into the log. */
  public GroupWrites writes() {
    return writes;
  }

  /**
   * Has the log let time pass, or end a transaction of several groups. That is taken whatever else
   * is under way, and may be carried out twice.
   */
  @Override
  public CompletableFuture<Reply> urgently(Request request, Deadline deadline) {
    return writeSide.pipeline.submit(WriteKind.URGENT, Commands.of(request), deadline);
  }

  /** The id of the leader that this replica knows; empty while it knows none. */
  public Optional<String> leader() {
    return state.lifecycle().isClosing() ? Optional.empty() : server.leader();
  }

  /** Waits until the group has a leader that a majority follows, and returns its id. */
  public String awaitLeader(Duration timeout) {
    Deadline deadline = scheduler.deadline(timeout);
    while (true) {
      state.lifecycle().check();
      // What a linearizable read needs is just that; who leads may be known a little later.
      var _ = readSide.readTimestamps.awaitNewest(deadline);
      caughtUp.confirm();
      Optional<String> leader = leader();
      if (leader.isPresent()) {
        return leader.get();
      }
    }
  }

  /** Whether the replica has stopped because the members have removed it. */
  public boolean isRemoved() {
    return state.lifecycle().failure().filter(Removal::is).isPresent();
  }

  /** Completes normally once the replica has written, read and applied an empty entry. */
  @Override
  public CompletableFuture<?> selfTest() {
    return probe.selfTest();
  }

  @Override
  public CompletableFuture<Boolean> isExcused() {
    return probe.isExcused();
  }

  /**
   * Whether the replica copies the data of a group that has run without it, or did when it stopped.
   * Only the other members can answer for the group then.
   */
  public boolean getsData() {
    boolean joins =
        !context.group().join().isEmpty() && !context.directory().identity().isAdmitted();
    return (joins || handle.eligibility().isLearning()) && !server.isElected();
  }

  /** Whether its directory has been that of a member. */
  public boolean hasTakenPart() {
    return context.directory().identity().isAdmitted();
  }

  /** Whether it has never taken part, and does not ask to be taken in. */
  public boolean waitsToBeAdded() {
    return context.group().join().isEmpty() && !context.directory().identity().isAdmitted();
  }

  @Override
  public boolean isExpectedToServe() {
    return state.lifecycle().failure().isEmpty()
        && !state.lifecycle().isClosing()
        && hasTakenPart()
        && !getsData();
  }

  public ReplicaState state() {
    return state;
  }

  @Override
  public RaftGroup server() {
    return server;
  }

  @Override
  public ReadTimestamps readTimestamps() {
    return readSide.readTimestamps;
  }

  @Override
  public Leadership leadership() {
    return memberSide.leadership;
  }

  /** Greets the other replicas, and finds out whether this one may vote. */
  public EligibilityCheck admission() {
    return memberSide.eligibilityCheck;
  }

  public Membership membership() {
    return memberSide.membership;
  }

  public FoundingGate founding() {
    return writeSide.founding;
  }

  /** Takes an operator's request to found the cluster. */
  public void requestFounding() {
    if (context.directory().identity().isAdmitted() || !context.group().join().isEmpty()) {
      throw new InvalidArgumentException(
          "node " + context.id() + " already belongs to a cluster; a cluster is founded only once");
    }
    context.settings().startup().founding().request();
  }

  public GroupLevel level() {
    return memberSide.level;
  }

  /** The context in which the replica runs. */
  @Override
  public NodeContext context() {
    return context;
  }

  /** Finds the bytes of large values, here or on other replicas. */
  public BlobSource blobs() {
    return readSide.blobSource;
  }

  public LargeReads largeReads() {
    return readSide.largeReads;
  }

  public ReadCalls readCalls() {
    return readSide.readCalls;
  }

  /** The replica's status for an operator, by the name of each fact. */
  public Map<String, String> report() {
    return new ReplicaReport(
            context,
            state,
            server,
            memberSide.membership,
            health,
            memberSide.level,
            readSide.holds.own())
        .lines();
  }

  public HotKeys hotKeys() {
    return writeSide.pipeline.arbiter().hotKeys();
  }

  public GroupErasure erasure() {
    return erasure;
  }

  public Watches watches() {
    return readSide.watches;
  }

  /** How often this replica has lately lost its read lease because it held up writes. */
  public int leaseLapses() {
    return readSide.lease.lapses();
  }

  /** The voters that have applied other entries than this replica, each with a differing index. */
  public Map<String, Long> differences() {
    return divergence.differences();
  }

  public CaughtUp caughtUp() {
    return caughtUp;
  }

  @Override
  public Health health() {
    return health;
  }

  public Statistics statistics() {
    return statistics;
  }

  /** Whether the calling thread runs code of a user for this group. */
  public boolean isOwn() {
    return readSide.watches.isOwn();
  }

  // ---- its end -------------------------------------------------------------------------------

  /* Ratis closes a replica that was removed, and one whose thread has failed. It tells no cause. */
  private Throwable whyRaftClosed() {
    return state
        .machine()
        .failure()
        .or(() -> memberSide.removal.find(handle.gate().wasToldRemoved()))
        .orElseGet(() ->
            new StoreFailedException(
                "Raft closed the replica after a fatal error, such as an OutOfMemoryError."
                    + " Look for the cause in the org.apache.ratis log, then restart the node"
                    + " and keep its data directory",
                null));
  }

  /* A failure is told by a thread of the replica, which cannot stop it. */
  private void failed() {
    try {
      Throwable failure = state.lifecycle().failure().orElseThrow();
      if (failure instanceof VirtualMachineError
          || failure.getCause() instanceof VirtualMachineError) {
        scheduler.fail(failure); // it is the node's, whichever group it has struck
      }
      scheduler.start("kvorum-" + context.id() + "-failed", this::stopAfterFailure);
      owner.statusChanged();
    } catch (Error e) {
      scheduler.fail(e);
    }
  }

  /** Settles the calls of a failed replica, and stops its Raft. The files stay open. Idempotent. */
  public void stopAfterFailure() {
    settle();
    var _ = stop.begin();
  }

  /**
   * Ends the sessions of its writes, hands leadership over, settles the waiting calls, stops the
   * Raft server, and only then closes what was opened. To be called once, after {@link
   * Lifecycle#close}, in a thread that is never interrupted.
   */
  public void close() {
    close(Attachment.NONE);
  }

  /** The same for a replica with services, which end with it. */
  public void close(Attachment attached) {
    attached.beforeClose();
    leave();
    scheduler.beginStop();
    settle();
    links.close(); // first: a thread may wait for an answer
    endThreads();
    attached.close();

    CompletableFuture<?> end = stop.begin();
    boolean hasEnded = Waiting.untilDone(end, SERVER_SECONDS, scheduler);
    awaitSubscribers();
    if (!hasEnded || end.isCompletedExceptionally()) {
      scheduler.close();
      // A store closed under a running apply thread would take the process down.
      throw new KvException(
          "replica "
              + context.id()
              + (hasEnded
                  ? " could not be stopped"
                  : " did not stop within " + SERVER_SECONDS + " s")
              + "; its stores stay open and its directory locked until the process ends",
          hasEnded
              ? Blocking.join(end.<@Nullable Throwable>handle((nothing, error) -> error))
              : null);
    }
    opened.close();
  }

  private void awaitSubscribers() {
    try {
      if (!readSide.watches.awaitEnd(TimeUnit.SECONDS.toMillis(SUBSCRIBER_SECONDS))) {
        LOG.warn(
            "{}: a watch subscriber was still running {} s after the replica was closed",
            context.id(),
            SUBSCRIBER_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /* The sessions end first, while their last entry need not travel to another leader. */
  private void leave() {
    Lifecycle lifecycle = state.lifecycle();
    if (lifecycle.failure().isPresent()) {
      return;
    }
    var _ = Blocking.join(readSide.lease.close()); // bounded; else writes would wait for its end
    writeSide.endSessions(lifecycle);
    memberSide.handOver();
  }

  /** Refuses new calls, and settles those under way. */
  private void settle() {
    Supplier<KvException> reason = state.lifecycle()::refusal;
    writeSide.pipeline.stop(reason);
    readSide.stop(reason);
    state.applied().stop(reason);
  }

  /** Ends the threads that write by themselves. */
  private void endThreads() {
    context.blobRepair().remove(context.group().cluster());
    writeSide.founding.close();
    divergence.close();
    memberSide.close();
    maintenance.close();
    disk.close();
    erasure.close(); // after the disk, which cancels its compaction
    readSide.readCalls.close();
  }
}
