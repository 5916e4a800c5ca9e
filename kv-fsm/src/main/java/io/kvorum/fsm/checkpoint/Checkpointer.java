// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.DiskError;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.fsm.apply.ApplyItem;
import io.kvorum.fsm.apply.ApplyLoop;
import io.kvorum.fsm.apply.TwinStore;
import io.kvorum.fsm.interpret.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes checkpoints of the store and installs those of the leader, beside the apply loop.
 *
 * <p>Invariants (the numbers are those of the durability argument):
 *
 * <ul>
 *   <li>D4: an index is reported only after the store and a checkpoint hold it durably.
 *   <li>D6: what fails here stops the apply loop for good.
 *   <li>D7: the store holds a checkpoint as a whole or not at all; one that does not verify is
 *       never installed.
 * </ul>
 */
public final class Checkpointer {

  /*
   * A checkpoint is taken beside the apply loop: the store copies itself as it was at one moment,
   * and says which. Nothing waits for it.
   *
   * Pausing does not stop the apply loop. Whatever is queued is committed, lies below the
   * checkpoint that is being installed, and belongs into the store if the installation fails after
   * all; to drop it could leave a hole. What must not happen between pause() and resume() is a
   * checkpoint, because Ratis renames the directory they are in: none is begun in between, and
   * pause() waits for one that runs. resume() runs on the thread that hands entries over, so the
   * loop has nothing to do when it has applied them. pause() is called under Ratis's server lock, so
   * it does not wait for the loop, whose futures may need that lock.
   */

  private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

  private static final long APPLY_TIMEOUT_MILLIS = 60_000;
  private static final long TURN_TIMEOUT_MILLIS = 60_000;
  private static final long UNLIMITED_MILLIS = TimeUnit.DAYS.toMillis(365);
  private static final long AGAIN_NANOS = 10_000_000;

  // Immutable after construction.
  private final CheckpointableStore store;
  private final ApplyLoop loop;
  private final CheckpointStorage checkpoints;
  private final LogTail tail;
  private final LongConsumer cut;
  private final HeldCheckpoints held;

  private final LogGrowth growth;
  private final AtomicBoolean doubted = new AtomicBoolean();
  private final AtomicBoolean cutWaits = new AtomicBoolean();
  private final AtomicLong receivedParts = new AtomicLong();
  private final ReentrantLock entrance = new ReentrantLock(); // of entries; taken after the turn
  private final ReentrantLock turn = new ReentrantLock(); // one at a time works on the checkpoints
  private final ExecutorService worker = Daemons.pool("kvorum-checkpoint", 1);

  /** Index of the last entry handed over. Below what the store holds, as it is being skipped. */
  private volatile long handedOver;

  /** No checkpoint can be taken before this index is handed over. */
  private volatile long storedAtStart;

  private volatile boolean suspended;
  private volatile boolean due; // one is being taken, or about to be

  // Of whose turn it is.
  private volatile boolean paused; // the directory of checkpoints is being replaced
  private boolean closed;

  /**
   * @param cut is told, on any thread, up to where the log may be cut; below 0: not at all
   */
  public Checkpointer(
      CheckpointableStore store,
      ApplyLoop loop,
      CheckpointStorage checkpoints,
      CheckpointSchedule schedule,
      LogTail tail,
      LongConsumer cut) {
    this.store = store;
    this.loop = loop;
    this.checkpoints = checkpoints;
    this.growth = new LogGrowth(schedule);
    this.tail = tail;
    this.cut = cut;
    this.held = new HeldCheckpoints(tail::hasRoom, this::cutLog);
    checkpoints.keep(held::isBeingCopied);
  }

  /**
   * Brings the store, its checkpoints and the log together, before anything is applied: installs
   * the newest checkpoint if the store has not reached it, as after a crash within an installation;
   * writes a new one if the log begins behind it, because Ratis begins at the newest.
   *
   * @throws StoreCorruptException if entries are missing that this replica needs
   */
  public void start(LogRange log) throws IOException {
    boolean damaged = checkpoints.load(store.appliedPosition());
    doubted.set(damaged || checkpoints.hadStoppedAtDamage()); // they share files with the store
    installIfAhead();
    FeatureLevel.checkKnown(store);
    loop.reloadChecksum();
    handedOver = begin().getIndex();
    storedAtStart = store.appliedPosition().index();
    LogPosition durable = store.durablePosition();
    log.check(store.appliedPosition(), durable, begin().getIndex());
    boolean behind = log.first() > begin().getIndex() + 1;
    if ((damaged || behind) && isAheadOfNewest(durable)) {
      checkpoints.write(store);
    }
  }

  /** Where Ratis's walk over the log begins: at the newest checkpoint. */
  public TermIndex begin() {
    return checkpoints.newest().map(Checkpoint::termIndex).orElse(TermIndex.INITIAL_VALUE);
  }

  /**
   * Hands an entry over to the apply loop, and waits while its queue is full. Called by one thread.
   * When so much was handed over that a checkpoint is due, that is taken beside it.
   *
   * @param bytes of the log that the entry takes
   * @throws StoreFailedException if something has failed
   */
  public void handOver(ApplyItem item, long bytes) {
    if (growth.isDue() && !due) {
      growth.restart();
      takeDue();
    }
    handedOver = item.position().index(); // first: the store is never ahead of it again
    entrance.lock();
    try {
      loop.add(item);
    } finally {
      entrance.unlock();
    }
    growth.add(bytes);
  }

  /** The last index that the store has applied. */
  public long stored() {
    return store.appliedPosition().index();
  }

  /** By which part of its schedule the log has grown since the newest checkpoint; 1 is all. */
  public double grown() {
    return growth.part();
  }

  /**
   * Begins a checkpoint before it is due, and does not wait for it. Any thread.
   *
   * @return false if none can be begun now
   */
  public boolean takeEarly() {
    if (due || paused || suspended || handedOver < storedAtStart) {
      return false;
    }
    growth.restart();
    takeDue();
    return true;
  }

  /** Cuts the log again, as its tail may have become shorter, and does not wait. Any thread. */
  public void cutAgain() {
    if (begin().getIndex() < 0 || !cutWaits.compareAndSet(false, true)) {
      return;
    }
    try {
      worker.execute(() -> {
        cutWaits.set(false);
        if (turn.tryLock()) { // else a checkpoint is being taken or installed, which cuts it
          try {
            if (!closed && !paused && loop.failure() == null) {
              cutLog();
            }
          } catch (RuntimeException | Error e) {
            var _ = fail(e);
          } finally {
            turn.unlock();
          }
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.debug("skipping the log purge, because the replica is closing", e);
    }
  }

  /** Takes a checkpoint on a thread of its own. One that cannot be taken now is due again later. */
  void takeDue() {
    due = true;
    try {
      worker.execute(() -> {
        try {
          awaitTurn(TURN_TIMEOUT_MILLIS);
          try {
            if (!closed && loop.failure() == null) {
              write();
            }
          } finally {
            turn.unlock();
          }
          cutLog();
        } catch (IOException e) {
          LOG.info("could not take a checkpoint (will retry): {}", DiskError.reason(e));
          growth.postpone();
        } catch (RuntimeException | Error e) {
          var _ = fail(e); // no caller would hear of the failure here
        } finally {
          due = false;
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.debug("skipping the checkpoint, because the replica is closing", e);
    }
  }

  /* What cannot be deleted now is deleted with the next one. */
  private void deleteOld() {
    try {
      checkpoints.cleanupOldSnapshots(new SnapshotRetentionPolicy() {});
    } catch (IOException e) {
      LOG.warn("could not delete old checkpoints (will retry): {}", e.toString());
    }
  }

  /* Up to the newest checkpoint, but for its tail and for what replicas that come back need. */
  private void cutLog() {
    long newest = begin().getIndex();
    if (newest >= 0) {
      cut.accept(Math.min(tail.purgeTo(newest), held.firstKept() - 1));
    }
  }

  /**
   * Keeps the newest checkpoint, and the log behind it, for a replica that is sent a copy.
   *
   * @return null if there is no checkpoint
   */
  public @Nullable HeldCheckpoint hold(String replica) {
    while (true) {
      Checkpoint newest = checkpoints.newest().orElse(null);
      SnapshotInfo snapshot = checkpoints.getLatestSnapshot();
      if (newest == null || snapshot == null) {
        return null;
      }
      HeldCheckpoint one = new HeldCheckpoint(held, replica, newest, snapshot);
      held.add(one);
      if (checkpoints.newest().equals(Optional.of(newest))) {
        return one; // so both are of one checkpoint, which was not deleted before it was held
      }
      one.close();
    }
  }

  /**
   * Takes a checkpoint of everything handed over so far, unless the newest one is as new. Any
   * thread may call this.
   *
   * @param timeoutMillis how long it may take until it begins
   * @return the position in the newest checkpoint; none if there is none, as nothing was applied
   * @throws IOException if it can be tried again later; nothing has failed
   * @throws StoreFailedException if something has
   */
  public Optional<LogPosition> take(long timeoutMillis) throws IOException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    awaitTurn(timeoutMillis);
    try {
      if (closed) {
        throw loop.stopped();
      }
      awaitApplied(millisUntil(end));
      write();
      growth.restart();
    } finally {
      turn.unlock();
    }
    cutLog();
    return checkpoints.newest().map(Checkpoint::position);
  }

  /**
   * As {@link #take}, on a thread of its own. What cannot be done now is tried again.
   *
   * @return the position in the newest checkpoint; fails with UnavailableException at the timeout
   */
  public CompletableFuture<LogPosition> takeWithin(long timeoutMillis) {
    CompletableFuture<LogPosition> taken = new CompletableFuture<>();
    AtomicReference<String> why = new AtomicReference<>("it is not finished");
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    Thread timer = // that of CompletableFuture would keep the class loader of an application
        Daemons.start(
            "kvorum-checkpoint-timeout",
            () -> {
              while (!taken.isDone() && end - System.nanoTime() > 0) {
                LockSupport.parkNanos(end - System.nanoTime());
              }
              taken.completeExceptionally(
                  new UnavailableException(
                      "no checkpoint was taken within " + timeoutMillis + " ms: " + why, null));
            });
    var _ = taken.whenComplete((position, error) -> LockSupport.unpark(timer));
    Daemons.start(
        "kvorum-checkpoint-now",
        () -> {
          try {
            while (!taken.isDone()) {
              try {
                take(millisUntil(end)).ifPresent(taken::complete);
                why.set("nothing was applied yet");
              } catch (IOException e) {
                why.set(DiskError.reason(e));
              }
              LockSupport.parkNanos(AGAIN_NANOS);
            }
          } catch (RuntimeException | Error e) {
            taken.completeExceptionally(e);
          }
        });
    return taken;
  }

  /**
   * As {@link #take}, and deletes all older checkpoints that are not held. Their links keep table
   * files on the disk that the store has replaced.
   */
  public void renew() throws IOException {
    var _ = take(TURN_TIMEOUT_MILLIS);
    awaitTurn(TURN_TIMEOUT_MILLIS);
    try {
      if (!closed && !paused) {
        checkpoints.deleteAllBut(1);
      }
    } finally {
      turn.unlock();
    }
  }

  /**
   * Deletes the checkpoints below one index, and cuts the log without a tail up to another, as far
   * as neither is held. The log's files go a moment later.
   *
   * @param parts {@link #receivedParts} from before an entry that came through the log. If no part
   *     has come since, no copy is under way, and the remains of copies go too
   * @return whether all these checkpoints and remains are gone for good
   */
  public boolean erase(long checkpointIndex, long logIndex, long parts) throws IOException {
    awaitTurn(TURN_TIMEOUT_MILLIS);
    try {
      if (closed || paused) {
        return false;
      }
      checkpoints.deleteAllBut(1);
      cut.accept(Math.min(logIndex, Math.min(begin().getIndex(), held.firstKept()) - 1));
      return checkpoints.received().deleteIf(() -> receivedParts.get() == parts)
          && checkpoints.hasNoneBelow(checkpointIndex);
    } finally {
      turn.unlock();
    }
  }

  /**
   * How many bytes {@link #renew} would free.
   *
   * @param tablesInUse the table files of the store
   */
  public long replacedBytes(List<Path> tablesInUse) throws IOException {
    awaitTurn(TURN_TIMEOUT_MILLIS);
    try {
      return closed || paused ? 0 : checkpoints.replacedBytes(tablesInUse);
    } finally {
      turn.unlock();
    }
  }

  /** The files of the newest checkpoint; none if there is none. */
  public List<CheckpointFile> files() {
    return CheckpointFile.newest(checkpoints, () -> paused);
  }

  /**
   * Has the next checkpoint hash all files anew, and be taken even if nothing was applied. All
   * tables must have passed their verification: a damaged one would get a valid hash.
   */
  public void distrustHashes() {
    checkpoints.distrustNewest();
  }

  /** Takes no checkpoints, or does so again: one of a damaged store may stop the replica. */
  public void suspend(boolean suspend) {
    suspended = suspend;
  }

  /** Notes a reason to verify the files soon, such as a copy of them that was refused. */
  public void doubt() {
    doubted.set(true);
  }

  /**
   * The replica stops. If it has met damage, its next start doubts the files. It would stop at the
   * same place again long before the scrubber comes there.
   */
  public void stopsFor(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof StoreCorruptException) {
        try {
          checkpoints.noteStopAtDamage();
        } catch (IOException e) {
          failure.addSuppressed(e);
        }
        return;
      }
    }
  }

  /** Whether there was such a reason since the last call. */
  public boolean takeDoubt() {
    return doubted.getAndSet(false);
  }

  /**
   * Replaces the store's content by that of a twin at the same position, so that no answer changes.
   * Nothing is applied meanwhile. Open cursors and snapshots end, as in any installation.
   *
   * @param twin not ahead of the store, and so little behind that entries can wait for it
   * @param scratch a directory that does not exist, for links to the twin's files
   * @throws IOException if it can be tried again later; the store is unchanged
   */
  public void replaceBy(TwinStore twin, Path scratch) throws IOException {
    awaitTurn(TURN_TIMEOUT_MILLIS);
    try {
      if (closed || paused || !entrance.tryLock(APPLY_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
        throw new IOException("cannot repair the store right now: the replica is busy or closing");
      }
      try {
        awaitApplied(APPLY_TIMEOUT_MILLIS);
        LogPosition applied = store.appliedPosition();
        twin.applyUpTo(applied.index());
        LogPosition copied = twin.store().checkpoint(scratch);
        if (!copied.equals(applied)) {
          throw new IOException(
              "cannot repair the store: the replacement copy is at log position "
                  + copied
                  + ", but the store is at "
                  + applied);
        }
        store.installCheckpoint(scratch);
        loop.reloadChecksumOfCopy();
      } finally {
        entrance.unlock();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the repair of the store was interrupted", e);
    } finally {
      turn.unlock();
    }
  }

  private static long millisUntil(long end) {
    return Math.max(1, TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime()));
  }

  /* Of what the store has applied, if the newest one holds less or is damaged. */
  private void write() throws IOException {
    if (paused) {
      throw new IOException("cannot take a checkpoint while one is being installed");
    } else if (suspended) {
      throw new IOException("cannot take a checkpoint while the store is being repaired");
    }
    LogPosition applied = store.appliedPosition();
    if (applied.index() > handedOver) { // Ratis would lose the part of the log where it reads
      throw new IOException(
          "cannot take a checkpoint until the log has been replayed up to entry "
              + applied.index());
    }
    if (!isAheadOfNewest(applied) && !checkpoints.isDistrusted()) {
      return;
    }
    long begin = System.nanoTime();
    try {
      Checkpoint written = checkpoints.write(store);
      LOG.info(
          "background checkpoint at log position {} completed in {} ms",
          written.position(),
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
    } catch (IOException | RuntimeException | Error e) {
      throw fail(e);
    }
    deleteOld();
  }

  private void awaitTurn(long timeoutMillis) throws IOException {
    try {
      if (!turn.tryLock(timeoutMillis, TimeUnit.MILLISECONDS)) {
        throw new IOException(
            "timed out: a checkpoint was still being taken after " + timeoutMillis + " ms");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while a checkpoint was being taken", e);
    }
  }

  /**
   * Another part of a checkpoint has come from the leader, and is about to be written. Before the
   * last one, with which {@link #pause} is called, this waits for what that would wait for.
   *
   * @param copy the id of the leader's attempt to send it
   * @param last whether it is installed with this part
   */
  public void beforePart(String copy, long bytes, boolean last) {
    receivedParts.incrementAndGet();
    try {
      checkpoints.received().beforePart(copy, bytes, last);
    } catch (IOException e) {
      throw fail(e);
    }
    if (last) {
      awaitTurnOfInstallation();
      turn.unlock();
    }
  }

  /** How many parts of checkpoints have come since the start. */
  public long receivedParts() {
    return receivedParts.get();
  }

  /** Whether a received checkpoint is being installed. */
  public boolean isInstalling() {
    return paused;
  }

  private void awaitTurnOfInstallation() {
    try {
      awaitTurn(TURN_TIMEOUT_MILLIS);
    } catch (IOException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  /**
   * Keeps checkpoints out until {@link #resume}, and makes what was received durable before Ratis
   * renames it. Waits for a checkpoint that is being taken, up to a minute.
   */
  public void pause() {
    awaitTurnOfInstallation();
    try {
      paused = true;
      checkpoints.received().sync();
    } catch (IOException e) {
      throw fail(e);
    } finally {
      turn.unlock();
    }
  }

  /**
   * Installs the checkpoint that Ratis has put in place; durable on return. Like a write, it waits
   * for a slow disk: Ratis does not try again, so a timeout would stop a sound replica.
   */
  public void resume() {
    turn.lock();
    try {
      awaitApplied(UNLIMITED_MILLIS);
      checkpoints.syncInstalled();
      checkpoints.load(store.appliedPosition());
      installIfAhead();
      FeatureLevel.checkKnown(store);
      loop.reloadChecksumOfCopy();
      handedOver = begin().getIndex();
      if (!isAheadOfNewest(store.appliedPosition())) {
        growth.restart();
      }
      paused = false;
    } catch (IOException | RuntimeException | Error e) {
      throw fail(e);
    } finally {
      turn.unlock();
    }
  }

  /**
   * Waits for a checkpoint that is being taken; none is taken after it.
   *
   * @return false if it was not finished when the timeout passed
   */
  public boolean close(long timeoutMillis) throws InterruptedException {
    worker.shutdown();
    if (!turn.tryLock(timeoutMillis, TimeUnit.MILLISECONDS)) {
      return false;
    }
    closed = true;
    turn.unlock();
    return worker.awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  private void installIfAhead() {
    Checkpoint newest = checkpoints.newest().orElse(null);
    if (newest == null || newest.position().index() <= store.appliedPosition().index()) {
      return;
    }
    long before = store.lastCommitTs();
    loop.reportInstalling(before);
    store.installCheckpoint(newest.storeDir());
    loop.reportInstalled(before);
    if (!store.appliedPosition().equals(newest.position())) {
      throw new StoreCorruptException(
          "the checkpoint "
              + newest.dir()
              + " is inconsistent: its name does not match the log position of its data, "
              + store.appliedPosition()
              + ". Move this replica's data directory away and restart the replica, which will"
              + " then copy the data from the other replicas",
          null);
    }
  }

  private boolean isAheadOfNewest(LogPosition held) {
    return held.index() > begin().getIndex();
  }

  private void awaitApplied(long timeoutMillis) throws IOException {
    try {
      if (!loop.awaitApplied(timeoutMillis)) {
        throw new IOException(
            "the queued log entries were not applied within " + timeoutMillis + " ms");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(
          "interrupted while waiting for the queued log entries to be applied", e);
    }
  }

  private StoreFailedException fail(Throwable cause) {
    boolean io = cause instanceof IOException;
    loop.fail(io ? DiskFailure.of("a checkpoint could not be written or installed", cause) : cause);
    return loop.stopped();
  }
}
