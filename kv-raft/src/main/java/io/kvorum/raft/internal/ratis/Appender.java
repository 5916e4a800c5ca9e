// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.KvStateMachine;
import io.kvorum.raft.internal.net.tls.RateLimitedLog;
import io.kvorum.raft.internal.runtime.Pacing;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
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
import org.apache.ratis.thirdparty.com.google.common.collect.Iterables;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a leader's log and heartbeats to one follower. It has no thread. Each event asks for a pass
 * ({@link DrainLoop}): a new entry, an answer, a commit, a tick of {@link Heartbeats}. So the
 * thread that appends an entry sends it. A pass that may read a file goes to a thread of the node's
 * pool.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>A message is sent only if this replica still led when the message was complete. Its log is
 *       cut only after the appenders were stopped, so no message mixes two leaders' logs, and a
 *       stop need not wait for a pass.
 *   <li>A message tells no commit index beyond the last entry that it names.
 *   <li>Each entry is sent until the follower has confirmed it. After a refusal or a broken stream
 *       one append is under way, until one is confirmed.
 *   <li>A replica that joins or leaves gets only entries that a majority of the voters hold. It
 *       cannot stand, and its vote may be needed. With the longest log it would refuse that vote.
 *   <li>A follower that has long been silent gets only heartbeats. One on an empty directory
 *       refuses entries until the others have answered its greeting, which entries would hold up.
 *   <li>No commit rests on the fsyncs of truncated entries, which Ratis counts until the truncation
 *       is done. A leader sends nothing before its own truncation is done, and a heartbeat commits
 *       an entry of an earlier term only if the follower has confirmed it.
 * </ol>
 */
final class Appender extends LogAppenderBase implements Followers.Follower {

  private static final Logger LOG = LoggerFactory.getLogger(Appender.class);

  private static final int AWAY_TIMEOUTS = 3;
  private static final long MAJORITY_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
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
  private final long maxAppendBytes;
  private final DrainLoop passes;
  private final AppendRequests requests;
  private final CatchUp catchUp;
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);

  private enum State {
    NEW,
    RUNNING,
    STOPPED
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.NEW);
  private volatile boolean isTickDue = true;

  /** The commit index that a read at the follower waits for. */
  private final AtomicLong owed = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

  /** The last entry that the follower has confirmed. It falls when the follower loses its log. */
  private volatile long held = RaftLog.INVALID_LOG_INDEX;

  // Of the passes.
  private final AppendStream appends;
  private final AppendStream heartbeats;
  private final AppendWindow window = new AppendWindow();
  private final CommitNotice notice = new CommitNotice();
  private boolean hasBegun;
  private boolean isProbing = true;
  private boolean isBehind; // it was set back, and has not been sent the last entry since
  private long unreadable = RaftLog.INVALID_LOG_INDEX; // where reading the log has failed
  private long believedFrom; // answers to earlier calls are out of date
  private long told = RaftLog.INVALID_LOG_INDEX; // the commit index, by a heartbeat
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

  private GuardedServices services() {
    return (GuardedServices) getServerRpc();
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
    if (!isSilent(AWAY_TIMEOUTS)) {
      passes.request();
    }
  }

  @Override
  public void triggerHeartbeat() {
    long committed = log.getLastCommittedIndex();
    if (follower.getCommitIndex() < committed) {
      owed.accumulateAndGet(committed, Math::max);
      passes.request();
    }
  }

  @Override
  public void tick() {
    isTickDue = true;
    passes.request();
  }

  /* A commit must not wait for a pass, which may be reading a file. */
  private void arrived(AppendEntriesReplyProto answer) {
    follower.updateLastRpcResponseTime();
    if (answer.getResult() == AppendResult.SUCCESS) {
      boolean unused = follower.updateCommitIndex(answer.getFollowerCommit());
      matched(answer.getMatchIndex());
    }
  }

  private void matched(long index) {
    if (follower.updateMatchIndex(index) && (isNewcomer() || !shared.followers().commit(group))) {
      tellRatis();
    }
  }

  @Override
  public @Nullable AppendEntriesRequestProto heartbeat() {
    long last = held;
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
    return follower.getMatchIndex();
  }

  @Override
  public long silentMillis() {
    return follower.getLastRpcResponseTime().elapsedTimeMs();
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
  private boolean isSilent(long electionTimeouts) {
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
      fail(e);
    }
    return true;
  }

  /* The next tick tries again. Ratis's restart of an appender would drop a newcomer's. */
  private void fail(Throwable cause) {
    LOG.debug("{}: a pass has failed", follower.getName(), cause);
    if (isRunning()) {
      warnings.say(
          follower.getName() + ": the log could not be sent; this is tried again: " + cause);
      if (cause instanceof RaftLogIOException) {
        unreadable = follower.getNextIndex();
        if (machine.checkpointer().begin().getIndex() < unreadable) {
          boolean unused = machine.checkpointer().takeEarly(); // to be sent in place of the entries
        }
      }
      sendAgain(Ticker.SYSTEM.nanos());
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
        sendHeartbeat(now);
      }
    }
    if (mayBlock && needsCheckpoint()) {
      if (!isSilent(1)) {
        catchUp.sendCheckpoint();
      }
    } else if (!isSilent(AWAY_TIMEOUTS)) {
      sendEntries(now);
      isBehind = isBehind && (isProbing || follower.getNextIndex() < log.getNextIndex());
      tellCommitIndex(now);
    }
    return true;
  }

  /* Whether all that it lacks is on the heap. */
  private boolean keepsUp() {
    long lacks = log.getNextIndex() - follower.getNextIndex();
    return hasBegun
        && !isNewcomer()
        && catchUp.checkpoint() == null
        && (lacks <= 0 || (lacks <= CACHED_ENTRIES && !isBehind && !needsCheckpoint()));
  }

  /* The term is durable before a message reveals it. A failed disk stops the replica by itself. */
  private boolean begin(long now) {
    if (machine.isLogTruncating()) { // until the first entry of this term is fsynced
      wakeIn(MAJORITY_POLL_NANOS, now);
      return false;
    }
    try {
      shared.gates().gate(group).lead();
      hasBegun = true;
    } catch (IOException e) {
      LOG.debug("{}: it may not lead yet", follower.getName(), e);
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
  private void wakeIn(long nanos, long now) {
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
      goOnAt(window.firstIndex(follower.getNextIndex()));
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
        boolean unused = onFollowerTerm(answer.getTerm());
        sendAgain(now);
      } else if (call >= believedFrom && answer.getResult() != AppendResult.SUCCESS) {
        refused(answer);
      } else if (call >= believedFrom) {
        confirmed(answer, now);
      }
    }
  }

  private void confirmed(AppendEntriesReplyProto answer, long now) {
    if (answer.getIsHearbeat()) {
      if (isProbing && window.isEmpty()) { // a refusal may have told an older commit index
        holdsItsCommits(answer);
      }
      return;
    }
    believedFrom = answer.getServerReply().getCallId();
    isProbing = false;
    held = answer.getMatchIndex();
    window.matched(held, now);
    if (isBehind) { // the match index of an emptied follower does not rise, but a transfer may wait
      tellRatis();
    }
  }

  /*
   * The follower lacks the entry before, or has committed the first one. It may lack entries that it
   * has confirmed, if it has lost its directory.
   */
  private void refused(AppendEntriesReplyProto answer) {
    goOnAt(Math.min(answer.getNextIndex(), log.getNextIndex()));
    held = RaftLog.INVALID_LOG_INDEX;
    holdsItsCommits(answer);
  }

  /* What a follower has committed is in every leader's log. */
  private void holdsItsCommits(AppendEntriesReplyProto answer) {
    long last = Math.max(held, Math.min(answer.getFollowerCommit(), follower.getNextIndex() - 1));
    held = last;
    matched(last);
  }

  private void sendAgain(long now) {
    appends.fail(now);
    goOnAt(window.firstIndex(follower.getNextIndex()));
  }

  private void goOnAt(long next) {
    follower.setNextIndex(next);
    window.clear();
    isProbing = true;
    isBehind = true;
    believedFrom = requests.nextCallId();
  }

  /* Without the server's monitor, for which a pass must not wait. */
  @Override
  public boolean onFollowerTerm(long term) {
    return getLeaderState().onFollowerTerm(follower, term);
  }

  // ---- newcomers and checkpoints -------------------------------------------------------------

  private void followProgress() {
    if (catchUp.poll(() -> shared.followers().heldBack(group).containsKey(id()))) {
      held = follower.getMatchIndex();
      goOnAt(held + 1);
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

  /* Has Ratis look at commits, a transfer and a change of members. It counts as no answer. */
  private void tellRatis() {
    getLeaderState().onFollowerSuccessAppendEntries(follower);
  }

  /* Whether the newest configuration has it as a voter or a learner. */
  private boolean isMember() {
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
    if (next != unreadable
        && matchIndex() >= 0
        && next >= log.getStartIndex()
        && getPrevious(next) != null) {
      return false;
    }
    SnapshotInfo newest = getServer().getStateMachine().getLatestSnapshot();
    return newest != null
        && (shouldInstallSnapshot(true) || (next == unreadable && next <= newest.getIndex()));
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
    return Iterables.transform(
        super.newInstallSnapshotRequests(id, checkpoint),
        part -> {
          if (!isRunning()) { // Ratis has put the newest term into it
            throw new IllegalStateException("this replica does not lead any more");
          }
          return part.toBuilder()
              .setServerRequest(services().stamp(part.getServerRequest()))
              .build();
        });
  }

  // ---- sending -------------------------------------------------------------------------------

  private void sendEntries(long now) throws RaftLogIOException {
    while (isProbing ? window.isEmpty() : !window.isFull()) {
      long next = follower.getNextIndex();
      long last = log.getNextIndex() - 1; // first: a change of members behind it is not sent yet
      if (next > last || isPaused(appends, now)) {
        return;
      } else if (!isMember()) {
        last = Math.min(last, heldByMajority());
      }
      if (next > last) {
        wakeIn(MAJORITY_POLL_NANOS, now); // the answers of the others are no event here
        return;
      } else if (!sendEntries(next, last, now)) {
        return;
      }
    }
  }

  private long heldByMajority() {
    List<String> voters =
        getServer().getRaftConf().getCurrentPeers().stream()
            .map(voter -> voter.getId().toString())
            .toList();
    return shared
        .followers()
        .heldByMajority(group, voters, getServer().getId().toString(), log.getFlushIndex());
  }

  /* False if nothing was sent, as when the log does not reach the follower any more. */
  private boolean sendEntries(long next, long last, long now) throws RaftLogIOException {
    TermIndex previous = getPrevious(next);
    if (previous == null
        && next > RaftLog.LEAST_VALID_LOG_INDEX
        && next != follower.getSnapshotIndex() + 1) {
      return false;
    }
    List<LogEntryProto> entries = LogBatch.read(log, next, last, maxAppendBytes, this::hasTime);
    if (entries.isEmpty()) {
      return false;
    }
    long end = next + entries.size() - 1;
    long committed = Math.min(log.getLastCommittedIndex(), end);
    AppendEntriesRequestProto append =
        requests.append(previous, entries, committed, isProbing || isNewcomer(), now);
    if (!isRunning()) {
      return false;
    }
    follower.updateNextIndex(end + 1);
    window.sent(next, end, append.getSerializedSize(), now);
    notice.sent(committed, true, now);
    appends.send(append, now);
    return true;
  }

  /* Reading files must not hold up a heartbeat. */
  private boolean hasTime() {
    return !isTickDue || silentMillis() < electionMinMillis() / 2;
  }

  private void tellCommitIndex(long now) {
    long wanted = owed.get();
    long wait = CommitNotice.NEVER;
    if (wanted > Math.max(told, follower.getCommitIndex()) && wanted <= held) {
      wait = 0;
    } else if (window.isEmpty() && held == log.getNextIndex() - 1) {
      wait = notice.waitNanos(log.getLastCommittedIndex(), now);
    }
    if (wait == 0 && !isPaused(heartbeats, now)) {
      sendHeartbeat(now);
    } else if (wait > 0 && wait != CommitNotice.NEVER) {
      wakeIn(wait, now);
    }
  }

  /* It may overtake the appends under way, so it names an entry before them. */
  private void sendHeartbeat(long now) {
    long named = window.isEmpty() ? follower.getNextIndex() - 1 : held;
    long committed = Math.min(log.getLastCommittedIndex(), named);
    AppendEntriesRequestProto beat = requests.heartbeat(getPrevious(named + 1));
    if (beat.getPreviousLog().getTerm() < beat.getLeaderTerm()) {
      committed = Math.min(beat.getLeaderCommit(), matchIndex());
      beat = beat.toBuilder().setLeaderCommit(committed).build();
    }
    if (isRunning()) {
      told = Math.max(told, committed);
      notice.sent(committed, false, now);
      heartbeats.send(beat, now);
    }
  }

  // ---- for Ratis's own appenders and reads, which are not used -------------------------------

  @Override
  public void run() {
    throw new UnsupportedOperationException("this appender has no thread");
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
