// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockLostException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** What the page about testing and the Javadoc of the throwaway group show, done. */
class OwnCodeTest {

  // guide: expiry
  @Test
  @KvorumTest
  void aCodeExpires(ReplicatedKv kv, TestClock clock) {
    KvMap<String, String> codes = kv.map("codes/", Codec.utf8(), Codec.utf8());
    codes.put("ann", "4711", Duration.ofHours(1));

    clock.advance(Duration.ofMinutes(50));
    assertThat(codes.get("ann")).isEqualTo("4711");

    clock.advance(Duration.ofMinutes(10));
    assertThat(codes.get("ann")).isNull();
  }

  // guide ends

  // guide: lease
  @Test
  @KvorumTest
  void aHolderThatHasPausedCannotWrite(ReplicatedKv kv, TestClock clock) {
    try (Lease lease = Lease.open(kv, Duration.ofMinutes(1))) {
      HeldLock lock = lease.lock("billing", Duration.ZERO);

      clock.advance(Duration.ofMinutes(1));

      assertThat(lock.isHeld()).isFalse();
      assertThatThrownBy(() -> kv.guardedBy(lock).counter("bills").increment())
          .isInstanceOf(LockLostException.class);
    }
  }

  // guide ends

  // guide: group
  @Test
  @KvorumTest(replicas = 3)
  void aCountOutlivesTheLeader(LocalCluster cluster) {
    cluster.awaitKv().counter("visits").increment();

    cluster.stop(cluster.awaitLeader().id());

    assertThat(cluster.awaitKv().counter("visits").get()).isEqualTo(1);
  }

  // guide ends

  @Test
  void aGroupWithSettings() {
    byte[] key = {1};
    byte[] value = {2};
    // javadoc: ThrowawayGroup
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> node.cluster("orders"))) {
      group.kv().put(key, value, Duration.ofDays(1));
      group.clock().advance(Duration.ofDays(1));
      assertThat(group.kv().get(key)).isNull();
    }
    // javadoc ends
  }

  @Test
  @KvorumTest
  void theTimeOfOwnCode(ReplicatedKv kv, TestClock clock) {
    byte[] key = {1};
    byte[] value = {2};
    // javadoc: TestClock
    kv.put(key, value, Duration.ofHours(1));
    Instant end = kv.expiryOf(key).orElseThrow();
    clock.advance(Duration.ofHours(2));
    assertThat(kv.get(key)).isNull();
    assertThat(clock.asClock().instant()).isAfter(end);
    // javadoc ends
  }
}
