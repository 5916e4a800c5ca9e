// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.raft.internal.tools.ReplicaFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The end of a stopped replica's log, which its store may lack after a crash. Only a group of one
 * has acknowledged every entry in its log. In a larger group the log ends with entries that the
 * replica did not know to be committed, even after a clean stop, so no warning is given for such a
 * group.
 */
final class UnappliedLog {

  private UnappliedLog() {}

  /**
   * A warning that writes may be missing; empty if no write is known to be missing.
   *
   * @param dir the locked directory of a replica
   * @param applied the applied position of the replica's store
   */
  static Optional<String> warning(Path dir, LogPosition applied) {
    try {
      return end(dir)
          .filter(last -> last.isAfter(applied))
          .map(
              last ->
                  "the newest writes may be missing: the log of this replica has "
                      + (last.index() - applied.index())
                      + " entries that it has not applied, as after a crash; start the replica"
                      + " once, then read again");
    } catch (IOException | KvException | InvalidArgumentException e) {
      return Optional.of("the newest writes may be missing: " + e.getMessage());
    }
  }

  private static Optional<LogPosition> end(Path dir) throws IOException {
    if (!ReplicaFiles.existIn(dir)) {
      return Optional.empty();
    }
    ReplicaFiles files = ReplicaFiles.of(dir);
    return files.members().size() > 1 ? Optional.empty() : files.endOfLog();
  }
}
