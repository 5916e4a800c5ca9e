// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.service;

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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The resources that are kept open for callers, by number. A caller that is gone cannot close
 * anything, so a resource that was not used for a while is closed. Thread-safe.
 */
final class OpenForCallers implements AutoCloseable {

  private static final long LOOK_NANOS = Duration.ofSeconds(10).toNanos();
  private static final int MOST = 64;
  private static final Duration RETRY_AFTER = Duration.ofSeconds(10);

  /** An open resource. Only the holder of its lock uses or closes it. */
  private final class Item {
    final AutoCloseable resource;
    final ReentrantLock lock = new ReentrantLock();
    volatile long usedNanos = ticker.nanos();
    boolean closed;

    Item(AutoCloseable resource) {
      this.resource = resource;
    }

    void close() {
      lock.lock();
      try {
        if (!closed) {
          closed = true;
          resource.close();
        }
      } catch (Exception e) {
        throw new IllegalStateException("closing what a caller had open", e);
      } finally {
        lock.unlock();
      }
    }
  }

  private final Map<Long, Item> items = new ConcurrentHashMap<>();
  private final AtomicLong last; // none of an earlier start
  private final long idleNanos;
  private final Ticker ticker;

  OpenForCallers(Scheduler scheduler, Duration idle) {
    this.last = new AtomicLong(scheduler.random().nextLong(1L << 62));
    this.idleNanos = idle.toNanos();
    this.ticker = scheduler;
    scheduler.every(Math.min(LOOK_NANOS, idleNanos), this::closeIdle);
  }

  /** Keeps a resource open, and returns its number. */
  long add(Supplier<? extends AutoCloseable> opening) {
    if (items.size() >= MOST) {
      throw new OverloadedException(
          "this replica keeps " + MOST + " things open for callers already", RETRY_AFTER);
    }
    long number = last.incrementAndGet();
    items.put(number, new Item(opening.get()));
    return number;
  }

  /** An action on an open resource. */
  interface Use<T, R> {
    R with(T resource) throws IOException;
  }

  /** Uses a resource exclusively; the resource is not closed meanwhile. */
  <T, R> R use(long number, Class<T> type, Use<T, R> use) {
    Item item = items.get(number);
    if (item == null || !type.isInstance(item.resource)) {
      throw gone(number);
    }
    item.lock.lock();
    try {
      if (item.closed) {
        throw gone(number);
      }
      return use.with(type.cast(item.resource));
    } catch (IOException e) {
      throw new KvException("what a caller has open cannot be read: " + DiskError.reason(e), e);
    } finally {
      item.usedNanos = ticker.nanos();
      item.lock.unlock();
    }
  }

  private static InvalidArgumentException gone(long number) {
    return new InvalidArgumentException(
        "number " + number + " is not open: nothing was asked of it for too long; begin again");
  }

  void close(long number) {
    Item item = items.remove(number);
    if (item != null) {
      item.close();
    }
  }

  private void closeIdle() {
    items.forEach(
        (number, item) -> {
          if (!item.lock.isLocked() && ticker.nanos() - item.usedNanos > idleNanos) {
            close(number);
          }
        });
  }

  @Override
  public void close() {
    items.keySet().forEach(this::close);
  }
}
