// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.observe.NodeListener;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a listener is told, and that it harms nobody. */
@Timeout(30)
class CallbacksTest {

  private static final long RESERVE = 1_000;

  private final AtomicReference<Optional<String>> leader = new AtomicReference<>(Optional.empty());
  private final AtomicReference<Optional<Throwable>> failure =
      new AtomicReference<>(Optional.empty());
  private final AtomicLong free = new AtomicLong(5_000);
  private final DiskReserve reserve = new DiskReserve("n1", RESERVE, free::get, Scheduler.SYSTEM);
  private final List<String> told = new CopyOnWriteArrayList<>();

  private final Map<String, Throwable> failed = new ConcurrentHashMap<>();
  private Callbacks callbacks = start(new Recording());

  private class Recording implements NodeListener {
    @Override
    public void failed(Throwable reason) {
      told.add("failed " + reason.getMessage());
    }

    @Override
    public void leaderChanged(Optional<String> now) {
      told.add("leader " + now.orElse("none"));
    }

    @Override
    public void diskLow(boolean isLow, long freeBytes, long reserveBytes) {
      told.add((isLow ? "low " : "enough ") + freeBytes + " of " + reserveBytes);
    }

    @Override
    public void groupFailed(String group, Throwable reason) {
      told.add("group " + group + " " + reason.getMessage());
    }
  }

  private Callbacks start(NodeListener listener) {
    Callbacks begun =
        new Callbacks(
            "n1",
            listener,
            leader::get,
            reserve,
            failure::get,
            () -> failed,
            Map::of,
            Scheduler.SYSTEM);
    begun.start();
    return begun;
  }

  @AfterEach
  void close() {
    callbacks.close();
  }

  private void lead(@Nullable String id) {
    leader.set(Optional.ofNullable(id));
    callbacks.wake();
  }

  @Test
  void isToldOfLeadersDiskAndFailure() {
    lead("n2");
    await().until(() -> told.contains("leader n2"));
    lead(null);
    await().until(() -> told.contains("leader none"));
    free.set(999);
    await().until(() -> told.contains("low 999 of 1000")); // nobody woke it
    free.set(2_000);
    await().until(() -> told.contains("enough 2000 of 1000"));
    failure.set(Optional.of(new IllegalStateException("disk")));
    callbacks.wake();
    await().until(() -> told.contains("failed disk"));
    assertThat(told).hasSize(5);
  }

  @Test
  void isToldOnceOfEachGroupThatFails() {
    failed.put("a", new IllegalStateException("disk"));
    callbacks.wake();
    await().until(() -> told.contains("group a disk"));
    failed.put("a", new IllegalStateException("again")); // it was started meanwhile
    callbacks.wake();
    await().until(() -> told.contains("group a again"));
    lead("n2");
    await().until(() -> told.contains("leader n2"));
    assertThat(told).hasSize(3);
  }

  @Test
  void aSlowListenerMissesWhatIsOver() throws InterruptedException {
    callbacks.close();
    told.clear();
    CountDownLatch held = new CountDownLatch(1);
    CountDownLatch release = new CountDownLatch(1);
    callbacks =
        start(
            new Recording() {
              @Override
              public void leaderChanged(Optional<String> now) {
                super.leaderChanged(now);
                held.countDown();
                var _ = awaitUninterruptibly(release);
              }
            });
    lead("n1");
    held.await();
    lead("n2"); // does not wait for the listener
    lead("n3");
    release.countDown();
    await().until(() -> told.contains("leader n3"));
    assertThat(told).containsExactly("leader n1", "leader n3");
  }

  private static boolean awaitUninterruptibly(CountDownLatch latch) {
    try {
      latch.await();
      return true;
    } catch (InterruptedException e) {
      return false;
    }
  }

  @Test
  void aListenerThatThrowsIsToldTheNextThing() {
    callbacks.close();
    told.clear();
    callbacks =
        start(
            new Recording() {
              @Override
              public void leaderChanged(Optional<String> now) {
                super.leaderChanged(now);
                throw new AssertionError("of the listener");
              }
            });
    lead("n1");
    await().until(() -> told.contains("leader n1"));
    lead("n2");
    await().until(() -> told.contains("leader n2"));
  }
}
