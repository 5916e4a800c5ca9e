// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The recipes of the page about reads. */
@Timeout(300)
class ReadsGuideTest {

  @Test
  @Tag("slow")
  @KvorumTest(replicas = 3)
  void readsGoOnAfterTheLeaderIsLostAndTheRetentionHasPassed(
      LocalCluster cluster, TestClock clock) {
    KvNode leader = cluster.awaitLeader();
    ReplicatedKv survivor =
        cluster.running().stream().filter(node -> node != leader).findFirst().orElseThrow().kv();
    ReadsGuide first = new ReadsGuide(leader.kv());
    ReadsGuide second = new ReadsGuide(survivor);
    first
        .prices()
        .putAll(
            IntStream.range(100, 170).boxed().collect(Collectors.toMap(String::valueOf, i -> 1L)));
    long commitTs = first.prices().put("100", 2L).timestamp();
    assertThat(second.after("100", commitTs)).isEqualTo(2);
    assertThat(second.before("100", commitTs)).isOne();
    String token = first.page(null).next();

    try (MvccCursor cursor = survivor.openCursor(KeyRange.all())) {
      first.prices().put("100", 3L);
      cluster.stop(leader.id());
      clock.advance(Duration.ofHours(1));
      assertThat(cursor.next()).isTrue();
      assertThat(Codec.int64().decode(cursor.value())).isEqualTo(2);
    }
    assertThat(second.current("100")).isEqualTo(3);
    assertThat(second.after("100", commitTs)).isEqualTo(3);
    assertThatThrownBy(() -> second.before("100", commitTs))
        .isInstanceOf(ReadTimestampCompactedException.class);
    assertThat(second.page(token).items()).hasSize(20);
    assertThat(second.total()).isEqualTo(72);
  }
}
