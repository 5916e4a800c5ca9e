// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SharedMemtablesTest {

  private static final long MIB = 1 << 20;

  private final SharedMemtables shared = new SharedMemtables(16 * MIB);

  @Test
  void anIdleStoreGivesItsRoomToABusyOne() {
    Store idle = new Store();
    Store busy = new Store();
    idle.write(7);
    busy.write(1);
    assertThat(idle.flushes).hasValue(0);

    busy.write(1);
    await().atMost(Duration.ofSeconds(30)).until(() -> idle.flushes.get() == 1);
    idle.share.leave();
    busy.write(6);

    assertThat(busy.flushes).hasValue(0);
  }

  @Test
  void aFlushThatHangsHoldsUpNoOtherWriterAndTheBoundHolds() {
    Store hanging = new Store();
    Store busy = new Store();
    hanging.disk = new CompletableFuture<>();
    hanging.write(7);
    busy.write(2);
    await().atMost(Duration.ofSeconds(30)).until(() -> hanging.flushes.get() == 1);

    for (int i = 0; i < 50; i++) {
      busy.write(1);
      assertThat(hanging.bytes() + busy.bytes()).isLessThanOrEqualTo(16 * MIB);
    }
    hanging.disk.complete(true);
  }

  private final class Store implements SharedMemtables.Memtable {
    final AtomicLong bytes = new AtomicLong();
    final AtomicLong flushes = new AtomicLong();
    final SharedMemtables.Share share = shared.join(this);
    volatile CompletableFuture<Boolean> disk = CompletableFuture.completedFuture(true);

    void write(int mebibytes) {
      for (int i = 0; i < mebibytes; i++) {
        share.beforeWrite(MIB);
        bytes.addAndGet(MIB);
      }
    }

    @Override
    public long bytes() {
      return bytes.get();
    }

    @Override
    public void flush() {
      flushes.incrementAndGet();
      disk.join();
      bytes.set(0);
    }
  }
}
