// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.write;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.wire.CommandPart;
import io.kvorum.fsm.wire.Commands;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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

  private static final class Value {
    final byte @Nullable [] key; // null: unknown, so it may be moving
    final long bytes;

    Value(byte @Nullable [] key, long bytes) {
      this.key = key;
      this.bytes = bytes;
    }
  }

  private record Delayed(List<Value> values, long dueNanos, CompletableFuture<Verdict> answer) {}

  MoveThrottle(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Throttles the writes to these keys, instead of any earlier ones. */
  public void start(KeyRange keys) {
    switchTo(keys);
    release();
  }

  /** As {@link #start}, but stops by itself unless the next piece of the move starts soon. */
  public void awaitNextPiece(KeyRange keys) {
    long own = switchTo(keys);
    release();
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
    switchTo(null);
    release();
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
    try (var _ = lock.hold()) {
      if (moving == null) {
        creditBytes = BURST_BYTES;
      }
      moving = keys;
      return ++generation;
    }
  }

  private void release() {
    takeDue().forEach(write -> write.answer().complete(Verdict.PASS));
  }

  private List<Delayed> takeDue() {
    try (var _ = lock.hold()) {
      List<Delayed> due = new ArrayList<>();
      for (Iterator<Delayed> writes = delayed.iterator(); writes.hasNext(); ) {
        Delayed write = writes.next();
        long bytes = movingBytes(write.values());
        if (creditBytes > 0 || bytes < LARGE_BYTES || scheduler.nanos() - write.dueNanos() >= 0) {
          creditBytes -= bytes;
          due.add(write);
          writes.remove();
        }
      }
      return due;
    }
  }

  private long movingBytes(List<Value> values) {
    KeyRange keys = moving;
    return keys == null
        ? 0
        : values.stream()
            .filter(value -> value.key == null || keys.contains(value.key))
            .mapToLong(value -> value.bytes)
            .sum();
  }

  private static List<Value> valuesOf(CommandPart command) {
    List<Value> values = new ArrayList<>();
    try {
      Commands.decode(command.command()).requests().forEach(request -> addValues(request, values));
    } catch (KvException | InvalidArgumentException e) {
      return List.of(); // the state machine refuses the command, with this reason
    }
    return values;
  }

  /* A Prepare is not delayed, because its transaction holds locks in other groups. */
  private static void addValues(Request request, List<Value> values) {
    if (request instanceof Request.Once once) {
      addValues(once.request(), values);
    } else if (request instanceof Request.Write write) {
      addPuts(write.mutations(), values);
      write.updates().forEach(update -> values.add(new Value(update.key(), update.value().length)));
    } else if (request instanceof Request.OnePhase one) {
      addPuts(one.transaction().mutations(), values);
    } else if (request instanceof Request.FinishUpload upload) {
      values.add(new Value(upload.key(), upload.length()));
    } else if (request instanceof Request.Staged staged && !staged.ofMove()) {
      values.add(new Value(null, staged.length()));
    }
  }

  private static void addPuts(List<Mutation> mutations, List<Value> values) {
    for (Mutation mutation : mutations) {
      if (mutation instanceof Mutation.Put put) {
        values.add(new Value(put.key(), (long) put.key().length + put.value().length));
      }
    }
  }
}
