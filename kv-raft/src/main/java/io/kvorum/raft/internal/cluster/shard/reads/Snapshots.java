// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.reads;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.fsm.interpret.ReadKeys;
import io.kvorum.raft.internal.client.group.BarrierCalls;
import io.kvorum.raft.internal.client.txn.KeySet;
import io.kvorum.raft.internal.cluster.shard.routes.RouteTable;
import io.kvorum.raft.internal.cluster.shard.routes.Shard;
import io.kvorum.raft.internal.cluster.shard.routes.ShardDirectory;
import io.kvorum.raft.internal.group.read.SharedRounds;
import io.kvorum.raft.internal.group.read.TimestampSource;
import io.kvorum.raft.internal.net.protocol.WrongShardException;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A collect asks each group for a linearizable timestamp at which no decided
 * transaction on the keys is missing. If two collects are equal, all keys had these values at the
 * moment between them.
 *
 * If time has passed in a group, the read takes the second collect, and a third collect validates
 * it: the commit records must show no change of the keys from the first to the third, regardless of
 * the size of the ranges. Two collects are not enough, because an expiry leaves no commit record.
 * The first collect could show a value beside a write that followed its expiry. The last collect
 * could lack the value, and also a write that came before the expiry.
 *
 * A cursor needs one timestamp for all its groups. The cursor takes the highest timestamp of the
 * second collect, and brings the other logs there before the third.
 *
 * Keys that change all the time defeat this. Then the leaders of the groups that are read hold up
 * their writes. The result is validated all the same, so a pause that ends early only costs an
 * attempt. Groups.tla has the model.
 */

/**
 * Finds timestamps at which some keys show one moment. A search needs only the groups of these
 * keys. Equal reads that wait share a round. Thread-safe; never blocks.
 */
public final class Snapshots {

  /** How long each step of a round may take. */
  private static final Duration STEP = Duration.ofSeconds(5);

  /** A round that has taken this long makes no further attempt without holding up writers. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A pause that is not ended lasts for this time, plus the time of a fixed number of attempts. */
  private static final Duration MIN_PAUSE = Duration.ofMillis(500);

  private static final int ATTEMPTS_IN_PAUSE = 4;

  /** A client that has more ranges asks a node for their whole groups. */
  private static final int MAX_RANGES = 256;

  /** How often a round validates before it holds up writers, and how often while it does. */
  private static final int ATTEMPTS = 3;

  private final ShortLock lock = new ShortLock();
  private final ShardDirectory shards;
  private final TimestampPush pushes;
  private final @Nullable TimestampSource nodes;
  private final Map<Question, Waiters> waiting = new HashMap<>(); // guarded by lock

  /**
   * @param nodes finds timestamps for a client, which may not hold up writes; null on a node
   */
  public Snapshots(ShardDirectory shards, TimestampPush pushes, @Nullable TimestampSource nodes) {
    this.shards = shards;
    this.pushes = pushes;
    this.nodes = nodes;
  }

  private record Question(SortedMap<String, KeySet> keys, boolean wantsOneTimestamp) {}

  private static final class Waiters {
    final SharedRounds<Map<String, Long>> rounds;
    int count;

    Waiters(SharedRounds<Map<String, Long>> rounds) {
      this.rounds = rounds;
    }
  }

  /**
   * A timestamp for each group that holds some of the keys. Fails with {@link WrongShardException}
   * if the table is outdated.
   *
   * @param options count within one group; a read of several groups is linearizable
   */
  public CompletableFuture<Map<String, Long>> ofEach(
      RouteTable table, KeySet keys, ReadOptions options, Deadline deadline) {
    return find(new Question(keys.byGroup(table.routes()), false), options, deadline);
  }

  /** One timestamp for all groups that hold some of the keys; there must be some keys. */
  public CompletableFuture<Long> ofAll(
      RouteTable table, KeySet keys, ReadOptions options, Deadline deadline) {
    Question question = new Question(keys.byGroup(table.routes()), true);
    CompletableFuture<?> reached =
        options instanceof ReadOptions.AtLeast && question.keys().size() > 1
            ? collect(question, options, deadline)
            : CompletableFuture.completedFuture(null);
    return reached
        .thenCompose(all -> find(question, options, deadline))
        .thenApply(found -> Collections.max(found.values()));
  }

  private CompletableFuture<Map<String, Long>> find(
      Question question, ReadOptions options, Deadline deadline) {
    if (question.keys().size() <= 1) {
      return collect(question, options, deadline);
    }
    return RetriedRounds.ask(
            join(question), shards.first().lifecycle(), shards.scheduler(), deadline)
        .whenComplete((found, error) -> leave(question));
  }

  private SharedRounds<Map<String, Long>> join(Question question) {
    try (var _ = lock.hold()) {
      Waiters waiters =
          waiting.computeIfAbsent(
              question,
              first ->
                  new Waiters(
                      new SharedRounds<>(shards.scheduler(), () -> new Round(first).run())));
      waiters.count++;
      return waiters.rounds;
    }
  }

  private void leave(Question question) {
    try (var _ = lock.hold()) {
      waiting.computeIfPresent(question, (same, waiters) -> --waiters.count == 0 ? null : waiters);
    }
  }

  private CompletableFuture<Map<String, Long>> collect(
      Question question, ReadOptions options, Deadline deadline) {
    return each(question, (shard, keys) -> held(shard, keys, options, deadline));
  }

  private CompletableFuture<Long> held(
      Shard shard, KeySet keys, ReadOptions options, Deadline deadline) {
    List<KeyRange> ranges = keys.ranges();
    return ranges.size() == 1 // the group checks one range itself, which saves a client a request
        ? shard.timestamps().find(ReadKeys.of(ranges.get(0)), options, deadline)
        : shard
            .timestamps()
            .find(new ReadKeys.Ranges(ranges), options, deadline)
            .thenCompose(ts -> checkHeld(shard, ranges, ts, deadline));
  }

  /**
   * Completes with a timestamp, or fails with {@link WrongShardException} unless the group can read
   * the keys there.
   */
  public CompletableFuture<Long> checkHeld(
      Shard shard, List<KeyRange> keys, long ts, Deadline deadline) {
    return shard.held().checkReadable(keys, ts, shard.access().store(deadline), readersOf(shard));
  }

  /** Whether a group has held some keys, with no commit of them, from one timestamp to another. */
  public CompletableFuture<Boolean> areUnchanged(
      Shard shard, KeySet keys, long from, long to, Deadline deadline) {
    if (from == to) {
      return CompletableFuture.completedFuture(true);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          StoreReader store = shard.access().store(deadline);
          return keys.isUnwritten(store, from, to)
              && shard.held().areReadable(keys.ranges(), from, store);
        },
        readersOf(shard));
  }

  private Executor readersOf(Shard shard) {
    return shard.access().isLocal() ? shards.threads().readers() : shards.threads().background();
  }

  /* Takes a step in all groups at once. */
  private <T> CompletableFuture<Map<String, T>> each(
      Question question, BiFunction<Shard, KeySet, CompletableFuture<T>> step) {
    Map<String, T> results = new ConcurrentHashMap<>();
    CompletableFuture<?>[] steps =
        question.keys().entrySet().stream()
            .map(part ->
                CompletableFuture.completedFuture(part.getKey())
                    .thenCompose(group -> step.apply(shards.get(group), part.getValue()))
                    .thenAccept(result -> results.put(part.getKey(), result)))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(steps).thenApply(done -> results);
  }

  /** The timestamp of a group that is part of a result. */
  public static long of(Map<String, Long> timestamps, String group) {
    return Objects.requireNonNull(timestamps.get(group));
  }

  /** One search. Its steps follow each other. */
  private final class Round {
    private final Question question;
    private final Map<String, BarrierCalls.Pause> pauses = new ConcurrentHashMap<>();
    private final long began = nanos();
    private long fastestNanos = Long.MAX_VALUE; // of an attempt
    private int attempts;

    Round(Question question) {
      this.question = question;
    }

    CompletableFuture<Map<String, Long>> run() {
      attempts = 0;
      return newest().thenCompose(this::attempt);
    }

    private long nanos() {
      return shards.scheduler().nanos();
    }

    private CompletableFuture<Map<String, Long>> newest() {
      return collect(question, ReadOptions.linearizable(), shards.scheduler().deadline(STEP));
    }

    private CompletableFuture<Map<String, Long>> attempt(Map<String, Long> first) {
      long from = nanos();
      return newest()
          .thenCompose(second -> {
            Map<String, Long> shown =
                question.wantsOneTimestamp()
                    ? everywhere(Collections.max(second.values()))
                    : second;
            return shown.equals(first)
                ? CompletableFuture.completedFuture(shown)
                : each(question, (shard, keys) -> push(shard, second, shown))
                    .thenCompose(pushed -> newest())
                    .thenCompose(third -> validate(first, shown, third, from));
          });
    }

    private CompletableFuture<Boolean> push(
        Shard shard, Map<String, Long> from, Map<String, Long> to) {
      long ts = of(to, shard.name());
      return of(from, shard.name()) == ts
          ? CompletableFuture.completedFuture(true)
          : pushes.push(shard.access(), ts, shards.scheduler().deadline(STEP));
    }

    /* A change makes the third collect the first collect of the next attempt. */
    private CompletableFuture<Map<String, Long>> validate(
        Map<String, Long> first, Map<String, Long> shown, Map<String, Long> third, long from) {
      Deadline deadline = shards.scheduler().deadline(STEP);
      return each(
              question,
              (shard, keys) ->
                  areUnchanged(
                      shard, keys, of(first, shard.name()), of(third, shard.name()), deadline))
          .thenCompose(same ->
              same.containsValue(false)
                  ? again(third, nanos() - from)
                  : CompletableFuture.completedFuture(shown));
    }

    private Map<String, Long> everywhere(long ts) {
      return question.keys().keySet().stream()
          .collect(Collectors.toMap(group -> group, group -> ts));
    }

    /* In a pause, keys change through transactions whose coordinator is not among the groups that
     * are read. */
    private CompletableFuture<Map<String, Long>> again(Map<String, Long> first, long tookNanos) {
      fastestNanos = Math.min(fastestNanos, tookNanos);
      boolean isPaused = !pauses.isEmpty();
      if (++attempts < ATTEMPTS && (isPaused || nanos() - began < TIMEOUT_NANOS)) {
        return attempt(first);
      } else if (!isPaused) {
        return nodes == null ? paused() : throughNode(nodes);
      }
      return CompletableFuture.failedFuture(
          new UnavailableException(
              "the keys changed during every attempt to read them; try again", null));
    }

    /* Twice the time, because each node that is asked gets half of it. */
    private CompletableFuture<Map<String, Long>> throughNode(TimestampSource node) {
      KeySet all = question.keys().values().stream().reduce(KeySet.NONE, KeySet::and);
      KeySet asked =
          all.ranges().size() <= MAX_RANGES ? all : all.wholeGroups(shards.table().routes());
      return node.find(
              new ReadKeys.Ranges(asked.ranges()),
              ReadOptions.linearizable(),
              shards.scheduler().deadline(STEP.multipliedBy(2)))
          .thenApply(this::everywhere);
    }

    /* The attempts so far tell how long the messages take. */
    private CompletableFuture<Map<String, Long>> paused() {
      Duration silence = MIN_PAUSE.plusNanos(ATTEMPTS_IN_PAUSE * fastestNanos);
      return each(question, (shard, keys) -> pause(shard, silence))
          .thenCompose(all -> run())
          .whenComplete((found, error) -> resume());
    }

    private CompletableFuture<BarrierCalls.Pause> pause(Shard shard, Duration silence) {
      return shard
          .access()
          .pauses()
          .pause(silence)
          .thenApply(pause -> {
            pauses.put(shard.name(), pause);
            return pause;
          });
    }

    /* A leader that misses this request ends its pause by itself. */
    private void resume() {
      pauses.forEach((group, pause) -> {
        CompletableFuture<Void> _ =
            CompletableFuture.completedFuture(group)
                .thenCompose(name -> shards.get(name).access().pauses().resume(pause));
      });
    }
  }
}
