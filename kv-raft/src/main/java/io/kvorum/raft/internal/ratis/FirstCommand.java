// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.Request;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;

/** Finds when a group was founded. Writes may have come before the entry that gives it an id. */
public final class FirstCommand {

  private static final long UNKNOWN = 0;

  private FirstCommand() {}

  /** The time of the first committed command, as {@link Request.BeginHistory#foundedAt} has it. */
  public static long time(RaftLog log) {
    if (log.getStartIndex() != 0) {
      return UNKNOWN;
    }
    try {
      for (long index = 0; index <= log.getLastCommittedIndex(); index++) {
        LogEntryProto entry = log.get(index);
        if (entry == null) {
          return UNKNOWN;
        } else if (entry.hasStateMachineLogEntry()) {
          return Commands.decode(entry.getStateMachineLogEntry().getLogData()).clockHint();
        }
      }
      return Request.BeginHistory.FIRST_COMMAND;
    } catch (RaftLogIOException | MalformedCommandException e) {
      return UNKNOWN; // the log may be purged meanwhile; the group needs its id all the same
    }
  }
}
