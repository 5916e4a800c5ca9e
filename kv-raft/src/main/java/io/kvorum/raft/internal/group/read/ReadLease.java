// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.kvorum.api.LogPosition;
import io.kvorum.api.internal.time.HostTime;
import io.kvorum.fsm.apply.UnappliedEntries;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.PeerRequest.ReadLease.Step;
import io.kvorum.raft.internal.net.protocol.Response;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A replica's own read lease; the package has the rules. The first read asks for it, and a timer
 * renews it while reads keep coming. A leader keeps its leader lease fresh instead. Thread-safe;
 * never blocks, and a read takes no lock.
 */
public final class ReadLease {
  /** How long a holder counts its lease. Another length would need another feature level. */
  static final long NANOS = MILLISECONDS.toNanos(600);

  private static final long IDLE_NANOS = SECONDS.toNanos(10);

  private record Held(long term, long floor, HostTime until) {}

  /** The leader's last word on this replica's lapses. */
  private record Lapses(int count, long toldNanos) {}

  private final RaftGroup server;
  private final ReadIndexes indexes;
  private final AppliedWaiters applied;
  private final UnappliedEntries unapplied;
  private final Peers peers;
  private final Scheduler scheduler;
  private final String start;
  private final BooleanSupplier hasLevel;
  private final boolean isOn;
  private final long renewalNanos;
  private final AtomicBoolean isWanted = new AtomicBoolean(); // by a read since the last renewal
  private final AtomicBoolean isRenewing = new AtomicBoolean();
  private volatile boolean isInUse;
  private volatile boolean isClosed;
  private volatile @Nullable Held held;
  private volatile Lapses lapses = new Lapses(0, 0);
  private volatile long wantedNanos;

  // Guarded by this.
  private long number;
  private long returned;

  /**
   * @param start of this replica, as in its greeting
   * @param isOn the node's setting
   * @param hasLevel whether the group has the feature level of read leases
   */
  public ReadLease(
      RaftGroup server,
      ReadIndexes indexes,
      AppliedWaiters applied,
      UnappliedEntries unapplied,
      Peers peers,
      Scheduler scheduler,
      String start,
      boolean isOn,
      BooleanSupplier hasLevel) {
    this.server = server;
    this.indexes = indexes;
    this.applied = applied;
    this.unapplied = unapplied;
    this.peers = peers;
    this.scheduler = scheduler;
    this.start = start;
    this.isOn = isOn;
    this.hasLevel = hasLevel;
    this.renewalNanos = Math.min(NANOS, MILLISECONDS.toNanos(server.electionMinMillis())) / 4;
  }

  /** Whether reads without options rely on clocks. Never turns false again. */
  public boolean isInUse() {
    return isInUse;
  }

  /** Notes a read that could be local. Returns whether reads without options may rely on clocks. */
  boolean want() {
    if (isOn && !isWanted.get() && !isWanted.getAndSet(true) && !isRenewing.getAndSet(true)) {
      scheduler.later(0, this::renew);
    }
    return isInUse;
  }

  /** H1. An index that covers every committed entry; null without a lease that may be used now. */
  @Nullable ReadIndex index() {
    Held lease = held;
    if (lease == null || applied.applied().index() < lease.floor()) { // H2
      return null;
    }
    LogPosition newest = unapplied.newest();
    long index = newest.term() == lease.term() ? newest.index() : lease.floor();
    return server.term() == lease.term() && lasts(lease)
        ? new ReadIndex(lease.term(), index)
        : null;
  }

  private boolean lasts(Held lease) {
    return scheduler.hostTime().isCertainlyBefore(lease.until());
  }

  private void renew() {
    long now = scheduler.nanos();
    if (isClosed) {
      return;
    } else if (isWanted.getAndSet(false)) {
      wantedNanos = now;
    } else if (now - wantedNanos > IDLE_NANOS) {
      var _ = giveBack();
      isRenewing.set(false);
      if (!isWanted.get() || isRenewing.getAndSet(true)) {
        return;
      }
    }
    scheduler.later(renewalNanos, this::renew);
    if (isInUse || hasLevel.getAsBoolean()) {
      isInUse = true;
      if (server.isElected()) {
        indexes.renewLease();
      } else {
        otherLeader().ifPresent(this::ask);
      }
    }
  }

  private Optional<String> otherLeader() {
    return server.leader().filter(leader -> !leader.equals(server.self()));
  }

  /* H1. The lease counts from before the request. */
  private void ask(String leader) {
    HostTime until = scheduler.hostTime().plusNanos(NANOS);
    long asked;
    synchronized (this) {
      if (isClosed) {
        return;
      }
      asked = ++number;
    }
    CompletableFuture<Void> _ =
        send(leader, Step.TAKE, asked)
            .thenAccept(response ->
                response
                    .answer()
                    .ifPresent(answer ->
                        take(answer, asked, new Held(answer.term(), answer.floor(), until))));
  }

  private void take(PeerAnswer.ReadLease answer, long asked, Held lease) {
    if (!answer.equals(PeerAnswer.ReadLease.NONE)) {
      lapses = new Lapses(answer.lapses(), scheduler.nanos());
    }
    if (answer.verdict() == PeerAnswer.ReadLease.Verdict.RECALLED) {
      var _ = giveBack();
    } else if (answer.verdict() == PeerAnswer.ReadLease.Verdict.GRANTED) {
      synchronized (this) {
        Held before = held;
        if (asked > returned && (before == null || lease.until().isAfter(before.until()))) {
          held = lease;
        }
      }
    }
  }

  /** H5. Stops using the lease, and tells the leader. The future is bounded, and never fails. */
  public CompletableFuture<?> giveBack() {
    long upTo;
    boolean hasAsked;
    synchronized (this) {
      held = null;
      hasAsked = returned < number;
      returned = number;
      upTo = number;
    }
    Optional<String> leader = hasAsked ? otherLeader() : Optional.empty();
    return leader.isPresent()
        ? send(leader.get(), Step.RETURN, upTo)
        : CompletableFuture.completedFuture(upTo);
  }

  /** As {@link #giveBack}, for good. */
  public CompletableFuture<?> close() {
    isClosed = true;
    return giveBack();
  }

  private CompletableFuture<Response<PeerAnswer.ReadLease>> send(
      String leader, Step step, long upTo) {
    PeerRequest.ReadLease request =
        new PeerRequest.ReadLease(step, server.self(), start, upTo, indexes.termFor(leader));
    return peers.call(leader, request, scheduler, NANOSECONDS.toMillis(NANOS));
  }

  /** How often this replica has lately lost its lease because it held up writes. */
  public int lapses() {
    Lapses told = lapses;
    return scheduler.nanos() - told.toldNanos() < HolderDelays.LAPSES_NANOS ? told.count() : 0;
  }
}
