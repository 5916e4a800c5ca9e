// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.write.WriteKind;
import io.kvorum.raft.internal.group.write.WritePipeline;
import io.kvorum.raft.internal.net.protocol.NotLeaderHereException;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.CompletionCause;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Holds up the writes of a group for a moment, so that a caller can read the group together with
 * other groups. The leader does that. A pause ends by itself when its owner does not end it,
 * because the owner may be gone. Thread-safe; never blocks.
 */
public final class WriteBarrier {

  /** How long the writes wait for a silent owner, unless the owner asks for longer. */
  private static final Duration SILENCE = Duration.ofMillis(250);

  /** How long one step may take. */
  private static final Duration STEP = Duration.ofSeconds(2);

  private final ShortLock lock = new ShortLock();
  private final RaftGroup server;
  private final WritePipeline pipeline;
  private final CheckpointableStore store;
  private final AppliedWaiters applied;
  private final Scheduler scheduler;
  private final AtomicLong last;

  /** A pause as the leader knows it. */
  private static final class Pausing {
    final long number;
    final Duration silence;
    final CompletableFuture<@Nullable Void> turn = new CompletableFuture<>();
    long term;
    @Nullable Future<?> alarm;

    Pausing(long number, Duration silence) {
      this.number = number;
      this.silence = silence;
    }
  }

  // guarded by lock
  private final Map<Long, Pausing> open = new HashMap<>();
  private final List<Pausing> waiting = new ArrayList<>();
  private boolean isEnding;
  private long began;
  private long nextFrom;

  WriteBarrier(
      RaftGroup server,
      WritePipeline pipeline,
      CheckpointableStore store,
      AppliedWaiters applied,
      Scheduler scheduler) {
    this.server = server;
    this.pipeline = pipeline;
    this.store = store;
    this.applied = applied;
    this.scheduler = scheduler;
    this.nextFrom = scheduler.nanos();
    this.last = new AtomicLong(scheduler.random().nextInt());
  }

  /** Answers {@link PeerRequest.Pause} and {@link PeerRequest.Resume}. */
  CompletableFuture<PeerAnswer> answer(PeerRequest request) {
    if (!(request instanceof PeerRequest.Resume resume)) {
      long millis = ((PeerRequest.Pause) request).silenceMillis();
      return begin(
          Duration.ofMillis(
              Math.max(SILENCE.toMillis(), Math.min(millis, BarrierCalls.MAX_SILENCE_MILLIS))));
    } else if (resume.after() != 0) {
      return bring(resume.number(), resume.after());
    }
    return end(resume.number())
        ? CompletableFuture.completedFuture(new PeerAnswer.Done())
        : CompletableFuture.failedFuture(wasTooLong());
  }

  /*
   * Pauses that overlap are one pause for the writes. Once the first of them ends, further pauses
   * must wait, and then for as long again as the writes have waited: reads that follow each other
   * must not stop the writes.
   */
  private CompletableFuture<PeerAnswer> begin(Duration silence) {
    if (!server.isReadyLeader()) {
      return CompletableFuture.failedFuture(
          new NotLeaderHereException("this replica is not the leader, or was only just elected"));
    }
    Pausing pausing = new Pausing(last.incrementAndGet(), silence);
    boolean atOnce;
    try (var _ = lock.hold()) {
      atOnce = open.isEmpty() ? nextFrom - scheduler.nanos() <= 0 : !isEnding;
      if (atOnce) {
        opened(pausing);
      } else {
        waiting.add(pausing);
      }
    }
    if (atOnce) {
      pausing.turn.complete(null);
    }
    // A copy: a caller that gives up must not skip the hold, which each end of a pause takes back.
    return pausing.turn.thenCompose(begun -> hold(pausing.number, silence)).copy();
  }

  /* Guarded by lock. */
  private void opened(Pausing pausing) {
    if (open.isEmpty()) {
      began = scheduler.nanos();
      isEnding = false;
    }
    pausing.term = server.term();
    open.put(pausing.number, pausing);
    endAfter(pausing, STEP);
  }

  private void openWaiting() {
    List<Pausing> next;
    try (var _ = lock.hold()) {
      next = List.copyOf(waiting);
      waiting.clear();
      next.forEach(this::opened);
    }
    next.forEach(pausing -> pausing.turn.complete(null));
  }

  /* Complete when all earlier writes can be read here. */
  private CompletableFuture<PeerAnswer> hold(long number, Duration silence) {
    return pipeline
        .pause(this::passes)
        .thenCompose(quiet -> applied.await(server.lastIndex()))
        .thenApplyAsync(
            position -> {
              alarm(number, silence);
              // In this order: a transaction that is no longer prepared is below the timestamp.
              List<TransactionId> prepared = prepared();
              long last = StateReads.twoPhases(store).lastCommitTs();
              return new PeerAnswer.Paused(
                  number, Math.max(last, applied.lastCommitTs()), prepared);
            },
            scheduler::offEventLoop);
  }

  private List<TransactionId> prepared() {
    if (StateReads.twoPhases(store).prepared() == 0) {
      return List.of();
    }
    return StateReads.prepared(store).stream().filter(id -> !isDecidedHere(id)).toList();
  }

  /*
   * Proposed here and committed in the same term, the entry also proves that this replica has led
   * all the time. Another leader would apply the entry too, but holds up nothing.
   */
  private CompletableFuture<PeerAnswer> bring(long number, long to) {
    OptionalLong term = alarm(number, STEP);
    if (term.isEmpty()) {
      return CompletableFuture.failedFuture(wasTooLong());
    }
    Deadline deadline = scheduler.deadline(STEP);
    return pipeline
        .submit(WriteKind.URGENT_HERE, Commands.of(new Request.Clock(to)), deadline)
        .exceptionallyCompose(error ->
            CompletionCause.of(error) instanceof InvalidArgumentException // by the clock
                ? pipeline.submit(
                    WriteKind.URGENT_HERE,
                    Commands.of(new Request.Clock(to, Request.Clock.Kind.LEAP)),
                    deadline)
                : CompletableFuture.failedFuture(error))
        .thenApply(reply -> {
          if (reply.position().term() != term.getAsLong() || alarm(number, SILENCE).isEmpty()) {
            throw wasTooLong();
          }
          return new PeerAnswer.Done();
        });
  }

  private static UnavailableException wasTooLong() {
    return new UnavailableException(
        "could not take a consistent snapshot: the attempt timed out or the leader changed; try"
            + " again",
        null);
  }

  /* Ends a pause later if nothing more is heard; returns the pause's term, or empty if the pause
   * has ended. */
  private OptionalLong alarm(long number, Duration time) {
    try (var _ = lock.hold()) {
      Pausing pausing = open.get(number);
      if (pausing == null) {
        return OptionalLong.empty();
      }
      endAfter(pausing, time);
      return OptionalLong.of(pausing.term);
    }
  }

  /* Guarded by lock. */
  private void endAfter(Pausing pausing, Duration time) {
    Future<?> before = pausing.alarm;
    if (before != null) {
      before.cancel(false);
    }
    pausing.alarm = scheduler.after(time.toNanos(), () -> end(pausing.number));
  }

  /* False if the pause had ended before. */
  private boolean end(long number) {
    try (var _ = lock.hold()) {
      Pausing pausing = open.remove(number);
      if (pausing == null) {
        return false;
      }
      if (pausing.alarm != null) {
        pausing.alarm.cancel(false);
      }
      isEnding = true;
      if (open.isEmpty()) {
        long length = Math.min(scheduler.nanos() - began, pausing.silence.toNanos());
        nextFrom = scheduler.nanos() + length;
        scheduler.later(length, this::openWaiting);
      }
    }
    pipeline.resume();
    return true;
  }

  /* The requests that pass a pause: those that let time pass, and the ends of transactions that
   * other groups have decided. */
  private boolean passes(Request request) {
    return !(request instanceof Request.Commit commit && isDecidedHere(commit.id()));
  }

  private boolean isDecidedHere(TransactionId id) {
    return id.high() == server.group().getMostSignificantBits();
  }
}
