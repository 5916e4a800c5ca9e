// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.maintenance;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KvException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.SessionRenewal;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Command;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Keeps an outage from ending the sessions, and the outcomes in doubt with them. After a long time
 * without an entry the gate refuses all proposals until a {@link SessionRenewal} is applied; their
 * senders try again. Thread-safe.
 *
 * <p>Such a time is an outage because a working group has none: while a session is open, {@link
 * Maintenance} proposes an entry after half of that time.
 *
 * <p>The gate also keeps a new leader's clock from ending locks. That clock may have stepped since
 * the last entry, and no time has passed for the holders then. So the first command of a term leaps
 * over the time that this replica has not witnessed on its monotonic clock. A restart forgets that
 * clock, so a quiet group gets an entry now and then while the carried locks last. Otherwise
 * repeated restarts would keep the lock of a dead holder for ever.
 */
public final class OutageGate {

  private static final long PROPOSAL_SECONDS = 60;

  /** {@link SessionRenewal#outageMillis} of the state after one commit. */
  private record Known(long commitTs, long outageMillis) {}

  /** When this replica first saw that its log had reached a timestamp. */
  private record Witness(long commitTs, long nanos) {}

  private final CheckpointableStore store;
  private final LongSupplier term;
  private final GroupClock clock;
  private final Function<ProposalGate, CompletableFuture<Reply>> log;
  private final Scheduler scheduler;

  /** Rises when a renewal begins and when it ends, so it is odd while one is under way. */
  private final AtomicLong renewals = new AtomicLong();

  private volatile Known known = new Known(0, Long.MAX_VALUE);
  private volatile Witness witness = new Witness(-1, 0);

  /** The term whose proposals need no leap any more. */
  private volatile long openTerm = -1;

  private volatile long carriedUntilMillis;

  /**
   * @param term the current term of this replica
   * @param clock stamps this replica's proposals
   * @param log proposes a command on this replica
   */
  public OutageGate(
      CheckpointableStore store,
      LongSupplier term,
      GroupClock clock,
      Function<ProposalGate, CompletableFuture<Reply>> log,
      Scheduler scheduler) {
    this.store = store;
    this.term = term;
    this.clock = clock;
    this.log = log;
    this.scheduler = scheduler;
  }

  /**
   * Proposes a command on this replica; every proposal must pass through this method. May wait for
   * the disk; never throws.
   */
  public CompletableFuture<Reply> propose(ProposalGate command) {
    return isHeldBack()
        ? CompletableFuture.failedFuture(
            new NotLeaderHereException(
                "the leader is not accepting writes yet after an election or an outage; try again"))
        : log.apply(command);
  }

  /** Proposes a request whose sender does not mind whether it goes into the log. Any thread. */
  public CompletableFuture<Reply> propose(Request request) {
    return CompletableFuture.completedFuture(new MaintenanceCommand(Commands.of(request), 0))
        .thenComposeAsync(this::propose, scheduler::offEventLoop);
  }

  /** Carries the leases to a time that the clock is about to step to. May wait for the disk. */
  CompletableFuture<?> leapTo(long millis) {
    List<Request> leap = SessionRenewal.leap(store, clock.millis(), millis);
    return leap.isEmpty()
        ? CompletableFuture.completedFuture(null)
        : scheduler.orTimeout(
            propose(new MaintenanceCommand(Commands.of(leap), 0)),
            PROPOSAL_SECONDS,
            TimeUnit.SECONDS);
  }

  /** Whether a quiet group needs an entry, so that its silence is not taken for an outage. */
  boolean needsEntry(long now) {
    long last = LogTime.millisOf(store.lastCommitTs());
    return isSilent(now, 2)
        || (last < carriedUntilMillis && now - last >= SessionRenewal.MIN_OUTAGE_MILLIS);
  }

  /**
   * The time of the log, plus the time since this replica first saw it there. Every replica calls
   * this soon after each entry.
   */
  long witnessedMillis() {
    long last = store.lastCommitTs();
    Witness seen = witness;
    if (seen.commitTs() != last) {
      seen = new Witness(last, scheduler.nanos());
      witness = seen;
    }
    return LogTime.millisOf(last) + TimeUnit.NANOSECONDS.toMillis(scheduler.nanos() - seen.nanos());
  }

  /* Whether the time since the last entry is at least this fraction of an outage. */
  private boolean isSilent(long now, int divisor) {
    long last = store.lastCommitTs();
    long gap = now - LogTime.millisOf(last);
    if (gap < SessionRenewal.MIN_OUTAGE_MILLIS / divisor) {
      return false;
    }
    Known sessions = known;
    if (sessions.commitTs() != last) {
      sessions = new Known(last, SessionRenewal.outageMillis(store));
      known = sessions;
    }
    return gap >= sessions.outageMillis() / divisor;
  }

  private boolean isHeldBack() {
    try {
      long now = clock.millis();
      long ownTerm = term.getAsLong();
      if (ownTerm == openTerm && !isSilent(now, 1)) {
        return false;
      }
      long seen = renewals.get();
      if (seen % 2 != 0 || store.appliedPosition().term() < ownTerm) {
        return true; // entries of earlier terms may open further sessions and leases
      }
      if (ownTerm != openTerm && takesOver(ownTerm, now, seen)) {
        return true;
      }
      openTerm = ownTerm;
      Optional<Command> renewal = SessionRenewal.of(store, ownTerm, now);
      renewal.ifPresent(command -> renew(command, ownTerm, seen));
      return renewal.isPresent();
    } catch (KvException | IllegalStateException stopped) {
      return false; // the state machine refuses the proposal, and says why
    }
  }

  /* True if a leap must come first. The time that a test skips passes for the holders too. */
  private boolean takesOver(long ownTerm, long now, long seen) {
    long certain = witnessedMillis();
    if (now - certain <= GroupClock.TOLERANCE_MILLIS || clock.skipped().nanos() > 0) {
      return false;
    }
    Optional<SessionRenewal.TakeOver> leap = SessionRenewal.takeOver(store, certain, now);
    // The log would jump to an earlier leader's ceiling first, so that time has to pass.
    if (leap.isPresent() && LogTime.ofMillis(certain) > StateReads.ceiling(store).ts()) {
      carriedUntilMillis = leap.get().untilMillis();
      renew(leap.get().command(), ownTerm, seen);
    }
    return leap.isPresent();
  }

  /*
   * If the renewal fails, the next proposal finds the same gap. One that another thread has overtaken
   * is dropped, because it would cut short the locks that were renewed since.
   */
  private void renew(Command renewal, long ownTerm, long seen) {
    if (renewals.compareAndSet(seen, seen + 1)) {
      ProposalGate command =
          new MaintenanceCommand(Commands.of(renewal.requests()), renewal.clockHint());
      CompletableFuture<Reply> _ =
          scheduler
              .orTimeout(log.apply(command), PROPOSAL_SECONDS, TimeUnit.SECONDS)
              .whenComplete((reply, error) -> {
                if (error == null) { // however long it took, that time was witnessed
                  openTerm = ownTerm;
                }
                renewals.incrementAndGet();
              });
    }
  }
}
