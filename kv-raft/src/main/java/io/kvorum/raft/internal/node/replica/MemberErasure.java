// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.KvException;
import io.kvorum.fsm.checkpoint.Checkpointer;
import io.kvorum.fsm.interpret.Erasures;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.OwnerRecords;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.group.disk.FileMaintenance;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.group.maintenance.Maintenance;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.runtime.Worker;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreErasure;
import io.kvorum.store.rocks.StoreFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Removes from the files of one replica what had ended by a mark that the watermark has reached.
 * Thread-safe.
 *
 * <p>An attempt goes as far as it can, and then says what it waits for. The next one goes on from
 * there. Only the store remembers an erasure across a restart; all other steps are cheap to repeat.
 */
final class MemberErasure implements AutoCloseable {
  private static final long REST_MILLIS = 250;
  private static final long MAX_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A replica that was set aside after the last wish stays for this part of the span. */
  private static final int PARTS_OF_SPAN = 10;

  private final Replica replica;
  private final NodeContext context;
  private final Maintenance maintenance;
  private final Checkpointer checkpointer;
  private final Worker worker;

  /** Null for a store without table files. */
  private final @Nullable StoreFiles files;

  private final @Nullable FileMaintenance compactions;

  /** Exists while it catches up: the store notes an erasure before the other files have it. */
  private final Path unfinished;

  private volatile boolean isCatchingUp;
  private volatile long parts; // of copies, received before the last checkpoint
  private volatile long goalTs;
  private volatile long doneTs;
  private volatile boolean isWorking;
  private volatile String waitsFor = "";
  private volatile long endedNanos;

  // Confined to the worker.
  private long ts; // of the mark that the next fields are about
  private long logEnd;
  private @Nullable StoreErasure ofStore;
  private long cleanIndex; // checkpoints from here on are of erased files; 0: none is
  private long stepNanos;

  MemberErasure(Replica replica, Maintenance maintenance, @Nullable FileMaintenance compactions) {
    this.replica = replica;
    this.context = replica.context();
    this.maintenance = maintenance;
    this.compactions = compactions;
    this.unfinished = context.directory().root().resolve("ERASING");
    this.isCatchingUp = Files.exists(unfinished);
    this.checkpointer = replica.state().machine().checkpointer();
    this.files =
        replica.state().store() instanceof RocksMvccStore rocks ? StoreFiles.of(rocks) : null;
    this.worker = context.scheduler().worker("kvorum-" + context.id() + "-erasure", this::run);
  }

  /** How far the store's own files are erased. A copy of another store brings its own. */
  long storeTs() {
    return files == null ? Long.MAX_VALUE : files.erasedTs();
  }

  /** How far all files are erased, as far as this start knows. */
  long doneTs() {
    return parts == checkpointer.receivedParts() ? Math.min(doneTs, storeTs()) : 0;
  }

  boolean isCatchingUp() {
    return isCatchingUp;
  }

  /** Reaches a mark that the log has as done, if the store came without it, as by a restore. */
  void catchUp(long markTs) throws IOException {
    if (!isCatchingUp && storeTs() < markTs) {
      DurableFiles.replace(unfinished, new byte[0]);
      isCatchingUp = true;
    }
    if (isCatchingUp && doneTs() >= markTs) {
      DurableFiles.deleteTree(unfinished);
      isCatchingUp = false;
    } else if (isCatchingUp) {
      start(markTs);
    }
  }

  boolean isWorking() {
    return isWorking;
  }

  /** What the last attempt has ended at; empty if it has not ended early, or long ago. */
  String waitsFor() {
    return isWorking || context.scheduler().nanos() - endedNanos < STALE_NANOS ? waitsFor : "";
  }

  /** See {@link StoreFiles#keepIfClean}. */
  void keepIfClean() {
    if (files != null) {
      files.keepIfClean();
    }
  }

  /** Begins an attempt to reach a mark, unless one runs. */
  synchronized void start(long markTs) {
    if (!isWorking && doneTs() < markTs) {
      goalTs = markTs;
      isWorking = true;
      worker.start();
    }
  }

  private void run() {
    try {
      waitsFor = worker.isStopping() ? "" : attempt().orElse("");
    } catch (IOException | UncheckedIOException | KvException | IllegalStateException e) {
      waitsFor = "another attempt after: " + e.getMessage(); // a failed store stops the replica
    } finally {
      worker.rest(waitsFor.isEmpty() ? 0 : REST_MILLIS, TimeUnit.MILLISECONDS);
      endedNanos = context.scheduler().nanos();
      isWorking = false;
    }
  }

  private Optional<String> attempt() throws IOException {
    doneTs = 0;
    var store = replica.state().store();
    Erasures erasures = Erasures.of(store);
    if (ts < goalTs || (ofStore != null && !ofStore.isCurrent())) {
      long reached = erasures.upTo(store.minRetainedTs()).ts();
      if (reached < goalTs
          || !maintenance.hasCollected(reached)
          || !StateReads.isSweptTo(store, reached)) {
        return Optional.of("the collection of old versions");
      }
      logEnd = replica.server().endLogFile();
      // The register of owners has names of maps whose keys were in other groups.
      ofStore =
          files == null
              ? null
              : files.erasure(reached, OwnerRecords.head(store).revokedAt() > storeTs());
      cleanIndex = 0;
      ts = reached;
    }
    // Again after a copy that was broken off, or if the log had to be closed anew.
    if (cleanIndex <= logEnd || parts != checkpointer.receivedParts()) {
      Optional<String> obstacle = rewrite();
      if (obstacle.isPresent()) {
        return obstacle;
      }
      parts = checkpointer.receivedParts();
      ReplicaDisk.advance(replica.state(), replica.writeSide().pipeline);
      long applied = store.appliedPosition().index();
      checkpointer.renew();
      cleanIndex = applied;
    }
    if (StoredLog.spans(context.directory().log(context.group()), logEnd)) {
      logEnd = replica.server().endLogFile(); // a new leader has replaced the end of the file
      cleanIndex = 0;
      return Optional.of("a new file of its log");
    } else if (!checkpointer.erase(cleanIndex, logEnd, parts) || !isLogCut()) {
      return Optional.of("a backup or a copy that needs its older files");
    } else if (ofStore != null && !ofStore.isComplete()) {
      return Optional.of("an open cursor");
    } else if (!context.blobRepair().deleteNow()) { // after the log: a backup may need them
      return Optional.of("large values that are being written or read, or a group that is stopped");
    } else if (!deleteSetAside(erasures.upTo(ts).wishTs())) {
      return Optional.of("the end of the time for which it keeps outdated/");
    }
    DurableFiles.sync(context.directory().root());
    doneTs = ts;
    return Optional.empty();
  }

  private Optional<String> rewrite() throws IOException {
    StoreErasure erasure = ofStore;
    if (erasure == null || compactions == null) {
      return Optional.empty();
    }
    stepNanos = context.scheduler().nanos();
    if (!erasure.delete(this::restAfterStep)) {
      return Optional.of("an open cursor");
    } else if (!context.rewrites().tryAcquire()) {
      return Optional.of("the erasure of another group");
    }
    try {
      waitsFor = "";
      return compactions.rewrite(erasure);
    } finally {
      context.rewrites().release();
    }
  }

  /* The writers get the store for as long as the step has had it. */
  private boolean restAfterStep() {
    long took = context.scheduler().nanos() - stepNanos;
    worker.rest(Math.min(took, MAX_STEP_NANOS), TimeUnit.NANOSECONDS);
    stepNanos = context.scheduler().nanos();
    return !worker.isStopping();
  }

  private boolean isLogCut() throws IOException {
    Path log = context.directory().log(context.group());
    var isEarly = context.scheduler().lasting(REST_MILLIS);
    while (!StoredLog.beginsAfter(log, logEnd)) {
      if (!isEarly.getAsBoolean() || worker.isStopping()) {
        return false;
      }
      worker.rest(MAX_STEP_NANOS, TimeUnit.NANOSECONDS);
    }
    return true;
  }

  /* After a recovery, an operator may want to save writes from there. */
  private boolean deleteSetAside(long wishTs) throws IOException {
    long keptMillis = context.settings().eraseWithin().dividedBy(PARTS_OF_SPAN).toMillis();
    for (Path each : DurableFiles.list(context.directory().root())) {
      if (String.valueOf(each.getFileName()).matches("outdated|unfinished-copy-.*")) {
        long since = Files.getLastModifiedTime(each).toMillis();
        long age = replica.state().clock().millis() - since;
        if (since > LogTime.millisOf(wishTs) && age < keptMillis) {
          return false;
        }
        DurableFiles.deleteTree(each);
      }
    }
    return true;
  }

  /** Ends the attempt, and waits for that. A compaction must have been cancelled before. */
  @Override
  public void close() {
    worker.close();
  }
}
