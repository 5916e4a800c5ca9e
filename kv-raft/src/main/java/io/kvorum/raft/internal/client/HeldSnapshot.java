// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a timestamp readable in some groups, until it is closed; see {@link SnapshotHolds}. */
public final class HeldSnapshot {

  private static final Logger LOG = LoggerFactory.getLogger(HeldSnapshot.class);
  private static final Duration RENEWAL_TIMEOUT = SnapshotHolds.RENEWAL.multipliedBy(5);

  private final Supplier<List<GroupClient>> groups;
  private final Scheduler scheduler;
  private final HoldProto hold;
  private final long opened;
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private volatile boolean isSent;

  private HeldSnapshot(Supplier<List<GroupClient>> groups, long timestamp, Scheduler scheduler) {
    this.groups = groups;
    this.scheduler = scheduler;
    this.opened = scheduler.nanos();
    this.hold =
        HoldProto.newBuilder()
            .setId(scheduler.random().nextLong())
            .setTimestamp(timestamp)
            .setHolder(ProcessName.own().label())
            .build();
  }

  /**
   * Holds a timestamp. The result ends the hold.
   *
   * @param groups those that answer for the timestamp, by the routes that are known at each renewal
   */
  public static Runnable open(
      Supplier<List<GroupClient>> groups, long timestamp, Scheduler scheduler, Deadline deadline) {
    return new HeldSnapshot(groups, timestamp, scheduler).open(deadline);
  }

  /** As {@link #open}, but the hold begins a little later, well within the shortest retention. */
  static Runnable openSoon(
      Supplier<List<GroupClient>> groups, long timestamp, Scheduler scheduler) {
    HeldSnapshot snapshot = new HeldSnapshot(groups, timestamp, scheduler);
    scheduler.later(SnapshotHolds.RENEWAL.toNanos() / 4, snapshot::renew);
    return snapshot::close;
  }

  private Runnable open(Deadline deadline) {
    try {
      var _ = KvClient.await(send(hold, deadline), deadline);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    renewLater();
    return this::close;
  }

  private CompletableFuture<?> send(HoldProto message, Deadline deadline) {
    isSent = true;
    return CompletableFuture.completedFuture(message)
        .thenCompose(same ->
            CompletableFuture.allOf(
                groups.get().stream()
                    .map(group -> group.hold(message, deadline))
                    .toArray(CompletableFuture<?>[]::new)));
  }

  /* Not after the answer: a group that is away must not keep the others from their renewals. */
  private void renewLater() {
    scheduler.later(SnapshotHolds.RENEWAL.toNanos(), this::renew);
  }

  private void renew() {
    if (isClosed.get()) {
      return;
    }
    renewLater();
    long millis = TimeUnit.NANOSECONDS.toMillis(scheduler.nanos() - opened);
    CompletableFuture<?> _ =
        send(hold.toBuilder().setOpenMillis(millis).build(), scheduler.deadline(RENEWAL_TIMEOUT))
            .whenComplete((done, error) -> {
              if (isClosed.get()) {
                end(); // this renewal may have overtaken the end
              } else if (error != null
                  && CompletionCause.of(error) instanceof ReadTimestampCompactedException why) {
                LOG.warn(
                    "a snapshot was ended after {} s, and its reads will fail: {}",
                    millis / 1000,
                    why.getMessage());
                close();
              }
            });
  }

  private void close() {
    if (!isClosed.getAndSet(true) && isSent) {
      end();
    }
  }

  /* A replica that misses this lets the hold expire. */
  private void end() {
    var _ = send(hold.toBuilder().setEnds(true).build(), scheduler.deadline(RENEWAL_TIMEOUT));
  }
}
