// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.cluster.diagnosis.Amounts;
import io.kvorum.raft.internal.runtime.CompletionCause;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Lets commands show times, amounts and failures as the nodes do. */
public final class Wording {

  private Wording() {}

  public static Instant time(long commitTs) {
    return CommitTimes.time(commitTs);
  }

  public static String commit(long commitTs) {
    return CommitTimes.describe(commitTs);
  }

  public static String duration(Duration time) {
    return Amounts.time(time);
  }

  public static String bytes(long bytes) {
    return Amounts.bytes(bytes);
  }

  public static String count(long count) {
    return Amounts.count(count);
  }

  /** Names the keys whose large values a backup lacks. */
  public static String lacking(List<byte[]> keys) {
    return BackupBlobs.lacking(keys);
  }

  /** The message with which the first future of a chain has failed. */
  public static String failure(Throwable error) {
    return String.valueOf(CompletionCause.of(error).getMessage());
  }
}
