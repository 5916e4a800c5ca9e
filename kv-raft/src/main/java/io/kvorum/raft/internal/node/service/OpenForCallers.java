// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.service;

import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.OverloadedException;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The resources of one kind that are kept open for callers, by number. Only its caller can use or
 * close a resource. It ends with the caller, or when it was not used for a while. Thread-safe.
 */
final class OpenForCallers implements AutoCloseable {

  private static final long POLL_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long IDLE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final Duration RETRY_AFTER = Duration.ofSeconds(10);

  /** An open resource. Only the holder of its lock uses or closes it. */
  private final class Item {
    final Caller caller;
    final AutoCloseable resource;
    final ReentrantLock lock = new ReentrantLock();
    volatile long usedNanos = ticker.nanos();
    volatile Runnable disown = () -> {};
    boolean closed;

    Item(Caller caller, AutoCloseable resource) {
      this.caller = caller;
      this.resource = resource;
    }

    void close() {
      disown.run();
      lock.lock();
      try {
        if (!closed) {
          closed = true;
          resource.close();
        }
      } catch (Exception e) {
        throw new IllegalStateException("could not close a resource that a client left open", e);
      } finally {
        lock.unlock();
      }
    }
  }

  private final Map<Long, Item> items = new ConcurrentHashMap<>();
  private final AtomicLong last; // none of an earlier start
  private final Limits limits;
  private final Executor threads;
  private final Ticker ticker;

  /**
   * How many resources may be open.
   *
   * @param kind names them in a refusal
   */
  record Limits(String kind, int ofCaller, int ofAll) {}

  /**
   * @param threads close the resources of a caller that has ended
   */
  OpenForCallers(Limits limits, Executor threads, Scheduler scheduler) {
    this.last = new AtomicLong(scheduler.random().nextLong(1L << 62));
    this.limits = limits;
    this.threads = threads;
    this.ticker = scheduler;
    scheduler.every(POLL_NANOS, this::closeIdle);
  }

  /** Keeps a resource open, and returns its number. */
  long add(Caller caller, Supplier<? extends AutoCloseable> opening) {
    if (items.size() >= limits.ofAll()) {
      throw full(limits.ofAll(), "all clients");
    } else if (items.values().stream().filter(one -> one.caller == caller).count()
        >= limits.ofCaller()) {
      throw full(limits.ofCaller(), "this client");
    }
    long number = last.incrementAndGet();
    Item item = new Item(caller, opening.get());
    items.put(number, item);
    item.disown = caller.own(() -> closeLater(number));
    return number;
  }

  private OverloadedException full(int most, String whom) {
    return new OverloadedException(
        "this replica has reached its limit of " + most + " open " + limits.kind() + " for " + whom,
        RETRY_AFTER);
  }

  private void closeLater(long number) {
    try {
      threads.execute(() -> close(number));
    } catch (RejectedExecutionException closing) {
      // The replica closes all its resources.
    }
  }

  /** An action on an open resource. */
  interface Use<T, R> {
    R with(T resource) throws IOException;
  }

  /** Uses a resource exclusively; the resource is not closed meanwhile. */
  <T, R> R use(Caller caller, long number, Class<T> type, Use<T, R> use) {
    Item item = items.get(number);
    if (item == null || item.caller != caller || !type.isInstance(item.resource)) {
      throw gone(number);
    }
    item.lock.lock();
    try {
      if (item.closed) {
        throw gone(number);
      }
      return use.with(type.cast(item.resource));
    } catch (IOException e) {
      throw new KvException("the node cannot read the requested data: " + DiskError.reason(e), e);
    } finally {
      item.usedNanos = ticker.nanos();
      item.lock.unlock();
    }
  }

  private static InvalidArgumentException gone(long number) {
    return new InvalidArgumentException(
        "cursor or stream "
            + number
            + " is not open: it was idle for too long, or its connection was closed; open it"
            + " again");
  }

  /** Closes a resource, if it is the caller's. May block. */
  void close(Caller caller, long number) {
    Item item = items.get(number);
    if (item != null && item.caller == caller) {
      close(number);
    }
  }

  private void close(long number) {
    Item item = items.remove(number);
    if (item != null) {
      item.close();
    }
  }

  private void closeIdle() {
    items.forEach((number, item) -> {
      if (!item.lock.isLocked() && ticker.nanos() - item.usedNanos > IDLE_NANOS) {
        close(number);
      }
    });
  }

  @Override
  public void close() {
    items.keySet().forEach(this::close);
  }
}
