// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.Guard;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.LockLostException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.Announcement;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page about locks and the Javadoc of locks show, done. */
class LocksGuideTest {

  private static final Duration LIFE = Duration.ofSeconds(10);

  @TempDir static Path folder;

  private static LocalCluster cluster;
  private static ReplicatedKv kv;
  private static Lease lease;

  @BeforeAll
  static void start() {
    Duration min = Duration.ofMillis(50);
    Duration max = Duration.ofMillis(100);
    cluster = LocalCluster.start(folder, 1, b -> b.electionTimeout(min, max));
    kv = cluster.awaitKv();
    lease = Lease.open(kv, LIFE);
  }

  @AfterAll
  static void stop() {
    lease.close();
    cluster.close();
  }

  @Test
  void aLockForAnOrder() {
    KvMap<String, String> orders = kv.map("orders/", Codec.utf8(), Codec.utf8());
    var _ = orders.putAll(Map.of("1", "paid", "2", "new"));
    LocksGuide.ship(lease, orders, "1");
    LocksGuide.ship(lease, orders, "2");
    assertThat(orders.getAll(List.of("1", "2")).values()).containsExactly("shipped", "new");
    assertThat(lease.tryLock("order/1")).isNotNull();
  }

  @Test
  void racingCallersShipOnce() {
    AtomicInteger writes = new AtomicInteger();
    Codec<String> counted =
        Codec.utf8()
            .as(
                text -> text,
                text -> {
                  writes.addAndGet(text.equals("shipped") ? 1 : 0);
                  return text;
                });
    kv.put(bytes("raced/3"), bytes("paid"));
    Race.of(
        4,
        i -> {
          LocksGuide.ship(lease, kv.map("raced/", Codec.utf8(), counted), "3");
          return i;
        });
    assertThat(writes).hasValue(1);
  }

  @Test
  void fourUploadsRunAtOnce() {
    Phaser four = new Phaser(4);
    Race.of(
        8,
        i -> {
          LocksGuide.upload(
              lease,
              () -> {
                four.arriveAndAwaitAdvance();
                HeldLock fifth = lease.tryPermit("uploads", 4);
                four.arriveAndAwaitAdvance();
                assertThat(fifth).isNull();
              });
          return i;
        });
  }

  @Test
  void aRegistryOfServices() {
    try (Lease own = Lease.open(kv, LIFE)) {
      assertThat(LocksGuide.announce(kv, own, "a", "host:1")).isEqualTo(Map.of("a", "host:1"));
    }
    assertThat(kv.map("services/", Codec.utf8(), Codec.utf8()).size()).isZero();
  }

  @Test
  void leases() {
    byte[] key = bytes("account");
    byte[] value = bytes("v");
    // javadoc: Lease
    Lease process = Lease.open(kv, Duration.ofSeconds(10)); // one for the life of the process
    try (HeldLock lock = process.lock("accounts/7", Duration.ofSeconds(5))) {
      kv.guardedBy(lock).put(key, value); // never after another holder has got the lock
    }
    process.close();
    // javadoc ends
    assertThat(kv.get(key)).isEqualTo(value);
    assertThatThrownBy(() -> process.lock("accounts/7", LIFE)).hasMessageContaining("closed");
  }

  @Test
  void aBusyLock() {
    try (var _ = lease.lock("import", LIFE)) {
      assertThat(importOnce()).isEqualTo("another process imports");
    }
    assertThat(importOnce()).startsWith("imported");
  }

  private static String importOnce() {
    // javadoc: LockBusyException
    try (HeldLock lock = lease.lock("import", Duration.ofMillis(100))) {
      return "imported with token " + lock.token();
    } catch (LockBusyException e) {
      return "another process imports";
    }
    // javadoc ends
  }

  @Test
  void announcements() {
    KvMap<String, String> services = kv.map("states/", Codec.utf8(), Codec.utf8());
    // javadoc: Announcement
    try (Announcement<String> state = lease.register(services, "orders-1", "starting")) {
      state.update("up");
    }
    // javadoc ends
    assertThat(services.size()).isZero();
  }

  @Test
  void heldLocks() {
    byte[] key = bytes("report");
    byte[] value = bytes("v");
    // javadoc: HeldLock
    HeldLock lock = lease.lock("report", Duration.ofSeconds(5));
    lock.onLost(Thread.currentThread()::interrupt); // told before others can have it
    ReplicatedKv guarded = kv.guardedBy(lock);
    guarded.write(List.of(Mutation.put(key, value)));
    long token = lock.token(); // for systems outside, which refuse a lower token than before
    lock.close();
    // javadoc ends
    assertThat(token).isPositive();
    assertThatThrownBy(() -> guarded.delete(key)).isInstanceOf(LockLostException.class);
  }

  @Test
  void guards() {
    byte[] key = bytes("booking");
    byte[] value = bytes("v");
    byte[] closedAt = bytes("closed");
    // javadoc: Guard
    Guard isOpen =
        tx -> {
          if (tx.get(closedAt) != null) {
            throw new IllegalStateException("the year is closed");
          }
        };
    kv.guardedBy(isOpen).put(key, value);
    // javadoc ends
    var _ = kv.put(closedAt, value);
    assertThatThrownBy(() -> kv.guardedBy(isOpen).delete(key)).hasMessageContaining("closed");
    assertThat(kv.get(key)).isEqualTo(value);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
