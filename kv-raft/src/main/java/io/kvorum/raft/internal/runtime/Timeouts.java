// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.CriticalPath;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.api.internal.call.ThreadPool;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The timer of {@link Ticker#SYSTEM}. Its thread ends when it is idle. The timer thread of
 * CompletableFuture never ends, and keeps the class loader of its first caller, so a server could
 * not unload an application.
 */
final class Timeouts {

  private static final ThreadPool TIMER =
      new ThreadPool(
          1, task -> Threads.create("kvorum-timeouts", Daemons.OWN_LOADER, task, TaskFailures.ALL));

  private Timeouts() {}

  static Future<?> schedule(Runnable task, long nanos) {
    return TIMER.schedule(task, nanos);
  }

  /** Runs the action after a time, unless the future is done before. Returns the future. */
  static <T extends @Nullable Object> CompletableFuture<T> unlessDone(
      CompletableFuture<T> future, long time, TimeUnit unit, Runnable action) {
    if (!future.isDone()) {
      Future<?> alarm = schedule(() -> CriticalPath.run(action), unit.toNanos(time));
      var _ = future.handle((result, error) -> alarm.cancel(false));
    }
    return future;
  }
}
