// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.api.LogPosition;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.apply.AppliedReply;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.raft.internal.group.raft.CommitLimit;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.raft.RaftVoter;
import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** One group in the Ratis server of a node. */
public final class RatisGroup implements RaftGroup {

  private final RaftServer server;
  private final RaftServer.Division division;
  private final Supplier<RaftConfiguration> members;
  private final RaftClientAsynchronousProtocol submissions;
  private final RaftServerAsynchronousProtocol questions;
  private final RaftGroupId group;
  private final RaftPeerId self;
  private final RatisElection election;
  private final @Nullable RaftPeer own;
  private final Followers followers;
  private final AppendOnce appends;
  private final FollowerSteps steps;

  /*
   * Every request gets a call id of its own and is never sent twice, so Ratis's retry cache, which
   * would answer a repeated id from memory, never does.
   */
  private final ClientId client = ClientId.randomId();

  private volatile @Nullable KnownVoters knownVoters;
  private volatile @Nullable RaftVoter voter;
  private volatile @Nullable FastPaths shortcuts;
  private volatile CommitLimit limit = CommitLimit.NONE;
  private volatile Consumer<Throwable> failed = Scheduler.SYSTEM::report;
  private volatile Runnable logChanged = () -> {};
  private volatile @Nullable DivergenceNote note;
  private final AtomicInteger proposing = new AtomicInteger();

  /* Each read asks for the voters. A configuration never changes: Ratis replaces it. */
  private record KnownVoters(RaftConfiguration configuration, Voters voters) {}

  /**
   * Wraps a server that has been built, started or not.
   *
   * @param own this replica as the settings of this start name it; null if they do not
   */
  public RatisGroup(
      RaftServer server, RaftGroupId group, @Nullable RaftPeer own, Followers followers)
      throws IOException {
    this.own = own;
    this.followers = followers;
    this.server = server;
    this.division = server.getDivision(group);
    this.members = RatisInternals.membersOf(division);
    if (!(division instanceof RaftClientAsynchronousProtocol clients)
        || !(division instanceof RaftServerAsynchronousProtocol servers)) {
      throw new IOException(
          "unsupported Ratis version: a required interface is missing from " + division);
    }
    this.submissions = clients;
    this.questions = servers;
    this.group = group;
    this.self = server.getId();
    this.election = new RatisElection(division);
    this.appends = new AppendOnce(division);
    this.steps = new FollowerSteps(this);
  }

  /** To be called once, as soon as the server has started; see {@link RatisVoter}. */
  public void started(Consumer<Throwable> failed) throws IOException {
    this.failed = failed;
    appends.watchWriter();
    voter = new RatisVoter(this, failed);
    shortcuts = new FastPaths(this, followers);
  }

  /**
   * To be called before the first message.
   *
   * @param logChanged ends each step that may change the members
   * @param note is written if the log must differ from a leader's
   */
  void attach(Runnable logChanged, DivergenceNote note) {
    this.logChanged = logChanged;
    this.note = note;
  }

  void logChanged() {
    logChanged.run();
  }

  /** Stops the replica, also for later starts, and returns the reason. */
  RuntimeException diverge(String finding) {
    DivergenceNote marker = Objects.requireNonNull(note);
    RuntimeException failure = marker.failure(finding);
    try {
      marker.write(finding);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
    failed.accept(failure);
    return failure;
  }

  /** Whether this is the newest term that survives a loss of power. */
  boolean isDurable(long term) {
    RaftVoter started = voter;
    return started != null && started.durableTerm() == term;
  }

  /** Makes the present term durable. */
  void syncTerm() throws IOException {
    RaftVoter started = voter;
    if (started != null) {
      started.syncTermAndVote();
    }
  }

  /** Whether a thread is handing a command to Ratis. */
  boolean isProposing() {
    return proposing.get() > 0;
  }

  /** See {@link FastPaths#commit}. */
  boolean commitWhatIsHeld() {
    FastPaths installed = shortcuts;
    return installed != null && installed.commit();
  }

  @Override
  public void limitCommits(CommitLimit commits) {
    limit = commits;
  }

  CommitLimit commitLimit() {
    return limit;
  }

  @Override
  public void commitLimitRose() {
    followers.countMatches(group());
  }

  @Override
  public RaftVoter voter() {
    return Objects.requireNonNull(voter, "the server has not started");
  }

  RaftServer.Division division() {
    return division;
  }

  FollowerSteps steps() {
    return steps;
  }

  RatisElection election() {
    return election;
  }

  @Override
  public String self() {
    return self.toString();
  }

  @Override
  public UUID group() {
    return group.getUuid();
  }

  @Override
  public Optional<String> leader() {
    boolean missesLeader =
        election.isTimerHeld()
            && division.getInfo().isFollower()
            && election.silentMillis() > electionMaxMillis();
    RaftPeerId leader = missesLeader ? null : division.getInfo().getLeaderId();
    return Optional.ofNullable(leader).map(RaftPeerId::toString);
  }

  @Override
  public boolean isElected() {
    return division.getInfo().isLeader();
  }

  @Override
  public boolean isReadyLeader() {
    return division.getInfo().isLeader() && division.getInfo().isLeaderReady();
  }

  @Override
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  /** The log of this replica, to read its entries. */
  public RaftLog log() {
    return division.getRaftLog();
  }

  @Override
  public long commitIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  @Override
  public SortedMap<String, Long> commits() {
    SortedMap<String, Long> commits = new TreeMap<>();
    others().forEach(peer -> commits.put(peer, 0L));
    for (CommitInfoProto info : division.getCommitInfos()) {
      commits.put(info.getServer().getId().toStringUtf8(), info.getCommitIndex());
    }
    return commits;
  }

  @Override
  public long firstIndex() {
    return division.getRaftLog().getStartIndex();
  }

  @Override
  public long lastIndex() {
    return division.getRaftLog().getNextIndex() - 1;
  }

  @Override
  public long endLogFile() {
    return RatisInternals.closeOpenSegment(log());
  }

  @Override
  public long fsyncedIndex() {
    return division.getRaftLog().getFlushIndex();
  }

  @Override
  public boolean holds(LogPosition position) {
    return log().contains(TermIndex.valueOf(position.term(), position.index()));
  }

  @Override
  public LogReplay.@Nullable Entry entry(long index) throws IOException {
    LogEntryProto entry = log().get(index);
    return entry == null ? null : LogReplay.Entry.of(entry);
  }

  @Override
  public void commit(long index) {
    var _ = division.getRaftLog().updateCommitIndex(index, term(), false);
    Optional.ofNullable(shortcuts).ifPresent(FastPaths::wakeUpdater);
  }

  @Override
  public Voters voters() {
    RaftConfiguration now = members.get();
    KnownVoters known = knownVoters;
    if (known == null || !known.configuration().equals(now)) {
      known =
          new KnownVoters(now, new Voters(ids(now.getCurrentPeers()), ids(now.getPreviousPeers())));
      knownVoters = known;
    }
    return known.voters();
  }

  @Override
  public Configuration configuration() {
    RaftConfiguration now = members.get();
    return new Configuration(
        now.getLogEntryIndex(),
        addresses(now.getCurrentPeers()),
        addresses(now.getCurrentPeers(RaftPeerRole.LISTENER)),
        addresses(now.getPreviousPeers()),
        addresses(now.getPreviousPeers(RaftPeerRole.LISTENER)));
  }

  private SortedMap<String, String> addresses(Collection<RaftPeer> peers) {
    SortedMap<String, String> addresses = new TreeMap<>();
    for (RaftPeer peer : peers) {
      String id = peer.getId().toString();
      String reached =
          own != null && peer.equals(own) ? own.getAddress() : connections().address(id);
      addresses.put(id, Objects.requireNonNullElse(reached, peer.getAddress()));
    }
    return addresses;
  }

  private RaftConnections connections() {
    return ((GatedServices) server.getServerRpc()).connections();
  }

  @Override
  public CompletableFuture<Void> change(
      Configuration from, SortedMap<String, String> voters, SortedMap<String, String> learners) {
    RaftConfiguration now = members.get();
    if (!addresses(now.getCurrentPeers()).equals(from.voters())
        || !addresses(now.getCurrentPeers(RaftPeerRole.LISTENER)).equals(from.learners())) {
      return CompletableFuture.failedFuture(
          new IOException(
              "cannot change the membership: the members were changed concurrently and"
                  + " are now "
                  + configuration().voters()));
    }
    SetConfigurationRequest.Arguments arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInCurrentConf(List.copyOf(now.getCurrentPeers()))
            .setServersInNewConf(peers(voters, RaftPeerRole.FOLLOWER))
            .setListenersInCurrentConf(List.copyOf(now.getCurrentPeers(RaftPeerRole.LISTENER)))
            .setListenersInNewConf(peers(learners, RaftPeerRole.LISTENER))
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .build();
    SetConfigurationRequest request =
        new SetConfigurationRequest(client, self, group, CallId.getAndIncrement(), arguments);
    // Ratis waits for a new voter to catch up, and its appender then admits the change.
    boolean hasNewVoter =
        voters.keySet().stream()
            .anyMatch(id -> !from.voters().containsKey(id) && !from.learners().containsKey(id));
    Callable<CompletableFuture<RaftClientReply>> call =
        () -> {
          if (!hasNewVoter) {
            admitChange();
          }
          return server.setConfigurationAsync(request);
        };
    return appends.duringChange(() -> DaemonCall.of(call, failed)).handle(RatisGroup::changed);
  }

  /** See {@link AppendOnce#admitChange}. */
  void admitChange() {
    appends.admitChange();
  }

  private static @Nullable Void changed(
      @Nullable RaftClientReply reply, @Nullable Throwable error) {
    Throwable cause = failure(reply, error);
    if (cause == null) {
      return null;
    } else if (cause instanceof ReconfigurationInProgressException) {
      throw new UnavailableException(CHANGE_UNDER_WAY, cause);
    }
    // Ratis keeps appenders of members that left under this leader, and stops those of a
    // change that failed; under the next leader all is new.
    boolean needsLeader =
        cause instanceof IllegalStateException || cause instanceof ReconfigurationTimeoutException;
    throw new CompletionException(needsLeader ? new NeedsNewLeaderException(cause) : cause);
  }

  /* Ratis reports a failure in its reply, or fails the future. */
  private static @Nullable Throwable failure(
      @Nullable RaftClientReply reply, @Nullable Throwable error) {
    if (error != null) {
      return CompletionCause.of(error);
    }
    return reply == null || reply.isSuccess()
        ? null
        : Objects.requireNonNullElseGet(
            reply.getException(), () -> new IOException("refused: " + reply));
  }

  private static List<RaftPeer> peers(Map<String, String> addresses, RaftPeerRole role) {
    return addresses.entrySet().stream()
        .map(m ->
            RaftPeer.newBuilder()
                .setId(m.getKey())
                .setAddress(m.getValue())
                .setStartupRole(role)
                .build())
        .toList();
  }

  @Override
  public void abandon(String newcomer) {
    followers.find(group(), newcomer).ifPresent(Followers.Follower::abandon);
  }

  @Override
  public Optional<Progress> progress(String follower) {
    return followers
        .find(group(), follower)
        .filter(found -> isElected())
        .map(found -> new Progress(found.matchIndex(), found.silentMillis(), found.problem()));
  }

  @Override
  public boolean isSending() {
    return followers.isSending();
  }

  @Override
  public ConcurrentMap<String, String> heldBack() {
    return followers.heldBack(group());
  }

  @Override
  public int electionMinMillis() {
    return division.properties().minRpcTimeoutMs();
  }

  @Override
  public int electionMaxMillis() {
    return division.properties().maxRpcTimeoutMs();
  }

  @Override
  public Set<String> silentSince(long millis) {
    return voters().current().stream()
        .filter(voter ->
            followers
                .find(group(), voter)
                .filter(found -> found.silentMillis() > millis)
                .isPresent())
        .collect(Collectors.toSet());
  }

  /* While a host is away the backoff of gRPC grows up to two minutes, and no request for a vote
   * reaches the host until it ends. */
  @Override
  public void redial(String peer) {
    connections().redial(peer);
  }

  /** Hands this replica a heartbeat of its leader that did not come by Ratis's own service. */
  CompletableFuture<AppendEntriesReplyProto> hear(AppendEntriesRequestProto heartbeat) {
    CompletableFuture<CompletableFuture<AppendEntriesReplyProto>> asked = new CompletableFuture<>();
    steps.append(
        heartbeat,
        checked -> {
          try {
            asked.complete(questions.appendEntriesAsync(checked));
          } catch (IOException e) {
            asked.completeExceptionally(e);
          }
        });
    return asked.thenCompose(answer -> answer);
  }

  @Override
  public boolean isAlive() {
    return division.getInfo().isAlive();
  }

  @Override
  public boolean hasStopped() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSED;
  }

  @Override
  public CompletableFuture<Reply> propose(ProposalGate command) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(self)
            .setGroupId(group)
            .setCallId(CallId.getAndIncrement())
            .setMessage(appends.around(command))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    proposing.incrementAndGet();
    try {
      return submissions.submitClientRequestAsync(request).handle(RatisGroup::applied);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    } finally {
      proposing.decrementAndGet();
    }
  }

  private static Reply applied(@Nullable RaftClientReply reply, @Nullable Throwable error) {
    Throwable cause = failure(reply, error);
    if (cause == null) {
      return ((AppliedReply) Objects.requireNonNull(reply).getMessage()).reply();
    } else if (cause instanceof ResourceUnavailableException) {
      throw new OverloadedException(String.valueOf(cause.getMessage()), Duration.ofMillis(50));
    }
    throw new CompletionException(
        cause instanceof StateMachineException && cause.getCause() != null
            ? new CommandRefusedException(cause.getCause())
            : cause);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String peer, long timeoutMillis) {
    TransferLeadershipRequest request =
        new TransferLeadershipRequest(
            client, self, group, CallId.getAndIncrement(), RaftPeerId.valueOf(peer), timeoutMillis);
    return DaemonCall.of(() -> server.transferLeadershipAsync(request), failed)
        .handle((reply, error) -> {
          Throwable cause = failure(reply, error);
          if (cause != null) {
            election.forgetFailedTransfer();
            throw new UnavailableException(String.valueOf(cause), cause);
          }
          return null;
        });
  }

  @Override
  public void connectToFollowers() {
    others().forEach(connections()::open);
  }

  @Override
  public void greetedBy(String peer) {
    followers.find(group(), peer).ifPresent(Followers.Follower::hasStarted);
  }

  @Override
  public void tellCommitIndex(String follower) {
    followers.find(group(), follower).ifPresent(Followers.Follower::triggerHeartbeat);
  }

  @Override
  public void tellNextCommit(String follower) {
    followers.find(group(), follower).ifPresent(Followers.Follower::oweNextCommit);
  }

  private static Set<String> ids(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId().toString()).collect(Collectors.toSet());
  }
}
