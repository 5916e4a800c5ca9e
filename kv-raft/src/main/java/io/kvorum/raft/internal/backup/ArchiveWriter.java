// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.CancelledException;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.MvccStore;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a run of commits into the log files of a folder. One thread, which holds the lock of the
 * log.
 *
 * <p>Invariants: (1) the noted end is never beyond the durable entries. (2) Only bytes behind both
 * the noted end and the last whole entry are cut off. (3) Below feature level 3, each file that is
 * begun has version 1. (4) In a bucket, a file begins wherever an earlier writer may have been
 * about to begin one: where that writer's files end, and at each backup. Its delayed request then
 * fails, or is replaced; an empty file in the middle of a longer one would hide the rest of that.
 */
final class ArchiveWriter implements AutoCloseable {

  private static final int FILES_PER_POLL = 50;
  private static final int OBJECTS_PER_POLL = 5;

  private final Path folder;
  private final List<LogRun> earlier;
  private final List<Path> listing;
  private final boolean isInBucket;
  private final Set<LogPosition> fileBegins = new HashSet<>();
  private final BlobIndex blobs;
  private final Ticker ticker;

  /**
   * The files that a restore of the newest state reads, in the order in which they are checked
   * next.
   */
  private final Deque<Path> needed;

  private LogRun run;
  private LogFile.Writer writer;
  private LogPosition last;

  /**
   * Where the log files of a folder end.
   *
   * @param lastCommand the last entry of the file that has one
   * @param needed the files that a restore up to there reads
   */
  record Tip(
      LogRun run,
      LogFile file,
      LogFile.End end,
      Optional<LogReplay.Entry> lastCommand,
      Collection<Path> needed) {}

  private ArchiveWriter(
      RestorePlan plan, LogRun run, Collection<Path> needed, @Nullable Tip tip, Ticker ticker)
      throws IOException {
    this.ticker = ticker;
    this.needed = new ArrayDeque<>(needed);
    this.folder = plan.folder();
    this.run = run;
    this.last = tip == null ? run.begin() : tip.end().last();
    this.earlier =
        plan.runs().stream()
            .filter(old -> !old.begin().equals(run.begin()))
            .filter(
                old ->
                    plan.backups().stream()
                        .anyMatch(
                            backup -> Positions.leadsTo(backup.position(), old.end().position())))
            .toList();
    this.listing = CheckpointExport.copies(folder);
    this.isInBucket = BackupStorage.isBucket(folder);
    this.blobs = new BlobIndex(folder);
    if (isInBucket) {
      plan.backups().forEach(backup -> fileBegins.add(backup.position()));
    }
    if (tip != null) {
      BackupStorage.of(folder).sync(tip.file().path()); // its writer may have been killed
    }
    if (!plan.runs().contains(run)) {
      note(folder, earlier, run);
    }
    this.writer =
        tip != null && !isInBucket && tip.end().version() >= version()
            ? new LogFile.Writer(tip.file(), tip.end().version(), tip.end().bytes())
            : LogFile.at(folder, last).create(version());
  }

  /* A group without a history is below feature level 3, and may be rolled back to release 0.2. */
  private int version() {
    return run.history().isNone() ? LogFile.FIRST_VERSION : LogFile.VERSION;
  }

  /** Begins a run after a backup. */
  static ArchiveWriter begin(Path folder, BackupManifest base, Ticker ticker) throws IOException {
    return new ArchiveWriter(
        new RestorePlan(folder),
        new LogRun(base.position(), base.backup().last(), base.history()),
        base.files(),
        null,
        ticker);
  }

  /** Continues the newest run. */
  static ArchiveWriter resume(RestorePlan plan, Tip tip, Ticker ticker) throws IOException {
    return new ArchiveWriter(plan, tip.run(), tip.needed(), tip, ticker);
  }

  /** Reads the commits since the newest backup; empty if further commits could not be restored. */
  static Optional<Tip> tip(RestorePlan plan, Cancellation cancel) throws IOException {
    Set<Path> needed = new LinkedHashSet<>();
    Optional<BackupManifest> base =
        plan.base(MvccStore.LATEST, backup -> needed.addAll(backup.files()));
    Optional<LogFile> first = base.flatMap(backup -> plan.fileAfter(backup.position()));
    if (base.isEmpty() || first.isEmpty()) {
      return Optional.empty();
    }
    RestorePlan.Walk walk =
        plan.walk(
            base.get(),
            (file, entry) -> {
              if (cancel.isCancelled()) {
                throw new CancelledException("a backup was broken off");
              }
              needed.add(file.path());
              List<Path> blobFiles = files(file, BackupBlobs.wanted(entry));
              needed.addAll(blobFiles);
              return blobFiles.stream().allMatch(Files::exists);
            });
    if (walk.isStopped() || walk.damage().isPresent()) {
      return Optional.empty();
    }
    LogFile file =
        plan.files().stream()
            .filter(each -> !plan.histories().isSetAside(each.begin()))
            .max(LogFile.ORDER)
            .orElseThrow();
    AtomicReference<LogReplay.Entry> lastCommand = new AtomicReference<>();
    LogFile.End end =
        file.read(
            (same, entry) -> {
              if (entry.command() != null) {
                lastCommand.set(entry);
              }
              return true;
            });
    Optional<LogRun> run = plan.runs().stream().reduce((earlier, later) -> later);
    if (end.version() == LogFile.FIRST_VERSION // release 0.2 may have written it, and notes no run
        && run.filter(noted -> noted.end().position().equals(end.last())).isEmpty()) {
      run =
          Optional.of(new LogRun(first.get().begin(), walk.end(), base.get().history()))
              .filter(found -> walk.gap().isEmpty());
    }
    return run.filter(found -> Positions.leadsTo(found.begin(), first.get().begin()))
        .filter(found -> Positions.leadsTo(found.end().position(), end.last()))
        .map(found -> new Tip(found, file, end, Optional.ofNullable(lastCommand.get()), needed));
  }

  private static List<Path> files(LogFile log, Set<Blob> wanted) {
    return wanted.stream().map(blob -> BackupBlobs.directory(log).resolve(blob.sha256())).toList();
  }

  /** The last entry that was added. */
  LogPosition last() {
    return last;
  }

  /** The run as it is noted. */
  LogRun run() {
    return run;
  }

  /** Whether the file that is written, and the note of its end, are still in the folder. */
  boolean isInPlace() throws IOException {
    return writer.isInPlace() && Files.exists(LogRun.file(folder).path());
  }

  /** Whether a backup has come or gone since this was opened. */
  boolean hasOtherBackups() throws IOException {
    return !listing.equals(CheckpointExport.copies(folder));
  }

  /** A file that the newest state needs and that is gone. Each call checks the next few files. */
  Optional<Path> lostFile() {
    int most = isInBucket ? OBJECTS_PER_POLL : FILES_PER_POLL;
    for (int i = Math.min(needed.size(), most); i > 0; i--) {
      Path file = needed.remove();
      needed.add(file);
      if (!Files.exists(file)) {
        return Optional.of(file);
      }
    }
    return Optional.empty();
  }

  /** Adds the next entry with its blobs; false, without the entry, if a blob is on no replica. */
  boolean add(LogReplay.Entry entry, BackupBlobs.Source source, Cancellation cancel)
      throws IOException {
    if (writer.isFull() || (fileBegins.contains(last) && !writer.file().begin().equals(last))) {
      beginFile();
    }
    Path directory = BackupBlobs.directory(writer.file());
    Set<Blob> wanted = BackupBlobs.wanted(entry);
    if (!BackupBlobs.add(wanted, source, blobs, directory, cancel, ticker).isEmpty()) {
      return false;
    }
    needed.addAll(files(writer.file(), wanted));
    wanted.forEach(blob -> blobs.add(blob, directory));
    writer.add(entry);
    last = entry.position();
    return true;
  }

  /** Makes the added entries durable, and notes the new end with the store's timestamp there. */
  void commit(long timestamp, HistoryName history) throws IOException {
    if (!last.equals(run.end().position())) {
      LogRun longer = new LogRun(run.begin(), new Commit(timestamp, last), history);
      writer.sync();
      note(folder, earlier, longer);
      run = longer;
      if (writer.version() < version()) {
        beginFile();
      }
    }
  }

  private void beginFile() throws IOException {
    writer.sync();
    writer.close();
    needed.add(writer.file().path());
    writer = LogFile.at(folder, last).create(version());
  }

  private static void note(Path folder, List<LogRun> earlier, LogRun run) throws IOException {
    LogRun.file(folder)
        .write(Stream.concat(earlier.stream(), Stream.of(run)).map(LogRun::encode).toList());
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }
}
