// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.net.protocol.NodeProto.HoldProto;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/*
 * Implementation notes. Holds are not in the log: a client that may only read can have them, and
 * they cost no write. Each member keeps them instead, so the next leader has them already. A voter
 * that has restarted or is new may lack them until their holders renew them, and raises no watermark
 * meanwhile.
 *
 * No result depends on a hold. If one is lost, the watermark passes, and reads are refused.
 */

/** The open snapshots of a group, as one replica has heard of them. Thread-safe. */
public final class SnapshotHolds {

  /** How often a holder repeats its hold. */
  public static final Duration RENEWAL = Duration.ofSeconds(1);

  /** A hold that is not repeated ends after this time. */
  static final Duration TIME_TO_LIVE = Duration.ofMinutes(1);

  public static final int MOST = 10_000;

  private static final int MAX_HOLDER_CHARS = 200;

  private final ShortLock lock = new ShortLock();
  private final Duration retention;
  private final LongSupplier watermark;
  private final BooleanSupplier isDiskTight;
  private final Ticker ticker;

  private final Map<Long, Hold> holds = new HashMap<>(); // guarded by lock

  private record Hold(
      long timestamp, String holder, boolean endsByItself, long openedNanos, long renewedNanos) {}

  /**
   * @param isDiskTight whether this replica will soon refuse writes for want of space
   */
  public SnapshotHolds(
      Duration retention, LongSupplier watermark, BooleanSupplier isDiskTight, Ticker ticker) {
    this.retention = retention;
    this.watermark = watermark;
    this.isDiskTight = isDiskTight;
    this.ticker = ticker;
  }

  /**
   * Begins, renews or ends a hold.
   *
   * @throws ReadTimestampCompactedException if its snapshot is gone, or must end
   * @throws OverloadedException if there are too many
   */
  public void note(HoldProto hold) {
    long oldest = watermark.getAsLong();
    if (!hold.getEnds() && hold.getTimestamp() < oldest) { // the last renewal still serves others
      throw new ReadTimestampCompactedException(hold.getTimestamp(), oldest);
    }
    Duration open = Duration.ofMillis(hold.getOpenMillis());
    boolean mustEnd = open.compareTo(retention) >= 0 && isDiskTight.getAsBoolean();
    long now = ticker.nanos();
    try (var _ = lock.hold()) {
      boolean isNew = holds.remove(hold.getId()) == null;
      if (hold.getEnds()) {
        return;
      } else if (mustEnd) {
        throw new ReadTimestampCompactedException(
            "the disk of a replica is nearly full, and the snapshot keeps old versions on it",
            oldest);
      } else if (isNew && holds.size() >= (isRenewal(hold) ? 2 * MOST : MOST)) {
        throw tooMany();
      }
      String holder = hold.getHolder();
      holds.put(
          hold.getId(),
          new Hold(
              hold.getTimestamp(),
              holder.substring(0, Math.min(holder.length(), MAX_HOLDER_CHARS)),
              hold.getEndsByItself(),
              now - TimeUnit.NANOSECONDS.convert(open),
              now));
    }
  }

  /** Whether a hold stands for all snapshots of a process, and not for one that is just opening. */
  public static boolean isRenewal(HoldProto hold) {
    return hold.getOpenMillis() > 0;
  }

  /** The refusal of a snapshot beyond {@link #MOST}. */
  public static OverloadedException tooMany() {
    return new OverloadedException(MOST + " snapshots are open already; close some", RENEWAL);
  }

  /** The snapshot with the lowest timestamp. */
  public Optional<NodeStatistics.Snapshot> oldest() {
    return oldest(hold -> true);
  }

  /** The same of the snapshots that an application must close. */
  public Optional<NodeStatistics.Snapshot> oldestOfApplication() {
    return oldest(hold -> !hold.endsByItself());
  }

  private Optional<NodeStatistics.Snapshot> oldest(Predicate<Hold> counts) {
    try (var _ = lock.hold()) {
      long now = ticker.nanos();
      holds.values().removeIf(hold -> now - hold.renewedNanos() >= TIME_TO_LIVE.toNanos());
      return holds.values().stream()
          .filter(counts)
          .min(
              Comparator.comparingLong(Hold::timestamp)
                  .thenComparingLong(hold -> hold.openedNanos() - now))
          .map(hold ->
              new NodeStatistics.Snapshot(
                  hold.timestamp(), hold.holder(), Duration.ofNanos(now - hold.openedNanos())));
    }
  }

  /** How long a replica that has started with data, or has got its vote, waits for the renewals. */
  Duration learningTime() {
    return Collections.min(List.of(retention, TIME_TO_LIVE));
  }
}
