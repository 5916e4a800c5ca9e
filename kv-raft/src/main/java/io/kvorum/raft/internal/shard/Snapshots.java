// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.shard;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.client.BarrierCalls;
import io.kvorum.raft.internal.protocol.WrongShardException;
import io.kvorum.raft.internal.read.SharedRounds;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. A collect asks each group for a linearizable timestamp at which no decided
 * transaction on the keys is missing. If no key has changed between two collects, all keys had these
 * values at the moment between the collects. The commit records tell that, whatever the size of the
 * ranges. The read takes the timestamps of the second collect: a value that had expired before one of
 * the shown commits is then not shown.
 *
 * A cursor needs one timestamp for all its groups. It takes the highest, brings the other logs there,
 * and collects once more: no key may have changed until all logs had come that far.
 *
 * Keys that change all the time defeat this. Then the leaders of the groups that are read hold up their
 * writes. The result is validated all the same, so a pause that ends early only costs an attempt.
 * Groups.tla has the model.
 */

/**
 * Finds timestamps at which some keys show one moment. It needs only the groups of these keys.
 * Equal reads that wait share a round. Thread-safe; never blocks.
 */
final class Snapshots {

  private static final Duration ROUND = Duration.ofSeconds(5);

  /** How often a round validates before it holds up writers, and how often while it does. */
  private static final int ATTEMPTS = 3;

  /** More commit records than these count as a change. */
  private static final int MOST_PAGES = 16;

  private static final int PAGE_RECORDS = 64;

  private final Shards shards;
  private final @Nullable TimestampSource nodes;
  private final Map<Question, Waiters> waiting = new HashMap<>(); // guarded by this

  /**
   * @param nodes finds timestamps for a client, which may not hold up writes; null on a node
   */
  Snapshots(Shards shards, @Nullable TimestampSource nodes) {
    this.shards = shards;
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
   * if the table is an old one.
   *
   * @param options count within one group; a read of several is linearizable
   */
  CompletableFuture<Map<String, Long>> ofEach(
      RouteTable table, KeySet keys, ReadOptions options, Deadline deadline) {
    return find(new Question(keys.byGroup(table.routes()), false), options, deadline);
  }

  /** The same with one timestamp for all these groups; there must be some keys. */
  CompletableFuture<Long> ofAll(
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
    return RetriedRounds.ask(join(question), shards.scheduler(), deadline)
        .whenComplete((found, error) -> leave(question));
  }

  private synchronized SharedRounds<Map<String, Long>> join(Question question) {
    Waiters waiters =
        waiting.computeIfAbsent(
            question,
            first ->
                new Waiters(new SharedRounds<>(shards.scheduler(), () -> new Round(first).run())));
    waiters.count++;
    return waiters.rounds;
  }

  private synchronized void leave(Question question) {
    waiting.computeIfPresent(question, (same, waiters) -> --waiters.count == 0 ? null : waiters);
  }

  private CompletableFuture<Map<String, Long>> collect(
      Question question, ReadOptions options, Deadline deadline) {
    return each(question, (shard, keys) -> held(shard, keys, options, deadline));
  }

  private CompletableFuture<Long> held(
      Shard shard, KeySet keys, ReadOptions options, Deadline deadline) {
    return shard
        .timestamps()
        .find(keys.ranges(), options, deadline)
        .thenApplyAsync(
            ts -> {
              if (!shard.held().areReadable(keys.ranges(), ts, shard.access().store(deadline))) {
                throw WrongShardException.forCaller();
              }
              return ts;
            },
            shard.access().isLocal() ? Runnable::run : shards.threads().users());
  }

  /** Whether a group has held some keys, with no commit of them, from one timestamp to another. */
  CompletableFuture<Boolean> areUnchanged(
      Shard shard, KeySet keys, long from, long to, Deadline deadline) {
    if (from == to) {
      return CompletableFuture.completedFuture(true);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          StoreReader store = shard.access().store(deadline);
          return !mayHaveChanged(store, keys, from, to)
              && store.minRetainedTs() <= from // afterwards: no record was trimmed
              && shard.held().areReadable(keys.ranges(), from, store);
        },
        shard.access().isLocal() ? shards.threads().readers() : shards.threads().users());
  }

  private static boolean mayHaveChanged(StoreReader store, KeySet keys, long from, long to) {
    long position = from;
    for (int pages = 0; pages < MOST_PAGES; pages++) {
      RecordedCommit.Page page = RecordedCommit.above(store, position, PAGE_RECORDS);
      for (RecordedCommit commit : page.commits()) {
        position = commit.commitTs();
        if (position > to) {
          return false;
        } else if (commit.changes().stream().map(Snapshots::keysOf).anyMatch(keys::overlaps)) {
          return true;
        }
      }
      if (page.isLast()) {
        return false;
      }
    }
    return true;
  }

  private static KeyRange keysOf(RecordedCommit.Change change) {
    if (change instanceof RecordedCommit.Change.Put put) {
      return KeyRange.only(put.key());
    } else if (change instanceof RecordedCommit.Change.Deleted deleted) {
      return KeyRange.only(deleted.key());
    }
    return KeyRange.prefix(((RecordedCommit.Change.PrefixDeleted) change).prefix());
  }

  /* Takes a step in all groups at once. */
  private <T> CompletableFuture<Map<String, T>> each(
      Question question, BiFunction<Shard, KeySet, CompletableFuture<T>> step) {
    Map<String, T> results = new ConcurrentHashMap<>();
    CompletableFuture<?>[] steps =
        question.keys().entrySet().stream()
            .map(
                part ->
                    CompletableFuture.completedFuture(part.getKey())
                        .thenCompose(group -> step.apply(shards.get(group), part.getValue()))
                        .thenAccept(result -> results.put(part.getKey(), result)))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(steps).thenApply(done -> results);
  }

  /** The timestamp of a group that is part of a result. */
  static long of(Map<String, Long> timestamps, String group) {
    return Objects.requireNonNull(timestamps.get(group));
  }

  /** One search. Its steps follow each other. */
  private final class Round {
    private final Question question;
    private final Deadline deadline = Deadline.after(ROUND);
    private final Map<String, BarrierCalls.Pause> pauses = new ConcurrentHashMap<>();

    Round(Question question) {
      this.question = question;
    }

    CompletableFuture<Map<String, Long>> run() {
      return newest().thenCompose(base -> validate(base, 1));
    }

    private CompletableFuture<Map<String, Long>> newest() {
      return collect(question, ReadOptions.linearizable(), deadline);
    }

    private CompletableFuture<Map<String, Long>> validate(Map<String, Long> base, int attempt) {
      return ifUnchanged(base, attempt, now -> agree(base, now, attempt));
    }

    /* Collects again; a change makes that collect the base of the next attempt. */
    private CompletableFuture<Map<String, Long>> ifUnchanged(
        Map<String, Long> base,
        int attempt,
        Function<Map<String, Long>, CompletableFuture<Map<String, Long>>> then) {
      return newest()
          .thenCompose(
              now ->
                  each(
                          question,
                          (shard, keys) ->
                              areUnchanged(
                                  shard,
                                  keys,
                                  of(base, shard.name()),
                                  of(now, shard.name()),
                                  deadline))
                      .thenCompose(
                          same ->
                              same.containsValue(false) ? again(now, attempt) : then.apply(now)));
    }

    private CompletableFuture<Map<String, Long>> agree(
        Map<String, Long> base, Map<String, Long> now, int attempt) {
      long top = Collections.max(now.values());
      // The earlier collect counts. An expiry leaves no commit record, so a transaction could have
      // seen a value that has expired by the later one, and written a key after that was collected.
      if (!question.wantsOneTimestamp() || Collections.min(base.values()) == top) {
        return CompletableFuture.completedFuture(base);
      }
      return each(question, (shard, keys) -> advance(shard, of(now, shard.name()), top))
          .thenCompose(
              all ->
                  ifUnchanged(
                      base, attempt, later -> CompletableFuture.completedFuture(everywhere(top))));
    }

    private CompletableFuture<Boolean> advance(Shard shard, long from, long to) {
      return from == to
          ? CompletableFuture.completedFuture(true)
          : LockResolver.urgently(shard.access(), new Request.Clock(to), deadline)
              .thenApply(reply -> true);
    }

    private Map<String, Long> everywhere(long ts) {
      return question.keys().keySet().stream()
          .collect(Collectors.toMap(group -> group, group -> ts));
    }

    private CompletableFuture<Map<String, Long>> again(Map<String, Long> base, int attempt) {
      if (attempt < ATTEMPTS) {
        return validate(base, attempt + 1);
      } else if (attempt == ATTEMPTS) {
        return lastResort();
      } else if (attempt < 2 * ATTEMPTS) { // a group that is not read has decided a transaction
        return validatePaused(base, attempt + 1);
      }
      return CompletableFuture.failedFuture(
          new UnavailableException("the keys have changed during each attempt to read them", null));
    }

    private CompletableFuture<Map<String, Long>> lastResort() {
      TimestampSource others = nodes;
      if (others != null) {
        KeySet all = question.keys().values().stream().reduce(KeySet.NONE, KeySet::and);
        return others
            .find(all.span(), ReadOptions.linearizable(), deadline)
            .thenApply(this::everywhere);
      }
      return each(question, (shard, keys) -> pause(shard))
          .thenCompose(all -> newest())
          .thenCompose(base -> validatePaused(base, ATTEMPTS + 1))
          .whenComplete((found, error) -> resume());
    }

    private CompletableFuture<BarrierCalls.Pause> pause(Shard shard) {
      return shard
          .access()
          .pauses()
          .pause()
          .thenApply(
              pause -> {
                pauses.put(shard.name(), pause);
                return pause;
              });
    }

    /* The entry also extends the pause. Timestamp 1 lies behind every log. */
    private CompletableFuture<Map<String, Long>> validatePaused(
        Map<String, Long> base, int attempt) {
      long top = question.wantsOneTimestamp() ? Collections.max(base.values()) : 1;
      return each(
              question,
              (shard, keys) ->
                  shard
                      .access()
                      .pauses()
                      .bring(Objects.requireNonNull(pauses.get(shard.name())), top)
                      .thenApply(done -> true))
          .thenCompose(
              all ->
                  ifUnchanged(
                      base,
                      attempt,
                      now ->
                          CompletableFuture.completedFuture(
                              question.wantsOneTimestamp() ? everywhere(top) : base)));
    }

    /* A leader that does not hear this ends its pause by itself. */
    private void resume() {
      pauses.forEach(
          (group, pause) -> {
            CompletableFuture<Void> unused =
                CompletableFuture.completedFuture(group)
                    .thenCompose(name -> shards.get(name).access().pauses().resume(pause));
          });
    }
  }
}
