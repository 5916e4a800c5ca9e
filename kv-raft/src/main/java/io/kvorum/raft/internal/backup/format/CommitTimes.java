// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.fsm.interpret.LogTime;
import java.time.Instant;

/** Shows commit timestamps to people. */
public final class CommitTimes {

  private CommitTimes() {}

  /** Whether a restore asks for this commit: by its timestamp, or by its time. */
  public static boolean names(long wanted, long commitTs) {
    return wanted == commitTs || wanted == LogTime.ofMillis(LogTime.millisOf(commitTs) + 1) - 1;
  }

  /** The time and the timestamp. */
  public static String describe(long commitTs) {
    return time(commitTs) + " (commit " + commitTs + ")";
  }

  public static Instant time(long commitTs) {
    return Instant.ofEpochMilli(LogTime.millisOf(commitTs));
  }
}
