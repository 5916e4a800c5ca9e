// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.SyncMode;
import io.kvorum.api.internal.call.CriticalPath;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.fsm.interpret.AppliedChecksum;
import io.kvorum.fsm.interpret.ExpiredLease;
import io.kvorum.fsm.interpret.Span;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Outcome;
import io.kvorum.fsm.wire.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.Message;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes committed entries to the store, in apply batches, one batch at a time. The thread that
 * hands over the last committed entry applies it, which saves a lone write a change of threads.
 * Entries that others follow go to a thread of the loop, which ends when it is idle.
 *
 * <p>Invariants (the numbers are those of the durability argument):
 *
 * <ul>
 *   <li>D1: an apply batch is one write batch of the store, with the position of its last entry; an
 *       apply batch that touches too much is cut into several.
 *   <li>D5: an entry at or below the store's applied position is skipped, by position; an entry
 *       that leaves a gap above that position is a failure.
 *   <li>D6: the first throwable, of any kind, ends the loop for good. The futures of its apply
 *       batch and of everything queued complete exceptionally; nothing is added afterwards.
 *   <li>D8: futures complete in the order of the log, after their entries can be read.
 * </ul>
 */
public final class ApplyLoop {

  /**
   * The events for the owner of the loop, reported on the thread that applies. Methods must not
   * block.
   */
  public interface Observer {

    /** An entry that the store already held was skipped. */
    void skipped(LogPosition position);

    /** A command went into a batch, which is not written yet. */
    default void carriedOut(long index, Command command, List<Outcome> outcomes) {}

    /** Everything up to this position can be read now. */
    void applied(LogPosition position);

    /** An entry has replaced the catalog of routes; the new catalog can be read in the store. */
    default void routesChanged() {}

    /** An entry has ended a lease that was not renewed. */
    default void leaseExpired(ExpiredLease lease) {}

    /** A batch with these spans is about to be written. May wait for the disk. */
    default void spanned(List<Span> spans) {}

    /** The loop has ended for good; called once, after the futures completed. */
    void failed(Throwable first);
  }

  /* Far more than the way from Ratis's log to here takes, far less than a slow disk's fsync. */
  private static final long GATHER_NANOS = 1_000_000;

  private static final Logger LOG = LoggerFactory.getLogger(ApplyLoop.class);

  // Immutable after construction.
  private final CheckpointableStore store;
  private final ComingKeys coming;
  private final Observer observer;
  private final ApplyQueue queue;
  private final LongSupplier committed;
  private final String name;
  private final ExecutorService worker;
  private final ReentrantLock applying = new ReentrantLock();
  private final RecentChecksums checksums = new RecentChecksums();

  private long begunTerm; // guarded by applying; the last one that has had a command

  private final AtomicBoolean isRequested = new AtomicBoolean(); // of the worker
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  /**
   * @param committed index of the last entry that is known to be committed; -1 for none
   */
  public ApplyLoop(
      CheckpointableStore store,
      Observer observer,
      ApplyLimits limits,
      LongSupplier committed,
      String name) {
    this.store = store;
    this.coming = new ComingKeys(store.prefetching());
    this.observer = observer;
    this.begunTerm = store.appliedPosition().term();
    this.committed = committed;
    this.name = name;
    this.queue = new ApplyQueue(limits, this::expected, GATHER_NANOS);
    this.worker = Daemons.pool(name, 1);
  }

  /* Only where a batch costs an fsync does it pay to wait for committed entries. */
  private long expected() {
    return store.syncMode() == SyncMode.SYNC ? committed.getAsLong() : -1;
  }

  /**
   * Hands an entry over, and may apply it. Waits while the queue is full. One thread at a time.
   *
   * @throws StoreFailedException if the loop has failed or was closed
   */
  public void add(ApplyItem item) {
    try {
      if (!queue.add(item)) {
        throw stopped();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StoreFailedException(
          "could not apply the Raft log entry at "
              + item.position()
              + ": the thread was interrupted",
          e);
    }
    if (item.position().index() == committed.getAsLong() && applying.tryLock()) {
      applyQueued(false);
    } else if (!isRequested.getAndSet(true)) {
      try {
        worker.execute(() -> {
          applying.lock();
          isRequested.set(false);
          applyQueued(true);
        });
      } catch (RejectedExecutionException closed) {
        // the close has refused the entry
      }
    }
  }

  /**
   * Waits until everything handed over before has been applied.
   *
   * @return false if the timeout passed before
   * @throws StoreFailedException if the loop has failed or was closed
   */
  public boolean awaitApplied(long timeoutMillis) throws InterruptedException {
    boolean applied = queue.awaitDone(timeoutMillis);
    if (failure.get() != null) {
      throw stopped();
    }
    return applied;
  }

  /** The checksums of the applied entries. */
  public RecentChecksums checksums() {
    return checksums;
  }

  /** To be called after the store was opened, while nothing is applied. */
  public void reloadChecksum() {
    checksums.restart(store.appliedPosition().index(), AppliedChecksum.of(store));
  }

  /** Likewise after the store was replaced by that of another replica. */
  public void reloadChecksumOfCopy() {
    checksums.restartFromCopy(store.appliedPosition().index(), AppliedChecksum.of(store));
  }

  /** Reports that a checkpoint is about to replace the store, which stands at a timestamp. */
  public void reportInstalling(long fromTs) {
    observer.spanned(List.of(new Span(Span.Kind.COPYING, fromTs, fromTs + 1)));
  }

  /** Reports that the store has come from a timestamp to its present one by a checkpoint. */
  public void reportInstalled(long fromTs) {
    observer.spanned(List.of(new Span(Span.Kind.UNSEEN, fromTs, store.lastCommitTs())));
  }

  /** The first failure; null while there is none. */
  public @Nullable Throwable failure() {
    return failure.get();
  }

  /** Ends the loop from outside with a failure; of several failures only the first counts. */
  public void fail(Throwable cause) {
    fail(cause, List.of());
  }

  /**
   * Ends the loop; the batch that is being written is finished first, the queued entries are not.
   *
   * @return false if that batch was not finished when the timeout passed
   */
  public boolean close(long timeoutMillis) throws InterruptedException {
    List<ApplyItem> rest = queue.close();
    worker.shutdown();
    boolean isIdle = applying.tryLock(timeoutMillis, TimeUnit.MILLISECONDS);
    if (isIdle) {
      applying.unlock();
    }
    refuse(rest);
    return isIdle;
  }

  /** An exception that says that nothing is applied any more, and why. */
  public StoreFailedException stopped() {
    Throwable first = failure.get();
    return first == null
        ? new StoreFailedException("the state machine is closed", null)
        : new StoreFailedException("the state machine has stopped: " + first, first);
  }

  /* With the lock, which it releases. */
  private void applyQueued(boolean gathers) {
    List<ApplyItem> group = List.of();
    try {
      for (group = queue.take(gathers); !group.isEmpty(); group = queue.take(gathers)) {
        List<ApplyItem> taken = group;
        CriticalPath.run(() -> apply(taken));
        queue.done();
      }
    } catch (Throwable t) {
      fail(t, group);
    } finally {
      applying.unlock();
    }
  }

  private void apply(List<ApplyItem> group) {
    LogPosition held = store.appliedPosition();
    int first = 0;
    while (first < group.size() && group.get(first).position().index() <= held.index()) {
      skip(group.get(first++), held);
    }
    List<ApplyItem> fresh = group.subList(first, group.size());
    if (fresh.isEmpty()) {
      return;
    }
    List<Reply> replies = write(fresh, held);
    if (failure.get() != null) {
      throw stopped(); // a checkpoint failed meanwhile: nothing is acknowledged after it
    }
    observer.applied(fresh.get(fresh.size() - 1).position());
    for (int i = 0; i < fresh.size(); i++) {
      complete(fresh.get(i), replies.get(i));
    }
  }

  /* Only the position tells; the entry may have left no trace in the data, or a later entry may
   * have overwritten it. */
  private void skip(ApplyItem item, LogPosition held) {
    LogPosition position = item.position();
    // Terms never fall along a log, so a higher term below the held position belongs to another
    // log.
    boolean other = position.index() == held.index() && position.term() != held.term();
    if (other || position.term() > held.term()) {
      throw new StoreCorruptException(
          "the store does not match the Raft log: the store has applied the log entry at "
              + held
              + ", but the log has a conflicting entry at "
              + position
              + ". Move this replica's data directory away and restart the replica, which will"
              + " then copy the data from the other replicas",
          null);
    }
    observer.skipped(position);
    complete(item, new Reply(position, true, List.of()));
  }

  private List<Reply> write(List<ApplyItem> fresh, LogPosition held) {
    List<@Nullable Command> commands = new ArrayList<>(fresh.size());
    for (ApplyItem item : fresh) {
      commands.add(item.command());
    }
    List<Reply> replies = new ArrayList<>(fresh.size());
    LogPosition last = held;
    while (replies.size() < fresh.size()) {
      try (EntryBatch batch = new EntryBatch(store)) {
        int prefetched = replies.size();
        do {
          if (prefetched == replies.size()) {
            prefetched = coming.prefetch(batch, commands, prefetched);
          }
          ApplyItem item = fresh.get(replies.size());
          Command command = commands.get(replies.size());
          checkNext(last, item.position());
          last = item.position();
          if (command != null && last.term() > begunTerm && batch.beginsTerm(command)) {
            begunTerm = last.term();
          }
          List<Outcome> outcomes = batch.carryOut(last, item.logData(), command);
          replies.add(new Reply(last, false, outcomes));
          if (command != null) {
            observer.carriedOut(last.index(), command, outcomes);
          }
          checksums.add(last.index(), batch.checksum());
        } while (replies.size() < fresh.size() && !batch.isFull());
        observer.spanned(batch.spans());
        batch.commit();
        if (batch.hasChangedRoutes()) {
          observer.routesChanged();
        }
        batch.expiredLeases().forEach(observer::leaseExpired);
      }
    }
    return replies;
  }

  private static void checkNext(LogPosition last, LogPosition next) {
    if (next.index() != last.index() + 1 || next.term() < last.term()) {
      throw new StoreCorruptException(
          "Raft log entries are missing: the log continues at "
              + next
              + ", but the store has applied up to "
              + last
              + ". Move this replica's data directory away and restart the replica, which will"
              + " then copy the data from the other replicas",
          null);
    }
  }

  private static void complete(ApplyItem item, Reply reply) {
    item.future().complete(item.logData() == null ? Message.EMPTY : new AppliedReply(reply));
  }

  private void fail(Throwable cause, List<ApplyItem> group) {
    boolean first = failure.compareAndSet(null, cause);
    List<ApplyItem> rest = queue.close();
    refuse(group);
    refuse(rest);
    if (first) {
      LOG.error(
          "{}: this replica can no longer apply writes: the state machine has stopped after"
              + " a fatal error. Fix the cause, then restart the node",
          name,
          cause);
      observer.failed(cause);
    }
  }

  private void refuse(List<ApplyItem> items) {
    for (ApplyItem item : items) {
      item.future().completeExceptionally(stopped());
    }
  }
}
