// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.rules.AppendWindow;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeMemory;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** The settings of Ratis that are not left at their default, each with its reason. */
final class RaftSettings {

  /** Ratis gives up a new voter that is silent for so long. */
  static final long STAGING_MILLIS = 60_000;

  private static final int MIB = 1024 * 1024;

  private static final int SNAPSHOT_CHUNK_BYTES = 4 * MIB;

  static final TimeDuration NEVER = TimeDuration.valueOf(3650, TimeUnit.DAYS);

  private RaftSettings() {}

  static RaftProperties of(GroupSettings group, NodeMemory memory, Path raftDir) {
    RaftProperties raft = new RaftProperties();
    RaftConfigKeys.Rpc.setType(raft, new Appenders());
    GrpcConfigKeys.Server.setHost(raft, group.node().bound().host());
    GrpcConfigKeys.Server.setPort(raft, group.node().bound().port());
    RaftServerConfigKeys.setStorageDir(raft, List.<File>of(raftDir.toFile()));
    // A pool without a queue or lasting threads, as FastPaths expects.
    RaftServerConfigKeys.ThreadPool.setServerCached(raft, true);
    RaftServerConfigKeys.ThreadPool.setServerSize(raft, 0);
    times(raft, group);
    log(raft, group, memory);
    sizes(raft, group);
    checkpoints(raft);
    return raft;
  }

  private static void times(RaftProperties raft, GroupSettings group) {
    // Well above Ratis's 150 to 300 ms: a collector's pause is not an election. Not higher, because
    // a follower checks when it last heard from its leader only between two sleeps of this length,
    // so that fail-over takes one and a half sleeps as a rule and two at worst.
    RaftServerConfigKeys.Rpc.setTimeoutMin(raft, time(group.node().electionMin()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(raft, time(group.node().electionMax()));
    // Before the first leader no pause of a leader can be mistaken for a failure, so be quick. A
    // replica that comes back into a running group asks for a pre-vote first, so it disturbs no
    // leader.

    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        raft, time(group.node().electionMin().dividedBy(4)));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        raft, time(group.node().electionMax().dividedBy(4)));

    // A leader that has lost its majority steps down. For this time it does not stand again,
    // though often it alone can win: its log is the longest.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        raft, time(group.node().electionMax()));
    // A long pause must not close the server.
    RaftServerConfigKeys.setCloseThreshold(raft, NEVER);

    // A new member that is taken in may fsync its copy of the data for a while.
    RaftServerConfigKeys.setStagingTimeout(
        raft, TimeDuration.valueOf(STAGING_MILLIS, TimeUnit.MILLISECONDS));
    // No request is ever repeated under its id, so nothing needs to be remembered for long.
    RaftServerConfigKeys.RetryCache.setExpiryTime(raft, TimeDuration.valueOf(2, TimeUnit.SECONDS));
  }

  private static void log(RaftProperties raft, GroupSettings group, NodeMemory memory) {
    // An entry counts only when it is fsynced: said here, so that no default can change it.
    RaftServerConfigKeys.Log.setUseMemory(raft, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(raft, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(raft, false);
    RaftServerConfigKeys.Log.setForceSyncNum(raft, 128);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        raft, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    // The state machine stores nothing beside the log. Asked after an fsync instead of before, it
    // knows how long that took.
    RaftServerConfigKeys.Log.StateMachineData.setSync(raft, false);
    // A lone writer waits for no extra entry.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(raft, false);

    // AppendSequencer does the work that this setting leaves undone.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(raft, false);
    RaftServerConfigKeys.Log.setSegmentSizeMax(
        raft, SizeInBytes.valueOf(group.profile().segmentBytes()));
    // Smaller steps change neither speed nor bytes with many writers, and cost a lone writer more.
    RaftServerConfigKeys.Log.setPreallocatedSize(
        raft, SizeInBytes.valueOf(group.profile().preallocatedBytes()));
    // The bounds of one group between two polls of LogCache, which bounds all groups together.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(raft, 8);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
        raft, SizeInBytes.valueOf(memory.segmentCache()));
    // The state machine has the log cut, even while a replica is away, but for a tail; the tail
    // that Ratis knows is a number of entries, regardless of their size. By itself Ratis cuts only
    // after a checkpoint that it was asked for, and then no more than every replica has.
    RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(raft, false);
    RaftServerConfigKeys.Log.setPurgeGap(raft, 1);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(raft, 0);
  }

  /* command limit < entry limit = appender limit < write buffer, entry limit < message size */
  private static void sizes(RaftProperties raft, GroupSettings group) {
    int entry = group.maxEntryBytes();
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(raft, SizeInBytes.valueOf(entry));
    RaftServerConfigKeys.Log.setWriteBufferSize(raft, SizeInBytes.valueOf(group.logBufferBytes()));
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        raft, SizeInBytes.valueOf(SNAPSHOT_CHUNK_BYTES));
    GrpcConfigKeys.setMessageSizeMax(raft, SizeInBytes.valueOf(group.messageBytes()));

    // An append that finds the queue of the log's writer full waits with the log locked, and until
    // it is taken nothing is applied. So all appends fit: in bytes, and in any number.
    long appends =
        Math.max(group.node().maxBytes(), (long) AppendWindow.OF_ANY_SIZE * entry) + 64L * MIB;
    RaftServerConfigKeys.Log.setQueueByteLimit(
        raft, SizeInBytes.valueOf(Math.min(appends, Integer.MAX_VALUE - MIB)));
    RaftServerConfigKeys.Log.setQueueElementLimit(raft, Integer.MAX_VALUE);
    // The node's own bounds come first, and report the overload before Ratis does.
    RaftServerConfigKeys.Write.setElementLimit(raft, Integer.MAX_VALUE / 2);
    RaftServerConfigKeys.Write.setByteLimit(raft, SizeInBytes.valueOf(1L << 50));
  }

  private static void checkpoints(RaftProperties raft) {
    // The state machine takes checkpoints by itself: it knows how many bytes the log has grown by.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(raft, false);
    RaftServerConfigKeys.Snapshot.setRetentionFileNum(raft, 2);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(raft, false);
    RaftServerConfigKeys.Snapshot.setCreationGap(raft, 1);
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
