// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.access;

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
import io.kvorum.raft.call.Deadline;
import io.kvorum.raft.call.Serving;
import io.kvorum.raft.call.Timer;
import io.kvorum.raft.call.Waiting;
import io.kvorum.raft.group.GroupReplica;
import io.kvorum.raft.group.PauseCalls;
import io.kvorum.raft.host.Host;
import io.kvorum.raft.host.NodeSettings;
import io.kvorum.raft.kv.LargeReads;
import io.kvorum.raft.kv.NodeKv;
import io.kvorum.raft.kv.NodeLeases;
import io.kvorum.raft.kv.NodeOutcomes;
import io.kvorum.raft.kv.NodeReads;
import io.kvorum.raft.kv.NodeTransactions;
import io.kvorum.raft.kv.NodeWrites;
import io.kvorum.raft.observe.TimeObservers;
import io.kvorum.raft.parts.PartSource;
import io.kvorum.raft.parts.PartSpread;
import io.kvorum.raft.peer.PeerAnswer;
import io.kvorum.raft.peer.PeerLinks;
import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.read.ReadPoint;
import io.kvorum.raft.remote.Parts;
import io.kvorum.raft.server.Absence;
import io.kvorum.raft.server.GroupLevel;
import io.kvorum.raft.server.Voters;
import io.kvorum.raft.submit.NotLeaderHereException;
import io.kvorum.raft.submit.ReserveGate;
import io.kvorum.raft.submit.Route;
import io.kvorum.raft.submit.Submitter;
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
public final class FarGroup implements Access, ReadPoint, AutoCloseable {

  private static final Duration READ = Duration.ofSeconds(5);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final UUID group;
  private final GroupReplica first;
  private final Timer timer;
  private final PeerLinks links;
  private final Whereabouts whereabouts;
  private final Serving serving;
  private final FarMembers members;
  private final FarStore store;
  private final Submitter submitter;
  private final NodeWrites writes;
  private final NodeKv kv;

  /**
   * @param settings as a replica of the group would have them
   * @param first this node's replica of its first group, whose members are the nodes that may have
   *     one of the other group
   * @param transactions run the transactions of callers
   */
  public FarGroup(
      UUID group,
      NodeSettings settings,
      Host host,
      PeerLinks nodes,
      GroupReplica first,
      NodeTransactions transactions) {
    this.group = group;
    this.first = first;
    this.timer = host.timer();
    this.links = nodes.inGroup(group, first.membership()::addresses);
    this.whereabouts = new Whereabouts(links::ask, () -> others(host.id()), timer);
    this.serving = new Serving(host.id(), host.parts().activity());
    this.members = new FarMembers(whereabouts, links::ask, timer, serving);
    this.store = new FarStore(members, READ);
    this.submitter =
        new Submitter(
            new Way(host.id()),
            timer,
            new ReserveGate(host.reserve(), keys -> 0),
            settings.maxRequests(),
            settings.maxBytes(),
            settings.maxCommandBytes(),
            settings.sessionTimeToLive(),
            times -> {});
    GroupLevel level =
        new GroupLevel(
            new FarLevel(store, host.threads().users()),
            Set::of,
            links::ask,
            to -> CompletableFuture.completedFuture(null),
            timer);
    this.writes =
        new NodeWrites(
            submitter,
            level,
            () -> Math.max(LogTime.ofMillis(millis()), members.reached()),
            settings.storeOptions().maxValueBytes(),
            settings.uploadTimeToLive(),
            serving,
            new PartSpread(
                host.id(),
                host.parts(),
                () -> new Voters(whereabouts.voters(), Set.of()),
                links::ask,
                links::unreachable));
    PartSource parts = new PartSource(host.parts(), false, () -> others(host.id()), links::ask);
    TimeObservers times = new TimeObservers();
    this.kv =
        new NodeKv(
            new NodeReads(
                store::until,
                new LargeReads(store, parts, host.parts().readers()),
                this,
                host.threads(),
                serving,
                times),
            writes,
            transactions,
            new NodeOutcomes(store::until, submitter, this, host.threads(), serving),
            new NodeLeases(host.id(), serving, first.state().observation().lostLeases(), writes),
            first.watches(),
            host.threads(),
            times,
            settings.requestTimeout());
    whereabouts.look();
    boolean unused = level.has(FeatureLevel.NEWEST); // asks, so that the first write knows it
  }

  private Set<String> others(String self) {
    Set<String> others = new TreeSet<>(first.membership().addresses().keySet());
    others.remove(self);
    return others;
  }

  /** The way of writes to the leader. */
  private final class Way implements Route {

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
      return whereabouts.leader();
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
        .thenApply(answer -> FarMembers.read(answer, Parts.Reader::number))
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
            .thenApply(answer -> members.reached(FarMembers.read(answer, Parts.Reader::number)))
            .handle(
                (last, error) -> {
                  if (last != null && last >= ts) {
                    end.complete(last);
                  } else {
                    timer.later(PAUSE_NANOS, () -> await(ts, end));
                  }
                  return null;
                });
  }

  @Override
  public ReadPoint points() {
    return this;
  }

  @Override
  public NodeWrites writes() {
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
  public PauseCalls pauses() {
    return new PauseCalls(() -> whereabouts.leader().orElse(""), links::ask);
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
        whereabouts
            .leader()
            .orElseThrow(() -> new UnavailableException("no leader of the group is known", null));
    try {
      return Waiting.until(deadline, links.ask(leader, request), UnavailableException::new);
    } catch (KvException e) {
      whereabouts.doubt(leader); // so that the next question does not wait for it too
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
    return whereabouts.member(Set.of()).isPresent();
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
