// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.internal.group.raft.KnownLevel;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** The feature level of a remote group, as its members have reported it. Thread-safe. */
final class RemoteLevel implements KnownLevel {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  static final CallProto REPORT = CallProto.newBuilder().setReport(true).build();

  private final Failover members;
  private final AtomicBoolean asking = new AtomicBoolean();
  private final AtomicInteger known = new AtomicInteger(); // 0 before the first report
  private volatile String waitsFor = "nothing";

  RemoteLevel(Failover members) {
    this.members = members;
  }

  /* Asks again if the request must wait. */
  @Override
  public Optional<KvException> obstacleTo(int level) {
    if (known.get() >= Math.max(FeatureLevel.FLOOR, level)) {
      return Optional.empty();
    }
    askInBackground();
    return Optional.of(
        waitsFor.equals("nothing")
            ? new UnavailableException("the group has not reported its feature level yet", null)
            : new UpgradeIncompleteException(
                "the group has only feature level "
                    + known
                    + ": "
                    + waitsFor
                    + "; upgrade the nodes before their clients. Nothing was written",
                List.of()));
  }

  /* A failure is no matter: the next caller asks again. */
  void askInBackground() {
    if (asking.compareAndSet(false, true)) {
      CompletableFuture<Void> _ =
          CompletableFuture.completedFuture(members.scheduler().deadline(TIMEOUT))
              .thenCompose(this::ask)
              .whenComplete((nothing, error) -> asking.set(false));
    }
  }

  /** Waits until a member has sent a report. */
  void awaitReport(Deadline deadline) {
    if (known.get() == 0) {
      Void _ = Waiting.until(deadline, ask(deadline), UnavailableException::new);
    }
  }

  /* Answers may pass each other, and the level never falls. */
  private CompletableFuture<Void> ask(Deadline deadline) {
    return members
        .ask(millis -> REPORT, deadline)
        .thenAccept(response -> {
          waitsFor = response.result().getFactsOrThrow("feature_level_waits_for");
          int level = Integer.parseInt(response.result().getFactsOrThrow("feature_level"));
          if (known.getAndAccumulate(level, Math::max) < level) {
            members.scheduler().leaderSignal().announce(); // to the writes that wait
          }
        });
  }
}
