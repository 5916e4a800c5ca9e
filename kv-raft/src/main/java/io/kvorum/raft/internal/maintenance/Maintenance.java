// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.maintenance;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.clock.ClockQuestions;
import io.kvorum.raft.internal.clock.GroupClock;
import io.kvorum.raft.internal.raft.RaftGroup;
import io.kvorum.raft.internal.rpc.PeerLinks;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Worker;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that polls for work that becomes due as time passes. If this replica leads, its
 * proposals bypass the bounds for users' writes and the disk's reserve. They are small, few at a
 * time, and give a full disk space again.
 */
public final class Maintenance implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Maintenance.class);

  /** The longest time for which an expired value stays readable in a quiet group. */
  private static final Duration POLL_PERIOD = Duration.ofMillis(250);

  private static final Duration SHORTEST_PERIOD = Duration.ofMillis(100);
  private static final Duration LONGEST_PERIOD = Duration.ofSeconds(10);
  private static final int PERIODS_PER_RETENTION = 32;
  private static final long PROPOSAL_SECONDS = 60;

  private final RaftGroup server;
  private final OutageGate log;
  private final GroupClock clock;
  private final ClockQuestions clocks;
  private final MaintenancePlan due;
  private final NewestCommits newestCommits;
  private final GarbageCollection collection;
  private final Consumer<Throwable> failed;
  private final long periodNanos;
  private final Worker worker;
  private final Scheduler scheduler;

  // Confined to the maintenance thread.
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
  private long nextRaise;

  /**
   * @param log proposes a command on this replica
   * @param retention how long old versions can be read
   * @param failed called when the store fails during maintenance; the thread has ended then
   */
  public Maintenance(
      RaftGroup server,
      OutageGate log,
      PeerLinks links,
      CheckpointableStore store,
      GroupClock clock,
      Duration retention,
      Consumer<Throwable> failed,
      Scheduler scheduler) {
    this.server = server;
    this.log = log;
    this.clock = clock;
    this.scheduler = scheduler;
    this.clocks = new ClockQuestions(clock, server::others, links, scheduler);
    this.due = new MaintenancePlan(store, retention.toMillis());
    this.newestCommits = new NewestCommits(retention.toNanos());
    this.collection = new GarbageCollection(store, this::rest, scheduler);
    this.failed = failed;
    this.periodNanos = period(retention).toNanos();
    this.worker = scheduler.worker("kvorum-" + server.self() + "-upkeep", this::run);
  }

  /** Starts the thread; call once. */
  public void start() {
    nextRaise = scheduler.nanos();
    worker.start();
  }

  /**
   * How often the watermark is raised at most, by the replica that leads: a thirty-second part of
   * the retention, within 100 ms and 10 s.
   */
  static Duration period(Duration retention) {
    Duration part = retention.dividedBy(PERIODS_PER_RETENTION);
    if (part.compareTo(SHORTEST_PERIOD) < 0) {
      return SHORTEST_PERIOD;
    }
    return part.compareTo(LONGEST_PERIOD) > 0 ? LONGEST_PERIOD : part;
  }

  private void run() {
    try {
      long next = scheduler.nanos() + POLL_PERIOD.toNanos();
      clocks.turn();
      while (!rested(next - scheduler.nanos())) {
        clocks.turn();
        boolean unfinished = propose();
        next = scheduler.nanos() + (unfinished ? SHORTEST_PERIOD : POLL_PERIOD).toNanos();
        long until = next;
        if (!collection.run(() -> worker.isStopping() || scheduler.nanos() - until >= 0)) {
          LOG.trace("the collection goes on after the next look");
        }
      }
    } catch (RuntimeException | Error e) {
      if (!worker.isStopping()) {
        failed.accept(e);
      }
    }
  }

  /**
   * True when there may be more to do soon: expired items and large values that can no longer be
   * read are handled in bounded parts. A watermark is raised once in a period, however much is
   * written.
   */
  private boolean propose() {
    long newest = due.store().lastCommitTs();
    long newestBefore = newestCommits.seen(scheduler.nanos(), newest); // of followers, too
    if (!server.isReadyLeader()) {
      return false;
    }
    if (!proposal.isDone()) {
      return true;
    }
    clock.logIsAt(LogTime.millisOf(newest));
    long millis = clock.millis();
    boolean mayRaise = scheduler.nanos() - nextRaise >= 0;
    Optional<Request> raise = mayRaise ? due.raise(millis, newestBefore) : Optional.empty();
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
        .orTimeout(
            log.propose(new MaintenanceCommand(Commands.of(request), 0)),
            PROPOSAL_SECONDS,
            TimeUnit.SECONDS)
        .handle(
            (reply, error) -> {
              if (error != null) {
                LOG.debug("{} was not carried out", request, error);
              }
              return reply;
            });
  }

  private void rest(long nanos) {
    worker.rest(nanos, TimeUnit.NANOSECONDS);
  }

  /** Waits; true once the maintenance is closing. */
  private boolean rested(long nanos) {
    rest(nanos);
    return worker.isStopping();
  }

  /** Ends the thread, and waits until it has; the store must still be open. */
  @Override
  public void close() {
    worker.close();
  }
}
