// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.remote;

import io.kvorum.raft.internal.client.SpreadNews;
import io.kvorum.raft.internal.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.runtime.Ticker;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** A client's knowledge of the routes, from the results of the first group. Thread-safe. */
public final class ToldRoutes implements SpreadNews {

  private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Ticker ticker;
  private final CompletableFuture<Boolean> heard = new CompletableFuture<>();
  private final AtomicLong version = new AtomicLong();
  private volatile long reportedNanos;

  ToldRoutes(Ticker ticker) {
    this.ticker = ticker;
    this.reportedNanos = ticker.nanos() - CURRENT_NANOS;
  }

  /** Notes a result, before its caller gets it. */
  void note(ResultProto result) {
    if (result.getSpread()) {
      heard.complete(true);
    }
    if (result.getFactsCount() > 0) {
      long unused = version.accumulateAndGet(result.getRoutesVersion(), Math::max);
      if (result.getFactsOrDefault("ready", "").startsWith("yes")) {
        reportedNanos = ticker.nanos();
      }
    }
  }

  /** The highest version of the catalog that a node has reported. */
  public long version() {
    return version.get();
  }

  @Override
  public CompletableFuture<?> heard() {
    return heard;
  }

  @Override
  public boolean isSpread(long seenTs) {
    return heard.isDone();
  }

  @Override
  public boolean isCurrent() {
    return ticker.nanos() - reportedNanos < CURRENT_NANOS;
  }
}
