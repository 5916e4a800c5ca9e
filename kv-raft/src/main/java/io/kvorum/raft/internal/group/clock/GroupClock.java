// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.clock;

import io.kvorum.api.internal.time.SkippedTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This host's clock, unless that clock is the wrong one; see the package. Thread-safe; telling the
 * time takes no lock.
 */
public final class GroupClock {

  /** Clocks that are no further apart than this agree. */
  public static final long TOLERANCE_MILLIS = 1_000;

  /** How long a clock that no other clock confirms must have been off before it is followed. */
  static final long LONE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** An answer that took longer is used only until a better answer comes. */
  private static final long SLOW_ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long OLDEST_ANSWER_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Logger LOG = LoggerFactory.getLogger(GroupClock.class);

  private final String self;
  private final LongSupplier epochMillis;
  private final LongSupplier nanoTime;

  /**
   * Counts for the log only. The clocks are compared without it, so the skipped time is not taken
   * for a jump.
   */
  private final SkippedTime skipped;

  /* Written under mutex, by every comparison. */
  private volatile Reading agreed;

  /** Where the log was when the log was found ahead of the clocks; null while it is not. */
  private volatile @Nullable Reading logAhead;

  private final Object mutex = new Object();

  // guarded by mutex
  private final Map<String, Reading> others = new HashMap<>();
  private @Nullable Reading pending;
  private boolean isOff;
  private long offSince;

  /**
   * The value of a clock at a moment of this process.
   *
   * @param doubt the uncertainty of that moment, in milliseconds
   */
  private record Reading(long millis, long nanos, long doubt) {
    long at(long now) {
      return millis + TimeUnit.NANOSECONDS.toMillis(now - nanos);
    }

    /** The clock's value now, or {@code other} if the difference lies within the uncertainty. */
    long at(long now, long other) {
      return Math.abs(at(now) - other) <= doubt ? other : at(now);
    }

    /** The clock's value if it runs at half speed from this reading on. */
    long slowedAt(long now) {
      return millis + TimeUnit.NANOSECONDS.toMillis(now - nanos) / 2;
    }
  }

  public GroupClock(
      String self, LongSupplier epochMillis, LongSupplier nanoTime, SkippedTime skipped) {
    this.skipped = skipped;
    this.self = self;
    this.epochMillis = epochMillis;
    this.nanoTime = nanoTime;
    this.agreed = new Reading(epochMillis.getAsLong(), nanoTime.getAsLong(), 0);
  }

  /** Milliseconds since 1970, as the group has them. */
  public long millis() {
    long now = nanoTime.getAsLong();
    long time = clocksAt(now);
    Reading log = logAhead;
    return skippedMillis() + (log == null ? time : Math.max(time, log.slowedAt(now)));
  }

  /** The time that a test has skipped. */
  public SkippedTime skipped() {
    return skipped;
  }

  private long skippedMillis() {
    return TimeUnit.NANOSECONDS.toMillis(skipped.nanos());
  }

  private long clocksAt(long now) {
    long own = epochMillis.getAsLong();
    long expected = agreed.at(now);
    return agree(own, expected) ? own : expected;
  }

  /**
   * Reports the time that the log of this leader has reached. If that time is ahead of the clocks,
   * because a clock was wrong before, the log can only wait for them; but its time must not stand
   * still, or nothing would expire.
   */
  public void logIsAt(long logMillis) {
    synchronized (mutex) {
      long millis = logMillis - skippedMillis();
      long now = nanoTime.getAsLong();
      long time = clocksAt(now);
      Reading log = logAhead;
      if (log != null && time >= log.slowedAt(now)) {
        logAhead = null;
        LOG.info(
            "{}: log time is back in sync with the system clocks; values and locks expire on time"
                + " again",
            self);
      } else if (millis - time > TOLERANCE_MILLIS && (log == null || millis > log.slowedAt(now))) {
        logAhead = new Reading(millis, now, 0);
        if (log == null) {
          LOG.warn(
              "{}: the time of the log is {} s ahead of the clocks, because a host's clock was wrong earlier. It now advances at half speed until the clocks catch up, so values and locks take twice as long to expire",
              self,
              (millis - time) / 1_000);
        }
      }
    }
  }

  /** This host's clock, right or wrong, as it is reported to other replicas. */
  public long ownMillis() {
    return epochMillis.getAsLong();
  }

  /** Another replica was asked for its clock at that moment, and has just answered. */
  public void heard(String replica, long millis, long askedNanos) {
    synchronized (mutex) {
      long took = nanoTime.getAsLong() - askedNanos;
      if (took <= SLOW_ANSWER_NANOS || !others.containsKey(replica)) {
        long doubt = TimeUnit.NANOSECONDS.toMillis(took / 2) + 1;
        others.put(replica, new Reading(millis, askedNanos + took / 2, doubt));
      }
    }
  }

  /** Compares the clocks; to be called often. */
  public void compare() {
    compare(true);
  }

  /**
   * As {@link #compare()}.
   *
   * @param mayStep whether this clock may step ahead by more than the tolerance; if not, the step
   *     stays {@linkplain #pendingStep pending}
   */
  void compare(boolean mayStep) {
    synchronized (mutex) {
      long now = nanoTime.getAsLong();
      long own = epochMillis.getAsLong();
      long expected = agreed.at(now);
      others.values().removeIf(reading -> now - reading.nanos() > OLDEST_ANSWER_NANOS);
      List<Long> clocks = new ArrayList<>(List.of(own));
      others.values().forEach(reading -> clocks.add(reading.at(now, own)));
      boolean isAlone = clocks.size() == 1;
      if (clocks.size() % 2 == 0) {
        clocks.add(expected);
      }
      clocks.sort(null);
      long time =
          isAlone && !mayLead(own, expected, now) ? expected : clocks.get(clocks.size() / 2);
      boolean isHeldBack = !mayStep && time - expected > TOLERANCE_MILLIS;
      pending = isHeldBack ? new Reading(time, now, 0) : null;
      if (isHeldBack) {
        return;
      }
      agreed = new Reading(time, now, 0);
      tell(own - time, now, isAlone);
    }
  }

  /** The time that this clock would tell now, if the last comparison has held a step back. */
  public OptionalLong pendingStep() {
    synchronized (mutex) {
      return pending == null
          ? OptionalLong.empty()
          : OptionalLong.of(pending.at(nanoTime.getAsLong()) + skippedMillis());
    }
  }

  /* Whether an unconfirmed clock is followed. */
  private boolean mayLead(long own, long expected, long now) {
    return agree(own, expected) || (isOff && now - offSince >= LONE_NANOS);
  }

  private void tell(long ahead, long now, boolean isAlone) {
    boolean wasOff = isOff;
    isOff = !agree(ahead, 0);
    if (isOff && !wasOff) {
      offSince = now;
      LOG.warn(
          "{}: the clock of this host is {} s {} {}. Synchronize the clock, for example with NTP."
              + " Meanwhile, TTLs are measured with {}",
          self,
          Math.abs(ahead) / 1_000,
          ahead > 0 ? "ahead of" : "behind",
          isAlone ? "the expected time (the clock has jumped)" : "those of the other replicas",
          isAlone ? "the JVM's monotonic clock (for at most 10 s)" : "the other replicas' clocks");
    } else if (wasOff && !isOff) {
      LOG.info("{}: the clock of this host is back in sync", self);
    }
  }

  private static boolean agree(long a, long b) {
    return Math.abs(a - b) <= TOLERANCE_MILLIS;
  }
}
