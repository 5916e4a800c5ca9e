// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.raft;

import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.MalformedCommandException;
import io.kvorum.fsm.wire.Request;
import java.io.IOException;

/** Finds when a group was founded. Writes may have come before the entry that gives it an id. */
public final class FirstCommand {

  private static final long UNKNOWN = 0;

  private FirstCommand() {}

  /** The time of the first committed command, as {@link Request.BeginHistory#foundedAt} has it. */
  public static long time(RaftGroup log) {
    if (log.firstIndex() != 0) {
      return UNKNOWN;
    }
    try {
      for (long index = 0; index <= log.commitIndex(); index++) {
        LogReplay.Entry entry = log.entry(index);
        if (entry == null) {
          return UNKNOWN;
        } else if (entry.command() != null) {
          return Commands.decode(entry.command()).clockHint();
        }
      }
      return Request.BeginHistory.FIRST_COMMAND;
    } catch (IOException | MalformedCommandException e) {
      return UNKNOWN; // the log may be purged meanwhile; the group needs its id all the same
    }
  }
}
