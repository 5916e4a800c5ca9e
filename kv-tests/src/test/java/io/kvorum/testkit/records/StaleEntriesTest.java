// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Update;
import io.kvorum.raft.KvGroups;
import io.kvorum.records.Table;
import io.kvorum.records.internal.table.RowStore;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Counts of a table whose rows were changed from outside. */
@Tag("slow")
@Tag("gate")
class StaleEntriesTest {
  record Offer(String id, String shop, String code) {}

  private final Logger logger = (Logger) LoggerFactory.getLogger(RowStore.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final ThrowawayGroup group = ThrowawayGroup.start(1, StableLeader::patient);
  private final ReplicatedKv kv = group.kv();

  @BeforeEach
  void listen() {
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void close() {
    logger.detachAppender(log);
    group.close();
  }

  @Test
  void aTableThatHasMetAnEntryWithoutItsRowCountsTheRows() {
    open().insertAll(offers("mon", 5));
    kv.deletePrefix(bytes("t/row/"));
    open().insertAll(offers("tue", 3));

    List<Consumer<Table<String, Offer>>> encounters =
        List.of(
            table -> table.entriesBy("shop").page(null, 1),
            table -> table.entriesBy("shop").underAny(List.of("east", "west")).page(null, 9),
            table -> atomically(kv, tx -> table.in(tx).entriesBy("shop").first()),
            table -> assertThat(table.getBy("code", "mon0")).isNull(),
            table -> atomically(kv, tx -> assertThat(table.in(tx).getBy("code", "mon0")).isNull()),
            table -> table.put(new Offer("tue0", "east", "mon0")));
    for (Consumer<Table<String, Offer>> encounter : encounters) {
      log.list.clear();
      Table<String, Offer> table = open();
      encounter.accept(table);

      KvListing<String> east = table.entriesBy("shop").map(KvEntry::getKey);
      assertThat(east.count()).isEqualTo(3);
      assertThat(east.underAny(List.of("east", "west")).count()).isEqualTo(3);
      assertThat(east.skip(1).first()).isEqualTo("tue1");
      assertThat(east.counts().stream()).containsExactly(Map.entry("east", 3L));
      atomically(kv, tx -> assertThat(east.in(tx).count()).isEqualTo(3));
      assertThat(log.list).singleElement().asString().contains("kv tables repair t");
    }
  }

  @Test
  void soDoesATableThatHasRemovedADamagedRow() {
    Table<String, Offer> table = open();
    table.insertAll(offers("mon", 2));
    kv.put(bytes("t/row/mon0"), bytes("{"));
    table.remove("mon0");

    assertThat(table.entriesBy("shop").count()).isOne();
  }

  @Test
  void anEntryThatExpiresInAnotherGroupIsNoEvidence() {
    Table<String, Offer> table = open();
    table.insertAll(offers("mon", 2));
    group.node().groups().route(Routes.all(KvGroups.FIRST));
    table.expireAfter("mon0", Duration.ofHours(2));
    byte[] row = kv.scan(KeyRange.prefix(bytes("t/row/")), 1).get(0).key();
    kv.update(Update.expireAfter(row, Duration.ofHours(1))); // as by the clock of another group
    group.clock().advance(Duration.ofMinutes(90));

    assertThat(table.entriesBy("shop").stream()).hasSize(1);
    atomically(kv, tx -> assertThat(table.in(tx).entriesBy("shop").stream()).hasSize(1));
    assertThat(table.getBy("code", "mon0")).isNull();
    table.put(new Offer("mon1", "east", "mon0"));
    assertThat(log.list).isEmpty();
  }

  @Test
  void neitherIsARowThatABodyRemovesAheadOfItsStream() {
    Table<String, Offer> table = open();
    table.insertAll(offers("mon", 200));

    atomically(
        kv,
        tx ->
            table.in(tx).entriesBy("shop").underAny(List.of("east", "west")).stream()
                .forEach(row -> table.in(tx).entries().removeAll()));
    assertThat(log.list).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"insert", "getBy", "page"})
  void norIsARunThatSeesTwoGroupsAtDifferentMoments(String call) {
    Duration patience = Duration.ofMinutes(2);
    group.node().groups().route(Routes.all(KvGroups.FIRST));
    group.node().groups().add("rows", group.cluster().group());
    group.node().groups().move(KeyRange.prefix(bytes("t/row/")), "rows", patience);
    Table<String, Offer> table = open();
    table.insert(new Offer("old", "east", "taken"));
    AtomicInteger runs = new AtomicInteger();

    atomically(
        kv,
        tx -> {
          var _ = tx.get(bytes("t/schema")); // chooses the snapshot of the index
          if (runs.incrementAndGet() == 1) {
            Instances.inAnotherThread(() -> table.remove("old"));
          }
          switch (call) {
            case "insert" -> table.in(tx).insert(new Offer("new", "east", "taken"));
            case "getBy" -> assertThat(table.in(tx).getBy("code", "taken")).isNull();
            default -> assertThat(table.in(tx).entriesBy("shop").page(null, 1).items()).isEmpty();
          }
        });

    assertThat(runs).hasValueGreaterThan(1);
    assertThat(log.list).isEmpty();
  }

  private static List<Offer> offers(String day, int count) {
    return IntStream.range(0, count).mapToObj(n -> new Offer(day + n, "east", day + n)).toList();
  }

  private Table<String, Offer> open() {
    return Table.builder("t", Offer.class, "id", String.class)
        .index("shop", "shop")
        .uniqueIndex("code", "code")
        .open(kv);
  }
}
