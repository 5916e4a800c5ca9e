// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.io.UncheckedIOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;

/**
 * Keeps a follower's configuration in step with its log. During an append Ratis forgets three kinds
 * of configurations, and then counts the members of an earlier time:
 *
 * <ul>
 *   <li>those that the append brings, if it also truncates the log;
 *   <li>those behind an append that only repeats entries;
 *   <li>the one that came with a checkpoint, if its entry is behind the append.
 * </ul>
 */
record LogConfigurations(RaftServer.Division server, RatisElection election) {

  /** Runs an append whose first entry has this index, within its step. */
  void keepAcross(long first, Runnable append) {
    RaftLog log = server.getRaftLog();
    long next = log.getNextIndex();
    boolean overlaps = first < next && first > log.getLastCommittedIndex();
    RaftConfiguration before = server.getRaftConf();
    append.run();
    if (overlaps) {
      readAgain(log, first);
    }
    if (before.getLogEntryIndex() >= next
        && before.getLogEntryIndex() >= log.getNextIndex()
        && server.getRaftConf().getLogEntryIndex() < first) {
      election.setConfiguration(before);
    }
  }

  private void readAgain(RaftLog log, long first) {
    try {
      for (long index = first; index < log.getNextIndex(); index++) {
        LogEntryProto entry = log.get(index);
        if (entry != null && entry.hasConfigurationEntry()) {
          election.setConfiguration(LogProtoUtils.toRaftConfiguration(entry));
        }
      }
    } catch (RaftLogIOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
