// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.group.read.AppliedWaiters;
import io.kvorum.raft.internal.group.watch.IdleWatches;
import io.kvorum.raft.internal.net.protocol.NodeProto.FeedProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReadProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Answers the polls of feeds, as {@code FeedProto} specifies them. The polls of one feed are worked
 * off in their order, so an answer never passes over the wake-up in a later answer. Thread-safe;
 * never blocks.
 */
public final class FeedCalls implements AutoCloseable {

  private static final OpenForCallers.Limits FEEDS =
      new OpenForCallers.Limits("feeds", 8, Integer.MAX_VALUE);
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The memory of a watch, besides its range. */
  private static final long WATCH_BYTES = 400;

  /** A client that loses its member goes on from its last answer, which must still be retained. */
  private static final int ANSWERS_PER_RETENTION = 4;

  private final Supplier<IdleWatches.Feed> opening;
  private final AppliedWaiters applied;
  private final long waitNanos;
  private final Executor threads;
  private final Scheduler scheduler;
  private final OpenForCallers feeds;

  /**
   * Creates the handler of one replica.
   *
   * @param threads read the store
   */
  public FeedCalls(
      Supplier<IdleWatches.Feed> opening,
      AppliedWaiters applied,
      Duration retention,
      Executor threads,
      Scheduler scheduler) {
    this.opening = opening;
    this.applied = applied;
    Duration share = retention.dividedBy(ANSWERS_PER_RETENTION);
    this.waitNanos = Math.min(MAX_WAIT_NANOS, TimeUnit.NANOSECONDS.convert(share));
    this.threads = threads;
    this.scheduler = scheduler;
    this.feeds = new OpenForCallers(FEEDS, threads, scheduler);
  }

  /** Answers a read of the time that has a feed. */
  public CompletableFuture<ResultProto> answer(Caller caller, ReadProto read) {
    long handle = read.getFeed().getHandle();
    return handle == 0
        ? CompletableFuture.completedFuture(
            time().setHandle(feeds.add(caller, () -> new Polled(caller))).build())
        : feeds.use(caller, handle, Polled.class, feed -> feed).poll(read);
  }

  private ResultProto.Builder time() {
    return ResultProto.newBuilder().setTimestamp(applied.lastCommitTs());
  }

  /** Closes a feed, if the handle belongs to a feed. */
  void close(Caller caller, long handle) {
    feeds.close(caller, handle);
  }

  @Override
  public void close() {
    feeds.close();
  }

  /** One feed, and the budget that it takes from its caller. */
  private final class Polled implements AutoCloseable {

    private final Caller caller;
    private final IdleWatches.Feed feed = opening.get();

    // guarded by this
    private final Map<Long, Long> bytes = new HashMap<>(); // by watch
    private CompletableFuture<?> lastAnswer = CompletableFuture.completedFuture(true);
    private CompletableFuture<Long> lastEnd = new CompletableFuture<>();
    private long polls;
    private boolean isClosed;

    Polled(Caller caller) {
      this.caller = caller;
    }

    CompletableFuture<ResultProto> poll(ReadProto read) {
      CompletableFuture<Long> end = new CompletableFuture<>();
      CompletableFuture<Long> superseded;
      CompletableFuture<Boolean> arrived = new CompletableFuture<>();
      CompletableFuture<ResultProto> answer;
      synchronized (this) {
        if (read.getFeed().getNumber() != ++polls) {
          throw new InvalidArgumentException(
              "internal error: a watch request arrived out of order: got number "
                  + read.getFeed().getNumber()
                  + ", expected "
                  + polls);
        }
        superseded = lastEnd;
        lastEnd = end;
        answer =
            CompletableFuture.allOf(lastAnswer, arrived)
                .thenCompose(all -> update(read.getFeed()))
                .thenCompose(updated -> await(read, end));
        lastAnswer = answer;
      }
      superseded.complete(0L);
      arrived.complete(true); // outside the lock
      return answer;
    }

    private CompletableFuture<ResultProto> update(FeedProto poll) {
      for (long id : poll.getRemoveList()) {
        feed.remove(id);
        release(id);
      }
      if (poll.getAddCount() == 0) {
        return CompletableFuture.completedFuture(ResultProto.getDefaultInstance());
      }
      return caller.read(
          threads,
          () -> {
            if (poll.getAddList().stream().allMatch(this::keep)) {
              feed.add(
                  poll.getAddList().stream()
                      .map(one ->
                          new IdleWatches.Added(
                              one.getId(), Protos.range(one.getKeys()), one.getAfterTs()))
                      .toList());
            } else {
              close();
            }
            return ResultProto.getDefaultInstance();
          });
    }

    private CompletableFuture<ResultProto> await(ReadProto read, CompletableFuture<Long> end) {
      feed.signal(end);
      CompletableFuture<Long> reached = applied.awaitTimestamp(read.getValue());
      CompletableFuture<Long> _ =
          reached.whenComplete((ts, error) -> {
            boolean _ = error == null ? end.complete(ts) : end.completeExceptionally(error);
          });
      return scheduler
          .completeOnTimeout(end, 0L, waitNanos, TimeUnit.NANOSECONDS)
          .whenComplete((ts, error) -> reached.cancel(false))
          .thenApplyAsync(ts -> news(read.getFeed().getHandle()), threads);
    }

    /* Without a handle, the client goes on without a feed. */
    private synchronized ResultProto news(long handle) {
      if (isClosed) {
        return time().build();
      }
      IdleWatches.News news = feed.take();
      ResultProto.Builder result = time().setHandle(handle).setQuietTs(news.quietTo());
      news.woken()
          .forEach((id, quietTo) -> {
            release(id);
            result.addWoken(Protos.pair(id, quietTo));
          });
      return result.build();
    }

    private synchronized boolean keep(FeedProto.Watch watch) {
      long size = WATCH_BYTES + watch.getSerializedSize();
      release(watch.getId());
      if (isClosed || !caller.tryKeep(size)) {
        return false;
      }
      bytes.put(watch.getId(), size);
      return true;
    }

    private synchronized void release(long id) {
      caller.free(Objects.requireNonNullElse(bytes.remove(id), 0L));
    }

    @Override
    public void close() {
      CompletableFuture<Long> end;
      synchronized (this) {
        isClosed = true;
        feed.close();
        List.copyOf(bytes.keySet()).forEach(this::release);
        end = lastEnd;
      }
      end.complete(0L);
    }
  }
}
