// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.rules.ShortTimeout;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Values that transactions give to more keys, large ones without reading them. */
@Timeout(120)
@Tag("slow")
class CopiedValuesTest {

  private static final byte[] SHORT = bytes("short");

  @TempDir Path dir;

  private final byte[] large = new byte[9 << 20];
  private KvNode node;
  private ReplicatedKv kv;

  @BeforeEach
  void start() {
    new Random(1).nextBytes(large);
    open(Duration.ofHours(1));
  }

  private void open(Duration retention) {
    node = KvNode.builder().dataDir(dir).retention(retention).start();
    kv = node.kv().withTimeout(Duration.ofSeconds(30));
  }

  /* Only after the transactions: a slow one would outlive its snapshot. */
  private void collectSoon() {
    node.close();
    open(Duration.ofSeconds(1));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aValueAppearsTogetherWithOtherWrites() throws Exception {
    kv.putStream(bytes("incoming"), new ByteArrayInputStream(large));
    boolean copied =
        kv.transact(tx -> {
          boolean isThere = tx.copy(bytes("incoming"), bytes("photo"));
          tx.delete(bytes("incoming"));
          tx.put(bytes("title"), SHORT);
          return isThere;
        });
    assertThat(copied).isTrue();
    assertThat(kv.exists(bytes("incoming"))).isFalse();
    assertThat(kv.get(bytes("title"))).isEqualTo(SHORT);
    assertThat(read("photo")).isEqualTo(large);
    collectSoon();
    long then = kv.put(bytes("later"), SHORT).timestamp();
    await("the collection of what nobody can read")
        .untilAsserted(() -> {
          kv.put(bytes("later"), SHORT);
          assertThat(node.store().minRetainedTs()).isGreaterThan(then);
        });
    assertThat(read("photo")).isEqualTo(large);
  }

  @Test
  void copiesDoNotExpireWithTheirSource() throws Exception {
    ShortTimeout.untilEnough(life -> {
      kv.putStream(bytes("a"), new ByteArrayInputStream(large), life);
      kv.put(bytes("s"), SHORT, life);
      return kv.transact(tx -> tx.copy(bytes("a"), bytes("b")) && tx.copy(bytes("s"), bytes("t")));
    });
    collectSoon();
    await("the expiry of both sources")
        .until(() -> !kv.exists(bytes("a")) && !kv.exists(bytes("s")));
    assertThat(read("b")).isEqualTo(large);
    assertThat(kv.get(bytes("t"))).isEqualTo(SHORT);
  }

  @Test
  void theTransactionSeesItsCopies() {
    kv.putStream(bytes("a"), new ByteArrayInputStream(large));
    kv.put(bytes("s"), SHORT);
    List<KeyValue> seen =
        kv.transact(tx -> {
          assertThat(tx.copy(bytes("a"), bytes("b"))).isTrue();
          assertThat(tx.copy(bytes("b"), bytes("c"))).isTrue();
          assertThat(tx.copy(bytes("s"), bytes("t"))).isTrue();
          assertThat(tx.copy(bytes("none"), bytes("d"))).isFalse();
          assertThatThrownBy(() -> tx.get(bytes("c"))).isInstanceOf(LargeValueException.class);
          List<KeyValue> all = new ArrayList<>(tx.scan(KeyRange.all(), 10));
          tx.put(bytes("b"), SHORT);
          assertThat(tx.get(bytes("b"))).isEqualTo(SHORT);
          return all;
        });
    assertThat(seen)
        .containsExactly(
            KeyValue.large(bytes("a"), large.length),
            KeyValue.large(bytes("b"), large.length),
            KeyValue.large(bytes("c"), large.length),
            new KeyValue(bytes("s"), SHORT),
            new KeyValue(bytes("t"), SHORT));
    assertThat(kv.scan(KeyRange.all(), 10))
        .containsExactly(
            KeyValue.large(bytes("a"), large.length),
            new KeyValue(bytes("b"), SHORT),
            KeyValue.large(bytes("c"), large.length),
            new KeyValue(bytes("s"), SHORT),
            new KeyValue(bytes("t"), SHORT));
  }

  @Test
  void whatIsCopiedCountsAsRead() throws IOException {
    kv.putStream(bytes("a"), new ByteArrayInputStream(large));
    List<Integer> runs = new ArrayList<>();
    kv.transact(tx -> {
      var _ = tx.copy(bytes("a"), bytes("b"));
      if (runs.isEmpty()) {
        CompletableFuture.runAsync(() -> node.kv().put(bytes("a"), SHORT)).join();
      }
      runs.add(1);
      return null;
    });
    assertThat(runs).hasSize(2);
    assertThat(read("b")).isEqualTo(SHORT);
  }

  @Test
  void severalGroupsCopyWithinOne() throws IOException {
    for (String group : List.of("a", "b")) {
      String members = node.id() + "=" + node.members().values().iterator().next().address();
      var _ = node.groups().add(group, members).awaitLeader(Duration.ofSeconds(30));
    }
    node.groups().route(Routes.all("a").from(bytes("x"), "b"));
    ReplicatedKv sharded = node.groups().sharded().withTimeout(Duration.ofSeconds(30));
    sharded.putStream(bytes("k"), new ByteArrayInputStream(large));
    sharded.put(bytes("s"), SHORT);
    sharded.transact(tx -> {
      assertThat(tx.copy(bytes("k"), bytes("l"))).isTrue();
      assertThat(tx.copy(bytes("s"), bytes("y"))).isTrue();
      tx.put(bytes("z"), SHORT); // the commit has two phases
      assertThatThrownBy(() -> tx.copy(bytes("k"), bytes("x")))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("a and b");
      return null;
    });
    assertThat(sharded.get(bytes("y"))).isEqualTo(SHORT);
    try (LargeValue value = sharded.openStream(bytes("l"))) {
      assertThat(Objects.requireNonNull(value).readAllBytes()).isEqualTo(large);
    }
  }

  private byte[] read(String key) throws IOException {
    try (LargeValue value = kv.openStream(bytes(key))) {
      return Objects.requireNonNull(value).readAllBytes();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
