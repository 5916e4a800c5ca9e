// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** When a store counts as cold, on a clock of the test. */
final class LookupCostsTest {

  private static final long MICRO = 1_000;
  private static final long MILLI = 1_000_000;
  private static final int BLOCK = 4_096;

  private long now = -5_000 * MILLI; // the JVM's clock may be negative
  private final LookupCosts costs = new LookupCosts(() -> now);

  private void lookUp(int times, long nanos, long bytes) {
    for (int i = 0; i < times; i++) {
      now += nanos;
      costs.note(now - nanos, bytes == 0 ? 0 : 1, bytes, 1);
    }
  }

  @Test
  void aFewSlowMissesMakeAStoreColdUntilItsKeysAreCached() {
    lookUp(LookupCosts.SLOW_MISSES - 1, MILLI, BLOCK);
    assertThat(costs.isCold()).isFalse();
    lookUp(1, MILLI, BLOCK);
    lookUp(10_000, MICRO, 0); // the lookups of prefetched keys
    assertThat(costs.isCold()).isTrue();

    now += LookupCosts.COLD_NANOS;
    assertThat(costs.isCold()).isFalse();
    assertThat(costs.isDiskSlow()).isTrue();
    lookUp(1, MILLI, BLOCK);
    assertThat(costs.isCold()).isTrue();

    lookUp(64, 10 * MICRO, BLOCK); // the page cache has the files now
    assertThat(costs.isDiskSlow()).isFalse();
    assertThat(costs.diskReads().cacheMisses()).isEqualTo(LookupCosts.SLOW_MISSES + 65);
  }

  @Test
  void aWaitForACoreOrALongBlockIsNoSlowDisk() {
    costs.setApplier(Thread.currentThread());
    lookUp(100, 50 * MILLI, 0);
    lookUp(100, MILLI, 1 << 20);
    for (int i = 0; i < 100; i++) {
      lookUp(30, 10 * MICRO, BLOCK);
      lookUp(1, 50 * MILLI, BLOCK);
      assertThat(costs.isCold()).isFalse();
    }
    assertThat(costs.diskReads().applyWaitNanos()).isZero();
  }

  private void missWithCoreWait(int times, long diskNanos) {
    for (int i = 0; i < times; i++) {
      now += diskNanos + 5 * MILLI;
      costs.noteCause(costs.note(now - diskNanos - 5 * MILLI, 1, BLOCK, 1), 5 * MILLI);
    }
  }

  @Test
  void busyCoresMakeNoFastDiskSlowAndHideNoSlowOne() {
    missWithCoreWait(LookupCosts.CORE_WAITS, 130 * MICRO);
    assertThat(costs.isCold()).isFalse();
    costs.setApplier(Thread.currentThread());
    missWithCoreWait(100, 130 * MICRO);
    assertThat(costs.diskReads().applyWaitNanos()).isZero();

    missWithCoreWait(Integer.SIZE - LookupCosts.CORE_WAITS + 1, MILLI);
    assertThat(costs.isCold()).isTrue();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: /proc") // Wine's server would open it
  void aThreadsWaitForACoreIsNotItsSleep() throws InterruptedException {
    assumeTrue(Files.exists(Path.of("/proc/thread-self/schedstat")), "Linux: /proc");
    long begun = System.nanoTime();
    long before = CoreWaits.nanos();
    Thread.sleep(50);
    long waited = CoreWaits.nanos() - before;
    assertThat(before).isNotNegative();
    assertThat(waited).isBetween(0L, System.nanoTime() - begun - 40 * MILLI);
  }

  @Test
  void aSeekIsSlowOnlyIfEachOfItsBlocksIs() {
    for (int i = 0; i < 64; i++) {
      costs.note(now - 400 * MICRO, 4, 4 * BLOCK, 1);
    }
    assertThat(costs.isCold()).isFalse();
    for (int i = 0; i < LookupCosts.SLOW_MISSES; i++) {
      costs.note(now - 4 * MILLI, 4, 4 * BLOCK, 1);
    }
    assertThat(costs.isCold()).isTrue();
  }

  @Test
  void onlyTheWaitsOfTheApplyingThreadHoldUpWrites() {
    lookUp(10_000, MILLI, BLOCK);
    assertThat(costs.diskReads().applyWaitNanos()).isZero();

    costs.setApplier(Thread.currentThread());
    lookUp(5_000, MILLI, BLOCK);
    assertThat(costs.diskReads().recentApplyWait()).isCloseTo(0.5, within(0.001));

    now += 10_000 * MILLI;
    assertThat(costs.diskReads().recentApplyWait()).isZero();
    assertThat(costs.diskReads().applyWaitNanos()).isEqualTo(5_000 * MILLI);
  }

  @Test
  void aPauseOfTheProcessDuringOneReadIsNoTrend() {
    lookUp(64, MILLI, BLOCK);
    costs.setApplier(Thread.currentThread());
    lookUp(1, 8_000 * MILLI, BLOCK);
    assertThat(costs.diskReads().recentApplyWait()).isEqualTo(0.1);
  }
}
