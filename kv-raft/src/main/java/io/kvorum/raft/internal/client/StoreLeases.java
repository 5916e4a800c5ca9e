// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.LeaseBatch;
import io.kvorum.api.internal.LeaseLog;
import io.kvorum.api.internal.LeaseLog.Loss;
import io.kvorum.api.internal.LeaseReply;
import io.kvorum.api.internal.SkippedTime;
import io.kvorum.api.internal.StepResult;
import io.kvorum.raft.internal.health.LostLeases;
import io.kvorum.raft.internal.runtime.Serving;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.internal.txn.RunningBody;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Brings the batches of leases into the logs of one store, which is one group or several. */
public final class StoreLeases implements LeaseLog {

  private static final String ONLY_GROUP = "";

  private final String replica;
  private final Ticker ticker;
  private volatile Serving serving;
  private volatile LostLeases losses;
  private final SkippedTime skipped;
  private volatile Object store;
  private volatile Function<KeyRange, List<String>> routes;
  private volatile Runnable whenDetached = () -> {};
  private volatile Function<String, GroupWrites> groups;

  /** Creates the leases of one group. */
  public StoreLeases(
      String replica, Serving serving, LostLeases losses, SkippedTime skipped, GroupWrites writes) {
    this(
        replica,
        serving,
        losses,
        skipped,
        writes,
        keys -> List.of(ONLY_GROUP),
        group -> writes,
        writes.scheduler());
  }

  private StoreLeases(
      String replica,
      Serving serving,
      LostLeases losses,
      SkippedTime skipped,
      Object store,
      Function<KeyRange, List<String>> routes,
      Function<String, GroupWrites> groups,
      Ticker ticker) {
    this.replica = replica;
    this.serving = serving;
    this.losses = losses;
    this.skipped = skipped;
    this.store = store;
    this.routes = routes;
    this.groups = groups;
    this.ticker = ticker;
  }

  /**
   * The leases of the store whose routes this group holds.
   *
   * @param sharded names the store as in {@link TransactionBackend#store}
   * @param groupsOf the groups that hold some keys
   */
  public StoreLeases over(
      Object sharded,
      Function<KeyRange, List<String>> groupsOf,
      Function<String, GroupWrites> writesOf) {
    return new StoreLeases(replica, serving, losses, skipped, sharded, groupsOf, writesOf, ticker);
  }

  /** Runs an action whenever a group says that it no longer keeps a key, which may have moved. */
  public void whenDetached(Runnable action) {
    whenDetached = action;
  }

  @Override
  public String owner() {
    return replica;
  }

  @Override
  public @Nullable String groupOf(KeyRange keys) {
    serving.checkQuietly();
    List<String> holders = routes.apply(keys);
    return holders.size() == 1 && groups.apply(holders.get(0)).keepsLeases()
        ? holders.get(0)
        : null;
  }

  @Override
  public String holderOf(byte[] key) {
    return routes.apply(KeyRange.only(key)).get(0);
  }

  @Override
  public CompletableFuture<LeaseReply> submit(String group, LeaseBatch batch, Duration timeout) {
    return groups.apply(group).lease(batch, ticker.deadline(timeout)).thenApply(this::noted);
  }

  private LeaseReply noted(LeaseReply reply) {
    if (reply.results().stream().anyMatch(result -> result.kind() == StepResult.Kind.DETACHED)) {
      whenDetached.run();
    }
    return reply;
  }

  @Override
  public void checkCall(String call, byte[] key, byte[] value) {
    RunningBody.refuseWrite(store, call);
    ArgumentChecks.writeKey(key);
    groups.apply(holderOf(key)).leaseChecks().value(value);
  }

  @Override
  public boolean hasStopped() {
    return serving.isClosing() || serving.failure().isPresent();
  }

  @Override
  public SkippedTime skippedTime() {
    return skipped;
  }

  @Override
  public void lost(Loss loss, String details) {
    losses.lost(replica, loss, details);
  }

  /** See {@link KvClient#redirect}. */
  void redirect(StoreLeases next) {
    losses = next.losses;
    store = next.store;
    groups = next.groups;
    routes = next.routes;
    serving = next.serving;
  }
}
