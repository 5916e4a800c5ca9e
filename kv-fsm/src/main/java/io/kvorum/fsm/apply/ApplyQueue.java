// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.apply;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The entries between Ratis, which hands them over one by one, and the thread that takes them in
 * batches. Any number of threads may add; one at a time takes.
 *
 * <p>Invariants: (1) entries leave in the order they came; (2) the bytes that wait are at most the
 * limit, or one entry; (3) once closed, nothing is added or taken any more.
 */
public final class ApplyQueue {

  private final ApplyLimits limits;
  private final LongSupplier expected;
  private final long gatherNanos;

  // Guarded by this.
  private final ArrayDeque<ApplyItem> items = new ArrayDeque<>();
  private long queuedBytes;
  private long added; // how many entries, ever
  private long done; // how many of them have been dealt with
  private int taken; // how many are being worked on
  private boolean closed;
  private long wanted = Long.MIN_VALUE; // the taker waits for an entry with this index

  /**
   * @param expected index of the last entry that is certain to come and worth a wait; -1 for none.
   *     Called often; must not block
   * @param gatherNanos how long a batch waits for entries that are certain to come
   */
  ApplyQueue(ApplyLimits limits, LongSupplier expected, long gatherNanos) {
    this.limits = limits;
    this.expected = expected;
    this.gatherNanos = gatherNanos;
  }

  /**
   * Adds an entry; waits while the queue is full, for as long as applying makes progress.
   *
   * @return false if the queue is closed; the entry was not added
   */
  synchronized boolean add(ApplyItem item) throws InterruptedException {
    while (!closed && !items.isEmpty() && queuedBytes + item.bytes() > limits.maxQueuedBytes()) {
      wait();
    }
    if (closed) {
      return false;
    }
    items.add(item);
    added++;
    queuedBytes += item.bytes();
    if (isBatchFull() || item.position().index() >= wanted) {
      notifyAll();
    }
    return true;
  }

  /**
   * Takes the queued entries, up to the limits of a batch. The batch counts as being worked on
   * until {@link #done}.
   *
   * @param gathers whether to wait, for a bounded time, for entries that are committed already, and
   *     so are on their way: they may share the batch's write
   * @return empty when the queue is empty or closed
   */
  synchronized List<ApplyItem> take(boolean gathers) throws InterruptedException {
    if (gathers && !items.isEmpty()) {
      gather();
    }
    List<ApplyItem> batch = new ArrayList<>();
    long bytes = 0;
    while (!closed && !items.isEmpty() && batch.size() < limits.maxGroupEntries()) {
      long next = items.element().bytes();
      if (!batch.isEmpty() && bytes + next > limits.maxGroupBytes()) {
        break;
      }
      bytes += next;
      batch.add(items.remove());
    }
    queuedBytes -= bytes;
    taken = batch.size();
    notifyAll();
    return batch;
  }

  /*
   * Ratis hands over the entries of one commit step one by one, and the first entry alone would
   * take a whole fsync for itself. A lone writer's entry is the last committed entry: no wait.
   */
  private void gather() throws InterruptedException {
    long begin = System.nanoTime();
    long last = expected.getAsLong();
    while (!closed && !isBatchFull() && items.getLast().position().index() < last) {
      long left = gatherNanos - (System.nanoTime() - begin);
      if (left <= 0) {
        break;
      }
      wanted = last;
      wait(TimeUnit.NANOSECONDS.toMillis(left) + 1);
    }
    wanted = Long.MIN_VALUE;
  }

  private boolean isBatchFull() {
    return items.size() >= limits.maxGroupEntries() || queuedBytes >= limits.maxGroupBytes();
  }

  /** The batch taken last has been dealt with. */
  synchronized void done() {
    done += taken;
    taken = 0;
    notifyAll();
  }

  /**
   * Waits until every entry that was added before has been dealt with.
   *
   * @return false if that took longer than the timeout, or the queue was closed before
   */
  synchronized boolean awaitDone(long timeoutMillis) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    long last = added;
    while (!closed && done < last) {
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (left <= 0) {
        return false;
      }
      wait(left);
    }
    return !closed;
  }

  /** Ends the queue and wakes all waiting threads. Returns the entries that were not taken. */
  synchronized List<ApplyItem> close() {
    closed = true;
    List<ApplyItem> rest = new ArrayList<>(items);
    items.clear();
    queuedBytes = 0;
    notifyAll();
    return rest;
  }
}
