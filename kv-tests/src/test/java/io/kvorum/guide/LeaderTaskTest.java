// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.LockLostException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One process at a time runs a task, and another takes over. */
@Tag("slow")
@Simulated
class LeaderTaskTest {

  private static final Duration LIFE = Duration.ofSeconds(10);
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration DAY = Duration.ofDays(1);

  @Test
  void aStandbyBillsWhenTheLeaderStops() throws InterruptedException {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
        Lease one = Lease.open(group.kv(), LIFE);
        Lease two = Lease.open(group.kv(), LIFE)) {
      KvMap<String, String> orders = group.kv().map("orders/", Codec.utf8(), Codec.utf8());
      BackgroundTask first = LocksGuide.startBilling(one, "one", orders);
      awaitBilled(orders);
      BackgroundTask second = LocksGuide.startBilling(two, "two", orders);
      awaitBilled(orders);
      assertThat(two.leader("billing")).hasValue("one");
      one.close();
      first.join();
      assertThat(first.failure()).isEmpty();
      awaitBilled(orders);
      assertThat(two.leader("billing")).hasValue("two");
      second.close();
      assertThat(two.leader("billing")).isEmpty();
      assertThatThrownBy(() -> LocksGuide.startBilling(one, "one", orders))
          .hasMessageContaining("closed");
      assertThatThrownBy(() -> two.runAsLeader("job", "two", DAY.negated(), lock -> {}))
          .isInstanceOf(InvalidArgumentException.class);
    }
  }

  private static BackgroundTask lead(Lease lease, Lease.LeaderTask task) {
    return lease.runAsLeader("job", "me", DAY, task);
  }

  private static void awaitBilled(KvMap<String, String> orders) {
    orders.put("1", "shipped");
    await().atMost(PATIENCE).until(() -> "billed".equals(orders.get("1")));
  }

  @Test
  void aLostLeaderIsInterruptedAndStandsAgain() {
    List<HeldLock> terms = new CopyOnWriteArrayList<>();
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
        Lease lease = Lease.open(group.kv(), LIFE);
        BackgroundTask task =
            lead(
                lease,
                leadership -> {
                  terms.add(leadership);
                  new CountDownLatch(1).await();
                })) {
      await().atMost(PATIENCE).until(() -> terms.size() == 1);
      group.clock().advance(LIFE.multipliedBy(3));
      await().atMost(PATIENCE).until(() -> terms.size() == 2);
      assertThatThrownBy(() -> group.kv().guardedBy(terms.get(0)).counter("n").increment())
          .isInstanceOf(LockLostException.class);
      assertThat(task.failure()).isEmpty();
    }
  }

  @Test
  void aLossDuringACallOfTheStoreIsNoFailure() {
    List<HeldLock> terms = new CopyOnWriteArrayList<>();
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
        Lease lease = Lease.open(group.kv(), LIFE);
        KvMirror<String, String> mirror =
            group.kv().map("m/", Codec.utf8(), Codec.utf8()).mirror(1, PATIENCE);
        BackgroundTask task =
            lead(
                lease,
                leadership -> {
                  terms.add(leadership);
                  mirror.await(Long.MAX_VALUE, DAY);
                })) {
      await().atMost(PATIENCE).until(() -> terms.size() == 1);
      group.clock().advance(LIFE.multipliedBy(3));
      await().atMost(PATIENCE).until(() -> terms.size() == 2);
      assertThat(task.failure()).isEmpty();
    }
  }

  @Test
  void aCloseThatIsInterruptedStillWaitsForTheTask() throws InterruptedException {
    Thread closing = Thread.currentThread();
    CountDownLatch isLeading = new CountDownLatch(1);
    AtomicBoolean hasCleanedUp = new AtomicBoolean();
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
        Lease lease = Lease.open(group.kv(), LIFE)) {
      BackgroundTask task =
          lead(
              lease,
              leadership -> {
                try {
                  isLeading.countDown();
                  new CountDownLatch(1).await();
                } finally {
                  Thread.sleep(100);
                  closing.interrupt();
                  Thread.sleep(100);
                  hasCleanedUp.set(true);
                }
              });
      isLeading.await();

      task.close();

      assertThat(Thread.interrupted()).isTrue();
      assertThat(hasCleanedUp).isTrue();
    }
  }

  @Test
  void aTaskThatThrowsResignsAndIsRetried() throws InterruptedException {
    AtomicBoolean isBroken = new AtomicBoolean(true);
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
        Lease lease = Lease.open(group.kv(), LIFE);
        BackgroundTask broken =
            lease.runAsLeader(
                "job",
                "broken",
                DAY,
                leadership -> {
                  if (isBroken.get()) {
                    throw new IOException("connection refused");
                  }
                })) {
      await().atMost(PATIENCE).until(() -> broken.failure().isPresent());
      CompletableFuture<BackgroundTask> once = new CompletableFuture<>();
      once.complete(lease.runAsLeader("job", "healthy", DAY, leadership -> once.get().close()));
      once.join().join();
      isBroken.set(false);
      await().atMost(PATIENCE).until(() -> broken.failure().isEmpty());

      BackgroundTask standby = lease.runAsLeader("job", "standby", DAY, leadership -> {});
      standby.close();
      standby.join();
      assertThat(lease.leader("job")).hasValue("broken");
    }
  }
}
