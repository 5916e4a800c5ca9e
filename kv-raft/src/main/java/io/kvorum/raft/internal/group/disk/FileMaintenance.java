// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import io.kvorum.fsm.checkpoint.CheckpointFile;
import io.kvorum.fsm.checkpoint.Checkpointer;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreErasure;
import io.kvorum.store.rocks.StoreFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after the files of one replica of a group: repairs damage, gives space back, and compacts
 * ranges in which tombstones slow scans down. Each may take hours, so a thread runs for as long as
 * there is such a job. Thread-safe.
 */
public final class FileMaintenance implements Scrubber.Owner, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(FileMaintenance.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long CLOSE_SECONDS = 30;
  private static final long SLICE_BYTES = 128L << 20;

  /** A store is quiet when it has written less than this many bytes in the quiet period. */
  private static final long QUIET_BYTES = 1L << 20;

  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long WORTH_WHEN_LOW_BYTES = 4L << 20;
  private static final long WORTH_WHEN_QUIET_BYTES = 16L << 20;
  private static final long WORTH_WHEN_BUSY_BYTES = 64L << 20;

  /** A job pauses for this multiple of its running time. */
  private static final int RESTS = 4;

  /** The same for a slice of an erasure, if so many bytes were written beside it. */
  private static final int ERASURE_RESTS = 1;

  private static final long BUSY_SLICE_BYTES = 16L << 10;

  private static final long MIN_REST_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String name;
  private final RocksMvccStore store;
  private final StoreFiles files;
  private final Checkpointer checkpointer;
  private final DiskReserve reserve;
  private final StoreRepair repair;
  private final Scrubber scrubber;
  private final Runnable advance;
  private final Scheduler scheduler;
  private final Job mending;
  private final Job reclaiming;
  private final Job releasing;
  private final Job purging;

  private volatile Optional<String> damage = Optional.empty();
  private volatile boolean closed;

  /** The bytes of the table files when a compaction was last found not to be worth it. */
  private volatile long storeBytes;

  private volatile boolean isQuiet;

  // Guarded by this.
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private long busyNanos;
  private long busyBytes;

  /**
   * @param advance brings an entry through the log, and waits until this replica has applied it. A
   *     checkpoint is named by its position, so a new one needs a new entry.
   */
  public FileMaintenance(
      StoreRepair repair, Scrubber scrubber, Runnable advance, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.busyNanos = scheduler.nanos();
    this.name = repair.server().self();
    this.store = repair.store();
    this.files = StoreFiles.of(store);
    this.checkpointer = repair.checkpointer();
    this.reserve = repair.reserve();
    this.repair = repair;
    this.scrubber = scrubber;
    this.advance = advance;
    this.mending = new Job("could not repair damaged files (will retry)", this::mend);
    this.reclaiming = new Job("could not reclaim disk space (will retry)", this::reclaim);
    this.releasing =
        new Job("could not free the disk space of old checkpoints (will retry)", this::release);
    this.purging = new Job("compaction of deleted keys failed (will retry)", files::compactSkipped);
  }

  /** Starts the upkeep; call once. */
  public synchronized void start(Scheduler scheduler) {
    if (Files.exists(repair.scratch())) {
      new Job("could not delete the temporary files of a repair", repair::clear).begin();
    }
    scrubber.add(this);
    scheduler.every(POLL_NANOS, this::poll);
  }

  /** The damage that was found and is not repaired yet. */
  public Optional<String> damage() {
    return damage;
  }

  @Override
  public List<LongSupplier> checks() {
    List<LongSupplier> checks = new ArrayList<>();
    files.tables().forEach(table -> checks.add(() -> checked(table, files.damage(table))));
    checkpointer.files().forEach(file -> checks.add(() -> checked(file.path(), file.damage())));
    return checks;
  }

  private long checked(Path file, Optional<String> found) {
    if (found.isPresent()) {
      damage = found;
      files.cancelCompaction(); // it would stop the store at the damage
    }
    return file.toFile().length();
  }

  private synchronized void poll() {
    long now = scheduler.nanos();
    if (Math.abs(files.writtenBytes() - busyBytes) > QUIET_BYTES) {
      busyBytes = files.writtenBytes();
      busyNanos = now;
    }
    if (!mayCompact()) {
      files.cancelCompaction();
    }
    if (closed || !running.isDone()) {
      return;
    }
    isQuiet = now - busyNanos > QUIET_NANOS;
    if (mending.hasRested() && (checkpointer.takeDoubt() || damage.isPresent())) {
      mending.begin();
    } else if (reclaiming.hasRested() && isWorth() && mayCompact()) {
      reclaiming.begin();
    } else if (purging.hasRested() && files.hasSkipped() && mayCompact()) {
      purging.begin();
    } else if (releasing.hasRested() && isNearlyLow() && mayCompact()) {
      releasing.begin();
    }
  }

  /**
   * How many bytes must have been collected for a compaction of the whole store. In a busy store it
   * competes with the writes, and RocksDB gives some of the space back by itself.
   */
  static long worthBytes(long storeBytes, boolean isLow, boolean isQuiet) {
    if (isLow) {
      return WORTH_WHEN_LOW_BYTES;
    }
    return isQuiet
        ? Math.max(WORTH_WHEN_QUIET_BYTES, storeBytes / 10)
        : Math.max(WORTH_WHEN_BUSY_BYTES, storeBytes / 2);
  }

  private boolean isWorth() {
    return files.collectedBytes() >= worthBytes(storeBytes, reserve.isLow(), isQuiet);
  }

  private boolean isNearlyLow() {
    return reserve.freeBytes() / 2 < reserve.reserveBytes();
  }

  /* Compactions may replace all files between two checkpoints, and the reserve covers only one. */
  private void release() throws IOException {
    if (checkpointer.replacedBytes(files.tables()) >= WORTH_WHEN_LOW_BYTES) {
      renewCheckpoint();
    }
  }

  private boolean mayCompact() {
    return !closed && damage.isEmpty() && reserve.spareBytes() >= 0;
  }

  private void reclaim() {
    long before = store.fileBytes();
    storeBytes = before;
    if (!isWorth()) {
      return;
    }
    if (files.compact(
        SLICE_BYTES,
        () -> {
          renewCheckpoint();
          return mayCompact();
        })) {
      storeBytes = 0;
      LOG.info(
          "{}: compaction changed the total size of the RocksDB table files from {} to {} bytes",
          name,
          before,
          store.fileBytes());
    }
  }

  /**
   * Rewrites the store's files for an erasure, in the calling thread.
   *
   * @return what that waits for; empty if it is done
   */
  public Optional<String> rewrite(StoreErasure erasure) throws IOException {
    CompletableFuture<?> own = new CompletableFuture<>();
    synchronized (this) {
      reserve.poll();
      if (!mayCompact()) {
        return Optional.of(damage.isPresent() ? "a repair" : "free disk space");
      } else if (!running.isDone()) {
        return Optional.of("another compaction");
      }
      running = own;
    }
    try {
      repair.clear();
      long[] began = {scheduler.nanos(), files.writtenBytes()};
      boolean isDone =
          erasure.rewrite(
              SLICE_BYTES,
              () -> {
                boolean isBusy = files.writtenBytes() - began[1] > BUSY_SLICE_BYTES;
                renewCheckpoint();
                long end = scheduler.nanos();
                long rested = end + (isBusy ? ERASURE_RESTS * (end - began[0]) : 0);
                while (scheduler.nanos() - rested < 0 && mayCompact()) {
                  scheduler.pause(POLL_NANOS, "between two slices of an erasure");
                }
                began[0] = scheduler.nanos();
                began[1] = files.writtenBytes();
                return mayCompact();
              });
      return isDone ? Optional.empty() : Optional.of("a compaction that was broken off");
    } finally {
      own.complete(null);
    }
  }

  private void mend() throws IOException {
    if (finds(files.tables(), files::damage)) {
      checkpointer.suspend(true);
      try {
        repair.run(() -> closed);
      } finally {
        checkpointer.suspend(false);
      }
      LOG.warn("{}: the damaged store was replaced by a copy from another replica", name);
      renewCheckpoint();
    } else if (finds(checkpointer.files(), CheckpointFile::damage)) {
      // Without a new entry: the replica that waits for a copy may be needed to commit one.
      checkpointer.distrustHashes();
      repair.server().commit(store.appliedPosition().index()); // a restart has forgotten that
      checkpointer.renew();
    }
    damage = Optional.empty();
  }

  private <T> boolean finds(List<T> all, Function<T, Optional<String>> check) {
    for (T file : all) {
      Optional<String> found = closed ? Optional.empty() : check.apply(file);
      if (found.isPresent()) {
        damage = found;
        return true;
      }
    }
    return false;
  }

  private void renewCheckpoint() {
    advance.run();
    try {
      checkpointer.renew();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Ends the job that runs, and waits for that; the store must still be open. */
  @Override
  public void close() {
    CompletableFuture<?> last;
    synchronized (this) {
      closed = true;
      last = running;
    }
    scrubber.remove(this);
    files.cancelCompaction();
    var _ = Waiting.untilDone(last, CLOSE_SECONDS, scheduler);
  }

  private interface Work {
    void run() throws IOException;
  }

  /* A job that fails is still due afterwards. A failed store or checkpoint stops the replica
   * itself. */
  private final class Job {
    private final String ifFailed;
    private final Work work;
    private volatile long restedNanos;
    private String said = "";

    Job(String ifFailed, Work work) {
      this.ifFailed = ifFailed;
      this.work = work;
      this.restedNanos = scheduler.nanos();
    }

    boolean hasRested() {
      return scheduler.nanos() - restedNanos >= 0;
    }

    void begin() {
      running =
          CompletableFuture.runAsync(
              this::run,
              task -> {
                scheduler.start("kvorum-" + name + "-files", task);
              });
    }

    private void run() {
      long begin = scheduler.nanos();
      try {
        work.run();
        said = "";
      } catch (IOException | RuntimeException e) {
        if (!closed && !said.equals(e.toString())) {
          said = e.toString();
          LOG.warn("{}: {}: {}", name, ifFailed, e.getMessage());
        }
      } finally {
        long end = scheduler.nanos();
        restedNanos = end + Math.max(MIN_REST_NANOS, RESTS * (end - begin));
      }
    }
  }
}
