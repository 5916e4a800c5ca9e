// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.group.raft.GroupLevel;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** The feature level of a remote group, as far as it is known here. Thread-safe. */
final class RemoteLevel implements GroupLevel.Stored {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  static final CallProto REPORT = CallProto.newBuilder().setReport(true).build();

  private final Failover members;
  private final AtomicBoolean asking = new AtomicBoolean();
  private final AtomicInteger known = new AtomicInteger(FeatureLevel.FIRST);
  private volatile boolean isPending = true;

  RemoteLevel(Failover members) {
    this.members = members;
  }

  /* A failure is no matter: the next caller asks again. */
  @Override
  public int known() {
    members.checkServing(); // ends the writes that wait for a level
    if (known.get() < FeatureLevel.NEWEST && asking.compareAndSet(false, true)) {
      CompletableFuture<Integer> unused =
          CompletableFuture.completedFuture(members.scheduler().deadline(TIMEOUT))
              .thenCompose(this::ask)
              .whenComplete(
                  (level, error) -> {
                    isPending = false;
                    asking.set(false);
                  });
    }
    return known.get();
  }

  @Override
  public boolean isPending() {
    return isPending;
  }

  @Override
  public int asked(Deadline deadline) {
    return Waiting.until(deadline, ask(deadline), UnavailableException::new);
  }

  /* Answers may pass each other, and the level never falls. */
  private CompletableFuture<Integer> ask(Deadline deadline) {
    return members
        .ask(millis -> REPORT, deadline)
        .thenApply(response -> Integer.parseInt(response.result().getFactsOrThrow("feature_level")))
        .thenApply(level -> known.accumulateAndGet(level, Math::max));
  }
}
