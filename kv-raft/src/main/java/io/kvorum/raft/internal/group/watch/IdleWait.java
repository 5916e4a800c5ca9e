// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The wait of a watch whose range lies in one group. It outlasts the watch's progress events, so
 * these need no read and no new wait. One thread at a time.
 */
public final class IdleWait {

  private @Nullable ChangeWait wait;

  /** A wait has one dependent however long it lasts. That completes the newest turn. */
  private volatile CompletableFuture<Long> turn = CompletableFuture.completedFuture(0L);

  /**
   * Completes once the range may have a commit, or progress can be reported.
   *
   * @param begin begins a wait, unless the last one still lasts
   * @param untilProgress see {@link WatchedGroups#whenMore}
   */
  public CompletableFuture<Long> whenMore(
      Supplier<ChangeWait> begin, long position, long untilProgress) {
    CompletableFuture<Long> next = new CompletableFuture<>();
    turn = next;
    ChangeWait now = wait;
    if (now == null) {
      now = begin.get();
      wait = now;
      CompletableFuture<Long> _ = now.woken().whenComplete(this::wake);
    } else if (now.woken().isDone()) {
      CompletableFuture<Long> _ = now.woken().whenComplete(this::wake);
    }
    if (untilProgress != ProgressTimer.NOTHING && !next.isDone()) {
      CompletableFuture<?> progress = now.progress().beyond(position, untilProgress);
      CompletableFuture<Void> _ = progress.thenRun(() -> next.complete(position));
      CompletableFuture<Long> _ = next.whenComplete((ts, error) -> progress.cancel(false));
    }
    return next;
  }

  private void wake(@Nullable Long ts, @Nullable Throwable error) {
    var _ = error == null ? turn.complete(ts) : turn.completeExceptionally(error);
  }

  /** See {@link WatchedGroups#idleTo}. A wait that was woken is forgotten. */
  public long idleTo() {
    ChangeWait now = wait;
    if (now != null && !now.woken().isDone()) {
      return now.quietTo().getAsLong();
    }
    wait = null;
    return WatchedGroups.NOT_IDLE;
  }

  /** Ends the wait for good. */
  public void close() {
    if (wait != null) {
      wait.woken().cancel(false);
    }
  }
}
