// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A client's knowledge of the routes, from the results of the first group. Thread-safe. */
public final class ReportedRoutes {

  private final CompletableFuture<Boolean> heard = new CompletableFuture<>();
  private final AtomicLong version = new AtomicLong();

  /** Notes a result, before its caller gets it. */
  void note(ResultProto result) {
    if (result.getSpread()) {
      heard.complete(true);
    }
    if (result.getFactsCount() > 0) {
      long _ = version.accumulateAndGet(result.getRoutesVersion(), Math::max);
    }
  }

  /** The highest version of the catalog that a node has reported. */
  public long version() {
    return version.get();
  }

  /** Completes when a result has told that the store is sharded. */
  public CompletableFuture<Boolean> sharded() {
    return heard;
  }
}
