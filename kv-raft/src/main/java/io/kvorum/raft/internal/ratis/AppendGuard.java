// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.ProposalGate;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Lets a leader append at most one command at each index of its term. Ratis hands an entry to the
 * log's writer before it counts the entry. After an error between the two, the next command would
 * get the same index: the followers would hold that command, and the leader's file the first one.
 */
final class AppendGuard {

  private final LongSupplier term;
  private final LongSupplier lastIndex;

  // Guarded by the write lock of the log: its end when the last command passed.
  private long passedTerm = -1;
  private long passedAfter;

  AppendGuard(LongSupplier term, LongSupplier lastIndex) {
    this.term = term;
    this.lastIndex = lastIndex;
  }

  /** The same command, which is refused unless the log has grown by the one before it. */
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
    long now = term.getAsLong();
    long last = lastIndex.getAsLong();
    if (now == passedTerm && last == passedAfter) {
      throw new NotLeaderHereException("an error has interrupted this leader's last append");
    }
    passedTerm = now;
    passedAfter = last;
  }
}
