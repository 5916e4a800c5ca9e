// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.disk;

import io.kvorum.raft.internal.group.raft.Voters;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Whether this replica's disk lets it lead a group; the package has the rules. Thread-safe. */
public final class DiskHealth {

  private static final Logger LOG = LoggerFactory.getLogger(DiskHealth.class);

  /** Sound disks stall for fractions of a second, however short the election timeout is. */
  private static final long MIN_TIMEOUT_MILLIS = 1_000;

  private static final int SLOW_TICKS = 2 * DiskWaits.TIMEOUT;
  private static final int HANGING_TICKS = 10 * DiskWaits.TIMEOUT;
  private static final int STAND_BACK_TICKS = 3 * DiskWaits.TIMEOUT;
  private static final int MAX_PAUSE_TICKS = 30 * DiskWaits.TIMEOUT;

  /** Another disk must be quicker by this factor. */
  private static final int MARGIN = 4;

  /** The group as this replica sees it. No method blocks. */
  public interface Group {
    /** This replica. */
    String self();

    /** The leader that this replica knows. */
    Optional<String> leader();

    /** The replicas that vote. */
    Voters voters();

    /** The statuses of the other voters that answer in time, by name. Never fails. */
    CompletableFuture<Map<String, PeerAnswer.NodeStatus>> nodeStatuses();

    /** Moves leadership from this replica to the best of these. */
    CompletableFuture<Void> handOverTo(Set<String> successors);

    /** Keeps this replica from beginning an election, or allows elections again. */
    void standBack(boolean back);
  }

  private final Group group;
  private final DiskReserve reserve;
  private final Supplier<Optional<String>> damage;
  private final DiskWaits[] waits;
  private final long tickMillis;

  // Written under the monitor. Readers do not take it: a sample may wait for the log's lock.
  private volatile boolean outpaced;
  private volatile boolean othersAreFit;
  private volatile boolean hangs;
  private volatile long waitMillis;

  // Guarded by this.
  private boolean consulting;
  private long tickedMillis;
  private int leaderless;
  private int pause;
  private int nextPause = DiskWaits.TIMEOUT;
  private boolean wasUnfit;

  /**
   * @param damage tells which file is damaged, or why else the replica must not lead
   * @param writers of log and store, as {@link DiskWaits} samples them
   */
  public DiskHealth(
      Group group,
      long electionMillis,
      DiskReserve reserve,
      Supplier<Optional<String>> damage,
      List<LongSupplier> writers) {
    this.group = group;
    this.reserve = reserve;
    this.damage = damage;
    this.waits = writers.stream().map(DiskWaits::new).toArray(DiskWaits[]::new);
    this.tickMillis = Math.max(electionMillis, MIN_TIMEOUT_MILLIS) / DiskWaits.TIMEOUT;
  }

  /** Starts the checks; call once. They end with the timer. */
  public void start(Scheduler scheduler) {
    scheduler.every(
        TimeUnit.MILLISECONDS.toNanos(tickMillis),
        () -> tick(TimeUnit.NANOSECONDS.toMillis(scheduler.nanos())));
  }

  /** Why this replica should not lead; empty if it may. */
  public Optional<String> unfit() {
    Optional<String> low = lowSpace();
    return low.isPresent() ? low : slowOrDamaged();
  }

  /**
   * Why calls should go to other replicas; empty if they need not. Low space is a reason only while
   * the fit replicas are a majority: disks of one size run low together, and reads still work.
   */
  public Optional<String> unready() {
    return othersAreFit ? unfit() : slowOrDamaged();
  }

  /** Why writes are refused; empty if there is room. */
  public Optional<String> lowSpace() {
    return reserve.isLow()
        ? Optional.of(
            "writes are refused: "
                + reserve.freeBytes()
                + " bytes are left on the disk, "
                + reserve.reserveBytes()
                + " are kept in reserve")
        : Optional.empty();
  }

  private Optional<String> slowOrDamaged() {
    return outpaced || hangs
        ? Optional.of("the disk is slow or hangs: a write has waited for " + waitMillis() + " ms")
        : damage.get();
  }

  /** The longest recent wait for the disk. */
  public long waitMillis() {
    return waitMillis;
  }

  /* No streams on the path of a tick: each group of a node takes it several times a second. */
  private boolean isSlow() {
    int ticks = 0;
    for (DiskWaits writer : waits) {
      ticks += writer.slow();
    }
    return ticks >= SLOW_TICKS;
  }

  private void sampleWriters(boolean punctual) {
    int current = 0;
    int longest = 0;
    for (DiskWaits writer : waits) {
      writer.tick(punctual);
      current = Math.max(current, writer.current());
      longest = Math.max(longest, writer.longest());
    }
    waitMillis = tickMillis * longest;
    hangs = current >= HANGING_TICKS;
  }

  void tick(long nowMillis) {
    reserve.poll();
    if (sample(nowMillis)) {
      CompletableFuture<Void> _ =
          group
              .nodeStatuses()
              .thenApply(this::successors)
              .thenCompose(successors ->
                  successors.isEmpty()
                      ? CompletableFuture.<Void>completedFuture(null)
                      : group.handOverTo(successors))
              .whenComplete((nothing, error) -> consulted(error));
    }
  }

  /* True if the other replicas are to be asked now. */
  private synchronized boolean sample(long nowMillis) {
    // A late tick says that the process lacks the processor, and its writers may lack it too.
    boolean punctual = nowMillis - tickedMillis < 2 * tickMillis;
    tickedMillis = nowMillis;
    sampleWriters(punctual);
    outpaced &= isSlow();
    othersAreFit &= reserve.isLow();

    Optional<String> unfit = unfit();
    if (unfit.isPresent() != wasUnfit) {
      wasUnfit = unfit.isPresent();
      LOG.warn(
          "{}: this replica is {}",
          group.self(),
          unfit.map(why -> "unfit to lead: " + why).orElse("fit to lead again"));
    }
    leaderless = group.leader().isPresent() ? 0 : leaderless + 1;
    group.standBack(
        wasUnfit && leaderless < STAND_BACK_TICKS); // it may be the only replica that can win

    pause = Math.max(0, pause - 1);
    boolean consults =
        !consulting && pause == 0 && (isSlow() || reserve.isLow() || (wasUnfit && leads()));
    consulting |= consults;
    return consults;
  }

  private boolean leads() {
    return group.leader().equals(Optional.of(group.self()));
  }

  /* Empty if leadership is to stay where it is. */
  private synchronized Set<String> successors(Map<String, PeerAnswer.NodeStatus> others) {
    Map<String, PeerAnswer.NodeStatus> fit = new TreeMap<>(others);
    fit.values().removeIf(other -> other.unfit().isPresent());
    Map<String, PeerAnswer.NodeStatus> quick = new TreeMap<>(fit);
    quick.values().removeIf(other -> !isFarQuicker(other));
    Voters voters = group.voters();
    othersAreFit = voters.isMajority(fit.keySet());
    outpaced = isSlow() && voters.isMajority(quick.keySet());
    Map<String, PeerAnswer.NodeStatus> better = outpaced || hangs ? quick : fit;
    if (!leads() || unfit().isEmpty() || !voters.isMajority(better.keySet())) {
      return Set.of();
    }
    better.values().removeIf(other -> other.behind().isPresent());
    return better.keySet();
  }

  private boolean isFarQuicker(PeerAnswer.NodeStatus other) {
    return other.status().getDiskWaitMillis() <= waitMillis() / MARGIN;
  }

  /* Writes wait during an attempt to hand over, so attempts that fail become rare. */
  private synchronized void consulted(@Nullable Throwable error) {
    consulting = false;
    if (error == null) {
      pause = DiskWaits.TIMEOUT / 2;
      nextPause = DiskWaits.TIMEOUT;
    } else {
      LOG.info("{}: leadership transfer failed: {}", group.self(), CompletionCause.reason(error));
      pause = nextPause;
      nextPause = Math.min(2 * nextPause, MAX_PAUSE_TICKS);
    }
  }
}
