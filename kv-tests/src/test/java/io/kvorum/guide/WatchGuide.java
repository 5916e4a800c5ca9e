// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/** The code of docs/guide/watch.md. */
final class WatchGuide {

  private WatchGuide() {}

  // guide: index
  /** What follows the store: a search index, another database, a file. */
  interface Index {

    /** Of the last commit that the index holds; 0 while it is empty. */
    long timestamp();

    /** Replaces everything by the state of this timestamp. */
    void load(MvccCursor state, long timestamp);

    /** Stores the changes and {@code event.commitTs()} together. */
    void apply(CommitEvent event);
  }

  // guide ends

  // guide: feed
  /** Brings each commit of a range to an index, once and in order. */
  static final class Feed implements Flow.Subscriber<CommitEvent> {

    private static final Duration PROGRESS = Duration.ofSeconds(10);
    private static final Executor LATER = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);

    private final ReplicatedKv kv;
    private final KeyRange range;
    private final Index index;
    private volatile boolean isStopped;
    private boolean mustLoad;
    private Flow.Subscription subscription;

    Feed(ReplicatedKv kv, KeyRange range, Index index) {
      this.kv = kv;
      this.range = range;
      this.index = index;
      this.mustLoad = index.timestamp() == 0;
    }

    /** Goes on where the index has ended. */
    void follow() {
      try {
        if (mustLoad) {
          try (MvccCursor state = kv.openCursor(range)) {
            index.load(state, state.readTimestamp());
          }
          mustLoad = false;
        }
        kv.watch(range, index.timestamp(), PROGRESS).subscribe(this);
      } catch (KvException e) {
        onError(e);
      }
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      given.request(1);
    }

    @Override
    public void onNext(CommitEvent event) {
      if (isStopped) {
        subscription.cancel();
      } else {
        index.apply(event);
        subscription.request(1);
      }
    }

    @Override
    public void onError(Throwable why) {
      mustLoad |= why instanceof ReadTimestampCompactedException; // it has missed commits
      if (!isStopped) {
        LATER.execute(this::follow);
      }
    }

    @Override
    public void onComplete() {} // a watch has no end

    void stop() {
      isStopped = true;
    }
  }
  // guide ends
}
