// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** One of the groups in a backup of all groups. Thread-safe. */
public interface Archivable {

  /**
   * Starts to archive the group's commits in a folder, with a full backup at the given interval.
   */
  LogArchiver archive(Path folder, Duration every);

  /** The last entry that a replica has applied. */
  Commit applied();

  /** Starts the clock of the replica's backup age, even if no backup succeeds. */
  default void expect() {}

  /** Updates the backup age: the state that the group had at this time can be restored. */
  default void restores(Instant time) {}
}
