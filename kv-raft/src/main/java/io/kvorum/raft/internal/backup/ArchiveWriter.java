// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import io.kvorum.api.Cancellation;
import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.apply.LogReplay;
import io.kvorum.fsm.wire.Blob;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.raft.internal.backup.format.BackupBlobs;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.BlobIndex;
import io.kvorum.raft.internal.backup.format.HistoryName;
import io.kvorum.raft.internal.backup.format.LogFile;
import io.kvorum.raft.internal.backup.format.LogObject;
import io.kvorum.raft.internal.backup.format.LogRun;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.DiskStorage;
import io.kvorum.raft.internal.backup.storage.FileAppender;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Writes a run of commits into the log files of a folder. One thread, which holds the lock of the
 * log.
 *
 * <p>Invariants: (1) the noted end is never beyond the durable entries. (2) Only bytes behind both
 * the noted end and the last whole entry are cut off. (3) A file of version 1 is never continued.
 * (4) In a bucket, a file begins wherever an earlier writer may have been about to begin one: where
 * that writer's files end, and at each backup. Its delayed request then fails, or is replaced; an
 * empty file in the middle of a longer one would hide the rest of that. (5) In a bucket, each
 * commit writes one new object, and the noted end follows some seconds later. The commits in
 * between belong to the noted history.
 */
final class ArchiveWriter implements AutoCloseable {

  private static final int FILES_PER_POLL = 50;
  private static final int MOST_NEEDED_OBJECTS = 10_000;
  private static final long NOTE_NANOS = TimeUnit.SECONDS.toNanos(10);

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
  private LogFile file;
  private FileAppender writer;
  private LogPosition last;
  private boolean followsErasure; // a new file begins then, so that a prune can take all before
  private LogRun noted;
  private long notedNanos;
  private long unnotedBytes;

  /** Continues the newest run. */
  ArchiveWriter(RestorePlan plan, ArchiveTip tip, Ticker ticker) throws IOException {
    this.ticker = ticker;
    this.folder = plan.folder();
    this.needed = new ArrayDeque<>(tip.needed());
    this.run = tip.run();
    this.noted = run;
    this.notedNanos = ticker.nanos() - NOTE_NANOS;
    this.last = tip.last();
    this.followsErasure = tip.lastCommand().filter(ArchiveWriter::isErasure).isPresent();
    this.listing = plan.listing();
    this.isInBucket = BackupStorage.isBucket(folder);
    this.blobs = new BlobIndex(folder, false);
    List<LogPosition> backups = listing.stream().map(RestorePlan::position).toList();
    boolean isNoted = plan.lastRun().equals(Optional.of(run));
    this.earlier =
        (isNoted ? plan.runs() : plan.keptRuns())
            .stream()
                .filter(old -> !old.begin().equals(tip.run().begin()))
                .filter(old ->
                    listing.stream()
                        .filter(backup ->
                            Positions.leadsTo(RestorePlan.position(backup), old.end().position()))
                        .anyMatch(backup -> !BackupListing.isEmptyPrefix(backup)))
                .toList();
    if (isInBucket) {
      fileBegins.addAll(backups);
    }
    ArchiveTip.OpenFile open = tip.open().orElse(null);
    if (open != null) {
      BackupStorage.of(folder).sync(open.file().path()); // its writer may have been killed
    }
    if (!isNoted) {
      write(folder, earlier, run);
    }
    if (open != null && open.end().version() == LogFile.VERSION) {
      this.file = open.file();
      this.writer = DiskStorage.append(file.path(), open.end().bytes());
    } else {
      this.file = LogFile.at(folder, last);
      this.writer = file.create();
    }
  }

  /** Begins a run after a backup. */
  static ArchiveWriter begin(Path folder, BackupManifest base, Ticker ticker) throws IOException {
    LogRun run = new LogRun(base.position(), base.backup().last(), base.history());
    return new ArchiveWriter(
        new RestorePlan(folder, base.history()),
        new ArchiveTip(run, run.begin(), Optional.empty(), Optional.empty(), base.files()),
        ticker);
  }

  /** The last entry that was added. */
  LogPosition last() {
    return last;
  }

  /** The run as far as it is durable. */
  LogRun run() {
    return run;
  }

  /** The run as it is noted. */
  LogRun noted() {
    return noted;
  }

  /** Whether the file that is written, and the note of its end, are still in the folder. */
  boolean isInPlace() throws IOException {
    return writer.isInPlace() && Files.exists(LogRun.file(folder).path());
  }

  /** Whether a backup has come or gone since this was opened. */
  boolean hasOtherBackups() throws IOException {
    return !listing.equals(RestorePlan.listing(folder));
  }

  /** A file that the newest state needs and that is gone. Each call checks the next few files. */
  Optional<Path> lostFile() {
    int most = isInBucket ? 1 : FILES_PER_POLL;
    for (int i = Math.min(needed.size(), most); i > 0; i--) {
      Path next = needed.remove();
      needed.add(next);
      if (!Files.exists(next)) {
        return Optional.of(next);
      }
    }
    return Optional.empty();
  }

  /** Adds the next entry with its blobs; false, without the entry, if a blob is on no replica. */
  boolean add(LogReplay.Entry entry, BackupBlobs.Source source, Cancellation cancel)
      throws IOException {
    if (writer.isFull()
        || ((followsErasure || fileBegins.contains(last)) && !file.begin().equals(last))) {
      beginFile();
    }
    Path directory = BackupBlobs.directory(file);
    Set<Blob> wanted = BackupBlobs.wanted(entry);
    if (!BackupBlobs.add(wanted, source, blobs, directory, cancel, ticker).isEmpty()) {
      return false;
    }
    BackupBlobs.files(file, wanted).forEach(this::need);
    wanted.forEach(blob -> blobs.add(blob, directory));
    unnotedBytes += LogFile.append(entry, writer);
    last = entry.position();
    followsErasure = isErasure(entry);
    return true;
  }

  private static boolean isErasure(LogReplay.Entry entry) {
    return entry.command() != null && Commands.isErase(entry.command());
  }

  /* A bucket loses its oldest objects first, to a lifecycle rule. */
  private void need(Path path) {
    if (!isInBucket || needed.size() < MOST_NEEDED_OBJECTS) {
      needed.add(path);
    }
  }

  /** Makes the added entries durable, with the store's timestamp at their end. */
  void commit(long timestamp, HistoryName history) throws IOException {
    if (!last.equals(run.end().position())) {
      run = new LogRun(run.begin(), new Commit(timestamp, last), history);
      if (isInBucket) {
        beginFile();
      } else {
        writer.sync();
      }
      note(!isInBucket || !history.equals(noted.history()) || unnotedBytes > LogObject.FULL_BYTES);
    }
  }

  /** Notes the durable end, if that is urgent or the last note is some seconds old. */
  void note(boolean isUrgent) throws IOException {
    if (!run.equals(noted) && (isUrgent || ticker.nanos() - notedNanos >= NOTE_NANOS)) {
      write(folder, earlier, run);
      noted = run;
      notedNanos = ticker.nanos();
      unnotedBytes = 0;
    }
  }

  private void beginFile() throws IOException {
    writer.sync();
    writer.close();
    if (!isInBucket || !file.begin().equals(last)) {
      need(file.path());
    }
    file = LogFile.at(folder, last);
    writer = file.create();
  }

  private static void write(Path folder, List<LogRun> earlier, LogRun run) throws IOException {
    LogRun.file(folder)
        .write(Stream.concat(earlier.stream(), Stream.of(run)).map(LogRun::encode).toList());
  }

  @Override
  public void close() throws IOException {
    writer.close();
  }
}
