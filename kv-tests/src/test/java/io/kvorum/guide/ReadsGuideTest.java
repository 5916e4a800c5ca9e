// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import java.time.Duration;
import java.util.List;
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
    String token = first.prices().entries().page(null, 50).next();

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
    assertThat(second.prices().entries().page(token, 50).items()).hasSize(20);
    assertThat(second.total()).isEqualTo(72);
  }

  @Test
  @KvorumTest
  void aSnapshotOutlastsTheRetention(ReplicatedKv kv, TestClock clock) {
    ReadsGuide guide = new ReadsGuide(kv);
    KvMap<String, Long> stock = kv.map("stock/", Codec.utf8(), Codec.int64());
    stock.put("tea", 2L);
    guide.prices().put("tea", 3L);
    try (KvSnapshot snapshot = kv.snapshot()) {
      guide.prices().put("tea", 4L);
      clock.advance(Duration.ofHours(1));
      assertThat(guide.prices().get("tea", snapshot.options())).isEqualTo(3);
    }
    assertThat(guide.valueOf(stock)).isEqualTo(8);

    // javadoc: KvSnapshot
    long kinds;
    long sold;
    try (KvSnapshot snapshot = kv.snapshot()) {
      kinds = stock.with(snapshot.options()).size(); // of a map, table or queue
      sold = kv.counter("sold").get(snapshot.options()); // from the same state
    }
    // javadoc ends
    assertThat(List.of(kinds, sold)).containsExactly(1L, 0L);
  }

  record Entry(long id, long cents) {}

  @Test
  @KvorumTest
  void aReportCoversTablesAndCounters(ReplicatedKv kv) {
    Table<Long, Entry> entries = Table.builder("entries", Entry.class, "id", Long.class).open(kv);
    entries.insertAll(List.of(new Entry(1, 30), new Entry(2, 12)));
    kv.counter("revenue").add(40);

    // guide: report
    long difference;
    try (KvSnapshot snapshot = kv.snapshot()) {
      ReadOptions then = snapshot.options();
      long booked =
          entries.with(then).entries().stream().mapToLong(e -> e.getValue().cents()).sum();
      difference = booked - kv.counter("revenue").get(then);
    }
    // guide ends
    assertThat(difference).isEqualTo(2);
  }
}
