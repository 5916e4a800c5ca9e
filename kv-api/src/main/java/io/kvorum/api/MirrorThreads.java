// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import io.kvorum.api.internal.time.HostTime;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * What the mirrors of one store share: a few threads that load them, and one question a second for
 * the newest timestamp of each map. Each store has its own threads, so one that is cut off holds up
 * no other. Idle threads end. Thread-safe.
 */
final class MirrorThreads {

  private static final int LOADERS = 8;
  private static final long QUESTION_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Of the process. What runs here does not wait. */
  private static final ThreadPool TIMER =
      new ThreadPool(1, Daemons.factory("kvorum-mirror-timer", Daemons.OWN_LOADER));

  // guarded by itself
  private static final IdentityHashMap<ReplicatedKv, MirrorThreads> BY_STORE =
      new IdentityHashMap<>();

  private final ReplicatedKv kv;
  private final ThreadPool loaders =
      new ThreadPool(LOADERS, Daemons.factory("kvorum-mirror", Daemons.OWN_LOADER));
  private final Set<KvMirror<?, ?>> mirrors = new HashSet<>(); // guarded by BY_STORE
  private Future<?> question; // guarded by BY_STORE
  private long takenBefore; // of the timer's thread

  private MirrorThreads(ReplicatedKv kv) {
    this.kv = kv;
    this.question = TIMER.schedule(this::ask, QUESTION_NANOS);
  }

  /** Those of a store, until the mirror {@link #leave leaves}. */
  static MirrorThreads join(ReplicatedKv store, KvMirror<?, ?> mirror) {
    synchronized (BY_STORE) {
      MirrorThreads shared =
          BY_STORE.computeIfAbsent(GuardedKv.unguarded(store), MirrorThreads::new);
      shared.mirrors.add(mirror);
      return shared;
    }
  }

  void leave(KvMirror<?, ?> mirror) {
    synchronized (BY_STORE) {
      if (mirrors.remove(mirror) && mirrors.isEmpty()) {
        BY_STORE.remove(kv);
        question.cancel(false);
      }
    }
  }

  /** Runs a task that may wait, after a pause. */
  void after(long millis, Runnable task) {
    if (millis == 0) {
      loaders.execute(task);
    } else {
      Future<?> _ =
          TIMER.schedule(() -> loaders.execute(task), TimeUnit.MILLISECONDS.toNanos(millis));
    }
  }

  /* Without an answer, whatever the reason, the mirrors grow older: that is how they tell. */
  private void ask() {
    List<KvMirror<?, ?>> members;
    synchronized (BY_STORE) {
      members = List.copyOf(mirrors);
      if (!members.isEmpty()) {
        question = TIMER.schedule(this::ask, QUESTION_NANOS);
      }
    }
    growIfStuck();
    HostTime asked = HostTime.now();
    members.stream()
        .collect(Collectors.groupingBy(KvMirror::range))
        .forEach((range, same) -> {
          CompletableFuture<Void> _ =
              askFor(range, ReadOptions.linearizable())
                  .thenAccept(newest -> same.forEach(one -> one.answered(this, newest, asked)));
        });
  }

  /**
   * Has the groups of a range come to a commit of any group. If that fails, the wait for it does.
   */
  void reach(KeyRange range, long commitTs) {
    TIMER.execute(() -> {
      var _ = askFor(range, ReadOptions.atLeast(commitTs));
    });
  }

  private CompletableFuture<Long> askFor(KeyRange range, ReadOptions options) {
    return CompletableFuture.completedFuture(kv)
        .thenCompose(store -> store.readTimestampAsync(range, options));
  }

  /* Listeners run in these threads, and may wait for a mirror whose task is still in the queue. */
  private void growIfStuck() {
    ThreadPool.Load load = loaders.load();
    if (load.taken() == takenBefore) {
      loaders.grow(2 * load.threads());
    }
    takenBefore = load.taken();
  }
}
