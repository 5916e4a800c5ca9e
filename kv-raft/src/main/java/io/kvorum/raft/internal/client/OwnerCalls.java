// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.Owners;
import io.kvorum.api.internal.call.AsyncCall;
import io.kvorum.raft.internal.client.txn.CarriedBodies;
import io.kvorum.raft.internal.client.txn.StoreReads;
import io.kvorum.raft.internal.net.protocol.ReadKind;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The register of owners, with the timeout of a {@link KvClient}. */
record OwnerCalls(KvClient client, Router router) implements Owners {

  /** Asynchronous calls that wait for the same admission share it, and so need one thread. */
  record Asked(KeyOwner owner, Use use, ReadOptions options) {}

  @Override
  public boolean isAdmitted(KeyOwner owner, Use use) {
    return router.owners().isAdmitted(owner, use);
  }

  @Override
  public boolean keepsScale() {
    return router.owners().keepsScale();
  }

  @Override
  public void admit(KeyOwner owner, Use use, ReadOptions options) {
    Deadline deadline = client.deadline();
    ReadOptions unchecked =
        ReadKind.of(options) == ReadKind.DEFAULT ? ReadOptions.linearizable() : options;
    Routing.Target home = router.routes().current().targetOf(owner.name().getBytes(UTF_8));
    boolean isElsewhere = home.access().number() != router.group().number();
    router.owners().admit(owner, use, client.within(deadline), unchecked, isElsewhere, deadline);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> admitAsync(
      KeyOwner owner, Use use, ReadOptions options, Supplier<CompletableFuture<T>> call) {
    if (StoreReads.isInBody(router.storeId())) { // the call must begin in this thread
      admit(owner, use, options);
      return call.get();
    }
    long nanos = client.deadline().remainingNanos();
    CompletableFuture<T> answer =
        router
            .scheduler()
            .orTimeout(shared(new Asked(owner, use, options)), nanos, NANOSECONDS)
            .exceptionallyCompose(error -> CompletableFuture.failedFuture(forCaller(error)))
            .thenCompose(admitted -> AsyncCall.answerOf(call.get()));
    return router.threads().handOver(answer, CarriedBodies.ofThisThread());
  }

  private CompletableFuture<Void> shared(Asked asked) {
    CompletableFuture<Void> admission =
        router
            .admissions()
            .computeIfAbsent(
                asked,
                first ->
                    CompletableFuture.runAsync(
                        () -> admit(asked.owner(), asked.use(), asked.options()),
                        router.threads().background()));
    return admission
        .whenComplete((done, error) -> router.admissions().remove(asked, admission))
        .copy(); // a timeout of the stage itself would skip the removal
  }

  private static Throwable forCaller(Throwable error) {
    return CompletionCause.of(error) instanceof TimeoutException late
        ? new UnavailableException("timed out reading the register of owners", late)
        : error;
  }

  @Override
  public void checkRemovable(KeyOwner map) {
    Deadline deadline = client.deadline();
    router.owners().checkRemovable(map, client.within(deadline), deadline);
  }
}
