// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The signals of a watch, one after the other. */
final class Watched implements Flow.Subscriber<CommitEvent> {

  private final BlockingQueue<Object> signals = new LinkedBlockingQueue<>();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();

  static Watched of(ReplicatedKv kv, KeyRange range, long afterTs) {
    Watched watched = new Watched();
    kv.watch(range, afterTs).subscribe(watched);
    return watched;
  }

  /** The timestamp of the next event, or the error. */
  Object next() throws InterruptedException {
    return Objects.requireNonNull(signals.poll(60, TimeUnit.SECONDS), "the watch is silent");
  }

  void cancel() {
    subscription.join().cancel();
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription.complete(given);
    given.request(Long.MAX_VALUE);
  }

  @Override
  public void onNext(CommitEvent event) {
    signals.add(event.commitTs());
  }

  @Override
  public void onError(Throwable why) {
    signals.add(why);
  }

  @Override
  public void onComplete() {}
}
