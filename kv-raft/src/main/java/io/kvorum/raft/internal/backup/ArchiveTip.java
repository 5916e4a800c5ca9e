// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogListing;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Where the log files of a folder end, so that a writer can go on there.
 *
 * @param last the last whole entry, which may lie behind the end of the run
 * @param open the last file, if it can be continued
 * @param lastCommand the last entry that has one, among those that were read
 * @param needed files that a restore up to there reads
 */
record ArchiveTip(
    LogRun run,
    LogPosition last,
    Optional<OpenFile> open,
    Optional<LogReplay.Entry> lastCommand,
    Collection<Path> needed) {

  /** A file on a disk, and where its last whole entry ends. */
  record OpenFile(LogFile file, LogFile.End end) {}

  /**
   * Reads only the files behind the noted end, or else the one before it. Empty if further commits
   * could not be restored.
   */
  static Optional<ArchiveTip> near(RestorePlan plan) throws IOException {
    Set<Path> needed = new LinkedHashSet<>();
    Optional<BackupManifest> base =
        plan.base(MvccStore.LATEST, backup -> needed.addAll(backup.files()));
    LogRun run = plan.lastRun().orElse(null);
    if (base.isEmpty() || run == null || !Positions.leadsTo(run.begin(), base.get().position())) {
      return Optional.empty();
    }
    LastCommand commands = new LastCommand();
    LogPosition noted = run.end().position();
    LogPosition last = plan.follow(run.end(), commands).position();
    if (last.equals(noted) && !noted.equals(run.begin())) {
      Optional<LogFile> file = LogListing.holding(plan.folder(), noted);
      last = file.isEmpty() ? run.begin() : file.get().read(commands).last();
      if (!Positions.leadsTo(noted, last)) {
        return Optional.empty();
      } else if (!last.equals(noted)) { // a file to which 0.4 has appended
        last = plan.follow(new Commit(run.end().timestamp(), last), commands).position();
      }
    }
    return Optional.of(new ArchiveTip(run, last, Optional.empty(), commands.found, needed));
  }

  /** As {@link #near}, but reads all commits since the newest backup, and so finds their damage. */
  static Optional<ArchiveTip> read(RestorePlan plan, Cancellation cancel) throws IOException {
    Set<Path> needed = new LinkedHashSet<>();
    Optional<BackupManifest> base =
        plan.base(MvccStore.LATEST, backup -> needed.addAll(backup.files()));
    LogListing files = plan.files();
    Optional<LogFile> first = base.flatMap(backup -> files.after(backup.position()));
    if (base.isEmpty() || first.isEmpty()) {
      return Optional.empty();
    }
    RestorePlan.Walk walk =
        plan.walk(
            base.get(),
            (file, entry) -> {
              Stage.checkNotCancelled(cancel);
              needed.add(file.path());
              List<Path> blobFiles = BackupBlobs.files(file, BackupBlobs.wanted(entry));
              needed.addAll(blobFiles);
              return blobFiles.stream().allMatch(Files::exists);
            });
    if (walk.isStopped() || walk.damage().isPresent()) {
      return Optional.empty();
    }
    LogFile file =
        files.stream()
            .filter(each -> !plan.histories().isSetAside(each.begin()))
            .max(LogFile.ORDER)
            .orElseThrow();
    LastCommand commands = new LastCommand();
    LogFile.End end = file.read(commands);
    Optional<LogRun> run = plan.lastRun();
    if (end.version() == LogFile.FIRST_VERSION // release 0.2 may have written it, and notes no run
        && run.filter(noted -> noted.end().position().equals(end.last())).isEmpty()) {
      run =
          Optional.of(new LogRun(first.get().begin(), walk.end(), base.get().history()))
              .filter(found -> walk.gap().isEmpty());
    }
    Optional<OpenFile> open =
        Optional.of(new OpenFile(file, end)).filter(any -> !BackupStorage.isBucket(file.path()));
    return run.filter(found -> Positions.leadsTo(found.begin(), first.get().begin()))
        .filter(found -> Positions.leadsTo(found.end().position(), end.last()))
        .map(found -> new ArchiveTip(found, end.last(), open, commands.found, needed));
  }

  private static final class LastCommand implements LogFile.Visitor {
    Optional<LogReplay.Entry> found = Optional.empty();

    @Override
    public boolean visit(LogFile file, LogReplay.Entry entry) {
      if (entry.command() != null) {
        found = Optional.of(entry);
      }
      return true;
    }
  }
}
