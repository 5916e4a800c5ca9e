// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.ProcessName;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.client.group.GroupClient;
import io.kvorum.raft.internal.group.maintenance.SnapshotHolds;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/*
 * Implementation notes. A hold keeps all later states too, so a group needs to hear only of the
 * oldest snapshot. That is the standing hold, which has one id for each group and moves on as
 * snapshots close. A snapshot also sends a hold of its own, once, when it opens. That covers the
 * time until the next renewal, whichever order the messages take.
 */

/** The open snapshots of one store in this process; see {@link SnapshotHolds}. Thread-safe. */
public final class HeldSnapshots {

  private static final Logger LOG = LoggerFactory.getLogger(HeldSnapshots.class);
  private static final Duration RENEWAL_TIMEOUT = SnapshotHolds.RENEWAL.multipliedBy(5);

  /** A hold that begins late must still begin well within the shortest retention. */
  private static final long SOON_NANOS = SnapshotHolds.RENEWAL.toNanos() / 4;

  /** What a group was told last. */
  private record Standing(long id, Snapshot oldest) {}

  private final Scheduler scheduler;
  private final boolean isOfMove;
  private final AtomicLong renewals = new AtomicLong();
  private final ShortLock lock = new ShortLock();

  // guarded by lock
  private final Set<Snapshot> open = new LinkedHashSet<>();
  private final Map<GroupClient, Standing> standing = new LinkedHashMap<>();
  private boolean isTicking;

  public HeldSnapshots(Scheduler scheduler) {
    this(scheduler, false);
  }

  /** An erasure waits for the snapshots of a move, and is not refused for them. */
  public HeldSnapshots(Scheduler scheduler, boolean isOfMove) {
    this.isOfMove = isOfMove;
    this.scheduler = scheduler;
  }

  /**
   * Holds a state until the result is run, or neither it nor {@code state} can be reached.
   *
   * @param groups those that answer for the state, by the routes that are known at each renewal
   */
  public Runnable open(
      Supplier<List<GroupClient>> groups, ReadOptions.At state, Deadline deadline) {
    Origin origin = new Origin(new WeakReference<>(state), new Throwable());
    Snapshot snapshot = new Snapshot(groups, state.timestamp(), origin);
    try (var _ = lock.hold()) {
      if (open.size() >= SnapshotHolds.MOST) {
        throw SnapshotHolds.tooMany();
      }
      add(snapshot);
    }
    try {
      var _ = KvClient.await(snapshot.send(false, deadline), deadline);
    } catch (RuntimeException e) {
      snapshot.close();
      throw e;
    }
    return () -> {
      try {
        snapshot.close();
      } finally {
        Reference.reachabilityFence(state);
      }
    };
  }

  /** As {@link #open}, but sends nothing if the result is run soon. Only that ends the hold. */
  Runnable openSoon(Supplier<List<GroupClient>> groups, long timestamp) {
    Snapshot snapshot = new Snapshot(groups, timestamp, null);
    scheduler.later(SOON_NANOS, snapshot::beginLate);
    return snapshot::close;
  }

  private void add(Snapshot snapshot) {
    open.add(snapshot);
    if (!isTicking) {
      isTicking = true;
      scheduler.later(SnapshotHolds.RENEWAL.toNanos(), this::tick);
    }
  }

  /* Not after the answers: a group that is away must not keep the others from their renewals. */
  private void tick() {
    try (var _ = lock.hold()) {
      isTicking = !open.isEmpty();
      if (isTicking) {
        scheduler.later(SnapshotHolds.RENEWAL.toNanos(), this::tick);
      }
    }
    renew();
  }

  private void renew() {
    long begun = renewals.incrementAndGet();
    Map<GroupClient, Snapshot> oldest = oldestOfEachGroup();
    Map<GroupClient, Standing> due;
    try (var _ = lock.hold()) {
      if (renewals.get() != begun) {
        return; // a later renewal knows the snapshots better
      }
      // A group that this process now reaches in another way lets the hold expire.
      standing
          .entrySet()
          .removeIf(told -> !oldest.containsKey(told.getKey()) && told.getValue().oldest.isOpen);
      oldest.forEach((group, snapshot) -> {
        Standing told = standing.get(group);
        long id = told == null ? scheduler.random().nextLong() : told.id;
        standing.put(group, new Standing(id, snapshot));
      });
      due = new LinkedHashMap<>(standing);
      standing.keySet().retainAll(oldest.keySet());
    }
    due.forEach((group, hold) -> {
      if (oldest.containsKey(group)) {
        renew(group, hold);
      } else {
        var _ = send(group, hold, true); // a replica that misses this lets the hold expire
      }
    });
  }

  private Map<GroupClient, Snapshot> oldestOfEachGroup() {
    List<Snapshot> all;
    try (var _ = lock.hold()) {
      all = List.copyOf(open);
    }
    Map<GroupClient, Snapshot> oldest = new LinkedHashMap<>();
    for (Snapshot snapshot : all) {
      if (snapshot.origin != null && snapshot.origin.state.refersTo(null)) {
        LOG.warn(
            "a snapshot was never closed, and has ended now that nothing refers to it. It was"
                + " opened at {}",
            snapshot.origin.caller());
        snapshot.end();
      } else {
        for (GroupClient group : snapshot.groupsNow()) {
          oldest.merge(group, snapshot, (a, b) -> a.timestamp <= b.timestamp ? a : b);
        }
      }
    }
    return oldest;
  }

  private void renew(GroupClient group, Standing hold) {
    CompletableFuture<?> _ =
        send(group, hold, false)
            .whenComplete((done, error) -> {
              if (!stands(group, hold)) {
                var _ = send(group, hold, true); // this renewal may have overtaken the end
              } else if (error != null
                  && CompletionCause.of(error) instanceof ReadTimestampCompactedException why
                  && hold.oldest.end()) {
                LOG.warn(
                    "a snapshot was ended after {} s, and its reads will fail: {}",
                    hold.oldest.openMillis() / 1000,
                    why.getMessage());
                scheduler.later(0, this::renew); // the next oldest needs the hold
              }
            });
  }

  private boolean stands(GroupClient group, Standing hold) {
    try (var _ = lock.hold()) {
      Standing now = standing.get(group);
      return now != null && now.id == hold.id;
    }
  }

  private CompletableFuture<?> send(GroupClient group, Standing hold, boolean ends) {
    return CompletableFuture.completedFuture(
            hold.oldest.message(hold.id, ends).setOpenMillis(hold.oldest.openMillis()).build())
        .thenCompose(message -> group.hold(message, scheduler.deadline(RENEWAL_TIMEOUT)));
  }

  /** Tells when the application has dropped a snapshot, and where it had opened it. */
  private record Origin(WeakReference<ReadOptions.At> state, Throwable opening) {

    String caller() {
      return Stream.of(opening.getStackTrace())
          .dropWhile(frame -> frame.getClassName().matches("io[.]kvorum[.](api|raft)[.].*"))
          .limit(3)
          .map(String::valueOf)
          .collect(Collectors.joining(", from "));
    }
  }

  private final class Snapshot {
    final Supplier<List<GroupClient>> groups;
    final long timestamp;
    final @Nullable Origin origin;
    final long id = scheduler.random().nextLong();
    final long opened = scheduler.nanos();
    boolean isOpen = true; // guarded by lock

    Snapshot(Supplier<List<GroupClient>> groups, long timestamp, @Nullable Origin origin) {
      this.groups = groups;
      this.timestamp = timestamp;
      this.origin = origin;
    }

    /* Above 0, by which a replica knows a standing hold. */
    long openMillis() {
      return Math.max(1, TimeUnit.NANOSECONDS.toMillis(scheduler.nanos() - opened));
    }

    HoldProto.Builder message(long holdId, boolean ends) {
      return HoldProto.newBuilder()
          .setId(holdId)
          .setTimestamp(timestamp)
          .setHolder(ProcessName.own().label())
          .setEndsByItself(isOfMove || origin == null)
          .setEnds(ends);
    }

    /* Its own hold. */
    CompletableFuture<?> send(boolean ends, Deadline deadline) {
      return CompletableFuture.completedFuture(message(id, ends).build())
          .thenCompose(message ->
              CompletableFuture.allOf(
                  groups.get().stream()
                      .map(group -> group.hold(message, deadline))
                      .toArray(CompletableFuture<?>[]::new)));
    }

    List<GroupClient> groupsNow() {
      try {
        return groups.get();
      } catch (KvException unknown) { // a later renewal finds them
        return List.of();
      }
    }

    void beginLate() {
      try (var _ = lock.hold()) {
        if (!isOpen) {
          return;
        }
        add(this);
      }
      renew();
    }

    /* The process may end right after its last snapshot, and so before the next renewal. */
    void close() {
      boolean wasLast;
      boolean hasEnded = end();
      try (var _ = lock.hold()) {
        wasLast = hasEnded && open.isEmpty();
      }
      if (wasLast) {
        renew();
      }
    }

    /* False if it has ended before, or has never begun. */
    boolean end() {
      boolean wasOpen;
      try (var _ = lock.hold()) {
        isOpen = false;
        wasOpen = open.remove(this);
      }
      if (wasOpen && origin != null) {
        var _ = send(true, scheduler.deadline(RENEWAL_TIMEOUT));
      }
      return wasOpen;
    }
  }
}
