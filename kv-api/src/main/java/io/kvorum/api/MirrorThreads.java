// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.time.HostTime;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * What the mirrors of one store share: a few threads that load them, and one question a second for
 * the newest timestamp of each map. Each store has its own threads, so one that is cut off holds up
 * no other. Idle threads end. Thread-safe.
 */
final class MirrorThreads {

  private static final int LOADERS = 8;
  private static final long QUESTION_MILLIS = 1_000;
  private static final long IDLE_MILLIS = 2 * QUESTION_MILLIS;

  /** Of the process. What runs here does not wait. */
  private static final ScheduledThreadPoolExecutor TIMER = newTimer();

  // guarded by itself
  private static final IdentityHashMap<ReplicatedKv, MirrorThreads> BY_STORE =
      new IdentityHashMap<>();

  private final ReplicatedKv kv;
  private final ThreadPoolExecutor loaders;
  private final Future<?> questions;
  private final Set<KvMirror<?, ?>> mirrors = new HashSet<>(); // guarded by BY_STORE
  private long completedBefore; // of the timer's thread

  private MirrorThreads(ReplicatedKv kv) {
    this.kv = kv;
    this.loaders =
        new ThreadPoolExecutor(
            LOADERS,
            LOADERS,
            IDLE_MILLIS,
            TimeUnit.MILLISECONDS,
            new LinkedBlockingQueue<>(),
            Daemons.factory("kvorum-mirror", Daemons.OWN_LOADER));
    loaders.allowCoreThreadTimeOut(true);
    this.questions =
        TIMER.scheduleWithFixedDelay(
            this::ask, QUESTION_MILLIS, QUESTION_MILLIS, TimeUnit.MILLISECONDS);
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
        questions.cancel(false);
      }
    }
  }

  /** Runs a task that may wait, after a pause. */
  void after(long millis, Runnable task) {
    if (millis == 0) {
      loaders.execute(task);
    } else {
      Future<?> unused = TIMER.schedule(() -> loaders.execute(task), millis, TimeUnit.MILLISECONDS);
    }
  }

  /* Without an answer, whatever the reason, the mirrors grow older: that is how they tell. */
  private void ask() {
    growIfStuck();
    HostTime asked = HostTime.now();
    members().stream()
        .collect(Collectors.groupingBy(KvMirror::range))
        .forEach(
            (range, same) -> {
              CompletableFuture<Void> unused =
                  CompletableFuture.completedFuture(kv)
                      .thenCompose(
                          store -> store.readTimestampAsync(range, ReadOptions.linearizable()))
                      .thenAccept(newest -> same.forEach(one -> one.answered(this, newest, asked)));
            });
  }

  /**
   * Has the groups of a range come to a commit of any group. If that fails, the wait for it does.
   */
  void reach(KeyRange range, long commitTs) {
    TIMER.execute(
        () -> {
          Future<Long> unused = kv.readTimestampAsync(range, ReadOptions.atLeast(commitTs));
        });
  }

  /* Listeners run in these threads, and may wait for a mirror whose task is still in the queue. */
  private void growIfStuck() {
    long completed = loaders.getCompletedTaskCount();
    int size = loaders.getCorePoolSize();
    if (!loaders.getQueue().isEmpty() && completed == completedBefore) {
      int more = size + Math.min(size, loaders.getQueue().size());

      loaders.setMaximumPoolSize(Math.max(more, loaders.getMaximumPoolSize()));
      loaders.setCorePoolSize(more);
    } else if (loaders.getActiveCount() == 0) {
      loaders.setCorePoolSize(LOADERS);
    }
    completedBefore = completed;
  }

  private List<KvMirror<?, ?>> members() {
    synchronized (BY_STORE) {
      return List.copyOf(mirrors);
    }
  }

  private static ScheduledThreadPoolExecutor newTimer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1, Daemons.factory("kvorum-mirror-timer", Daemons.OWN_LOADER));
    timer.setKeepAliveTime(IDLE_MILLIS, TimeUnit.MILLISECONDS);
    timer.allowCoreThreadTimeOut(true);
    timer.setRemoveOnCancelPolicy(true);
    return timer;
  }
}
