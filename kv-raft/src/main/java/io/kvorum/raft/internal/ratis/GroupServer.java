// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.ProposalGate;
import io.kvorum.raft.internal.member.GuardedServices;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.ratis.client.impl.ClientProtoUtils;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Raft server of one group on this replica. All methods may be called from any thread, and
 * answer from memory unless they say otherwise.
 */
public final class GroupServer implements AppendsInTurn.Log {

  private static final Logger LOG = LoggerFactory.getLogger(GroupServer.class);

  private final RaftServer server;
  private final RaftServer.Division division;
  private final RaftClientAsynchronousProtocol submissions;
  private final RaftServerAsynchronousProtocol questions;
  private final RaftGroupId group;
  private final RaftPeerId self;
  private final RatisElection election;

  /*
   * Every request gets a call id of its own and is never sent twice, so Ratis's retry cache, which
   * would answer a repeated id from memory, never does.
   */
  private final ClientId client = ClientId.randomId();

  private volatile @Nullable KnownVoters knownVoters;

  /* Each read asks for the voters. A configuration never changes: Ratis replaces it. */
  private record KnownVoters(RaftConfiguration configuration, Voters voters) {}

  /** Wraps a server that has been built, started or not. */
  public GroupServer(RaftServer server, RaftGroupId group) throws IOException {
    this.server = server;
    this.division = server.getDivision(group);
    if (!(division instanceof RaftClientAsynchronousProtocol clients)
        || !(division instanceof RaftServerAsynchronousProtocol servers)) {
      throw new IOException("this Ratis takes no requests at its group server: " + division);
    }
    this.submissions = clients;
    this.questions = servers;
    this.group = group;
    this.self = server.getId();
    this.election = new RatisElection(division);
  }

  RaftServer.Division division() {
    return division;
  }

  RatisElection election() {
    return election;
  }

  /** This replica. */
  public String self() {
    return self.toString();
  }

  /** The id of the group. */
  public UUID group() {
    return group.getUuid();
  }

  /**
   * The leader this replica knows of. A replica that cannot stand for election forgets a silent
   * leader, too.
   */
  public Optional<String> leader() {
    boolean missesLeader =
        election.isTimerHeld()
            && division.getInfo().isFollower()
            && election.silentMillis() > electionMaxMillis();
    RaftPeerId leader = missesLeader ? null : division.getInfo().getLeaderId();
    return Optional.ofNullable(leader).map(RaftPeerId::toString);
  }

  /** Whether this replica has been elected, ready or not. */
  public boolean isElected() {
    return division.getInfo().isLeader();
  }

  /** Whether this replica leads and has committed an entry of its own term. */
  public boolean isReadyLeader() {
    return division.getInfo().isLeader() && division.getInfo().isLeaderReady();
  }

  /** The term, which may not be durable yet. */
  @Override
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  /** The log of this replica, to read its entries. */
  public RaftLog log() {
    return division.getRaftLog();
  }

  /** Index of the last log entry that this replica knows to be committed. */
  public long commitIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  /**
   * The commit index of each member, as far as this replica has heard; it lags by a heartbeat or
   * so.
   */
  public SortedMap<String, Long> commits() {
    SortedMap<String, Long> commits = new TreeMap<>();
    others().forEach(peer -> commits.put(peer, 0L));
    for (CommitInfoProto info : division.getCommitInfos()) {
      commits.put(info.getServer().getId().toStringUtf8(), info.getCommitIndex());
    }
    return commits;
  }

  /** The highest index that this replica knows to be committed, here or elsewhere. */
  public long highestCommit() {
    return Collections.max(commits().values());
  }

  /** Index of the first entry the log holds. */
  public long firstIndex() {
    return division.getRaftLog().getStartIndex();
  }

  /** Index of the last entry the log holds. */
  @Override
  public long lastIndex() {
    return division.getRaftLog().getNextIndex() - 1;
  }

  @Override
  public long fsyncedIndex() {
    return division.getRaftLog().getFlushIndex();
  }

  @Override
  public boolean holds(TermIndex entry) {
    return division.getRaftLog().contains(entry);
  }

  @Override
  public void commit(long index) {
    boolean unused = division.getRaftLog().updateCommitIndex(index, term(), false);
  }

  @Override
  public int appendsUnderWay() {
    return election.appendsUnderWay();
  }

  /** The current voters. */
  public Voters voters() {
    RaftConfiguration now = division.getRaftConf();
    KnownVoters known = knownVoters;
    if (known == null || !known.configuration().equals(now)) {
      known =
          new KnownVoters(now, new Voters(ids(now.getCurrentPeers()), ids(now.getPreviousPeers())));
      knownVoters = known;
    }
    return known.voters();
  }

  /** Whether the log names this replica as a member without a vote. */
  public boolean isLearner() {
    return ids(division.getRaftConf().getCurrentPeers(RaftPeerRole.LISTENER)).contains(self());
  }

  /** How long a replica waits for its leader at the least, in milliseconds. */
  public int electionMinMillis() {
    return division.properties().minRpcTimeoutMs();
  }

  /** How long a replica waits for its leader at the most, in milliseconds. */
  public int electionMaxMillis() {
    return division.properties().maxRpcTimeoutMs();
  }

  /** The voters that this replica, the leader, has not heard from for the given time. */
  public Set<String> silentSince(long millis) {
    return division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
        .filter(follower -> follower.getLastRpcElapsedTimeMs() > millis)
        .map(follower -> follower.getId().getId().toStringUtf8())
        .filter(voters().current()::contains)
        .collect(Collectors.toSet());
  }

  /** How many entries of this replica's log a peer is not known to have committed. */
  public long entriesBehind(String peer) {
    return lastIndex() - commitOf(peer);
  }

  /* A peer's commit index, as far as this replica has heard; 0 if it has not. */
  private long commitOf(String peer) {
    for (CommitInfoProto info : division.getCommitInfos()) {
      if (info.getServer().getId().toStringUtf8().equals(peer)) {
        return info.getCommitIndex();
      }
    }
    return 0;
  }

  /**
   * Replaces Raft's own connections to a peer. While a host is away gRPC's backoff grows, up to two
   * minutes, and no request for a vote reaches the host until the backoff ends.
   */
  public void redial(String peer) {
    ((GuardedServices) server.getServerRpc()).redial(RaftPeerId.valueOf(peer));
  }

  /** The current voters, without this replica. */
  public Set<String> others() {
    return division.getRaftConf().getCurrentPeers().stream()
        .map(peer -> peer.getId().toString())
        .filter(peer -> !peer.equals(self()))
        .collect(Collectors.toSet());
  }

  /** Hands this replica a heartbeat of its leader that did not come by Ratis's own service. */
  CompletableFuture<AppendEntriesReplyProto> hear(AppendEntriesRequestProto heartbeat)
      throws IOException {
    return questions.appendEntriesAsync(heartbeat);
  }

  /** Whether the server still runs. */
  @Override
  public boolean isAlive() {
    return division.getInfo().isAlive();
  }

  /** Whether the server is closed, and nothing of it runs any more. */
  public boolean hasStopped() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSED;
  }

  /**
   * Proposes a command to this replica as the leader. Never throws. The future completes on one of
   * Ratis's threads when the command is applied here, or when the server lets go of it; the gate
   * tells whether it went into the log.
   */
  public CompletableFuture<RaftClientReply> propose(ProposalGate command) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(self)
            .setGroupId(group)
            .setCallId(CallId.getAndIncrement())
            .setMessage(command)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      return submissions.submitClientRequestAsync(request);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Asks this replica, the leader, to hand leadership over, to any member when the peer is null.
   */
  public CompletableFuture<RaftClientReply> transferLeadership(
      @Nullable String peer, long timeoutMillis) {
    TransferLeadershipRequest request =
        new TransferLeadershipRequest(
            client,
            self,
            group,
            CallId.getAndIncrement(),
            peer == null ? null : RaftPeerId.valueOf(peer),
            timeoutMillis);
    return DaemonCall.of(() -> server.transferLeadershipAsync(request));
  }

  /**
   * Has this replica, the leader, send a follower the commit index now instead of with the next
   * heartbeat, which may be half an election timeout away. Does nothing if it does not lead, or the
   * follower has said that it knows.
   */
  public void tellCommitIndex(String follower) {
    if (commitOf(follower) >= commitIndex()) {
      return;
    }
    // Ratis does this for a follower that asks for its read index. The index it answers is not
    // confirmed as ours is, so only the side effect is of use. The group's server does it on this
    // thread; the whole server would hand it to another thread, and wait.
    RaftClientRequest read =
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(self)
            .setGroupId(group)
            .setCallId(CallId.getAndIncrement())
            .setType(RaftClientRequest.readRequestType())
            .build();
    ReadIndexRequestProto request =
        ReadIndexRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(RaftPeerId.valueOf(follower).toByteString())
                    .setReplyId(self.toByteString())
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString())))
            .setClientRequest(ClientProtoUtils.toRaftClientRequestProto(read))
            .build();
    try {
      CompletableFuture<ReadIndexReplyProto> unused =
          questions
              .readIndexAsync(request)
              .whenComplete(
                  (reply, e) -> {
                    if (e != null) {
                      LOG.debug("{}: telling {} the commit index", self, follower, e);
                    }
                  });
    } catch (IOException e) {
      // The server is closing; the follower waits for the next leader.
      LOG.debug("{}: telling {} the commit index: {}", self, follower, e.toString());
    }
  }

  private static Set<String> ids(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId().toString()).collect(Collectors.toSet());
  }
}
