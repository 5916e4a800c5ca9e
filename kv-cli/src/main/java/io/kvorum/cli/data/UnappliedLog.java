// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.tools.ReplicaFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The end of a stopped replica's log, which its store may lack after a crash. Only a group of one
 * has acknowledged every entry in its log. In a larger group the log ends with entries that the
 * replica did not know to be committed, even after a clean stop, so such a group is not checked.
 */
final class UnappliedLog {

  private UnappliedLog() {}

  /**
   * Refuses a store that may lack acknowledged writes.
   *
   * @param dir the locked directory of a replica
   * @param applied the applied position of the replica's store
   */
  static void check(Path dir, LogPosition applied) {
    String why;
    try {
      if (end(dir).filter(last -> last.isAfter(applied)).isEmpty()) {
        return;
      }
      why = "this replica has not applied the end of its log, as after a crash";
    } catch (IOException | KvException | InvalidArgumentException e) {
      why = e.getMessage();
    }
    throw new UnavailableException(
        "the newest writes may be missing: "
            + why
            + "; start the replica once, then read again. If it cannot start, --dir "
            + dir.resolve("store")
            + " reads what it has applied",
        null);
  }

  private static Optional<LogPosition> end(Path dir) throws IOException {
    if (!ReplicaFiles.existIn(dir)) {
      return Optional.empty();
    }
    ReplicaFiles files = ReplicaFiles.of(dir);
    return files.members().size() > 1 ? Optional.empty() : files.endOfLog();
  }
}
