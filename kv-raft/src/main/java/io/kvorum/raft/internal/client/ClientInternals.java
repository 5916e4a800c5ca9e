// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.DiskReads;
import io.kvorum.api.internal.ListingReads;
import io.kvorum.api.internal.Owners;
import io.kvorum.api.internal.StoreInternals;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.client.txn.CurrentTransaction;
import io.kvorum.raft.internal.group.health.TimeObservers;
import io.kvorum.raft.internal.runtime.CallThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The internals of a {@link KvClient}, and so of every wrapper around it. */
record ClientInternals(
    KvClient client, Router router, CallThreads threads, TimeObservers times, Duration timeout)
    implements StoreInternals {

  @Override
  public long reads(Way way) {
    return router.observation().counts().reads().reads(way);
  }

  @Override
  public DiskReads diskReads() {
    return router.group().store().prefetching().diskReads();
  }

  @Override
  public long delayedByHoldersNanos() {
    return router.observation().counts().reads().delayedByHoldersNanos();
  }

  @Override
  public Duration callTimeout() {
    return timeout;
  }

  @Override
  public long besideBody(LongSupplier write) {
    return CurrentTransaction.outside(write);
  }

  @Override
  public Runnable hold(ReadOptions.At state) {
    long timestamp = state.timestamp(); // the groups must not keep the state reachable
    return router
        .snapshots()
        .open(() -> groups(KeyRange.all(), timestamp), state, client.deadline());
  }

  @Override
  public Runnable holdIfSlow(KeyRange range, long timestamp) {
    return router.snapshots().openSoon(() -> groups(range, timestamp), timestamp);
  }

  @Override
  public int groupsAt(long timestamp) {
    var _ = client.readTimestamp(); // brings the routes up to date
    return groups(KeyRange.all(), timestamp).size();
  }

  private List<GroupClient> groups(KeyRange range, long timestamp) {
    return router.routes().current().pieces(range, ReadOptions.at(timestamp)).stream()
        .map(piece -> piece.target().access())
        .distinct()
        .toList();
  }

  @Override
  public Owners owners() {
    return new OwnerCalls(client, router);
  }

  @Override
  public LeaseLog leaseLog() {
    return router.leases();
  }

  @Override
  public ListingReads listingReads() {
    return new ListingCalls(client, router, times);
  }

  @Override
  public Object owner() {
    return threads.owner;
  }

  @Override
  public @Nullable Executor backgroundFor(ReplicatedKv store) {
    return store instanceof KvClient ? threads.background() : null;
  }

  @Override
  public ClassLoader classLoader() {
    return threads.scheduler().classLoader();
  }

  @Override
  public boolean isClosedForGood() {
    return router.group().lifecycle().isClosing();
  }
}
