// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.ProposalGate;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Lets a leader append at most one entry at each index. Ratis hands an entry to the log's writer
 * before it counts the entry. After an error between the two, the next entry would get the same
 * index: the followers would hold that entry, and the leader's file the first one.
 *
 * <p>Commands pass a gate. Ratis's own entries for the members are seen only in the writer's queue,
 * which needs {@link RatisInternals}.
 */
final class AppendGuard {

  private static final String INTERRUPTED = "an error has interrupted this leader's last append";
  private static final long NONE = -1;

  private final RaftServer.Division division;

  // Guarded by the write lock of the log.
  private long passedTerm = NONE;
  private long passedIndex = NONE; // of the last command at the gate
  private long queuedIndex = NONE; // of the last entry in the writer's queue

  AppendGuard(RaftServer.Division division) {
    this.division = division;
  }

  /** To be called once the log is open. */
  void watchWriter() {
    RatisInternals.writerOf(division.getRaftLog())
        .ifPresent(writer -> writer.beforeQueuingEntry(this::queue));
  }

  /** The same command, which is refused unless the log has grown by the entry before it. */
  ProposalGate around(ProposalGate command) {
    return new ProposalGate() {
      @Override
      public void pass() {
        takeNextIndex();
        command.pass();
      }

      @Override
      public ByteString getContent() {
        return command.getContent();
      }

      @Override
      public long clockHint() {
        return command.clockHint();
      }

      @Override
      public void committed(long loggedNanos) {
        command.committed(loggedNanos);
      }

      @Override
      public String toString() {
        return command.toString();
      }
    };
  }

  private void takeNextIndex() {
    long term = division.getInfo().getCurrentTerm();
    long index = division.getRaftLog().getNextIndex();
    if (index == queuedIndex || (term == passedTerm && index == passedIndex)) {
      throw new NotLeaderHereException(INTERRUPTED);
    }
    passedTerm = term;
    passedIndex = index;
  }

  /* A follower replaces entries. After an exception from here Ratis would still count the entry. */
  private void queue() {
    long index = division.getRaftLog().getNextIndex();
    if (index == queuedIndex && division.getInfo().isLeader()) {
      throw new InternalError(INTERRUPTED);
    }
    queuedIndex = index;
  }
}
