// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** One of the groups in a backup of all groups. Thread-safe. */
public interface Archivable {

  /** Begins to keep its commits in a folder, with a backup of everything that often. */
  LogArchiver archive(Path folder, Duration every);

  /** The last entry that a replica has applied. */
  Commit applied();

  /** For the age of a replica's backups: from now on there is one, even if no backup succeeds. */
  default void expect() {}

  /** For the same: the state that the group had at this time can be restored. */
  default void restores(Instant time) {}
}
