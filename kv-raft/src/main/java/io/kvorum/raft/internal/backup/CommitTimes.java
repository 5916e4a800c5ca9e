// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.fsm.interpret.LogTime;
import java.time.Instant;

/** Shows commit timestamps to people. */
public final class CommitTimes {

  private CommitTimes() {}

  /** The time and the timestamp. */
  public static String describe(long commitTs) {
    return time(commitTs) + " (commit " + commitTs + ")";
  }

  public static Instant time(long commitTs) {
    return Instant.ofEpochMilli(LogTime.millisOf(commitTs));
  }
}
