// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a replica that has work and a sound majority, and makes no progress. Thread-safe.
 *
 * <p>Invariants:
 *
 * <ol>
 *   <li>While work moves, or there is none, the check sends nothing and writes nothing.
 *   <li>A tick counts against the replica only if it is punctual, and a majority with the leader
 *       has answered in time, has caught up, and waits neither for a disk nor for a slow link.
 *   <li>After {@link #STALLED_TICKS} of those the replica is not ready, and a leader gives way. The
 *       check makes calls of its own, so the replica becomes ready again without its users.
 *   <li>Time alone never stops a node. It stops after {@link #OVERTAKINGS} entries, each sent after
 *       one of those calls, have been committed within a tick while no call was answered.
 * </ol>
 */
public final class ProgressCheck {

  static final int STALLED_TICKS = 10;
  static final int OVERTAKINGS = 12;

  /** Before this, the hand-over of an unfit leader gets its chance. */
  static final int STEP_DOWN_TICKS = STALLED_TICKS + 3;

  private static final int PROBE_TICKS = 5;
  private static final long MIN_TICK_MILLIS = 1_000;
  private static final Logger LOG = LoggerFactory.getLogger(ProgressCheck.class);

  /** The kinds of work. */
  public enum Work {
    LOG("replicate and apply its log"),
    WRITES("get writes into the log"),
    READS("get reads confirmed");

    private final String verb;

    Work(String verb) {
      this.verb = verb;
    }
  }

  /** The replica and its group. */
  public interface Group {

    /** Whether the replica runs as a member, and knows a leader. */
    boolean isLed();

    boolean leads();

    /** The work that waits, and has not moved since the last sample. */
    Set<Work> sample();

    /** Forgets the calls that have got no answer. */
    void excuse();

    /** Asks the other voters; see invariant 2. */
    CompletableFuture<Boolean> hasSoundMajority();

    /** Makes a call of this kind as a user would. */
    void probe(Work work);

    /** Commits an empty entry, past the queues in which the calls of users wait. */
    CompletableFuture<?> overtake();

    /** Ends this replica's leadership, without the help of another replica. */
    void stepDown();
  }

  /** One kind of work, for as long as it stands still. */
  private static final class Stall {
    final Work work;
    final AtomicInteger ticks = new AtomicInteger();
    final AtomicInteger overtakings = new AtomicInteger();
    final AtomicInteger ticksAsLeader = new AtomicInteger();

    Stall(Work work) {
      this.work = work;
    }

    boolean isCertain() {
      return ticks.get() >= STALLED_TICKS;
    }

    String reason() {
      return "the replica does not " + work.verb + ", although a majority is reachable";
    }
  }

  private final String name;
  private final Group group;
  private final Scheduler scheduler;
  private final long tickNanos;
  private volatile @Nullable Stall stall;
  private long ticked; // confined to the running tick

  /**
   * @param name of the replica, for messages
   */
  public ProgressCheck(String name, Group group, long electionMillis, Scheduler scheduler) {
    this.name = name;
    this.group = group;
    this.scheduler = scheduler;
    this.tickNanos = period(electionMillis).toNanos();
  }

  /** The time between two ticks. */
  public static Duration period(long electionMillis) {
    return Duration.ofMillis(Math.max(electionMillis, MIN_TICK_MILLIS));
  }

  /** Starts the ticks; once. They end with the timer. */
  public void start() {
    scheduler.every(tickNanos, this::tick);
  }

  /** Why calls should go to other replicas; empty if they need not. */
  public Optional<String> unready() {
    return Optional.ofNullable(stall).filter(Stall::isCertain).map(Stall::reason);
  }

  /** Why the replica should not lead. A stalled follower may: its leader could be the cause. */
  public Optional<String> unfit() {
    return Optional.ofNullable(stall)
        .filter(found -> found.ticksAsLeader.get() >= STALLED_TICKS)
        .map(Stall::reason);
  }

  private void tick() {
    long now = scheduler.nanos();
    boolean isPunctual = now - ticked < tickNanos * 3 / 2;
    ticked = now;
    Stall current = stall;
    if (!group.isLed()) {
      if (current == null || !current.isCertain()) {
        group.excuse();
        stall = null;
      }
      return;
    }
    Set<Work> standing = group.sample();
    if (current == null || !standing.contains(current.work)) {
      if (current != null && current.isCertain()) {
        LOG.warn("{}: the replica is making progress again", name);
      }
      stall = standing.isEmpty() ? null : new Stall(standing.iterator().next());
    } else if (isPunctual) {
      scheduler.watch(
          group
              .hasSoundMajority()
              .thenAccept(isSound -> {
                if (isSound) {
                  scheduler.later(0, () -> count(current)); // not on the network's thread
                }
              }));
    }
  }

  private void count(Stall current) {
    if (stall != current) {
      return;
    }
    int ticks = current.ticks.incrementAndGet();
    if (ticks == STALLED_TICKS) {
      LOG.warn("{}: {}", name, current.reason());
    }
    int led = group.leads() ? current.ticksAsLeader.incrementAndGet() : 0;
    if (led > 0 && led % STEP_DOWN_TICKS == 0) {
      group.stepDown();
    }
    if (current.overtakings.get() >= OVERTAKINGS) {
      scheduler.fail(
          new IllegalStateException(
              name + " is stalled: " + current.reason() + " and is committing writes"));
    } else if (ticks % PROBE_TICKS == 0 && current.work != Work.LOG) {
      group.probe(current.work);
      if (current.isCertain()) {
        var _ =
            scheduler
                .orTimeout(group.overtake(), tickNanos, TimeUnit.NANOSECONDS)
                .thenRun(current.overtakings::incrementAndGet);
      }
    }
  }
}
