// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.commits;

import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Tells coordinators which transactions they may forget. No caller waits for that, so many share
 * one request. {@link TransactionRecovery} makes up for a request that is lost. Thread-safe; never
 * blocks.
 */
public final class SettledBatches {

  /** This many ids fit into an urgent command. */
  static final int MOST = 11;

  private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ShortLock lock = new ShortLock();
  private final Map<String, List<TransactionId>> waiting = new HashMap<>(); // guarded by lock

  /** All participants of a transaction have committed their parts. */
  void add(Shard coordinator, TransactionId id) {
    int count;
    List<TransactionId> batch;
    try (var _ = lock.hold()) {
      batch = waiting.computeIfAbsent(coordinator.name(), group -> new ArrayList<>());
      batch.add(id);
      count = batch.size();
      if (count == MOST) {
        waiting.remove(coordinator.name());
      }
    }
    if (count == MOST) {
      send(coordinator, batch);
    } else if (count == 1) {
      coordinator.scheduler().later(DELAY_NANOS, () -> sendIfWaiting(coordinator, batch));
    }
  }

  private void sendIfWaiting(Shard coordinator, List<TransactionId> batch) {
    boolean waits;
    try (var _ = lock.hold()) {
      waits = waiting.remove(coordinator.name(), batch);
    }
    if (waits) {
      send(coordinator, batch);
    }
  }

  private static void send(Shard coordinator, List<TransactionId> ids) {
    var _ =
        LockResolver.urgently(
            coordinator.access(),
            new Request.Settled(ids),
            coordinator.scheduler().deadline(TwoPhaseCommit.SETTLE));
  }
}
