// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.GroupMember;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.blob.BlobReplicator;
import io.kvorum.raft.internal.blob.BlobSource;
import io.kvorum.raft.internal.client.GroupOutcomes;
import io.kvorum.raft.internal.client.GroupReads;
import io.kvorum.raft.internal.client.GroupWrites;
import io.kvorum.raft.internal.client.LargeReads;
import io.kvorum.raft.internal.client.NodeKv;
import io.kvorum.raft.internal.client.StoreLeases;
import io.kvorum.raft.internal.client.Transactions;
import io.kvorum.raft.internal.health.TimeObservers;
import io.kvorum.raft.internal.node.Host;
import io.kvorum.raft.internal.node.NodeSettings;
import io.kvorum.raft.internal.ratis.Absence;
import io.kvorum.raft.internal.ratis.GroupLevel;
import io.kvorum.raft.internal.ratis.Voters;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.replica.BarrierCalls;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.rpc.PeerAnswer;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.rpc.PeerRequest;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Serving;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.submit.LeaderRoute;
import io.kvorum.raft.internal.submit.NotLeaderHereException;
import io.kvorum.raft.internal.submit.ReserveGate;
import io.kvorum.raft.internal.submit.Submitter;
import io.kvorum.raft.internal.tool.Parts;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** A group of which this node has no replica. */
public final class RemoteGroup implements GroupClient, TimestampSource, AutoCloseable {

  private static final Duration READ = Duration.ofSeconds(5);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final UUID group;
  private final Replica first;
  private final Scheduler scheduler;
  private final PeerLinks links;
  private final LeaderCache leaderCache;
  private final Serving serving;
  private final Failover members;
  private final RemoteStore store;
  private final Submitter submitter;
  private final GroupWrites writes;
  private final NodeKv kv;

  /**
   * @param settings as a replica of the group would have them
   * @param first this node's replica of its first group, whose members are the nodes that may have
   *     one of the other group
   * @param transactions run the transactions of callers
   */
  public RemoteGroup(
      UUID group,
      NodeSettings settings,
      Host host,
      PeerLinks nodes,
      Replica first,
      Transactions transactions) {
    this.group = group;
    this.first = first;
    this.scheduler = host.scheduler();
    this.links = nodes.inGroup(group, first.membership()::addresses);
    this.leaderCache = new LeaderCache(links::ask, () -> others(host.id()), scheduler);
    this.serving = new Serving(host.id(), host.blobs().activity());
    this.members = new Failover(leaderCache, links::ask, scheduler, serving);
    this.store = new RemoteStore(members, READ);
    this.submitter =
        new Submitter(
            new Way(host.id()),
            scheduler,
            new ReserveGate(host.reserve(), keys -> 0),
            settings.maxRequests(),
            settings.maxBytes(),
            settings.maxCommandBytes(),
            settings.sessionTimeToLive(),
            times -> {});
    GroupLevel level =
        new GroupLevel(
            new RemoteLevel(store, host.threads().users()),
            Set::of,
            links::ask,
            to -> CompletableFuture.completedFuture(null),
            scheduler);
    this.writes =
        new GroupWrites(
            submitter,
            level,
            () -> Math.max(LogTime.ofMillis(millis()), members.reached()),
            settings.storeOptions().maxValueBytes(),
            settings.uploadTimeToLive(),
            serving,
            new BlobReplicator(
                host.id(),
                host.blobs(),
                () -> new Voters(leaderCache.voters(), Set.of()),
                links::ask,
                links::unreachable));
    BlobSource parts = new BlobSource(host.blobs(), false, () -> others(host.id()), links::ask);
    TimeObservers times = new TimeObservers();
    this.kv =
        new NodeKv(
            new GroupReads(
                store::until,
                new LargeReads(store, parts, host.blobs().readers()),
                this,
                host.threads(),
                serving,
                times),
            writes,
            transactions,
            new GroupOutcomes(store::until, submitter, this, host.threads(), serving),
            new StoreLeases(
                host.id(),
                serving,
                first.state().observation().lostLeases(),
                settings.skipped(),
                writes),
            first.watches(),
            host.threads(),
            times,
            settings.requestTimeout());
    leaderCache.look();
    boolean unused = level.has(FeatureLevel.NEWEST); // asks, so that the first write knows it
  }

  private Set<String> others(String self) {
    Set<String> others = new TreeSet<>(first.membership().addresses().keySet());
    others.remove(self);
    return others;
  }

  /** The way of writes to the leader. */
  private final class Way implements LeaderRoute {

    private final String self;

    Way(String self) {
      this.self = self;
    }

    @Override
    public String self() {
      return self;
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
    public CompletableFuture<RaftClientReply> propose(ProposalGate command) {
      return CompletableFuture.failedFuture(
          new NotLeaderHereException("this node has no replica of the group"));
    }

    @Override
    public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
      return links.ask(peer, request);
    }

    @Override
    public Absence absence() {
      return new Absence(new TreeMap<>(), false);
    }
  }

  // ---- reading -------------------------------------------------------------------------------

  @Override
  public CompletableFuture<Long> find(ReadOptions options, Deadline deadline) {
    return ask(null, options, deadline);
  }

  @Override
  public CompletableFuture<Long> find(byte[] key, ReadOptions options, Deadline deadline) {
    return ask(KeyRange.only(key), options, deadline);
  }

  @Override
  public CompletableFuture<Long> find(KeyRange keys, ReadOptions options, Deadline deadline) {
    return ask(keys, options, deadline);
  }

  private CompletableFuture<Long> ask(
      @Nullable KeyRange keys, ReadOptions options, Deadline deadline) {
    return members
        .ask(millis -> question(keys, options, millis), deadline)
        .thenApply(answer -> Failover.read(answer, Parts.Reader::number))
        .thenApply(members::reached);
  }

  private static ByteString question(@Nullable KeyRange keys, ReadOptions options, long millis) {
    Parts.Writer question = Question.FIND.begin().number(millis);
    if (options instanceof ReadOptions.AtLeast atLeast) {
      question.kind(2).number(atLeast.commitTs());
    } else if (options instanceof ReadOptions.At at) {
      question.kind(3).number(at.timestamp());
    } else if (options instanceof ReadOptions.Stale stale) {
      question.kind(4).number(stale.maxAge().toMillis());
    } else {
      question.kind(options instanceof ReadOptions.Lease ? 1 : 0).number(0);
    }
    return question
        .flag(keys == null)
        .bytes(keys == null ? null : keys.start())
        .bytes(keys == null ? null : keys.end())
        .message();
  }

  // ---- access --------------------------------------------------------------------------------

  @Override
  public long number() {
    return group.getMostSignificantBits();
  }

  @Override
  public CheckpointableStore store() {
    return store;
  }

  @Override
  public CheckpointableStore store(Deadline deadline) {
    return store.until(deadline);
  }

  @Override
  public long lastCommitTs() {
    return members.reached();
  }

  @Override
  public CompletableFuture<Long> awaitTimestamp(long ts) {
    CompletableFuture<Long> end = new CompletableFuture<>();
    await(ts, end);
    return end;
  }

  private void await(long ts, CompletableFuture<Long> end) {
    if (end.isDone()) {
      return;
    } else if (serving.isClosing()) {
      end.completeExceptionally(serving.refusal());
      return;
    }
    ByteString question = Question.TIME.begin().number(ts).message();
    CompletableFuture<Void> unused =
        members
            .ask(millis -> question, Deadline.after(READ))
            .thenApply(answer -> members.reached(Failover.read(answer, Parts.Reader::number)))
            .handle(
                (last, error) -> {
                  if (last != null && last >= ts) {
                    end.complete(last);
                  } else {
                    scheduler.later(PAUSE_NANOS, () -> await(ts, end));
                  }
                  return null;
                });
  }

  @Override
  public TimestampSource timestamps() {
    return this;
  }

  @Override
  public GroupWrites writes() {
    return writes;
  }

  @Override
  public NodeKv kv() {
    return kv;
  }

  @Override
  public CompletableFuture<Reply> urgently(Request request, Deadline deadline) {
    return submitter.urgent(Commands.of(request), deadline);
  }

  @Override
  public BarrierCalls pauses() {
    return new BarrierCalls(() -> leaderCache.leader().orElse(""), links::ask);
  }

  @Override
  public SortedMap<String, GroupMember> members() {
    return told(new PeerRequest.AskMembers(), Deadline.after(READ))
            instanceof PeerAnswer.Members members
        ? members.members()
        : new TreeMap<>();
  }

  @Override
  public void lead(String member, Deadline deadline) {
    PeerAnswer answer =
        told(new PeerRequest.Transfer(member, deadline.remainingMillis()), deadline);
    if (!(answer instanceof PeerAnswer.Done)) {
      throw new UnavailableException("leadership did not move to " + member + ": " + answer, null);
    }
  }

  /* What the leader says. */
  private PeerAnswer told(PeerRequest request, Deadline deadline) {
    String leader =
        leaderCache
            .leader()
            .orElseThrow(() -> new UnavailableException("no leader of the group is known", null));
    try {
      return Waiting.until(deadline, links.ask(leader, request), UnavailableException::new);
    } catch (KvException e) {
      leaderCache.doubt(leader); // so that the next question does not wait for it too
      throw e;
    }
  }

  @Override
  public boolean isLedHere() {
    return false;
  }

  @Override
  public long millis() {
    return first.state().clock().millis();
  }

  /** Whether any node has told that it has the group. */
  public boolean isFound() {
    return leaderCache.member(Set.of()).isPresent();
  }

  /** Ends what is under way. */
  @Override
  public void close() {
    if (serving.close()) {
      submitter.stop(serving::refusal);
      links.close();
    }
  }
}
