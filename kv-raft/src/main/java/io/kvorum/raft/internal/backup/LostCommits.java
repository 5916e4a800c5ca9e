// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.Histories.Point;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import java.io.IOException;
import java.util.Optional;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Finds a group that went back to old copies of its data directories, and so lacks commits that its
 * backups hold. Such a group keeps its history id, and soon reuses the lost log positions.
 */
final class LostCommits {

  /** Raft puts only a few entries without a command between two commands. */
  private static final int ENTRIES_TO_A_COMMAND = 16;

  private LostCommits() {}

  /** Whether a replica can be {@link #check checked} without catching up first. */
  static boolean isReached(RestorePlan plan, LogSource source) throws IOException {
    Optional<Point> kept = plan.newest().filter(point -> !point.history().isNone());
    return kept.isEmpty()
        || source.applied().position().index() >= kept.get().commit().position().index();
  }

  /**
   * Refuses a group whose log lacks its folder's last commit of the same history.
   *
   * @param source has {@link #isReached reached} that commit, or has applied all of its group
   */
  static void check(RestorePlan plan, LogSource source) throws IOException {
    HistoryName history = HistoryName.of(source.lineage());
    Point kept = plan.newest().orElse(null);
    if (kept == null || history.isNone() || !kept.history().equals(history)) {
      return;
    }
    // A leap shows even after the log is purged. Only a noted timestamp is exact enough for it.
    long notedTs = plan.histories().last(history.id()).orElseThrow().commit().timestamp();
    if (lacks(source, kept.commit()) || source.wasSkipped(notedTs)) {
      throw FolderOwner.lostCommits(plan.folder(), kept.commit());
    }
  }

  /* Only whole milliseconds count, because the end of a run may be an estimate. */
  private static boolean lacks(LogSource source, Commit kept) throws IOException {
    Commit own = source.applied();
    long keptMillis = LogTime.millisOf(kept.timestamp());
    long end = kept.position().index();
    if (own.position().index() < end) {
      return LogTime.millisOf(own.timestamp()) != keptMillis;
    }
    for (long index = end; index >= 0 && index > end - ENTRIES_TO_A_COMMAND; index--) {
      LogReplay.Entry entry = source.entry(index);
      if (entry == null) {
        break; // purged
      } else if (index == end && !entry.position().equals(kept.position())) {
        return true;
      }
      ByteString command = entry.command();
      if (command != null) { // terms repeat too, but no command is later than its commit
        return LogTime.millisOf(Commands.decode(command).clockHint()) > keptMillis;
      }
    }
    return own.position().term() < kept.position().term();
  }
}
