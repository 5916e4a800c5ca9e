// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.internal.time.SkippedTime;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.clock.ClockQuestions;
import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import io.kvorum.raft.observe.NodeStatistics;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls for work that becomes due as time passes. If this replica leads, its proposals bypass the
 * bounds for users' writes and the disk's reserve. They are small, few at a time, and give a full
 * disk space again.
 */
public final class Maintenance implements AutoCloseable, SkippedTime.Retention {

  private static final Logger LOG = LoggerFactory.getLogger(Maintenance.class);

  /** The longest time for which an expired value stays readable in a quiet group. */
  private static final Duration POLL_PERIOD = Duration.ofMillis(250);

  private static final Duration MIN_PERIOD = Duration.ofMillis(100);
  private static final Duration MAX_PERIOD = Duration.ofSeconds(10);
  private static final int PERIODS_PER_RETENTION = 32;
  private static final long PROPOSAL_SECONDS = 60;
  private static final long QUIET_MILLIS = 5_000;

  /**
   * Nothing is due for {@link #QUIET_MILLIS} from a time of the group's clock on, unless an entry
   * is applied or the replica's role changes.
   */
  private record Quiet(long index, boolean leads, long fromMillis) {}

  private final RaftGroup server;
  private final OutageGate log;
  private final LongSupplier applied;
  private final GroupClock clock;
  private final LongPredicate isWatched;
  private final ClockQuestions clocks;
  private final MaintenancePlan due;
  private final NewestCommits newestCommits;
  private final GarbageCollection collection;
  private final Consumer<Throwable> failed;
  private final long periodNanos;
  private final Worker worker;
  private final Scheduler scheduler;

  private final SnapshotHolds holds;

  /** Until then, by {@link #retentionNanos}, snapshots may be open that this replica has missed. */
  private volatile long knowsHoldsAt;

  private volatile @Nullable Quiet quiet;

  // Confined to the worker.
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
  private long nextRaise;

  /**
   * @param log proposes a command on this replica
   * @param applied the index of the last entry that the store has applied; never blocks
   * @param retention how long old versions can be read
   * @param isWatched whether the watches have read up to a timestamp; only a test clock asks
   * @param failed called when the store fails during maintenance; the maintenance has ended then
   */
  public Maintenance(
      RaftGroup server,
      OutageGate log,
      PeerLinks links,
      CheckpointableStore store,
      LongSupplier applied,
      GroupClock clock,
      Duration retention,
      SnapshotHolds holds,
      LongPredicate isWatched,
      Consumer<Throwable> failed,
      Scheduler scheduler) {
    this.server = server;
    this.log = log;
    this.applied = applied;
    this.clock = clock;
    this.isWatched = isWatched;
    this.scheduler = scheduler;
    this.clocks = new ClockQuestions(clock, server::others, links, scheduler);
    this.due = new MaintenancePlan(store, retention.toMillis());
    this.newestCommits = new NewestCommits(retention.toNanos());
    this.collection = new GarbageCollection(store, this::rest, scheduler);
    this.holds = holds;
    this.knowsHoldsAt =
        retentionNanos() + (store.lastCommitTs() == 0 ? 0 : holds.learningTime().toNanos());
    this.failed = failed;
    this.periodNanos = period(retention).toNanos();
    this.worker = scheduler.worker(this::run);
  }

  /** Starts the polling; call once. */
  public void start() {
    nextRaise = scheduler.nanos();
    clocks.turn(/* mayStep= */ true);
    scheduler.every(POLL_PERIOD.toNanos(), this::poll);
    clock.skipped().replicas().add(this);
  }

  @Override
  public BooleanSupplier beforeSkip() {
    if (worker.isStopping()) {
      return () -> true;
    }
    long newest = due.store().lastCommitTs();
    newestCommits.mark(retentionNanos(), newest);
    return () -> isWatched.test(newest);
  }

  @Override
  public CompletableFuture<?> afterSkip() {
    Optional<Request> raise =
        server.isReadyLeader() ? due.expire(clock.millis(), highestWatermark()) : Optional.empty();
    return raise.isPresent() ? propose(raise.get()) : CompletableFuture.completedFuture(raise);
  }

  private long highestWatermark() {
    return Math.min(newestCommits.seen(retentionNanos(), due.store().lastCommitTs()), heldTs());
  }

  /**
   * The highest watermark that open snapshots allow; 0 while this replica may not know them all.
   */
  public long heldTs() {
    return retentionNanos() - knowsHoldsAt < 0
        ? 0
        : holds.oldest().map(NodeStatistics.Snapshot::timestamp).orElse(Long.MAX_VALUE);
  }

  /** The highest watermark that the retention allows. */
  public long retainedTs() {
    return Math.min(
        newestCommits.seen(retentionNanos(), due.store().lastCommitTs()),
        LogTime.before(LogTime.ofMillis(clock.millis()), due.retentionMillis()));
  }

  /** Whether the versions that had ended by a timestamp were collected. */
  public boolean hasCollected(long ts) {
    return collection.collectedTo() >= ts;
  }

  /* The monotonic time by which the retention passes. */
  private long retentionNanos() {
    return scheduler.nanos() + clock.skipped().nanos();
  }

  /**
   * How often the watermark is raised at most, by the replica that leads: a thirty-second part of
   * the retention, within 100 ms and 10 s.
   */
  static Duration period(Duration retention) {
    Duration part = retention.dividedBy(PERIODS_PER_RETENTION);
    if (part.compareTo(MIN_PERIOD) < 0) {
      return MIN_PERIOD;
    }
    return part.compareTo(MAX_PERIOD) > 0 ? MAX_PERIOD : part;
  }

  /* On the timer, so it leaves the store alone. */
  private void poll() {
    if (worker.isStopping()) {
      return;
    }
    if (!server.voters().current().contains(server.self())) { // no holder waits for a learner
      knowsHoldsAt = retentionNanos() + holds.learningTime().toNanos();
    }
    clocks.turn(/* mayStep= */ !server.isReadyLeader());
    Quiet known = quiet;
    long millis = clock.millis();
    if (clock.pendingStep().isPresent()
        || known == null
        || known.index() != applied.getAsLong()
        || known.leads() != server.isReadyLeader()
        || millis < known.fromMillis()
        || millis >= known.fromMillis() + QUIET_MILLIS) {
      worker.start();
    }
  }

  private void run() {
    try {
      if (!worker.isStopping()) {
        look();
      }
    } catch (RuntimeException | Error e) {
      if (!worker.isStopping()) {
        worker.stop();
        failed.accept(e);
      }
    }
  }

  private void look() {
    quiet = null;
    Quiet seen = new Quiet(applied.getAsLong(), server.isReadyLeader(), clock.millis());
    boolean unfinished = propose(seen.leads());
    long next = scheduler.nanos() + (unfinished ? MIN_PERIOD : POLL_PERIOD).toNanos();
    if (!collection.run(() -> worker.isStopping() || scheduler.nanos() - next >= 0)) {
      worker.start();
    } else if (unfinished) {
      worker.startAfter(next - scheduler.nanos());
    } else if (!seen.leads() || !isDueBy(seen.fromMillis() + QUIET_MILLIS)) {
      quiet = seen;
    }
  }

  /* Without an entry, work that is due stays due. So one look ahead covers the time until then. */
  private boolean isDueBy(long millis) {
    return due.at(millis).isPresent() || log.needsEntry(millis);
  }

  /**
   * True when there may be more to do soon: expired items and large values that can no longer be
   * read are handled in bounded parts. A watermark is raised once in a period, however much is
   * written.
   */
  private boolean propose(boolean leads) {
    long newest = due.store().lastCommitTs();
    long highest = highestWatermark(); // of followers, too
    var _ = log.witnessedMillis(); // likewise
    if (!leads) {
      return false;
    }
    if (!proposal.isDone()) {
      return true;
    }
    OptionalLong step = clock.pendingStep();
    if (step.isPresent()) { // if the leap fails, the next look finds the same step
      proposal = log.leapTo(step.getAsLong()).thenRun(clock::compare);
      return true;
    }
    clock.logIsAt(LogTime.millisOf(newest));
    long millis = clock.millis();
    boolean mayRaise = scheduler.nanos() - nextRaise >= 0;
    Optional<Request> raise = mayRaise ? due.raise(millis, highest) : Optional.empty();
    if (raise.isPresent()) {
      nextRaise = scheduler.nanos() + periodNanos;
    }
    Optional<Request> request = raise.isPresent() ? raise : due.rest(millis);
    if (request.isEmpty() && log.needsEntry(millis)) {
      request = Optional.of(new Request.Clock(0));
    }
    if (request.isPresent()) {
      CompletableFuture<?>[] entries = new CompletableFuture<?>[due.entries(millis)];
      Request first = request.get();
      Arrays.setAll(entries, i -> propose(i == 0 ? first : new Request.Clock(0)));
      proposal = CompletableFuture.allOf(entries);
    }
    return request.isPresent();
  }

  /* The next poll of the store shows whether the request was applied. */
  private CompletableFuture<?> propose(Request request) {
    return scheduler
        .orTimeout(log.propose(request), PROPOSAL_SECONDS, TimeUnit.SECONDS)
        .handle((reply, error) -> {
          if (error != null) {
            LOG.debug("maintenance request {} failed", request, error);
          }
          return reply;
        });
  }

  private void rest(long nanos) {
    worker.rest(nanos, TimeUnit.NANOSECONDS);
  }

  /** Ends the maintenance, and waits for that; the store must still be open. */
  @Override
  public void close() {
    clock.skipped().replicas().remove(this);
    worker.close();
  }
}
