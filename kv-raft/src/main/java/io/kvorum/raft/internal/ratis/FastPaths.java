// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.rules.CommitRule;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Takes changes of threads out of the way of an entry in one group. Each shortcut needs reflection,
 * and the group works without it.
 *
 * <ul>
 *   <li>On a follower, the thread that has fsynced an append answers it.
 *   <li>On the leader, the thread that reads that answer commits the entry.
 *   <li>Ratis's updater forgets no signal, so an idle one need not look ten times a second.
 * </ul>
 */
final class FastPaths {

  private final RatisGroup group;
  private final RaftServer.Division division;
  private final RaftLog log;
  private final Followers followers;
  private final KeptSignal updater;
  private final boolean wakesUpdater;

  /** Installs them in a server that has started. */
  FastPaths(RatisGroup group, Followers followers) {
    this.group = group;
    this.division = group.division();
    this.log = group.log();
    this.followers = followers;
    this.updater = new KeptSignal(division.getMemberId());
    this.wakesUpdater = RatisInternals.replaceSignalOfUpdater(division, updater);
    RatisInternals.serverPool(division).ifPresent(FastPaths::answerAtOnce);
  }

  /** The commit index was raised past Ratis's server. */
  void wakeUpdater() {
    updater.signal();
  }

  /**
   * Commits the commands that a majority holds. It takes no monitor, so the network's thread may
   * call it.
   *
   * @return false if that is left to Ratis: during a proposal, or a change of members or leader
   */
  boolean commit() {
    try {
      return wakesUpdater && tryCommit();
    } catch (IllegalStateException e) {
      return false; // the log has closed
    }
  }

  private boolean tryCommit() {
    long term = group.term();
    RaftConfiguration members = division.getRaftConf();
    Voters voters = group.voters();
    long committed = log.getLastCommittedIndex();
    if (!group.isElected()
        || members.getLogEntryIndex() > committed
        || !voters.previous().isEmpty()
        || group.election().isTransferring()) {
      return false;
    }
    long held =
        CommitRule.durableIndex(
            voters,
            group.self(),
            log.getFlushIndex(),
            followers.indexes(group.group(), Followers.Follower::countedIndex));
    // All that was read is of one leadership and one configuration.
    if (!group.isElected() || group.term() != term || !members.equals(division.getRaftConf())) {
      return false;
    } else if (held <= committed) {
      return true;
    } else if (group.isProposing()) {
      // Ratis notes who waits for an entry after the append, and would answer nobody before that.
      return false;
    }
    LogEntryHeader[] entries = log.getEntries(committed + 1, held + 1);
    if (entries == null || entries.length == 0 || !areCommands(entries)) {
      return false;
    } else if (CommitRule.commits(entries[entries.length - 1].getTerm(), term)
        && log.updateCommitIndex(held, term, true)) {
      updater.signal();
      followers.notifyAppenders(group.group());
    }
    return true;
  }

  /* Ratis has more to do when it commits a configuration. */
  private static boolean areCommands(LogEntryHeader[] entries) {
    for (LogEntryHeader entry : entries) {
      if (entry.getLogEntryBodyCase() != LogEntryProto.LogEntryBodyCase.STATEMACHINELOGENTRY) {
        return false;
      }
    }
    return true;
  }

  /*
   * Runs the end of an append on the calling thread: it is the only whenCompleteAsync in the
   * server's pool. That pool has no queue, so without threads it gives each task to its handler. The
   * other tasks are rare, and each gets a thread, as a transfer of leadership blocks in one.
   */
  static void answerAtOnce(ThreadPoolExecutor pool) {
    ThreadFactory threads = pool.getThreadFactory();
    pool.setRejectedExecutionHandler((task, same) -> {
      if (task.getClass().getName().endsWith("$UniWhenComplete")) {
        task.run();
      } else if (pool.isShutdown()) {
        throw new RejectedExecutionException("the server has closed");
      } else {
        threads.newThread(task).start();
      }
    });
    pool.setThreadFactory(task -> null);
    pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS); // for threads that it has already
  }
}
