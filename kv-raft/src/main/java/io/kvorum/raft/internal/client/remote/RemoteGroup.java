// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.DefaultRead;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.backup.LogSource;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.group.GroupOutcomes;
import io.kvorum.raft.internal.client.group.GroupReads;
import io.kvorum.raft.internal.client.group.GroupWrites;
import io.kvorum.raft.internal.client.group.LargeReads;
import io.kvorum.raft.internal.client.group.WriteLimits;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.blob.BlobReplicator;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.group.raft.LeaderRoute;
import io.kvorum.raft.internal.group.raft.UnreachableVoters;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.group.watch.ChangeWait;
import io.kvorum.raft.internal.group.watch.CommitSource;
import io.kvorum.raft.internal.group.watch.IdleWait;
import io.kvorum.raft.internal.group.watch.WatchedGroups;
import io.kvorum.raft.internal.group.write.ReserveGate;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto.Scope;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.protocol.Status;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A group of which this process has no replica. Thread-safe. */
public final class RemoteGroup implements GroupClient, AutoCloseable {

  private static final Duration READ = Duration.ofSeconds(5);
  private static final Duration AUDIT = Duration.ofSeconds(2);
  private static final Duration SESSIONS_END = Duration.ofMillis(500);

  private final UUID group;
  private final ClientContext context;
  private final Scheduler scheduler;
  private final PeerLinks links;
  private final LeaderCache leaderCache;
  private final @Nullable KnownCluster cluster;
  private final Supplier<Optional<KvException>> denial;
  private final Lifecycle lifecycle;
  private final Failover members;
  private final RemoteFeed feed;
  private final RemoteStore store;
  private final WritePipeline pipeline;
  private final RemoteLevel level;
  private final GroupWrites writes;
  private final LargeReads large;
  private final GroupReads reads;
  private final GroupOutcomes outcomes;

  /**
   * Connects in the background.
   *
   * @param group the id of its Raft group
   * @param address how messages name it: by that id, or with null as the first group of the nodes
   */
  public RemoteGroup(
      ClientContext context, UUID group, @Nullable UUID address, WriteLimits limits) {
    this(context, group, address, limits, null, Optional::empty);
  }

  /**
   * Connects in the background, for a client.
   *
   * @param cluster checks each node before the node's member list is trusted; null: no check
   * @param denial the {@link #denial} of the client's first group
   */
  public RemoteGroup(
      ClientContext context,
      UUID group,
      @Nullable UUID address,
      WriteLimits limits,
      @Nullable KnownCluster cluster,
      Supplier<Optional<KvException>> denial) {
    this.cluster = cluster;
    this.denial = denial;
    this.group = group;
    this.context = context;
    this.scheduler = context.scheduler();
    this.links = context.links().inGroup(address, this::addresses);
    this.leaderCache =
        new LeaderCache(group, this::askMembers, this::nodes, context.contact(), scheduler);
    this.lifecycle = new Lifecycle(context.id(), context.blobs().activity());
    this.members = new Failover(leaderCache, this::askMember, scheduler, lifecycle, denial);
    this.feed = new RemoteFeed(members);
    this.store = new RemoteStore(members, READ);
    this.pipeline =
        new WritePipeline(
            new ToLeader(),
            scheduler,
            new ReserveGate(context.blobs().reserve(), keys -> 0),
            limits.budget(),
            limits.commandBytes(),
            limits.sessionTimeToLive(),
            times -> {});
    this.level = new RemoteLevel(members);
    this.writes =
        new GroupWrites(
            pipeline,
            level,
            () -> Math.max(LogTime.ofMillis(millis()), members.reached()),
            limits,
            lifecycle,
            new BlobReplicator(
                context.id(),
                context.blobs(),
                () -> new Voters(leaderCache.voters(), Set.of()),
                links,
                links::unreachable));
    this.large =
        new LargeReads(
            store,
            new BlobSource(context.blobs(), false, this::nodes, links),
            context.blobs().readers(),
            context.scheduler());
    this.reads = reads(Scope.GROUP, (options, deadline) -> {});
    this.outcomes =
        new GroupOutcomes(store::until, pipeline, reads.timestamps(), context.threads(), lifecycle);
    level.askInBackground(); // so that the first write need not wait for it
  }

  /* A long poll is late on purpose. */
  private CompletableFuture<PeerAnswer> askMember(String member, PeerRequest request) {
    CompletableFuture<PeerAnswer> answer = askChecked(member, request);
    boolean isLongPoll =
        request instanceof PeerRequest.Call call
            && call.call().getTime().getConsistency() == ReadProto.Consistency.APPLIED_OR_TIMEOUT;
    return isLongPoll ? answer : leaderCache.expect(member, answer);
  }

  /*
   * A node refuses a request of another history. While the client knows no history to name, it
   * checks the node before each request instead: the node may have begun one.
   */
  private CompletableFuture<PeerAnswer> askChecked(String member, PeerRequest request) {
    if (cluster == null || cluster.history() != null) {
      return links.ask(member, request);
    }
    return check(cluster, member)
        .exceptionallyCompose(error ->
            CompletableFuture.failedFuture(
                new NeverSentException(CompletionCause.reason(error), error)))
        .thenCompose(accepted -> links.ask(member, request));
  }

  private CompletableFuture<PeerAnswer> askMembers(String node, PeerRequest members) {
    return cluster == null
        ? links.ask(node, members)
        : check(cluster, node).thenCompose(accepted -> links.ask(node, members));
  }

  private CompletableFuture<Void> check(KnownCluster known, String node) {
    return known.check(links, node).thenAccept(routes()::note);
  }

  /* The nodes that may have a replica. */
  private Set<String> nodes() {
    Set<String> nodes = new LinkedHashSet<>(context.nodes().get().keySet());
    nodes.remove(context.id());
    return nodes;
  }

  /* A node knows best where the other nodes are. */
  private Map<String, String> addresses() {
    Map<String, String> addresses = new HashMap<>(leaderCache.addresses());
    addresses.putAll(context.nodes().get());
    return addresses;
  }

  /** The address of each member, by name, as far as it is known; also triggers a refresh. */
  public Map<String, String> knownMembers() {
    leaderCache.refreshIdle();
    return leaderCache.addresses();
  }

  /**
   * As {@link #knownMembers}, but waits for the nodes if no member is known yet. Needs no leader.
   *
   * @throws UnavailableException if each node refuses, or is silent until the deadline
   */
  public Map<String, String> findMembers(Deadline deadline) {
    BiFunction<String, @Nullable Throwable, KvException> none =
        (why, cause) -> new UnavailableException(absence().orElse(why), cause);
    while (knownMembers().isEmpty()) {
      var _ = Waiting.until(deadline, leaderCache.askFirst(), none);
      if (knownMembers().isEmpty()) {
        if (deadline.hasPassed() || !leaderCache.hasTimeout()) {
          throw none.apply("no member of the group is known", null);
        }
        scheduler.pause(RemoteReplica.RETRY_NANOS, "while waiting for a node");
      }
    }
    return knownMembers();
  }

  /** Whether a call has gone to this group lately. */
  public boolean isInUse() {
    return leaderCache.isInUse();
  }

  /** Asks for the leader and the members in the background, unless that was done a moment ago. */
  public void refresh() {
    leaderCache.refresh();
  }

  /** The members' reports on the routes, if this is the first group. */
  public ReportedRoutes routes() {
    return members.routes();
  }

  /** The leader, if it has answered lately; sends no request. */
  public Optional<String> answeringLeader() {
    return leaderCache.answeringLeader();
  }

  /** The nodes that could not be used when they were last asked. */
  public UnreachableVoters absence() {
    return new UnreachableVoters(leaderCache.errors(), false);
  }

  /** Why the nodes refuse every call of this process; empty unless the nodes have said so. */
  public Optional<KvException> denial() {
    return leaderCache.denial();
  }

  @Override
  public CompletableFuture<@Nullable Void> audit(AuditEvent event) {
    Audit own = new Audit(context.id(), "", scheduler);
    own.log(event);
    return CompletableFuture.completedFuture(event.call())
        .thenCompose(call -> members.ask(millis -> call, scheduler.deadline(AUDIT)))
        .handle((answered, error) -> {
          if (error != null) {
            own.warnUnreported(event, CompletionCause.reason(error));
          }
          return null;
        });
  }

  @Override
  public CompletableFuture<?> hold(HoldProto hold, Deadline deadline) {
    return members.ask(millis -> CallProto.newBuilder().setHold(hold).build(), deadline);
  }

  /** Has the connections follow members that have moved; to be called every now and then. */
  public void poll() {
    links.poll();
  }

  /** The way of writes to the leader. */
  private final class ToLeader implements LeaderRoute {

    @Override
    public String self() {
      return context.id();
    }

    @Override
    public Optional<String> leader() {
      return leaderCache.leader();
    }

    @Override
    public boolean isElected() {
      return false;
    }

    @Override
    public CompletableFuture<Reply> propose(ProposalGate command) {
      return CompletableFuture.failedFuture(
          new NotLeaderHereException("this node has no replica of the group"));
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      if (request instanceof PeerRequest.Submit one) {
        return submit(
            peer,
            new PeerRequest.Submit(
                one.command(),
                one.timeoutMillis(),
                leaderCache.isContact(peer),
                "",
                one.firstSendBy()),
            1);
      } else if (request instanceof PeerRequest.SubmitAll all) {
        return submit(
            peer,
            new PeerRequest.SubmitAll(
                all.commands(),
                all.timeoutMillis(),
                leaderCache.isContact(peer),
                "",
                all.firstSendBy()),
            all.commands().size());
      }
      return links.ask(peer, request);
    }

    private CompletableFuture<PeerAnswer> submit(String peer, PeerRequest request, int commands) {
      return askMember(peer, request)
          .whenComplete((answer, error) -> {
            List<PeerAnswer.Refused> refusals =
                error != null ? List.of() : refusalsOfReplica(commands, answer);
            if (error != null
                || refusals.stream().anyMatch(no -> no.type() != StatusProto.Type.UNAVAILABLE)) {
              leaderCache.doubt(peer);
            } else if (!refusals.isEmpty()) {
              leaderCache.refusedBy(peer);
            }
          });
    }

    private static List<PeerAnswer.Refused> refusalsOfReplica(int commands, PeerAnswer answer) {
      return PeerAnswer.Answers.toEach(commands, answer).stream()
          .flatMap(response -> response.refusal().stream())
          .filter(no -> Status.isOfReplica(no.status()))
          .toList();
    }

    @Override
    public Optional<KvException> denial() {
      return denial.get();
    }

    @Override
    public UnreachableVoters absence() {
      // Beside a leader, the nodes without a replica of the group explain nothing.
      return answeringLeader().isPresent()
          ? new UnreachableVoters(new TreeMap<>(), false)
          : RemoteGroup.this.absence();
    }
  }

  // ---- reading -------------------------------------------------------------------------------

  /**
   * Reads the group as a part of the sharded store, or asks its nodes for a moment of all shards.
   *
   * @param before is called before each read
   */
  public GroupReads reads(Scope scope, BiConsumer<ReadOptions, Deadline> before) {
    return new RemoteReads(
        store, large, new RemoteTimestamps(members, scope, before), context, lifecycle);
  }

  @Override
  public GroupReads reads() {
    return reads;
  }

  @Override
  public TimestampSource timestamps() {
    return reads.timestamps();
  }

  @Override
  public CompletableFuture<Newest> newestWithPhases(Deadline deadline) {
    ReadProto.Builder read =
        Protos.read(DefaultRead.OPTIONS)
            .setScope(Scope.GROUP)
            .setKey(Protos.bytes(StateReads.TwoPhases.key()));
    return members
        .read(CallProto.Builder::setTimestamp, read, deadline)
        .thenApply(Failover.Answered::result)
        .thenApply(result ->
            new Newest(
                members.reached(result.getTimestamp()),
                result.getEntriesList().stream()
                    .findAny()
                    .map(Protos::value)
                    .map(StateReads.TwoPhases::of)));
  }

  @Override
  public StoreReader store() {
    return store;
  }

  @Override
  public StoreReader store(Deadline deadline) {
    return store.until(deadline);
  }

  @Override
  public long lastCommitTs() {
    return members.reached();
  }

  @Override
  public CompletableFuture<Long> awaitTimestamp(long ts) {
    return feed.awaitTimestamp(ts);
  }

  @Override
  public ChangeWait awaitChange(KeyRange range, long afterTs) {
    return feed.awaitChange(range, afterTs);
  }

  @Override
  public CommitSource commits() {
    return (range, afterTs, startTs, reached) ->
        new RemoteCommits(members, range, afterTs, startTs);
  }

  @Override
  public Flow.Publisher<CommitEvent> watch(
      KeyRange range, long afterTs, @Nullable Duration progressEvery) {
    return context.subscriptions().publisher(() -> new Alone(range), range, afterTs, progressEvery);
  }

  /** This group as the only group that a watch reads. */
  private final class Alone implements WatchedGroups {

    private final KeyRange range;
    private final IdleWait idle = new IdleWait();
    private LongSupplier quietTo = () -> 0;
    private boolean hasBegun;

    Alone(KeyRange range) {
      this.range = range;
    }

    @Override
    public CompletableFuture<Long> whenMore(
        long position, Map<String, Long> read, long untilProgress) {
      return idle.whenMore(() -> beginWait(position), position, untilProgress);
    }

    private ChangeWait beginWait(long afterTs) {
      ChangeWait wait = awaitChange(range, afterTs);
      quietTo = wait.quietTo();
      return wait;
    }

    @Override
    public long idleTo() {
      return idle.idleTo();
    }

    @Override
    public void close() {
      idle.close();
    }

    @Override
    public List<Share> after(long ts) {
      boolean beginsIdle = !hasBegun && feed.isOpen(); // the member wakes it if it has a backlog
      hasBegun = true;
      if (beginsIdle) {
        return List.of();
      }
      long afterTs = Math.max(ts, quietTo.getAsLong());
      return List.of(
          new Share("", commits(), afterTs, RemoteGroup.this::lastCommitTs, read -> read));
    }

    @Override
    public boolean areComplete() {
      return true;
    }

    @Override
    public CompletableFuture<Long> whenReached(long ts) {
      return awaitTimestamp(ts);
    }
  }

  // ---- writing -------------------------------------------------------------------------------

  @Override
  public GroupWrites writes() {
    return writes;
  }

  @Override
  public GroupOutcomes outcomes() {
    return outcomes;
  }

  @Override
  public BarrierCalls pauses() {
    return new BarrierCalls(() -> leaderCache.leader().orElse(""), links, scheduler);
  }

  // ---- the group -----------------------------------------------------------------------------

  @Override
  public long number() {
    return group.getMostSignificantBits();
  }

  @Override
  public SortedMap<String, GroupMember> members() {
    String leader =
        leaderCache
            .leader()
            .orElseThrow(() -> new UnavailableException("no leader of the group is known", null));
    MemberLookup lookup = new MemberLookup(links, scheduler, READ.toMillis());
    Response<PeerAnswer.Members> response =
        Waiting.until(scheduler.deadline(READ), lookup.ask(leader), UnavailableException::new);
    if (response.failure().isPresent()) {
      leaderCache.doubt(leader); // so that the next question does not wait for it too
      throw new UnavailableException(
          "could not get the member list from " + leader + ": " + response.why(), response.cause());
    }
    return response.answer().map(PeerAnswer.Members::members).orElseGet(TreeMap::new);
  }

  @Override
  public boolean isLocal() {
    return false;
  }

  @Override
  public boolean isLedHere() {
    return false;
  }

  @Override
  public OptionalLong leaderTimestamp() {
    return OptionalLong.empty();
  }

  @Override
  public Lifecycle lifecycle() {
    return lifecycle;
  }

  @Override
  public long millis() {
    return context.millis().getAsLong();
  }

  /** The checkpoints and the log of the group, for one backup. */
  public LogSource log() {
    return new RemoteLog(this::currentMember, timestamps(), lifecycle::isClosing, scheduler);
  }

  /* A member that has just caught up with the group. */
  private RemoteReplica currentMember() {
    Deadline deadline = scheduler.deadline(READ);
    CompletableFuture<Failover.Answered> read =
        members.read(CallProto.Builder::setTimestamp, ReadProto.newBuilder(), deadline);
    return new RemoteReplica(
        Waiting.until(deadline, read, UnavailableException::new).member(), links, scheduler);
  }

  /** Waits until a member has sent a report, which also tells whether the store is sharded. */
  @Override
  public void awaitReport(Deadline deadline) {
    level.awaitReport(deadline);
  }

  /** Ends the sessions of its writes, which would otherwise expire. Bounded. */
  public void endSessions() {
    pipeline.sessions().close(lifecycle::refusal, SESSIONS_END);
  }

  /** Ends the pending calls. */
  @Override
  public void close() {
    if (lifecycle.close()) {
      pipeline.stop(lifecycle::refusal);
      feed.close(lifecycle::refusal);
      members.close();
      links.close();
    }
  }
}
