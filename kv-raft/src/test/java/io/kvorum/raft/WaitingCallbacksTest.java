// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.internal.runtime.CallThreads;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Code of users that waits, on threads of the library. */
@Timeout(60)
class WaitingCallbacksTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path dir;
  private KvNode node;
  private ReplicatedKv kv;

  @BeforeEach
  void start() {
    node = KvNode.open(dir);
    kv = node.kv();
    var _ = kv.put(KEY, KEY);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  /** More callbacks than there can be threads for them, each waiting for calls of its own. */
  @Test
  void whoWaitsForAnAnswerNeedsNoThreadOfTheLibrary() {
    List<CompletableFuture<byte[]>> all = new ArrayList<>();
    for (int i = 0; i < CallThreads.MOST + 100; i++) {
      all.add(kv.getAsync(KEY).thenApply(read -> kv.getAsync(KEY).join()));
    }
    for (int i = 0; i < 10; i++) {
      all.add(
          kv.putAsync(KEY, KEY)
              .thenApply(commit -> kv.putAsync(KEY, KEY).join())
              .thenApply(c -> KEY));
    }
    assertThat(all).allSatisfy(one -> assertThat(one.get(50, TimeUnit.SECONDS)).isEqualTo(KEY));
  }

  /** What they wait for must run as well: dependents, and bodies of transactions. */
  @Test
  void callbacksMayWaitForOtherCallbacks() {
    List<CompletableFuture<String>> all =
        IntStream.range(0, 100)
            .mapToObj(i ->
                kv.getAsync(KEY)
                    .thenApply(read -> kv.getAsync(KEY).thenApply(v -> new String(v, UTF_8)).join())
                    .thenApply(text ->
                        kv.transactAsync(tx -> text + tx.scan(KeyRange.all(), 9).size()).join()))
            .toList();
    assertThat(all).allSatisfy(one -> assertThat(one.get(50, TimeUnit.SECONDS)).isEqualTo("k1"));
  }

  @Test
  void callbacksThatNeverReturnHoldUpNobodyElse() throws Exception {
    CountDownLatch end = new CountDownLatch(1);
    AtomicInteger stuck = new AtomicInteger();
    Thread test = Thread.currentThread();
    try {
      for (int i = 0; i < 50; i++) {
        var _ =
            kv.getAsync(KEY)
                .thenRun(() -> {
                  if (Thread.currentThread() != test) { // else it was answered before
                    hold(stuck, end);
                  }
                });
        kv.watch(KeyRange.all(), 0).subscribe(new Holding(stuck, end));
      }
      CountDownLatch told = new CountDownLatch(1);
      var _ = kv.putAsync(KEY, KEY).thenRun(told::countDown);
      assertThat(told.await(50, TimeUnit.SECONDS)).isTrue();
      CountDownLatch event = new CountDownLatch(1);
      kv.watch(KeyRange.all(), 0)
          .subscribe(
              new Holding(new AtomicInteger(), event) {
                @Override
                public void onNext(CommitEvent next) {
                  event.countDown();
                }
              });
      assertThat(event.await(50, TimeUnit.SECONDS)).isTrue();
      assertThat(end.getCount()).isEqualTo(1);
    } finally {
      end.countDown();
    }
  }

  private static void hold(AtomicInteger stuck, CountDownLatch end) {
    stuck.incrementAndGet();
    try {
      end.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static class Holding implements Flow.Subscriber<CommitEvent> {
    private final AtomicInteger stuck;
    private final CountDownLatch end;

    Holding(AtomicInteger stuck, CountDownLatch end) {
      this.stuck = stuck;
      this.end = end;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(1);
    }

    @Override
    public void onNext(CommitEvent event) {
      hold(stuck, end);
    }

    @Override
    public void onError(Throwable why) {}

    @Override
    public void onComplete() {}
  }
}
