// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.read.ReadTimestamps;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Decides whether a replica has caught up with its group: it has the right to vote, the log, and
 * the bytes of large values. Another member may lose its directory then. Thread-safe.
 */
public final class CaughtUp {

  /*
   * Implementation notes. A replica that waits for a copy of the store knows its leader, but not
   * the group's progress. So after a start, and after it has fallen behind, it finds a read point
   * as a linearizable read does. The index that it has applied by then is the goal for its blobs.
   */

  /** A replica that is further behind than this has not caught up. */
  public static final Duration MAX_DELAY = Duration.ofSeconds(5);

  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SOON_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long UNKNOWN = -1;
  private static final String CATCHING_UP = "the replica is catching up: ";

  /** The bytes of the large values of the group, on this node. */
  public interface Blobs {
    /** Begins to look for the blobs up to an applied log index. May read the store. */
    void require(long index);

    /**
     * Why the blobs up to an applied log index are not all here; empty if they are, or are lost.
     * Never waits.
     */
    Optional<String> lacking(long index);

    /** The number of blobs that no member holds. */
    int lost();
  }

  private final RaftGroup server;
  private final AppliedWaiters applied;
  private final ReadTimestamps readTimestamps;
  private final BooleanSupplier isAdmitted;
  private final Blobs blobs;
  private final Supplier<String> whyNoLeader;
  private final ReplicationLag delay;
  private final Scheduler scheduler;
  private final long startNanos;
  private final AtomicBoolean asking = new AtomicBoolean();
  private final AtomicLong goal = new AtomicLong(UNKNOWN);
  private final CompletableFuture<Long> first = new CompletableFuture<>();

  /**
   * @param isAdmitted whether the directory holds all that the replica has promised
   * @param whyNoLeader explains a missing leader; must not block
   */
  public CaughtUp(
      RaftGroup server,
      AppliedWaiters applied,
      ReadTimestamps readTimestamps,
      BooleanSupplier isAdmitted,
      Blobs blobs,
      Supplier<String> whyNoLeader,
      Scheduler scheduler) {
    this.server = server;
    this.applied = applied;
    this.readTimestamps = readTimestamps;
    this.isAdmitted = isAdmitted;
    this.blobs = blobs;
    this.whyNoLeader = whyNoLeader;
    this.scheduler = scheduler;
    this.startNanos = scheduler.nanos();
    this.delay =
        new ReplicationLag(
            server::highestCommit, () -> applied.applied().index(), scheduler::nanos);
  }

  /** Keeps the answer up to date, until the timer is closed. */
  public void start(Scheduler scheduler) {
    try {
      if (obstacle().isEmpty()) {
        findGoal();
      }
    } finally {
      scheduler.atNextTick(goal.get() == UNKNOWN ? SOON_NANOS : POLL_NANOS, () -> start(scheduler));
    }
  }

  /** Why the replica has not caught up; empty if it has. Never waits. */
  public Optional<String> behind() {
    return obstacle().or(() -> towardsGoal().map(why -> CATCHING_UP + why));
  }

  private Optional<String> obstacle() {
    boolean isLed = server.leader().isPresent();
    if (isLed) { // without a leader, how far the group is stays unknown
      delay.poll();
    }
    boolean isLate = delay.nanos() > MAX_DELAY.toNanos();
    if (isLate) {
      goal.set(UNKNOWN);
    }
    if (!isLed) {
      return Optional.of(whyNoLeader.get());
    } else if (server.isElected() && !server.isReadyLeader()) {
      return Optional.of("the replica was elected, and is not ready to lead yet");
    } else if (!isMember()) {
      return Optional.of("the replica is not a member of the group yet: it gets the data");
    } else if (!isAdmitted.getAsBoolean()) {
      return Optional.of(CATCHING_UP + "it does not vote yet");
    }
    return isLate ? Optional.of(CATCHING_UP + entriesLeft()) : Optional.empty();
  }

  /**
   * The replica has just applied all entries that a linearizable read needs. May read the store.
   */
  public void confirm() {
    if (goal.get() == UNKNOWN && isMember() && isAdmitted.getAsBoolean()) {
      long index = applied.applied().index();
      blobs.require(index);
      goal.compareAndSet(UNKNOWN, index);
      first.complete(index);
    }
  }

  /** Completes with the applied index when the log has caught up for the first time. */
  public CompletableFuture<Long> first() {
    return first;
  }

  /** The first entry of a term was applied. Its leader is ready before its first write returns. */
  public void termApplied() {
    if (server.isElected() && applied.applied().term() == server.term()) {
      confirm();
    }
  }

  /** The time since the start of the replica; at least 1. */
  long runsMillis() {
    return Math.max(1, TimeUnit.NANOSECONDS.toMillis(scheduler.nanos() - startNanos));
  }

  /** A remark on the blobs that cannot be fetched; empty if there are none. */
  String losses() {
    int lost = blobs.lost();
    return lost == 0 ? "" : "; " + lost + " parts of large values are lost";
  }

  private boolean isMember() {
    return server.voters().current().contains(server.self()) || server.isLearner();
  }

  private String entriesLeft() {
    return (server.highestCommit() - applied.applied().index())
        + " entries of the log are to be applied";
  }

  private void findGoal() {
    if (server.isReadyLeader()) {
      confirm();
    } else if (goal.get() == UNKNOWN && asking.compareAndSet(false, true)) {
      CompletableFuture<Void> _ =
          readTimestamps
              .catchUp(scheduler.deadline(MAX_DELAY))
              .thenRunAsync(this::confirm, scheduler::offEventLoop)
              .whenComplete((nothing, error) -> asking.set(false));
    }
  }

  private Optional<String> towardsGoal() {
    long index = goal.get();
    return index == UNKNOWN
        ? Optional.of("it waits for the leader's newest entries")
        : blobs.lacking(index);
  }
}
