// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.fsm.ProposalGate;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.observe.EntryTimes;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A command as it is handed to the local Raft server once; it learns whether it may be in the log.
 */
final class GatedCommand implements ProposalGate {

  private static final long NOT_YET = 0;

  private final ByteString command;
  private final long proposed;
  private final Ticker ticker;
  private volatile boolean passed;

  // Written by the thread that hands the entry over to be applied, before that.
  private long logged;
  private volatile long committed = NOT_YET;

  GatedCommand(ByteString command, Ticker ticker) {
    this.command = command;
    this.ticker = ticker;
    this.proposed = ticker.nanos();
  }

  @Override
  public ByteString getContent() {
    return command;
  }

  @Override
  public void pass() {
    passed = true;
  }

  /** Whether the command may be in the log. */
  boolean passed() {
    return passed;
  }

  @Override
  public void committed(long loggedNanos) {
    logged = loggedNanos;
    committed = ticker.nanos() | 1; // not the word for "not yet"
  }

  /**
   * The times of its entry, which is applied now.
   *
   * @param begun when the first of its commands was submitted, as System.nanoTime
   * @return null if this gate was not told of the commit
   */
  @Nullable EntryTimes times(long begun) {
    long then = committed;
    return then == NOT_YET
        ? null
        : new EntryTimes(
            proposed - begun,
            Math.max(0, logged - proposed),
            Math.max(0, then - logged),
            Math.max(0, ticker.nanos() - then));
  }

  @Override
  public String toString() {
    return "command of " + command.size() + " bytes";
  }
}
