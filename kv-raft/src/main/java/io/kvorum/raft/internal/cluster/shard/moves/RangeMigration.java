// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import io.kvorum.api.Change;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyLockedException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.WriteConflictException;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.Request.HandOver.Step;
import io.kvorum.raft.internal.client.Batch;
import io.kvorum.raft.internal.client.HeldSnapshots;
import io.kvorum.raft.internal.client.group.WriteResults;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.group.watch.CommitReader;
import io.kvorum.raft.internal.group.write.MoveThrottle;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt to bring a range from one group to another, in the steps that the package {@code
 * io.kvorum.fsm.interpret} specifies. Reads and writes of the range go on meanwhile, but for a
 * moment at the end. One thread, which waits.
 */
final class RangeMigration {

  private static final Logger LOG = LoggerFactory.getLogger(RangeMigration.class);

  private static final Duration STEP = Duration.ofSeconds(10);

  /** How long a range may be closed to writes before its attempt ends. */
  private static final Duration MAX_CLOSED = Duration.ofSeconds(5);

  /** The writes of a period this short are copied while the range is closed. */
  private static final long SHORT_NANOS = Duration.ofMillis(100).toNanos();

  private static final int MAX_ROUNDS = 10;
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(1);
  private static final long LOCKED_NANOS = Duration.ofMillis(5).toNanos();

  /** How many entries are under way while nothing has to come in order. */
  private static final int ENTRIES = 4;

  private static final int EVENTS = 64;
  private static final int MAX_LARGE_CHANGES = 256;
  private static final byte[] NO_BYTES = {};

  private record Sent(Request request, long bytes, CompletableFuture<Long> end) {}

  private record LargeChange(long commitTs, long expireAt) {}

  private final Shard from;
  private final Shard to;
  private final KeyRange range;
  private final KeyRange remaining; // the range, and the later pieces of its move
  private final MoveThrottle throttle;
  private final long number;
  private final List<Sent> underWay = new ArrayList<>();
  private final Batch waiting = new Batch();

  /** Only the last one of each key is copied, else writers of a few keys could outrun the move. */
  private final Map<byte[], LargeChange> largeChanges = new TreeMap<>(Arrays::compareUnsigned);

  /** When the range must be open again; null: it is. */
  private @Nullable Deadline open;

  RangeMigration(ShardDirectory shards, RouteTable table, RouteTable.Piece piece) {
    this.from = shards.get(table.nameOf(piece.from()));
    this.to = shards.get(table.nameOf(piece.to()));
    this.range = piece.keys();
    this.remaining =
        table.wanted().stream()
            .map(RouteTable.Wanted::keys)
            .filter(wanted -> wanted.intersection(range).equals(range))
            .findFirst()
            .map(wanted -> KeyRange.of(range.start(), wanted.end()))
            .orElse(range);
    this.throttle = from.writes().throttle();
    this.number = piece.number();
  }

  /**
   * Brings the range over. If that fails, {@link #recall} must say in the next attempt how this
   * attempt has ended.
   *
   * @param after the target group commits no key of the range at or below this timestamp
   * @return the timestamp at which the target has taken the range: all reads above it go there
   */
  long run(long after) {
    // The copy may outlast the retention.
    Runnable release =
        new HeldSnapshots(from.scheduler(), true)
            .open(
                () -> List.of(from.access()), new ReadOptions.At(from.lastCommitTs()), deadline());
    throttle.start(remaining);
    boolean hasNextPiece = false;
    try {
      long takenAt = bringOver(after);
      hasNextPiece = !remaining.equals(range);
      return takenAt;
    } finally {
      release.run();
      if (hasNextPiece) {
        throttle.awaitNextPiece(KeyRange.of(range.end(), remaining.end()));
      } else {
        throttle.stop();
      }
    }
  }

  private long bringOver(long after) {
    step(to, Step.RECEIVE, after);
    clear(to, range, number, this::deadline);
    long copied = settle(from);
    copy(copied);
    CommitReader changes = from.access().commits().open(range, copied, 0, from::lastCommitTs);
    catchUp(changes);
    settle(to); // else the range would be closed for nothing
    open = from.scheduler().deadline(MAX_CLOSED);
    long given;
    try {
      step(from, Step.CLOSE, 0);
      follow(changes);
      given = give();
      follow(changes);
    } catch (RuntimeException e) {
      reopen(e);
      throw e;
    }
    try {
      return step(to, Step.TAKE, given);
    } catch (TryLaterException | ConflictException | InvalidArgumentException e) {
      // The range was not taken, and never will be in this attempt.
      reopen(e);
      throw e;
    }
  }

  private void reopen(RuntimeException why) {
    open = null;
    try {
      step(from, Step.REOPEN, 0);
    } catch (RuntimeException e) {
      why.addSuppressed(e);
      LOG.info(
          "the move of a key range failed and could not be rolled back; the keys are unavailable"
              + " until the move is retried: {}",
          e.getMessage());
    }
  }

  /**
   * Finds out how the earlier attempts have ended, and ends them. Asks the target group only if the
   * source has given the range away.
   *
   * @param after as for {@link #run}
   * @return when the range was taken; empty: it was not, and the group that held it goes on
   */
  OptionalLong recall(long after) {
    if (from.leader().isEmpty()) { // the target may have the range, even with the source gone
      settle(to);
      if (isTaken()) {
        return OptionalLong.of(takenAt());
      }
      throw new UnavailableException(
          "cannot move the key range: group " + from.name() + " (the source) has no leader", null);
    }
    if (!isClosedAgain()) {
      if (to.leader().isEmpty()) {
        throw new UnavailableException(
            "cannot move the key range: group " + to.name() + " (the destination) has no leader",
            null);
      }
      settle(to);
      if (isTaken()) {
        step(from, Step.RECEIVE, 0); // from now on it refuses each late step of an earlier attempt
        return OptionalLong.of(takenAt());
      }
      step(to, Step.RECEIVE, after);
    }
    step(from, Step.REOPEN, 0);
    return OptionalLong.empty();
  }

  /* If so, the range was not given away before, and no earlier attempt can give it any more. */
  private boolean isClosedAgain() {
    try {
      step(from, Step.CLOSE, 0);
      return true;
    } catch (WriteConflictException e) {
      return false;
    }
  }

  private boolean isTaken() {
    return to.held().now().map(held -> held.isNewest(range)).orElse(false);
  }

  /* No read is possible below the watermark, so the state there does not matter. */
  private long takenAt() {
    return to.held().now().orElseThrow().within(range).stream()
        .mapToLong(Holdings.Part::since)
        .reduce(to.store().minRetainedTs(), Math::max);
  }

  // ---- steps ---------------------------------------------------------------------------------

  private Deadline deadline() {
    Deadline limit = open;
    return limit == null ? from.scheduler().deadline(STEP) : limit;
  }

  private long settle(Shard shard) {
    return settle(shard, deadline());
  }

  /* All earlier commits can be read here afterwards. */
  static long settle(Shard shard, Deadline deadline) {
    return shard.access().timestamps().awaitNewest(deadline);
  }

  private long step(Shard shard, Step step, long after) {
    return step(shard, step, range, number, after, deadline());
  }

  private static long step(
      Shard shard, Step step, KeyRange range, long number, long after, Deadline deadline) {
    Request request = new Request.HandOver(step, List.of(range), number, after);
    return commit(shard, request, deadline);
  }

  /* A move is most needed under full load, and a refusal must not make it copy everything anew. */
  private static long commit(Shard shard, Request request, Deadline deadline) {
    return Waiting.forRoom(
        deadline, shard.scheduler(), () -> await(carryOut(shard, request, deadline), deadline));
  }

  private static CompletableFuture<Long> carryOut(Shard shard, Request request, Deadline deadline) {
    return shard
        .writes()
        .carryOut(request, deadline)
        .reply()
        .thenApply(
            reply -> WriteResults.commit(reply.position(), reply.outcomes().get(0)).timestamp());
  }

  private static long await(CompletableFuture<Long> step, Deadline deadline) {
    return Waiting.until(deadline, step, OutcomeUnknownException::new);
  }

  /* Transactions that were prepared before the range was closed may still commit in it. */
  private long give() {
    Deadline timeout = from.scheduler().deadline(LOCK_TIMEOUT);
    while (true) {
      try {
        return step(from, Step.GIVE, 0);
      } catch (KeyLockedException e) {
        awaitUnlock(e, timeout);
      }
    }
  }

  private void awaitUnlock(KeyLockedException locked, Deadline timeout) {
    if (timeout.hasPassed()) {
      throw locked;
    }
    from.scheduler()
        .pause(LOCKED_NANOS, "while waiting for a transaction to unlock a key in the range");
  }

  // ---- data ----------------------------------------------------------------------------------

  private void copy(long ts) {
    try (MvccCursor cursor = from.store().openCursor(range, ts, false)) {
      while (cursor.next()) {
        if (cursor.isLarge()) {
          copyLarge(cursor.key(), cursor.expireAt(), ts);
        } else {
          add(Mutation.put(cursor.key(), cursor.value(), cursor.expireAt()), ENTRIES);
        }
      }
    }
    send(1);
  }

  /* Copies changes until so little is missing that the range need not be closed for long. */
  private void catchUp(CommitReader changes) {
    for (int i = 0; i < MAX_ROUNDS; i++) {
      long began = from.scheduler().nanos();
      follow(changes);
      if (from.scheduler().nanos() - began < SHORT_NANOS) {
        return;
      }
    }
  }

  /* In the order of the commits, so each entry waits for the previous entry. */
  private void follow(CommitReader changes) {
    long until = settle(from);
    while (changes.position() < until) {
      CommitEvent event = changes.next(EVENTS);
      if (event != null) {
        event.changes().forEach(change -> apply(change, event.commitTs()));
      }
      if (largeChanges.size() >= MAX_LARGE_CHANGES) {
        flush();
      }
    }
    flush();
  }

  private void apply(Change change, long commitTs) {
    switch (change) {
      case Change.Put put -> {
        largeChanges.remove(put.key());
        add(Mutation.put(put.key(), put.value(), put.expireAt()), 1);
      }
      case Change.PutLarge put ->
          largeChanges.put(put.key(), new LargeChange(commitTs, put.expireAt()));
      case Change.Delete delete -> {
        largeChanges.remove(delete.key());
        add(Mutation.delete(delete.key()), 1);
      }
      case Change.DeletePrefix prefix -> {
        KeyRange gone = range.intersection(KeyRange.prefix(prefix.prefix()));
        largeChanges.keySet().removeIf(gone::contains);
        send(1);
        clear(to, gone, number, this::deadline);
      }
    }
  }

  /* The large values are newer than the small changes of their keys. */
  private void flush() {
    send(1);
    largeChanges.forEach((key, change) -> copyLarge(key, change.expireAt(), change.commitTs()));
    largeChanges.clear();
  }

  private void add(Mutation mutation, int entries) {
    waiting.add(mutation);
    if (waiting.isFull()) {
      send(entries);
    }
  }

  /* Sends the gathered changes; fewer entries than this are under way afterwards. */
  private void send(int entries) {
    if (!waiting.isEmpty()) {
      long bytes = waiting.bytes();
      Request request = new Request.Received(number, waiting.take());
      Deadline deadline = deadline();
      CompletableFuture<Long> end =
          Waiting.forRoom(deadline, to.scheduler(), () -> carryOut(to, request, deadline));
      underWay.add(new Sent(request, bytes, end));
    }
    while (underWay.size() >= entries) {
      Sent oldest = underWay.remove(0);
      try {
        var _ = await(oldest.end(), deadline());
      } catch (OverloadedException atTheLeader) {
        var _ = commit(to, oldest.request(), deadline());
      }
      throttle.copied(oldest.bytes());
    }
  }

  private void copyLarge(byte[] key, long expireAt, long ts) {
    try (LargeValue value = from.past().openStream(key, ReadOptions.at(ts), deadline())) {
      if (value != null) { // it has not expired
        var _ =
            to.writes()
                .receive(
                    new Mutation.Put(key, NO_BYTES, expireAt),
                    value,
                    number,
                    Duration.ofMillis(Math.max(1, deadline().remainingMillis())));
        throttle.copied(value.length());
      }
    } catch (UncheckedIOException e) {
      throw new UnavailableException("could not read a large value while moving its key range", e);
    }
  }

  /**
   * Deletes a group's leftover keys in a range that another group holds.
   *
   * @param after as for {@link #run}
   */
  static void tidy(Shard shard, KeyRange range, long number, long after) {
    Supplier<Deadline> deadline = () -> shard.scheduler().deadline(STEP);
    var _ = step(shard, Step.RECEIVE, range, number, after, deadline.get());
    clear(shard, range, number, deadline);
    long _ = step(shard, Step.FORGET, range, number, after, deadline.get());
  }

  /* Deletes a group's keys in a range that it does not hold. */
  private static void clear(Shard shard, KeyRange range, long number, Supplier<Deadline> deadline) {
    if (range.isEmpty()) {
      return;
    }
    Batch deletes = new Batch();
    long ts = settle(shard, deadline.get());
    try (MvccCursor cursor = shard.store().openCursor(range, ts, false)) {
      for (boolean more = cursor.next(); more; more = cursor.next()) {
        deletes.add(Mutation.delete(cursor.key()));
        if (deletes.isFull()) {
          delete(shard, deletes.take(), number, deadline.get());
        }
      }
    }
    if (!deletes.isEmpty()) {
      delete(shard, deletes.take(), number, deadline.get());
    }
  }

  private static void delete(Shard shard, List<Mutation> deletes, long number, Deadline deadline) {
    var _ = commit(shard, new Request.Received(number, deletes), deadline);
  }
}
