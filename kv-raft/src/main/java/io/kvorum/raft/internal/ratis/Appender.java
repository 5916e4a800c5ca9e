// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.KvStateMachine;
import io.kvorum.raft.internal.group.rules.CommitRule;
import io.kvorum.raft.internal.group.rules.Replication;
import io.kvorum.raft.internal.net.tls.RateLimitedLog;
import io.kvorum.raft.internal.runtime.Pacing;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a leader's log and heartbeats to one follower, as {@link Replication} decides. It has no
 * thread. Each event asks for a pass ({@link DrainLoop}): a new entry, an answer, a commit, a tick
 * of {@link Heartbeats}. So the thread that appends an entry sends it. A pass that may read a file
 * goes to a thread of the node's pool.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A message is sent only if this replica still led when the message was complete. Its log is
 *       cut only after the appenders were stopped, so no message mixes two leaders' logs, and a
 *       stop need not wait for a pass.
 *   <li>No commit rests on the fsyncs of truncated entries, which Ratis counts until the truncation
 *       is done. A leader sends nothing before its own truncation is done.
 * </ol>
 */
final class Appender extends LogAppenderBase implements Followers.Follower, Replication.Link {

  private static final Logger LOG = LoggerFactory.getLogger(Appender.class);

  private static final long TRUNCATION_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * So many of the newest entries are taken to be on the heap, unless they were sent before. A full
   * {@link LogCache} may have evicted one, but its file was just written.
   */
  private static final int CACHED_ENTRIES = 2 * Pacing.MOST;

  private final Appenders.Shared shared;
  private final FollowerInfo follower;
  private final RaftLog log;
  private final KvStateMachine machine;
  private final UUID group;
  private final long leaderTerm;
  private final long maxAppendBytes;
  private final DrainLoop passes;
  private final AppendRequests requests;
  private final CatchUp catchUp;
  private final Replication replication = new Replication(this);
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);

  private enum State {
    NEW,
    RUNNING,
    STOPPED
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.NEW);
  private volatile boolean isTickDue = true;

  /* The true match index. Ratis's own stays within the CommitLimit. */
  private final AtomicLong confirmed = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

  // Of the passes.
  private final AppendStream appends;
  private final AppendStream heartbeats;
  private boolean hasBegun;
  private long unreadable = RaftLog.INVALID_LOG_INDEX; // where reading the log has failed
  private boolean hasAlarm;
  private long alarmAt;
  private @Nullable RaftConfiguration configuration;
  private boolean isMember; // of that configuration

  Appender(
      RaftServer.Division server,
      LeaderState office,
      FollowerInfo follower,
      Appenders.Shared shared) {
    super(server, office, follower);
    this.shared = shared;
    this.follower = follower;
    this.log = server.getRaftLog();
    this.machine = (KvStateMachine) server.getStateMachine();
    this.group = server.getMemberId().getGroupId().getUuid();
    this.leaderTerm = server.getInfo().getCurrentTerm();
    this.maxAppendBytes =
        RaftServerConfigKeys.Log.Appender.bufferByteLimit(server.getRaftServer().getProperties())
            .getSize();
    this.passes = new DrainLoop(this::pass, shared.threads());
    this.requests = new AppendRequests(office, follower, services());
    this.catchUp = new CatchUp(this, machine, shared.connections());
    this.appends = stream(RaftConnections.Use.ENTRIES);
    this.heartbeats = stream(RaftConnections.Use.HEARTBEATS);
  }

  private AppendStream stream(RaftConnections.Use use) {
    return new AppendStream(
        follower.getName(),
        () -> shared.connections().to(id(), use),
        this::arrived,
        passes::request);
  }

  private String id() {
    return follower.getId().toString();
  }

  private GatedServices services() {
    return (GatedServices) getServerRpc();
  }

  // ---- events: any thread --------------------------------------------------------------------

  @Override
  public void start() {
    if (state.compareAndSet(State.NEW, State.RUNNING)) {
      shared.followers().begin(group, id(), this);
      passes.request();
    }
  }

  @Override
  public CompletableFuture<LifeCycle.State> stopAsync() {
    state.set(State.STOPPED);
    shared.followers().end(group, id(), this);
    passes.request();
    return super.stopAsync(); // of the thread that was never started
  }

  @Override
  public boolean isRunning() {
    return state.get() == State.RUNNING && super.isRunning();
  }

  @Override
  public void notifyLogAppender() {
    if (!replication.isAway()) {
      passes.request();
    }
  }

  @Override
  public void triggerHeartbeat() {
    if (replication.oweCommitIndex()) {
      passes.request();
    }
  }

  @Override
  public void oweNextCommit() {
    replication.oweNextCommit();
  }

  @Override
  public void tick() {
    isTickDue = true;
    passes.request();
  }

  @Override
  public void hasStarted() {
    appends.endPause();
    heartbeats.endPause();
    tick();
  }

  /* A commit must not wait for a pass, which may be reading a file. */
  private void arrived(AppendEntriesReplyProto answer) {
    follower.updateLastRpcResponseTime();
    if (answer.getResult() == AppendResult.SUCCESS) {
      var _ = follower.updateCommitIndex(answer.getFollowerCommit());
      matched(answer.getMatchIndex());
    }
  }

  @Override
  public void matched(long index) {
    boolean raisesLimit = shared.followers().limit(group).confirmed(leaderTerm, id(), index);
    long _ = confirmed.accumulateAndGet(index, Math::max);
    if (raisesLimit) {
      shared.followers().countMatches(group);
    } else {
      countMatch();
    }
  }

  @Override
  public void countMatch() {
    long held = confirmed.get(); // first: the floor of a lease that is granted later covers it
    long index = Math.min(held, shared.followers().limit(group).highest(leaderTerm));
    if (follower.updateMatchIndex(index) && (isNewcomer() || !shared.followers().commit(group))) {
      tellRatis();
    }
  }

  @Override
  public @Nullable AppendEntriesRequestProto heartbeat() {
    long last = replication.held();
    if (!isRunning()
        || last != log.getNextIndex() - 1
        || isNewcomer()
        || catchUp.checkpoint() != null) {
      return null;
    }
    AppendEntriesRequestProto beat = requests.heartbeat(getPrevious(last + 1));
    return isRunning() ? beat : null;
  }

  /* Whatever it has to say but yes, it says again on its own stream. */
  @Override
  public void answered(AppendEntriesReplyProto answer) {
    if (answer.getResult() == AppendResult.SUCCESS) {
      arrived(answer);
    } else {
      tick();
    }
  }

  @Override
  public long matchIndex() {
    return Math.max(confirmed.get(), follower.getMatchIndex());
  }

  @Override
  public long countedIndex() {
    return follower.getMatchIndex();
  }

  @Override
  public long silentMillis() {
    return follower.getLastRpcResponseTime().elapsedTimeMs();
  }

  @Override
  public boolean isSending() {
    return appends.isSending(Ticker.SYSTEM.nanos()) && !replication.isAway();
  }

  @Override
  public @Nullable String problem() {
    return catchUp.problem();
  }

  @Override
  public void abandon() {
    if (isNewcomer()) {
      RatisInternals.backdateAnswer(follower, RaftSettings.STAGING_MILLIS);
    }
  }

  private boolean isNewcomer() {
    return getLeaderState().isFollowerBootstrapping(follower);
  }

  /* For a new leader, each follower has been silent for one timeout. */
  @Override
  public boolean isSilent(long electionTimeouts) {
    return silentMillis() >= electionTimeouts * getServer().properties().maxRpcTimeoutMs();
  }

  private int electionMinMillis() {
    return getServer().properties().minRpcTimeoutMs();
  }

  // ---- a pass --------------------------------------------------------------------------------

  private boolean pass(boolean mayBlock) {
    try {
      if (isRunning()) {
        return work(mayBlock, Ticker.SYSTEM.nanos());
      } else if (state.get() == State.STOPPED) {
        appends.close();
        heartbeats.close();
        catchUp.close();
      }
    } catch (IOException | RuntimeException | Error e) {
      try {
        fail(e);
      } catch (VirtualMachineError again) { // the pass stays half done
        shared.scheduler().report(again);
      }
    }
    return true;
  }

  /* The next tick tries again. Ratis's restart of an appender would drop a newcomer's. */
  private void fail(Throwable cause) {
    LOG.debug("{}: an attempt to replicate the log failed", follower.getName(), cause);
    if (isRunning()) {
      warnings.say(follower.getName() + ": sending the log failed and will be retried: " + cause);
      if (cause instanceof RaftLogIOException) {
        unreadable = follower.getNextIndex();
        if (machine.checkpointer().begin().getIndex() < unreadable) {
          var _ = machine.checkpointer().takeEarly(); // to be sent in place of the entries
        }
      }
      sendAgain(Ticker.SYSTEM.nanos());
    } else if (cause instanceof VirtualMachineError) { // no tick follows, and holds would remain
      shared.scheduler().report(cause);
    }
  }

  private boolean work(boolean mayBlock, long now) throws IOException {
    hasAlarm &= alarmAt - now > 0;
    readAnswers(now);
    if (!mayBlock && !keepsUp()) {
      return false;
    } else if (!hasBegun && !begin(now)) {
      return true;
    }
    followProgress();
    if (isTickDue && !isPaused(heartbeats, now)) {
      isTickDue = false;
      if (silentMillis() >= Heartbeats.periodMillis(electionMinMillis()) / 2) {
        replication.sendHeartbeat(now);
      }
    }
    if (mayBlock && needsCheckpoint()) {
      if (!isSilent(1)) {
        catchUp.sendCheckpoint();
      }
    } else {
      replication.send(now);
    }
    return true;
  }

  /* Whether all that it lacks is on the heap. */
  private boolean keepsUp() {
    long lacks = log.getNextIndex() - follower.getNextIndex();
    return hasBegun
        && !isNewcomer()
        && catchUp.checkpoint() == null
        && (lacks <= 0
            || (lacks <= CACHED_ENTRIES && !replication.isBehind() && !needsCheckpoint()));
  }

  /* The term is durable before a message reveals it. A failed disk stops the replica by itself. */
  private boolean begin(long now) {
    if (machine.isLogTruncating()) { // until the first entry of this term is fsynced
      wakeIn(TRUNCATION_POLL_NANOS, now);
      return false;
    }
    try {
      shared.gates().gate(group).lead();
      hasBegun = true;
    } catch (IOException e) {
      LOG.debug(
          "{}: replication is delayed because this replica may not act as leader yet",
          follower.getName(),
          e);
      wakeIn(RETRY_NANOS, now);
    }
    return hasBegun;
  }

  private boolean isPaused(AppendStream stream, long now) {
    long nanos = stream.pauseNanos(now);
    if (nanos > 0) {
      wakeIn(nanos, now);
    }
    return nanos > 0;
  }

  /* An earlier alarm will do: its pass sets the next one. So a stream of writes sets few. */
  @Override
  public void wakeIn(long nanos, long now) {
    if (!hasAlarm || now + nanos - alarmAt < 0) {
      hasAlarm = true;
      alarmAt = now + nanos;
      Scheduler.SYSTEM.later(nanos, passes::request);
    }
  }

  // ---- answers -------------------------------------------------------------------------------

  private void readAnswers(long now) {
    readAnswers(appends, now);
    readAnswers(heartbeats, now);
    if (appends.hasBroken(now)) {
      replication.lost();
    }
    if (heartbeats.hasBroken(now)) {
      isTickDue = true;
    }
  }

  private void readAnswers(AppendStream stream, long now) {
    for (var answer = stream.poll(now); answer != null; answer = stream.poll(now)) {
      long call = answer.getServerReply().getCallId();
      if (answer.getResult() == AppendResult.NOT_LEADER) {
        // The term of a newcomer does not end this leadership.
        var _ = onFollowerTerm(answer.getTerm());
        sendAgain(now);
      } else if (answer.getResult() != AppendResult.SUCCESS) {
        replication.refused(call, answer.getNextIndex(), answer.getFollowerCommit());
      } else if (answer.getIsHearbeat()) {
        replication.confirmedHeartbeat(call, answer.getFollowerCommit());
      } else if (replication.confirmed(call, answer.getMatchIndex(), now)
          && replication.isBehind()) {
        // The match index of an emptied follower does not rise, but a transfer may wait.
        tellRatis();
      }
    }
  }

  private void sendAgain(long now) {
    appends.fail(now);
    replication.lost();
  }

  /* Without the server's monitor, for which a pass must not wait. */
  @Override
  public boolean onFollowerTerm(long term) {
    return getLeaderState().onFollowerTerm(follower, term);
  }

  // ---- newcomers and checkpoints -------------------------------------------------------------

  private void followProgress() {
    if (catchUp.poll(this::admit)) {
      long installed = follower.getSnapshotIndex();
      confirmed.set(installed); // the follower may have lost what it had confirmed
      replication.installed(installed);
      matched(installed);
    }
    if (!isNewcomer()) {
      return;
    }
    /*
     * Ratis takes a new learner for a newcomer as long as this leader leads, and each later addition
     * of a member would wait for it. No quorum counts a learner, so it is added first and gets its
     * copy afterwards.
     */
    if (follower.getPeer().getStartupRole() == RaftPeerRole.LISTENER) {
      synchronized (getServer()) { // as Ratis does while it judges newcomers
        tellRatis(); // it looks when the monitor is free
        RatisInternals.catchUp(follower);
      }
    } else {
      tellRatis(); // else a newcomer that has died would hold up all changes of members
    }
  }

  /* A newcomer's pass may block. */
  private boolean admit() {
    if (shared.followers().heldBack(group).containsKey(id())) {
      return false;
    }
    if (isNewcomer()) {
      shared.followers().admitChange(group);
    }
    return true;
  }

  /* Has Ratis look at commits, a transfer and a change of members. It counts as no answer. */
  private void tellRatis() {
    getLeaderState().onFollowerSuccessAppendEntries(follower);
  }

  @Override
  public boolean isMember() {
    RaftConfiguration now = getServer().getRaftConf();
    if (!now.equals(configuration)) {
      configuration = now;
      isMember =
          Stream.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
              .flatMap(role -> now.getCurrentPeers(role).stream())
              .anyMatch(peer -> peer.getId().equals(follower.getId()));
    }
    return isMember;
  }

  /* A newcomer that has confirmed nothing gets one even if the log would do. */
  private boolean needsCheckpoint() {
    long next = follower.getNextIndex();
    if (next != unreadable && matchIndex() >= 0 && next >= log.getStartIndex() && isLinked(next)) {
      return false;
    }
    SnapshotInfo newest = getServer().getStateMachine().getLatestSnapshot();
    return newest != null
        && (shouldInstallSnapshot(true)
            || ((next == unreadable || !isLinked(next)) && next <= newest.getIndex()));
  }

  /*
   * Whether an append from this index on can name the entry before it. Ratis's own rule takes a
   * follower that was sent no checkpoint for one that has a checkpoint at index 0.
   */
  private boolean isLinked(long next) {
    return next == RaftLog.LEAST_VALID_LOG_INDEX || getPrevious(next) != null;
  }

  /* The checkpoint was sent when it was the newest, and its last entry need not be in the log. */
  @Override
  public @Nullable TermIndex getPrevious(long nextIndex) {
    TermIndex previous = super.getPrevious(nextIndex);
    TermIndex sent = catchUp.checkpoint();
    return previous == null && sent != null && sent.getIndex() == nextIndex - 1 ? sent : previous;
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String id, SnapshotInfo checkpoint) {
    Iterable<InstallSnapshotRequestProto> all = super.newInstallSnapshotRequests(id, checkpoint);
    return () -> CheckpointCopy.mapped(all.iterator(), this::stamped);
  }

  private InstallSnapshotRequestProto stamped(InstallSnapshotRequestProto part) {
    if (!isRunning()) { // Ratis has put the newest term into it
      throw new IllegalStateException("this replica is no longer the leader");
    }
    return part.toBuilder().setServerRequest(services().stamp(part.getServerRequest())).build();
  }

  // ---- for the replication -------------------------------------------------------------------

  @Override
  public long term() {
    return getServer().getInfo().getCurrentTerm();
  }

  @Override
  public long lastIndex() {
    return log.getNextIndex() - 1;
  }

  @Override
  public long commitIndex() {
    return log.getLastCommittedIndex();
  }

  @Override
  public long termAt(long index) {
    TermIndex entry = getPrevious(index + 1);
    return entry == null ? Replication.NONE : entry.getTerm();
  }

  @Override
  public long followerCommit() {
    return follower.getCommitIndex();
  }

  @Override
  public long nextIndex() {
    return follower.getNextIndex();
  }

  @Override
  public void setNextIndex(long index) {
    follower.setNextIndex(index);
  }

  @Override
  public long nextCallId() {
    return requests.nextCallId();
  }

  @Override
  public boolean areAppendsPaused(long now) {
    return isPaused(appends, now);
  }

  @Override
  public boolean areHeartbeatsPaused(long now) {
    return isPaused(heartbeats, now);
  }

  @Override
  public long heldByMajority() {
    List<String> voters =
        getServer().getRaftConf().getCurrentPeers().stream()
            .map(voter -> voter.getId().toString())
            .toList();
    return CommitRule.heldByMajority(
        voters,
        getServer().getId().toString(),
        log.getFlushIndex(),
        shared.followers().indexes(group, Followers.Follower::matchIndex));
  }

  @Override
  public Replication.@Nullable Batch read(long first, long last) throws RaftLogIOException {
    TermIndex previous = getPrevious(first);
    if (previous == null && first > RaftLog.LEAST_VALID_LOG_INDEX) {
      return null;
    }
    List<LogEntryProto> entries =
        adopted(LogBatch.read(log, first, last, maxAppendBytes, this::hasTime));
    if (entries.isEmpty()) {
      return null;
    }
    return new Replication.Batch() {
      @Override
      public long lastIndex() {
        return first + entries.size() - 1;
      }

      @Override
      public long send(long committed, boolean isProbe, long now) {
        AppendEntriesRequestProto append =
            requests.append(previous, entries, committed, isProbe || isNewcomer(), now);
        if (!isRunning()) {
          return Replication.NONE;
        }
        appends.send(append, now);
        follower.updateNextIndex(lastIndex() + 1);
        return append.getSerializedSize();
      }
    };
  }

  /*
   * Ratis appends a configuration before it adopts it. In between, isMember() still says yes for a
   * voter that leaves. So that entry waits for the pass that Ratis asks for afterwards.
   */
  private List<LogEntryProto> adopted(List<LogEntryProto> entries) {
    long known = Objects.requireNonNull(configuration).getLogEntryIndex();
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).hasConfigurationEntry() && entries.get(i).getIndex() > known) {
        return entries.subList(0, i);
      }
    }
    return entries;
  }

  /* Reading files must not hold up a heartbeat. */
  private boolean hasTime() {
    return !isTickDue || silentMillis() < electionMinMillis() / 2;
  }

  @Override
  public boolean sendHeartbeat(long named, long committed, long now) {
    AppendEntriesRequestProto beat = requests.heartbeat(getPrevious(named + 1));
    if (beat.getLeaderCommit() > committed) {
      beat = beat.toBuilder().setLeaderCommit(committed).build();
    }
    if (!isRunning()) {
      return false;
    }
    heartbeats.send(beat, now);
    return true;
  }

  // ---- for Ratis's own appenders and reads, which are not used -------------------------------

  @Override
  public void run() {
    throw new UnsupportedOperationException(
        "internal error: this log appender does not run in a thread of its own");
  }

  @Override
  public long getCallId() {
    return requests.nextCallId();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return Comparator.naturalOrder();
  }
}
