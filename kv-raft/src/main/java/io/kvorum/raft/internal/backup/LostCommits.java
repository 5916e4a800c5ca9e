// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.backup.folder.FolderOwner;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.NewestKept;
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

  /**
   * The refusal of a group whose log lacks its folder's last commit of the same history.
   *
   * @param catchUp returns once the source has applied all commits of its group
   */
  static Optional<InvalidArgumentException> find(
      RestorePlan plan, LogSource source, Runnable catchUp) throws IOException {
    NewestKept kept = NewestKept.of(plan).orElse(null);
    if (kept == null || kept.history() == null) {
      return Optional.empty();
    } else if (!hasReached(source, kept)) {
      catchUp.run();
    }
    return HistoryName.of(source.lineage()).id().equals(kept.history())
            && lacks(source, kept.last())
        ? Optional.of(FolderOwner.lostCommits(plan.folder(), kept.last()))
        : Optional.empty();
  }

  /** Throws the refusal that {@link #find} gives. */
  static void check(RestorePlan plan, LogSource source, Runnable catchUp) throws IOException {
    Optional<InvalidArgumentException> refusal = find(plan, source, catchUp);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  /** As {@link #check}, but passes a replica that has not reached the commit's index. */
  static void checkReached(RestorePlan plan, LogSource source) throws IOException {
    if (NewestKept.of(plan).filter(kept -> hasReached(source, kept)).isPresent()) {
      check(plan, source, () -> {});
    }
  }

  private static boolean hasReached(LogSource source, NewestKept kept) {
    return source.applied().position().index() >= kept.last().position().index();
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
