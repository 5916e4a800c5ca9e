// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import io.kvorum.api.CancelledException;
import io.kvorum.api.MvccStore;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Deletes the versions that the watermark has passed, at a low rate: between two batches the
 * collection pauses for about as long as a batch took. One thread.
 */
final class GarbageCollection {

  private static final long MAX_REST_NANOS = 10_000_000;

  private final MvccStore store;
  private final LongConsumer rest;
  private final Ticker ticker;

  /** Up to here everything is collected; -1: not known. */
  private volatile long collectedTo = -1;

  /**
   * @param rest waits for the given number of nanoseconds, or less
   */
  GarbageCollection(MvccStore store, LongConsumer rest, Ticker ticker) {
    this.store = store;
    this.rest = rest;
    this.ticker = ticker;
  }

  /** Any thread. */
  long collectedTo() {
    return collectedTo;
  }

  /**
   * Goes on until nothing is left to do.
   *
   * @param interrupted asked between two batches
   * @return false if the run was interrupted; the next call goes on
   */
  boolean run(BooleanSupplier interrupted) {
    long watermark = store.minRetainedTs();
    if (watermark == 0 || watermark == collectedTo) {
      return true;
    }
    long[] began = {ticker.nanos()};
    try {
      store.compact(
          watermark,
          () -> {
            rest.accept(Math.min(ticker.nanos() - began[0], MAX_REST_NANOS));
            began[0] = ticker.nanos();
            return interrupted.getAsBoolean();
          });
    } catch (CancelledException e) {
      return false;
    }
    collectedTo = watermark;
    return true;
  }
}
