// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.group.turns.TailView;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delays large writes to keys that are leaving the group, so that they cannot outrun the move. It
 * is a token bucket at the leader, which the move fills with half of the bytes that it copies.
 * Thread-safe; never blocks.
 *
 * <p>Invariants: (1) each write passes exactly once; (2) a write waits for at most half of its
 * remaining time, and at most five seconds; (3) a write that adds less than {@link #LARGE_BYTES} to
 * the moving keys never waits.
 */
public final class MoveThrottle {

  /** A command of this size is forwarded alone, so its delay affects no other command. */
  static final int LARGE_BYTES = Forwarder.BATCH_BYTES;

  static final long BURST_BYTES = 4 << 20;

  private static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long the throttle waits for the next piece of a move, which may have been cancelled. */
  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final ShortLock lock = new ShortLock();
  private final Scheduler scheduler;

  private volatile @Nullable KeyRange moving; // written under lock

  // guarded by lock
  private final List<Delayed> delayed = new ArrayList<>(); // the oldest first
  private long creditBytes;
  private long generation;

  /** A key of null is unknown, so it may be moving. */
  private record Value(byte @Nullable [] key, long bytes) {}

  private record Delayed(List<Value> values, long dueNanos, CompletableFuture<Verdict> answer) {}

  MoveThrottle(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Throttles the writes to these keys, instead of any earlier ones. */
  public void start(KeyRange keys) {
    long _ = switchTo(keys);
  }

  /** As {@link #start}, but stops by itself unless the next piece of the move starts soon. */
  public void awaitNextPiece(KeyRange keys) {
    long own = switchTo(keys);
    scheduler.later(
        GAP_NANOS,
        () -> {
          try (var _ = lock.hold()) {
            if (generation == own) {
              moving = null;
            }
          }
          release();
        });
  }

  /** Lets all delayed writes pass, and delays no more. */
  public void stop() {
    long _ = switchTo(null);
  }

  /** Counts the progress of the move. */
  public void copied(long bytes) {
    try (var _ = lock.hold()) {
      creditBytes = Math.min(BURST_BYTES, creditBytes + bytes / 2);
    }
    release();
  }

  Verdict check(CommandPart command, Deadline deadline) {
    List<Value> values = moving == null ? List.of() : valuesOf(command);
    if (values.isEmpty() || movingBytes(values) < LARGE_BYTES) {
      return Verdict.PASS;
    }
    CompletableFuture<Verdict> answer = new CompletableFuture<>();
    long nanos = Math.min(MAX_DELAY_NANOS, deadline.remainingNanos() / 2);
    try (var _ = lock.hold()) {
      delayed.add(new Delayed(values, scheduler.nanos() + nanos, answer));
    }
    scheduler.later(nanos, this::release);
    release();
    return new Verdict.Wait(answer);
  }

  private long switchTo(@Nullable KeyRange keys) {
    long own;
    try (var _ = lock.hold()) {
      creditBytes = moving == null ? BURST_BYTES : creditBytes;
      moving = keys;
      own = ++generation;
    }
    release();
    return own;
  }

  private void release() {
    List<Delayed> due = new ArrayList<>();
    try (var _ = lock.hold()) {
      for (Iterator<Delayed> writes = delayed.iterator(); writes.hasNext(); ) {
        Delayed write = writes.next();
        long bytes = movingBytes(write.values());
        if (creditBytes > 0 || bytes < LARGE_BYTES || scheduler.nanos() - write.dueNanos() >= 0) {
          creditBytes -= bytes;
          due.add(write);
          writes.remove();
        }
      }
    }
    due.forEach(write -> write.answer().complete(Verdict.PASS));
  }

  private long movingBytes(List<Value> values) {
    KeyRange keys = moving;
    return values.stream()
        .filter(value -> keys != null && (value.key() == null || keys.contains(value.key())))
        .mapToLong(Value::bytes)
        .sum();
  }

  private static List<Value> valuesOf(CommandPart command) {
    return Commands.requestsOf(command.command()).stream().flatMap(MoveThrottle::valuesOf).toList();
  }

  /* A Prepare is not delayed, because its transaction holds locks in other groups. */
  private static Stream<Value> valuesOf(Request request) {
    return switch (request.unnumbered()) {
      case Request.Write write ->
          Stream.concat(
              valuesOf(write.mutations()),
              write.updates().stream().map(one -> new Value(one.key(), one.value().length)));
      case Request.OnePhase one -> valuesOf(one.transaction().mutations());
      case Request.FinishUpload upload -> Stream.of(new Value(upload.key(), upload.length()));
      case Request.Staged last when !last.ofMove() -> Stream.of(new Value(null, last.length()));
      default -> Stream.empty();
    };
  }

  private static Stream<Value> valuesOf(List<Mutation> mutations) {
    return mutations.stream()
        .filter(Mutation.Put.class::isInstance)
        .map(put -> new Value(put.key(), TailView.size(put)));
  }
}
