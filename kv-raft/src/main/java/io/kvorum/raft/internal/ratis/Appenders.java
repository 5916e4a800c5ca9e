// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.KvStateMachine;
import io.kvorum.raft.internal.member.Gates;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.tls.Dialling;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.common.collect.Iterables;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's transport by gRPC, with appenders that do less for nothing. There is one for each
 * follower, and it belongs to the leader.
 *
 * <p>They are left asleep while they have nothing to send. Ratis 3.3.0 wakes all of them whenever
 * an entry commits and whenever a follower tells a new commit index. What they could tell then, the
 * commit index, they only send with an entry or a heartbeat; so each finds that there is nothing to
 * do, which costs two changes of threads. For an entry in a group of three that is eight times.
 *
 * <p>They tell a follower of a commit that no entry follows, when {@link CommitNotice} says so.
 * Watches and waiters there would otherwise hear of it with the next heartbeat.
 *
 * <p>They repeat a heartbeat that a read waits for. One that passes an unanswered append tells the
 * follower no commit index, and in a quiet group the next one is half an election timeout away.
 *
 * <p>They send a checkpoint only to a replica that answers, beside the heartbeats, as {@link
 * CatchUp} says. Ratis sends it instead of them, holds each part in memory for some seconds after
 * it was answered, waits without a limit for the end, and lets go of the log behind the checkpoint.
 *
 * <p>They send only heartbeats to a replica that has long been silent. One on an empty directory
 * refuses entries until the others have answered its greeting. Ratis sends the entries again and
 * again, and on a slow link those answers then never come in time.
 *
 * <p>They send a replica that joins or leaves only entries that a majority of the voters hold. Such
 * a replica cannot stand, and its vote may be needed. With the longest log it would refuse that
 * vote.
 *
 * <p>They repeat the last entry if its answer was lost. Ratis goes on behind the appends of a
 * broken stream, and a heartbeat confirms no entry. A new leader would never become ready.
 *
 * <p>They read the log themselves, with {@link LogBatch}. A purge would end Ratis's reading, and
 * the appender with it.
 *
 * <p>Ratis makes it by its name, see {@link RpcType#valueOf}.
 */
public final class Appenders implements RpcType {

  private static final String ADMISSIONS = "kvorum.admissions";
  private static final String DIALLING = "kvorum.dialling";
  private static final String FOLLOWERS = "kvorum.followers";
  private static final int AWAY_TIMEOUTS = 3;
  private static final long MAJORITY_POLL_MILLIS = 2;

  /**
   * Has a server that is built with these parameters ask for votes only as far as this allows, and
   * begin its connections so.
   */
  public static void guard(Parameters parameters, Gates gates, Dialling dialling) {
    Gates unused = parameters.put(ADMISSIONS, gates, Gates.class);
    Dialling unusedToo = parameters.put(DIALLING, dialling, Dialling.class);
  }

  /** Has it tell there how far the others are while it leads. */
  public static void tell(Parameters parameters, Followers followers) {
    Followers unused = parameters.put(FOLLOWERS, followers, Followers.class);
  }

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        return new GuardedServices(
            GrpcServicesImpl.newBuilder()
                .setServer(server)
                .setCustomizer(GrpcConfigKeys.Server.servicesCustomizer(parameters)),
            parameters.getNonNull(ADMISSIONS, Gates.class),
            parameters.getNonNull(DIALLING, Dialling.class),
            RaftConnections::cut);
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        Followers followers = parameters.getNonNull(FOLLOWERS, Followers.class);
        return new Appender(server, state, follower, followers);
      }
    };
  }

  private static final class Appender extends GrpcLogAppender implements Followers.Follower {

    private final CatchUp catchUp;
    private final Followers followers;
    private final AwaitForSignal signal = new KeptSignal(getFollowerId());
    private final AppendWindow window = new AppendWindow();
    private final CommitNotice notice = new CommitNotice();
    private final long maxAppendBytes;

    /* Decided once for each pass of the appender's thread, which asks in this order. */
    private boolean entriesWait;

    /* Of the appender's thread. */
    private @Nullable RaftConfiguration configuration;
    private boolean isMember; // of that configuration
    private boolean isSettled;

    /* The commit index that the follower is to hear of before the next heartbeat is due. */
    private final AtomicLong owed = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

    /* The match index when the follower last said that its log is shorter. */
    private final AtomicLong denied = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

    Appender(
        RaftServer.Division server, LeaderState state, FollowerInfo follower, Followers followers) {
      super(server, state, follower);
      this.followers = followers;
      this.maxAppendBytes =
          RaftServerConfigKeys.Log.Appender.bufferByteLimit(server.getRaftServer().getProperties())
              .getSize();
      catchUp = new CatchUp(this, (KvStateMachine) server.getStateMachine());
    }

    @Override
    public void run() throws IOException {
      String id = getFollower().getId().toString();
      services().lead(getServer().getGroup().getGroupId());
      followers.begin(group(), id, this);
      try (catchUp) {
        super.run();
      } finally {
        followers.end(group(), id, this);
      }
    }

    @Override
    public long matchIndex() {
      return getFollower().getMatchIndex();
    }

    private UUID group() {
      return getServer().getMemberId().getGroupId().getUuid();
    }

    /*
     * Ratis takes a learner for a newcomer as long as this leader leads, and likewise a voter whose
     * appender has failed once. Each later addition of a member would wait for it. A new learner is
     * settled at once, too: no quorum counts it, so it is added first and gets its copy afterwards.
     */
    private void settle() {
      if (!isSettled
          && (isMember() || getFollower().getPeer().getStartupRole() == RaftPeerRole.LISTENER)) {
        isSettled = true;
        if (getLeaderState().isFollowerBootstrapping(getFollower())) {
          // Not on this thread: a leader that steps down waits for it under that monitor.
          Scheduler.SYSTEM.start("kvorum-settles-" + getFollowerId(), this::catchUpInRatis);
        }
      }
    }

    private void catchUpInRatis() {
      synchronized (getServer()) { // as Ratis does while it judges newcomers
        // Queues a check of the change under way, which runs when this monitor is free.
        getLeaderState().onFollowerSuccessAppendEntries(getFollower());
        RatisInternals.catchUp(getFollower());
      }
    }

    /* Whether the newest configuration has it as a voter or a learner. */
    private boolean isMember() {
      RaftConfiguration now = getServer().getRaftConf();
      if (!now.equals(configuration)) {
        configuration = now;
        isMember =
            Stream.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
                .flatMap(role -> now.getCurrentPeers(role).stream())
                .anyMatch(peer -> peer.getId().equals(getFollowerId()));
      }
      return isMember;
    }

    /* The last entry that it may be sent. */
    private long lastToSend() {
      long last = getRaftLog().getNextIndex() - 1; // first: a change behind it is not sent yet
      if (isMember()) {
        return last;
      }
      long[] held =
          getServer().getRaftConf().getCurrentPeers().stream()
              .mapToLong(voter -> matchIndexOf(voter.getId()))
              .sorted()
              .toArray();
      return Math.min(last, held[(held.length - 1) / 2]);
    }

    private long matchIndexOf(RaftPeerId voter) {
      return voter.equals(getServer().getId())
          ? getRaftLog().getFlushIndex()
          : followers
              .find(group(), voter.toString())
              .map(Followers.Follower::matchIndex)
              .orElse(RaftLog.INVALID_LOG_INDEX);
    }

    private boolean waitsForMajority() {
      return !isMember() && hasAppendEntries() && getFollower().getNextIndex() > lastToSend();
    }

    @Override
    public long silentMillis() {
      return getFollower().getLastRpcResponseTime().elapsedTimeMs();
    }

    @Override
    public @Nullable String problem() {
      return catchUp.problem();
    }

    @Override
    public @Nullable AppendEntriesRequestProto heartbeat() {
      boolean hasAll = matchIndex() == getRaftLog().getNextIndex() - 1;
      if (!isRunning() || !hasAll || hasPendingDataRequests() || shouldSendAppendEntries()) {
        return null;
      }
      // With heartbeats of its own the appender finds out that a newcomer has come to the end.
      if (!getFollower().hasAttemptedToInstallSnapshot() || catchUp.checkpoint() != null) {
        return null;
      }
      return stamped(
          getLeaderState()
              .newAppendEntriesRequestProto(
                  getFollower(), List.of(), getPrevious(matchIndex() + 1), getCallId()));
    }

    /* Whatever it has to say but yes, it says again when it is asked by its own stream. */
    @Override
    public void answered(AppendEntriesReplyProto reply, Timestamp sent) {
      if (reply.getResult() == AppendResult.SUCCESS && isRunning()) {
        getFollower().updateLastRespondedAppendEntriesSendTime(sent);
        getFollower().updateLastRpcResponseTime();
        getLeaderState().onFollowerCommitIndex(getFollower(), reply.getFollowerCommit());
      } else {
        triggerHeartbeat();
      }
    }

    /* Called by the super constructor, too. */
    @Override
    public GrpcServicesImpl getServerRpc() {
      return services().unguarded();
    }

    private GuardedServices services() {
      return (GuardedServices) getServer().getRaftServer().getServerRpc();
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
      return signal;
    }

    @Override
    public void triggerHeartbeat() {
      owed.accumulateAndGet(getRaftLog().getLastCommittedIndex(), Math::max);
      super.triggerHeartbeat();
    }

    private boolean canTell(long commitIndex) {
      return getFollower().getCommitIndex() < commitIndex
          && !hasAppendEntries() // they would tell it
          && !hasPendingDataRequests()
          && isReached();
    }

    /* The caller has made its change before, so nothing is missed. Each answer calls it. */
    @Override
    public void notifyLogAppender() {
      window.matched(matchIndex(), Ticker.SYSTEM.nanos());
      long committed = getRaftLog().getLastCommittedIndex();
      CommitNotice.Step step =
          canTell(committed)
              ? notice.idle(committed, Ticker.SYSTEM.nanos())
              : CommitNotice.Step.NOTHING;
      if (step == CommitNotice.Step.SEND || canTell(owed.get())) {
        super.triggerHeartbeat();
      }
      if (step == CommitNotice.Step.WAKE || shouldSendAppendEntries()) {
        super.notifyLogAppender();
      }
    }

    /* The checkpoint was sent when it was the newest, and its last entry need not be in the log. */
    @Override
    public @Nullable TermIndex getPrevious(long nextIndex) {
      TermIndex previous = super.getPrevious(nextIndex);
      TermIndex sent = catchUp.checkpoint();
      return previous == null && sent != null && sent.getIndex() == nextIndex - 1 ? sent : previous;
    }

    /*
     * A follower that has lost its directory lacks entries that it has acknowledged. Ratis believes
     * that only from the answer to an append, and forgets the append when a heartbeat passes it. On
     * a slow link that happens each time. One such answer may be a late one; the second is believed.
     */
    @Override
    protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
      long next = super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
      long match = matchIndex();
      return replyNextIndex <= match && denied.getAndSet(match) == match
          ? Math.min(next, replyNextIndex)
          : next;
    }

    /* Never what Ratis is to send. */
    @Override
    public @Nullable SnapshotInfo shouldInstallSnapshot() {
      settle();
      catchUp.poll(this::isHeldBack);
      remindOfSilentNewcomer();
      boolean there = getServer().getStateMachine().getLatestSnapshot() != null;
      boolean checkpointWaits = there && !isReached() && shouldInstallSnapshot(true);
      entriesWait = checkpointWaits || isSilent(AWAY_TIMEOUTS);
      if (checkpointWaits && !isSilent(1)) {
        catchUp.sendCheckpoint();
      }
      return null;
    }

    /*
     * Ratis looks at a change of members only when a newcomer answers, or nothing is written. One
     * that has died would hold up all later changes. This call has it look, and counts as no answer.
     */
    private void remindOfSilentNewcomer() {
      if (getLeaderState().isFollowerBootstrapping(getFollower()) && isSilent(AWAY_TIMEOUTS)) {
        getLeaderState().onFollowerSuccessAppendEntries(getFollower());
      }
    }

    @Override
    public void abandon() {
      if (getLeaderState().isFollowerBootstrapping(getFollower())) {
        RatisInternals.backdateAnswer(getFollower(), RaftSettings.STAGING_MILLIS);
      }
    }

    private boolean isHeldBack() {
      return followers.heldBack(group()).containsKey(getFollowerId().toString());
    }

    /* Whether the log goes on from what it has; Ratis would send each newcomer a checkpoint. */
    private boolean isReached() {
      long next = getFollower().getNextIndex();
      return getFollower().getMatchIndex() >= 0
          && next >= getRaftLog().getStartIndex()
          && getPrevious(next) != null;
    }

    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(
        long callId, boolean heartbeat) throws RaftLogIOException {
      long millis = getHeartbeatWaitTimeMs();
      boolean waits = entriesWait || isWindowFull() || waitsForMajority();
      if (waits && millis > 0) {
        return null;
      }
      if (millis <= 0) {
        recoverLostAnswer();
      }
      AppendEntriesRequestProto append =
          heartbeat || millis <= 0
              ? super.newAppendEntriesRequest(callId, true)
              : entries(callId, millis / 2);
      if (append != null && append.getEntriesCount() > 0) {
        window.sent(
            append.getEntries(append.getEntriesCount() - 1).getIndex(),
            append.getSerializedSize(),
            Ticker.SYSTEM.nanos());
      }
      if (append != null) {
        notice.sent(append.getLeaderCommit(), append.getEntriesCount() > 0, Ticker.SYSTEM.nanos());
      }
      return stamped(append);
    }

    /* Under Ratis's lock of the next index. A follower refuses an entry that it has committed. */
    private void recoverLostAnswer() {
      FollowerInfo follower = getFollower();
      long last = follower.getNextIndex() - 1;
      if (matchIndex() >= last || hasAppendEntries() || hasPendingDataRequests()) {
        return;
      } else if (last > getRaftLog().getLastCommittedIndex()) {
        follower.setNextIndex(last);
      } else if (follower.getCommitIndex() >= last && follower.updateMatchIndex(last)) {
        getLeaderState().onFollowerSuccessAppendEntries(follower);
      }
    }

    /* Null if there are none, or the log does not reach the follower any more. */
    private @Nullable AppendEntriesRequestProto entries(long callId, long spareMillis)
        throws RaftLogIOException {
      long next = getFollower().getNextIndex();
      TermIndex previous = getPrevious(next);
      if (previous == null
          && next > RaftLog.LEAST_VALID_LOG_INDEX
          && next != getFollower().getSnapshotIndex() + 1) {
        return null;
      }
      List<LogEntryProto> entries =
          LogBatch.read(
              getRaftLog(),
              next,
              lastToSend(),
              maxAppendBytes,
              () -> getHeartbeatWaitTimeMs() > spareMillis);
      return entries.isEmpty()
          ? null
          : getLeaderState().newAppendEntriesRequestProto(getFollower(), entries, previous, callId);
    }

    private @Nullable AppendEntriesRequestProto stamped(
        @Nullable AppendEntriesRequestProto append) {
      return append == null
          ? null
          : append.toBuilder()
              .setServerRequest(services().stamp(append.getServerRequest()))
              .build();
    }

    @Override
    public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
        String id, SnapshotInfo checkpoint) {
      return Iterables.transform(
          super.newInstallSnapshotRequests(id, checkpoint),
          part ->
              part.toBuilder().setServerRequest(services().stamp(part.getServerRequest())).build());
    }

    @Override
    public long getWaitTimeMs() {
      long millis;
      // Until it has opened its stream, Ratis does not sleep, even with nothing to send.
      if (entriesWait || isWindowFull() || !hasAppendEntries()) {
        millis = getHeartbeatWaitTimeMs();
      } else if (waitsForMajority()) { // the answers of the others do not wake this appender
        millis = Math.min(getHeartbeatWaitTimeMs(), MAJORITY_POLL_MILLIS);
      } else {
        millis = super.getWaitTimeMs();
      }
      if (millis <= 0) {
        return millis;
      }
      long untilNotice = notice.sleepMillis(Ticker.SYSTEM.nanos());
      if (untilNotice == 0) {
        super.triggerHeartbeat();
      }
      return Math.min(millis, untilNotice);
    }

    /* For the appender's thread, which alone adds to the window and to Ratis's pending appends. */
    private boolean isWindowFull() {
      window.matched(matchIndex(), Ticker.SYSTEM.nanos());
      if (!hasPendingDataRequests()) {
        window.clear();
        return false;
      }
      // For a follower that has lost its directory the match index is too high to tell of answers.
      return window.isFull() || getFollower().getNextIndex() <= matchIndex();
    }

    /* For a new leader, no follower has answered yet. */
    private boolean isSilent(long electionTimeouts) {
      long silentMs = getFollower().getLastRpcResponseTime().elapsedTimeMs();
      return silentMs >= electionTimeouts * getServer().properties().maxRpcTimeoutMs();
    }
  }
}
