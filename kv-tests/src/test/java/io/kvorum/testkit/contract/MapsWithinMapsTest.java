// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** No map shows or removes the entries of another map, a table or a queue unasked. */
final class MapsWithinMapsTest {

  record Order(long id) {}

  private static final Codec<String> TEXT = Codec.utf8();

  private final ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
  private final ReplicatedKv kv = group.node().kv();

  @AfterEach
  void stop() {
    group.close();
  }

  private KvMap<String, String> map(String prefix) {
    return kv.map(prefix, TEXT, TEXT);
  }

  private static void assertRefused(ThrowingCallable call, String... words) {
    assertThatThrownBy(call)
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll(words);
  }

  @Test
  void theSecondOfTwoNestedMapsIsRefused() {
    for (String prefix : List.of("users", "mail/", "mail/", "tag/", "tags/", "mail0")) {
      assertThat(map(prefix).prefix()).isEqualTo(prefix);
    }
    assertRefused(() -> map("user"), "\"user\"", "\"users\"", "cart/1/", "overlappingMap");
    for (ReplicatedKv view : List.of(kv.withTimeout(Duration.ofHours(1)), kv.guardedBy(tx -> {}))) {
      assertRefused(() -> view.map("mail/bounces/", TEXT, TEXT), "\"mail/\"");
    }
    assertRefused(() -> Table.builder("tag", Order.class, "id", Long.class).open(kv), "\"tag/\"");
    assertThat(map("tag/").size()).as("the table has written nothing").isZero();
    assertThat(map("user/").prefix()).as("a refused map is forgotten").isEqualTo("user/");
  }

  @Test
  void storedMapsCanBeCopiedApartButNotClearedTogether() {
    KvMap<String, String> outer = kv.overlappingMap("mail/", TEXT, TEXT);
    KvMap<String, String> inner = map("mail/bounces/");
    outer.putAll(Map.of("ann", "own", "bounces/bob", "inner"));

    for (ThrowingCallable removal :
        List.<ThrowingCallable>of(
            outer::clear,
            outer.asMap()::clear,
            outer.asMap().keySet()::clear,
            outer.entries()::removeAll,
            outer.keys().reverse().skip(1)::removeAll,
            () -> kv.transact(tx -> outer.in(tx).keys().removeAll()))) {
      assertRefused(removal, "\"mail/bounces/\"", "filter");
    }
    assertThat(outer.size()).isEqualTo(2);

    assertThat(outer.keys().filter(key -> !key.startsWith("bounces/")).removeAll()).isOne();
    assertThat(inner.get("bob")).isEqualTo("inner");
    inner.clear();
    assertThat(outer.size()).isZero();
  }

  @Test
  void aClearSparesTheTablesAndQueuesOfOtherProcesses() {
    String address = group.cluster().address(group.node().id());
    try (KvorumClient other = KvorumClient.builder().seeds(address).start()) {
      var orders = Table.builder("orders", Order.class, "id", Long.class).open(other.kv());
      orders.insert(new Order(1));
      WorkQueue.builder("mails", Order.class).open(other.kv()).enqueue(new Order(1));
      map("mail").put("a", "");

      assertRefused(map("orders/")::clear, "the table \"orders\"");
      assertRefused(map("mail")::clear, "the queue \"mails\"");
      assertThat(orders.entries().removeAll()).isOne();
    }
    map("docs/").put("schema", "{\"kind\":\"invoice\"}");
    map("docs/").clear();
    assertThat(map("docs/").size()).isZero();
  }

  @Test
  void aMapForEachUserEndsNoCheck() {
    KvMap<String, String> unused = map("settings/");
    for (int user = 0; user < 50_000; user++) {
      unused = map("cart/" + user + "/");
    }
    unused = map("users");
    assertRefused(() -> map("user"), "\"users\"");
    assertRefused(() -> map("settings/old/"), "\"settings/\"");
    assertRefused(() -> map("cart/"), "\"cart/\"");
  }
}
