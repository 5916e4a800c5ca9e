// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;

/** One of the groups in a backup. Thread-safe. */
public interface Archivable {

  LogSource source();

  /**
   * Starts to archive the group's commits in its folder, with a full backup at the given interval.
   *
   * @param whenKept is told each time up to which the folder holds the group
   */
  LogArchiver archive(Path folder, Duration every, Consumer<Instant> whenKept);

  /** Updates the backup age: the state that the group had at this time can be restored. */
  default void restores(Instant time) {}
}
