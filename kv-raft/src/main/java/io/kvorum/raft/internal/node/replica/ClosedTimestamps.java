// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.ProposalGate;
import io.kvorum.fsm.interpret.Ceiling;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Reply;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Has the leader of a quiet group promise, without an entry, that nothing more commits up to its
 * clock. A watch over several groups needs that for each event of another group. {@code Closed.tla}
 * is the model. Thread-safe; never blocks.
 *
 * <p>Invariants: (1) a timestamp is closed only while nothing is proposed and the whole log is
 * applied; later proposals of this replica get higher hints. (2) A closed timestamp is not above
 * the {@link Ceiling} of this term, so later leaders commit above it, and no quorum has to confirm
 * that this replica still leads. (3) A closed timestamp is below the next expiry, which a mirror
 * must not show before a read does.
 */
final class ClosedTimestamps {

  private static final Duration ENTRY = Duration.ofSeconds(1);

  private final RaftGroup server;
  private final ReplicaState state;
  private final BiFunction<Request, Deadline, CompletableFuture<Reply>> log;
  private final AtomicInteger proposals = new AtomicInteger();
  private final AtomicInteger handOvers = new AtomicInteger();

  /** The term in which this replica need not wait for an earlier ceiling any more. */
  private volatile long openTerm = -1;

  // guarded by this
  private long waitingTerm = -1;
  private Deadline waitingEnd;
  private CompletableFuture<@Nullable Void> raising = CompletableFuture.completedFuture(null);

  /**
   * @param log submits an urgent request if this replica leads
   */
  ClosedTimestamps(
      RaftGroup server,
      ReplicaState state,
      BiFunction<Request, Deadline, CompletableFuture<Reply>> log) {
    this.server = server;
    this.state = state;
    this.log = log;
    this.waitingEnd = state.scheduler().passed();
  }

  /** As {@link RaftGroup#propose}; every proposal of this replica must pass through this method. */
  CompletableFuture<Reply> propose(ProposalGate command) {
    long term = server.term();
    if (term != openTerm && !opens(term)) {
      return CompletableFuture.failedFuture(
          new NotLeaderHereException("this replica was only just elected leader; try again"));
    }
    proposals.incrementAndGet();
    try {
      return server.propose(command).whenComplete((reply, error) -> proposals.decrementAndGet());
    } catch (Error e) { // the entry may be half appended
      state.scheduler().fail(e);
      return CompletableFuture.failedFuture(e);
    }
  }

  /*
   * The state machine would leap to the ceiling of an earlier leader, and values would expire early.
   * So a new leader waits for its clock, but no longer than a right clock needs.
   */
  private synchronized boolean opens(long term) {
    if (waitingTerm != term) {
      waitingTerm = term;
      waitingEnd = state.scheduler().deadline(Duration.ofMillis(Ceiling.AHEAD_MILLIS));
    }
    Commit applied = state.applied().last();
    long now = Math.max(applied.timestamp(), LogTime.ofMillis(state.clock().millis()));
    if (waitingEnd.hasPassed() || (applied.position().term() >= term && now >= lowestFor(term))) {
      openTerm = term;
    }
    return openTerm == term;
  }

  private long lowestFor(long term) {
    try {
      return StateReads.ceiling(state.store()).lowestFor(term);
    } catch (KvException | IllegalStateException stopped) {
      return 0; // the state machine refuses the proposal, and says why
    }
  }

  /** Answers {@link io.kvorum.raft.internal.net.protocol.PeerRequest.CloseTimestamp}. */
  CompletableFuture<PeerAnswer> answer() {
    if (!server.isReadyLeader() || handOvers.get() > 0) {
      return CompletableFuture.failedFuture(
          new NotLeaderHereException("this replica is not the leader"));
    } else if (FeatureLevel.of(state.store()) < FeatureLevel.FLOOR) {
      return CompletableFuture.failedFuture(
          new UnavailableException("the group has not raised its feature level yet", null));
    }
    return raiseIfPassed().thenApplyAsync(raised -> close(), state.scheduler()::offEventLoop);
  }

  /* Concurrent callers share the entry. */
  private CompletableFuture<@Nullable Void> raiseIfPassed() {
    CompletableFuture<@Nullable Void> next = new CompletableFuture<>();
    synchronized (this) {
      if (!raising.isDone() || hasCeilingAhead()) {
        return raising.isDone() ? CompletableFuture.completedFuture(null) : raising;
      }
      raising = next;
    }
    CompletableFuture<Boolean> _ =
        log.apply(
                new Request.Clock(0, Request.Clock.Kind.CEILING), state.scheduler().deadline(ENTRY))
            .handle((reply, error) -> next.complete(null)); // without it, less is closed
    return next;
  }

  private boolean hasCeilingAhead() {
    Ceiling ceiling = StateReads.ceiling(state.store());
    return ceiling.term() == server.term()
        && ceiling.ts() > LogTime.ofMillis(state.clock().millis());
  }

  private PeerAnswer close() {
    long term = server.term();
    long now = state.machine().closeTimestamp(); // first: an uncounted proposal is stamped later
    boolean isQuiet = proposals.get() == 0;
    long lastIndex = server.lastIndex();
    Commit applied = state.applied().last();
    Ceiling ceiling = StateReads.ceiling(state.store());
    if (!isQuiet || applied.position().index() < lastIndex) {
      return new PeerAnswer.Refused(
          StatusProto.Type.UNAVAILABLE,
          "cannot choose a read timestamp while log entries are still being committed; try again");
    } else if (ceiling.term() != term || !server.isElected() || server.term() != term) {
      return new PeerAnswer.Refused(
          StatusProto.Type.UNAVAILABLE,
          "the leader has not reserved a range of timestamps yet; try again");
    }
    long expiry = state.store().nextGarbageTs(applied.timestamp()).orElse(Long.MAX_VALUE);
    return new PeerAnswer.Closed(
        applied.timestamp(), Math.min(Math.min(now, ceiling.ts()), expiry - 1));
  }

  /** Ends the ceiling before leadership moves, so that the successor need not wait for it. */
  <T> CompletableFuture<T> handOver(Deadline forEntry, Supplier<CompletableFuture<T>> move) {
    handOvers.incrementAndGet();
    return CompletableFuture.completedFuture(forEntry)
        .thenComposeAsync(this::endCeiling, state.scheduler()::offEventLoop)
        .handle((ended, error) -> move) // after an error the successor waits
        .thenCompose(Supplier::get)
        .whenComplete((moved, error) -> handOvers.decrementAndGet());
  }

  private CompletableFuture<?> endCeiling(Deadline deadline) {
    boolean isNeeded;
    synchronized (this) {
      isNeeded = !raising.isDone() || StateReads.ceiling(state.store()).term() == server.term();
    }
    return isNeeded
        ? log.apply(new Request.Clock(0), deadline)
        : CompletableFuture.completedFuture(null);
  }
}
