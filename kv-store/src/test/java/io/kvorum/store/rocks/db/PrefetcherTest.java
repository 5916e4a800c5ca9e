// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The invariants of the prefetcher, on a disk whose reads end when the test says so. */
@Timeout(60)
final class PrefetcherTest {

  private final Prefetcher prefetcher = new Prefetcher();
  private final Disk disk = new Disk();
  private final List<CompletableFuture<?>> ends = new ArrayList<>();

  private static final class Disk implements Prefetcher.Source {
    final Semaphore ends = new Semaphore(0);
    final AtomicInteger reads = new AtomicInteger();
    final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    volatile boolean isCached;
    volatile long length = 100;

    @Override
    public boolean isCached(byte[] key) {
      threads.add(Thread.currentThread());
      return isCached;
    }

    @Override
    public long warm(byte[] key) {
      threads.add(Thread.currentThread());
      reads.incrementAndGet();
      ends.acquireUninterruptibly();
      return length;
    }

    @Override
    public long readBytes() {
      return Math.max(0, length);
    }
  }

  @AfterEach
  void close() {
    finish();
    prefetcher.close();
    until(() -> disk.threads.stream().noneMatch(Thread::isAlive));
  }

  private void begin(int keys, long bytes) {
    List<byte[]> all = Collections.nCopies(keys, new byte[1]);
    ends.add(prefetcher.begin(disk, () -> all, bytes));
  }

  private void finish() {
    disk.ends.release(1_000_000);
    ends.forEach(CompletableFuture::join);
    until(() -> prefetcher.heldBytes() == 0);
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(1)).atMost(Duration.ofSeconds(30)).until(condition);
  }

  @Test
  void coldKeysAreReadInParallelOnABoundedNumberOfThreads() {
    begin(500, 0);
    until(() -> disk.reads.get() == Prefetcher.THREADS);
    begin(500, 0);
    finish();
    assertThat(disk.reads).hasValue(1_000);
    assertThat(disk.threads).hasSize(Prefetcher.THREADS);
  }

  @Test
  void cachedKeysTakeOneThread() {
    disk.isCached = true;
    begin(500, 0);
    finish();
    assertThat(disk.threads).hasSize(1);
  }

  @Test
  void aThreadThatNeedsItsKeysNowDoesNotWaitForBusyThreads() {
    begin(500, 0);
    until(() -> disk.reads.get() == Prefetcher.THREADS);
    Disk other = new Disk();
    other.ends.release(50);
    prefetcher.run(other, Collections.nCopies(50, new byte[1]), 0);
    assertThat(other.reads).hasValue(50);
    assertThat(other.threads).containsExactly(Thread.currentThread());
  }

  @Test
  void scansLeaveHalfOfTheThreadsToJobs() {
    Runnable scan = () -> disk.warm(new byte[1]);
    for (int i = 0; i < Prefetcher.SCANS; i++) {
      assertThat(prefetcher.tryScan(scan)).isTrue();
    }
    assertThat(prefetcher.tryScan(scan)).isFalse();
    begin(500, 0);
    until(() -> disk.reads.get() == Prefetcher.THREADS);

    finish();
    until(() -> prefetcher.tryScan(() -> {}));
    prefetcher.close();
    assertThat(prefetcher.tryScan(scan)).isFalse();
  }

  @Test
  void jobsBeyondTheMemoryAreDropped() {
    for (int i = 0; i < 10; i++) {
      begin(1, Prefetcher.MAX_BYTES * 3 / 10);
    }
    finish();
    assertThat(disk.reads).hasValue(3);
  }

  @Test
  void aJobEndsAfterItsKeys() {
    begin(3 * Prefetcher.JOB_KEYS, 0);
    finish();
    assertThat(disk.reads).hasValue(Prefetcher.JOB_KEYS);
  }

  @Test
  void longValuesAreReadByFewThreadsAndEndTheJobEarly() {
    disk.length = Prefetcher.JOB_BYTES;
    begin(500, 0);
    finish();
    assertThat(disk.reads).hasValueBetween(1, 2 * Prefetcher.THREADS);
  }

  @Test
  void anErrorEndsTheJob() {
    disk.length = -1;
    begin(500, 0);
    finish();
    assertThat(disk.reads).hasValueBetween(1, 2 * Prefetcher.THREADS);
  }

  @Test
  void aClosedPrefetcherDropsItsJobs() {
    prefetcher.close();
    begin(5, 100);
    assertThat(prefetcher.heldBytes()).isZero();
    assertThat(disk.reads).hasValue(0);
  }
}
