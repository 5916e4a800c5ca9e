// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.store.check.StoreCheck;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of {@link BackupFolder#verify}. Immutable.
 *
 * @param results the result for each backup, and for each folder or file with a problem
 * @param spans the spans of time that can be restored in spite of any damage, the oldest first. For
 *     a sharded store a span consists of restore points that lie at most two minutes apart
 * @param warnings the data that was left out when the backups were taken, or that the newest state
 *     lacks
 */
public record BackupReport(
    Map<Path, StoreCheck.Report> results, List<Span> spans, List<String> warnings) {

  /** Copies the collections. */
  public BackupReport {
    results = Collections.unmodifiableMap(new LinkedHashMap<>(results));
    spans = List.copyOf(spans);
    warnings = List.copyOf(warnings);
  }

  /**
   * Returns whether no damage was found, and no group is behind. The newest state of every group
   * and all {@link #spans} can then be restored.
   */
  public boolean isSound() {
    return problems().isEmpty();
  }

  /**
   * Returns the problems found, each with the name of a damaged file, or of a group that is behind.
   */
  public List<String> problems() {
    return results.values().stream().flatMap(result -> result.problems().stream()).toList();
  }

  /** A span of commit timestamps, both ends included. */
  public record Span(long first, long last) {

    /** Returns the time of the first commit, by the clock of the group. */
    public Instant from() {
      return CommitTimes.time(first);
    }

    /** Returns the time of the last commit. */
    public Instant to() {
      return CommitTimes.time(last);
    }

    @Override
    public String toString() {
      return CommitTimes.describe(first)
          + (first == last ? "" : " to " + CommitTimes.describe(last));
    }
  }
}
