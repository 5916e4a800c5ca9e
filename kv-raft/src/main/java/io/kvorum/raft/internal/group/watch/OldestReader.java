// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.ReadTimestampCompactedException;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The reader of a {@link io.kvorum.api.WatchSubscriber} from timestamp 0, which begins at the
 * oldest retained commit. It skips compacted commits only until the subscriber has got an event or
 * the watch has caught up.
 */
final class OldestReader implements CommitReader {

  private final LongFunction<Subscriptions.Walk> walkAfter;
  private final ProgressTimer progress;
  private Subscriptions.Walk walk;
  private boolean hasCaughtUp;
  private long skippedTs;

  OldestReader(LongFunction<Subscriptions.Walk> walkAfter, ProgressTimer progress) {
    this.walkAfter = walkAfter;
    this.progress = progress;
    this.walk = walkAfter.apply(0);
  }

  @Override
  public @Nullable CommitEvent next(long wanted) {
    while (true) {
      long before = position();
      try {
        CommitEvent event = walk.reader().next(wanted);
        hasCaughtUp |= isAtEnd() && position() > before;
        return event;
      } catch (ReadTimestampCompactedException e) {
        if (hasCaughtUp || progress.reportedTs() > 0 || e.oldestReadable() <= before) {
          throw e;
        }
        close();
        skippedTs = e.oldestReadable();
        walk = walkAfter.apply(skippedTs);
      }
    }
  }

  @Override
  public long skippedTs() {
    return skippedTs;
  }

  CompletableFuture<Long> whenReached(long ts) {
    return walk.whenReached().apply(ts);
  }

  @Override
  public long position() {
    return walk.reader().position();
  }

  @Override
  public boolean isAtEnd() {
    return walk.reader().isAtEnd();
  }

  @Override
  public void release() {
    walk.reader().release();
  }

  @Override
  public void close() {
    walk.reader().close();
  }
}
