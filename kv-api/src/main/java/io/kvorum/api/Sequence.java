// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.call.StackReserve;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Hands out numbers from 1 on, each at most once among all threads and replicas. It reserves them
 * in blocks from the {@link Counter} of the same name, so keep one object for the life of the
 * process. Thread-safe.
 *
 * <p>There may be gaps: the rest of a block is lost with its process, and a whole block may be lost
 * if the outcome of its reservation is unknown. With a block size of 1, a later call returns a
 * higher number, on any replica. Larger blocks save writes and give up that order.
 *
 * <pre>{@code
 * Sequence orders = kv.sequence("ids/orders", 100); // one write for 100 numbers
 * long id = orders.next();
 * }</pre>
 */
public final class Sequence {

  private final Counter counter;
  private final int blockSize;

  private final Object lock = new Object();

  /** The first number of the newest block; fails if the block was not reserved. Guarded by lock. */
  private CompletableFuture<Long> block = new CompletableFuture<>();

  /** How many numbers of that block are promised to no call yet. Guarded by lock. */
  private int left;

  Sequence(Counter counter, int blockSize) {
    Preconditions.positive(blockSize, "blockSize");
    this.counter = counter;
    this.blockSize = blockSize;
  }

  /**
   * Returns a number that no other call gets. It fails as {@link Counter#add(long)} does. The body
   * of a transaction may call it; a run that does not commit leaves a gap.
   */
  public long next() {
    StackReserve.check();
    CompletableFuture<Long> first;
    int offset;
    synchronized (lock) {
      if (left == 0 || block.isCompletedExceptionally()) {
        block = new CompletableFuture<>();
        left = blockSize;
      }
      first = block;
      offset = blockSize - left--;
    }
    return offset == 0 ? reserve(first) : await(first, offset);
  }

  private long reserve(CompletableFuture<Long> first) {
    try {
      long number = counter.addBesideBody(blockSize) - blockSize + 1;
      first.complete(number);
      return number;
    } catch (Throwable e) {
      first.completeExceptionally(e);
      throw e;
    }
  }

  /* The call that reserves the block began earlier, so it ends before this call's deadline. */
  private long await(CompletableFuture<Long> first, int offset) {
    Counter own = first.isDone() ? counter : counter.withOneDeadline();
    try {
      return Blocking.get(first) + offset;
    } catch (ExecutionException ofAnotherCall) {
      return own.addBesideBody(1);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("interrupted while reserving a block of sequence numbers", e);
    }
  }
}
