// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import io.kvorum.api.KvException;
import io.kvorum.api.internal.call.ShortLock;
import io.kvorum.raft.internal.runtime.CallThreads;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A value that only rises, and the callers that wait until it has reached a mark.
 *
 * <p>Invariants: (1) a future completes normally only when its mark is reached, with a value that
 * is at or above it; (2) after {@link #stop} no future stays open; (3) a future that its owner
 * completes is forgotten.
 */
public final class ThresholdWaiters<V> {

  private final ShortLock lock = new ShortLock();
  private final ToLongFunction<V> mark;

  /* Written under lock; read by all callers that find it high enough, without a lock. */
  private volatile V value;

  // guarded by lock
  private final TreeMap<Long, Set<CompletableFuture<V>>> waiting = new TreeMap<>();
  private @Nullable Supplier<KvException> stopped;

  public ThresholdWaiters(V value, ToLongFunction<V> mark) {
    this.value = value;
    this.mark = mark;
  }

  public V value() {
    return value;
  }

  /** Completes on the thread that advances, which must not be held up. */
  @SuppressWarnings("UndefinedEquals")
  public CompletableFuture<V> await(long least) {
    V now = value;
    if (mark.applyAsLong(now) >= least) {
      return CompletableFuture.completedFuture(now);
    }
    CompletableFuture<V> future = new CompletableFuture<>();
    try (var _ = lock.hold()) {
      if (mark.applyAsLong(value) >= least) {
        return CompletableFuture.completedFuture(value);
      }
      if (stopped != null) {
        return CompletableFuture.failedFuture(stopped.get());
      }
      waiting.computeIfAbsent(least, i -> new LinkedHashSet<>()).add(future);
    }
    // The returned stage has no other duty than to forget the future, so no caller needs the stage.
    CompletableFuture<V> _ = future.whenComplete((v, e) -> forget(least, future));
    return future;
  }

  /** A value that is not higher is ignored. */
  public void advance(V next) {
    List<CompletableFuture<V>> reached = new ArrayList<>();
    try (var _ = lock.hold()) {
      long level = mark.applyAsLong(next);
      if (level <= mark.applyAsLong(value)) {
        return;
      }
      value = next;
      Map<Long, Set<CompletableFuture<V>>> head = waiting.headMap(level, true);
      head.values().forEach(reached::addAll);
      head.clear();
    }
    if (!reached.isEmpty()) {
      CallThreads.together(() -> reached.forEach(future -> future.complete(next)));
    }
  }

  /** Fails all present and future waiters, unless their mark is reached already. */
  public void stop(Supplier<KvException> reason) {
    List<CompletableFuture<V>> left = new ArrayList<>();
    try (var _ = lock.hold()) {
      if (stopped != null) {
        return;
      }
      stopped = reason;
      waiting.values().forEach(left::addAll);
      waiting.clear();
    }
    left.forEach(future -> future.completeExceptionally(reason.get()));
  }

  /** Whether any caller waits. */
  public boolean isAwaited() {
    try (var _ = lock.hold()) {
      return !waiting.isEmpty();
    }
  }

  int count() {
    try (var _ = lock.hold()) {
      return waiting.values().stream().mapToInt(Set::size).sum();
    }
  }

  @SuppressWarnings("CollectionUndefinedEquality") // by identity
  private void forget(long least, CompletableFuture<V> future) {
    try (var _ = lock.hold()) {
      Set<CompletableFuture<V>> same = waiting.get(least);
      if (same != null && same.remove(future) && same.isEmpty()) {
        waiting.remove(least);
      }
    }
  }
}
