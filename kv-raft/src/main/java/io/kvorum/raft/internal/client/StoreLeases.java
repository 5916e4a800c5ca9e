// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.call.StackReserve;
import io.kvorum.api.internal.lock.LeaseBatch;
import io.kvorum.api.internal.lock.LeaseLog;
import io.kvorum.api.internal.lock.LeaseLog.Loss;
import io.kvorum.api.internal.lock.LeaseReply;
import io.kvorum.api.internal.lock.StepResult;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.raft.internal.client.txn.CurrentTransaction;
import io.kvorum.raft.internal.runtime.Lifecycle;
import io.kvorum.store.ArgumentChecks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Brings the batches of leases into the logs of one store, which is one group or several. */
final class StoreLeases implements LeaseLog {

  private final Router router;

  StoreLeases(Router router) {
    this.router = router;
  }

  @Override
  public String owner() {
    return router.owner();
  }

  @Override
  public @Nullable String groupOf(KeyRange keys) {
    router.group().lifecycle().checkQuietly();
    List<String> holders = router.routes().current().groupsOf(keys);
    return holders.size() == 1 ? holders.get(0) : null;
  }

  @Override
  public String holderOf(byte[] key) {
    return router.routes().current().groupsOf(KeyRange.only(key)).get(0);
  }

  @Override
  public CompletableFuture<LeaseReply> submit(String group, LeaseBatch batch, Duration timeout) {
    return router
        .routes()
        .current()
        .writesOf(group)
        .lease(batch, router.scheduler().deadline(timeout))
        .thenApply(this::noted);
  }

  private LeaseReply noted(LeaseReply reply) {
    if (reply.results().stream().anyMatch(result -> result.kind() == StepResult.Kind.DETACHED)) {
      router.routes().refresh(); // the key may have moved
    }
    return reply;
  }

  @Override
  public void checkCall(String call, byte[] key, byte[] value) {
    StackReserve.check();
    CurrentTransaction.refuseWrite(router.storeId(), call);
    ArgumentChecks.writeKey(key);
    router.routes().current().targetOf(key).writes().leaseChecks().value(value);
  }

  @Override
  public boolean hasStopped() {
    Lifecycle lifecycle = router.group().lifecycle();
    return lifecycle.isClosing() || lifecycle.failure().isPresent();
  }

  @Override
  public SkippedTime skippedTime() {
    return router.skipped();
  }

  @Override
  public Runnable countWaiter() {
    return router.observation().counts().waitForLock();
  }

  @Override
  public void lost(Loss loss, String details) {
    router.observation().lostLeases().lost(router.owner(), loss, details);
  }
}
