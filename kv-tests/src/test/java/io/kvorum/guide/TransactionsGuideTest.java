// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The recipes of the page about transactions. */
@Timeout(300)
class TransactionsGuideTest {

  @TempDir Path folder;

  @Test
  @Tag("slow")
  @Simulated
  void racingTransfersKeepTheMoneyWhileTheLeaderIsLost() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::settings)) {
      KvNode leader = cluster.awaitLeader();
      ReplicatedKv kv = cluster.awaitFollower().kv().withTimeout(Duration.ofMinutes(1));
      KvMap<String, Long> accounts = kv.map("accounts/", Codec.utf8(), Codec.int64());
      accounts.put("ann", 20L);
      AtomicInteger ended = new AtomicInteger();
      List<Boolean> moved =
          Race.of(
              32,
              i -> {
                boolean isMoved = new TransactionsGuide(kv).transfer("ann", "bob", 1);
                if (ended.incrementAndGet() == 1) {
                  cluster.stop(leader.id());
                }
                return isMoved;
              });
      assertThat(moved).filteredOn(yes -> yes).hasSize(20);
      assertThat(accounts.getAll(List.of("ann", "bob"))).isEqualTo(Map.of("ann", 0L, "bob", 20L));
    }
  }

  @Test
  @KvorumTest
  void aTransferThatThrowsHalfwayWritesNothing(ReplicatedKv kv) {
    KvMap<String, Long> accounts = kv.map("accounts/", Codec.utf8(), Codec.int64());
    accounts.putAll(Map.of("ann", 1L, "bob", Long.MAX_VALUE));
    assertThatThrownBy(() -> new TransactionsGuide(kv).transfer("ann", "bob", 1))
        .isInstanceOf(ArithmeticException.class);
    assertThat(accounts.get("ann")).isOne();
  }

  @Test
  @KvorumTest
  void racingGuestsFillEachRoomExactly(ReplicatedKv kv) {
    for (String room : List.of("room10", "room1")) {
      assertThat(Race.of(12, i -> new TransactionsGuide(kv).book(room, 3, "guest" + i)))
          .filteredOn(yes -> yes)
          .hasSize(3);
    }
  }

  @Test
  @KvorumTest
  void eachTicketIsMailedOnceAndAFailedMailLeavesItSold(ReplicatedKv kv) {
    TransactionsGuide guide = new TransactionsGuide(kv);
    assertThatThrownBy(() ->
            guide.sell(
                "opera",
                4,
                ticket -> {
                  throw new IllegalStateException("no mail");
                }))
        .hasMessage("no mail");
    Queue<Long> mailed = new ConcurrentLinkedQueue<>();
    assertThat(Race.of(12, i -> guide.sell("opera", 4, mailed::add))).contains(false);
    assertThat(mailed).containsExactlyInAnyOrder(2L, 3L, 4L);
  }
}
