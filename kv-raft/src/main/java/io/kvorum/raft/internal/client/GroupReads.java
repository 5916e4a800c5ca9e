// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ScanPage;
import io.kvorum.api.ScanToken;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.health.TimeObservers;
import io.kvorum.raft.internal.read.TimestampSource;
import io.kvorum.raft.internal.runtime.CallThreads;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Serving;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.observe.Call;
import io.kvorum.store.ArgumentChecks;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The reads of a replicated store: find the timestamp, then read the local store, in the caller's
 * thread or, for the asynchronous ones, in one of the node's.
 *
 * <p>Time is made by the log: expiries are judged at the read timestamp, not by this host's clock.
 */
public final class GroupReads {

  private final Function<Deadline, CheckpointableStore> store;
  private final TimestampSource readTimestamps;
  private final CallThreads threads;
  private final Serving serving;
  private final TimeObservers times;
  private final LargeReads large;

  /**
   * @param store as a call with a deadline reads it: one that asks other nodes ends by then
   */
  public GroupReads(
      Function<Deadline, CheckpointableStore> store,
      LargeReads large,
      TimestampSource readTimestamps,
      CallThreads threads,
      Serving serving,
      TimeObservers times) {
    this.store = store;
    this.large = large;
    this.readTimestamps = readTimestamps;
    this.threads = threads;
    this.serving = serving;
    this.times = times;
  }

  /** The same reads at timestamps that are found in another way. */
  GroupReads with(TimestampSource other) {
    return new GroupReads(store, large, other, threads, serving, times);
  }

  byte @Nullable [] get(byte[] key, ReadOptions options, Deadline deadline) {
    ArgumentChecks.readKey(key);
    return store.apply(deadline).getAt(key, timestamp(key, options, deadline));
  }

  @Nullable LargeValue openStream(byte[] key, ReadOptions options, Deadline deadline) {
    ArgumentChecks.readKey(key);
    return large.in(store.apply(deadline)).open(key, timestamp(key, options, deadline));
  }

  CompletableFuture<byte @Nullable []> getAsync(
      byte[] key, ReadOptions options, Deadline deadline) {
    ArgumentChecks.readKey(key);
    byte[] copy = key.clone();
    return later(
        Call.GET,
        () -> readTimestamps.find(copy, options, deadline),
        ts -> store.apply(deadline).getAt(copy, ts));
  }

  List<KeyValue> scan(
      KeyRange range, int limit, boolean reverse, ReadOptions options, Deadline deadline) {
    ArgumentChecks.range(range);
    return scanAt(range, limit, reverse, timestamp(range, options, deadline), deadline);
  }

  CompletableFuture<List<KeyValue>> scanAsync(
      KeyRange range, int limit, boolean reverse, ReadOptions options, Deadline deadline) {
    ArgumentChecks.range(range);
    return later(
        Call.SCAN,
        () -> readTimestamps.find(range, options, deadline),
        ts -> scanAt(range, limit, reverse, ts, deadline));
  }

  MvccCursor openCursor(KeyRange range, boolean reverse, ReadOptions options, Deadline deadline) {
    ArgumentChecks.range(range);
    return store.apply(deadline).openCursor(range, timestamp(range, options, deadline), reverse);
  }

  ScanPage page(
      KeyRange range, boolean reverse, int limit, ReadOptions options, Deadline deadline) {
    ArgumentChecks.range(range);
    checkPageLimit(limit);
    return pageAt(range, reverse, limit, timestamp(range, options, deadline), deadline);
  }

  CompletableFuture<ScanPage> pageAsync(
      KeyRange range, boolean reverse, int limit, ReadOptions options, Deadline deadline) {
    ArgumentChecks.range(range);
    checkPageLimit(limit);
    return later(
        Call.SCAN,
        () -> readTimestamps.find(range, options, deadline),
        ts -> pageAt(range, reverse, limit, ts, deadline));
  }

  private List<KeyValue> scanAt(
      KeyRange range, int limit, boolean reverse, long ts, Deadline deadline) {
    CheckpointableStore now = store.apply(deadline);
    return reverse ? now.reverseScanAt(range, limit, ts) : now.scanAt(range, limit, ts);
  }

  private ScanPage pageAt(KeyRange range, boolean reverse, int limit, long ts, Deadline deadline) {
    return page(scanAt(range, limit + 1, reverse, ts, deadline), range, reverse, limit, ts);
  }

  /**
   * A page of up to {@code limit} entries, with a token for the rest.
   *
   * @param found what a scan has found with a limit that is one higher
   */
  public static ScanPage page(
      List<KeyValue> found, KeyRange range, boolean reverse, int limit, long ts) {
    if (found.size() <= limit) {
      return new ScanPage(found, Optional.empty());
    }
    byte[] last = found.get(limit - 1).key();
    KeyRange rest =
        reverse
            ? new KeyRange(range.start(), last)
            : new KeyRange(Arrays.copyOf(last, last.length + 1), range.end());
    return new ScanPage(found.subList(0, limit), Optional.of(new ScanToken(rest, ts, reverse)));
  }

  private long timestamp(KeyRange range, ReadOptions options, Deadline deadline) {
    serving.check();
    return Waiting.until(
        deadline, readTimestamps.find(range, options, deadline), UnavailableException::new);
  }

  private long timestamp(byte[] key, ReadOptions options, Deadline deadline) {
    serving.check();
    return Waiting.until(
        deadline, readTimestamps.find(key, options, deadline), UnavailableException::new);
  }

  private <T> CompletableFuture<T> later(
      Call call, Supplier<CompletableFuture<Long>> timestamp, LongFunction<T> read) {
    return threads.handOver(
        times.timeUntil(
            call,
            () -> {
              serving.check();
              return timestamp.get().thenApplyAsync(read::apply, threads.readers());
            },
            result -> result));
  }

  /** Refuses a limit that is none. */
  public static void checkPageLimit(int limit) {
    if (limit < 1 || limit == Integer.MAX_VALUE) {
      throw new InvalidArgumentException(
          "a page's limit is " + limit + ", allowed are 1 to " + (Integer.MAX_VALUE - 1));
    }
  }
}
