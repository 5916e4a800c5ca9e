// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The calls that reach the data which no delete does. */
@KvorumTest
class ErasingTest {
  record Line(String article, String note) {}

  record Order(int id, String phone, List<Line> lines, Map<String, Line> saved) {}

  record Item(String article) {}

  record Slim(int id, List<Item> lines, Map<String, Item> saved) {}

  record Mail(String key, String to) {}

  @BeforeAll
  static void shareOneNode(ReplicatedKv unused) {}

  @BeforeEach
  void clear(ReplicatedKv kv) {
    kv.deletePrefix(new byte[0]);
  }

  @Test
  void removedFieldsGetTheirDefaultsAtEveryDepth(ReplicatedKv kv) {
    Table<Integer, Order> old =
        Table.builder("orders", Order.class, "id", Integer.class).index("phone", "phone").open(kv);
    Line line = new Line("tea", "secret");
    old.put(new Order(1, "secret", List.of(line), Map.of("a", line)), Duration.ofDays(1));
    var expiry = old.expiryOf(1);
    Table<Integer, Slim> slim =
        Table.builder("orders", Slim.class, "id", Integer.class)
            .removed("phone", "")
            .removed("lines.note", "")
            .removed("saved.note", "")
            .open(kv);
    slim.put(new Slim(2, List.of(), Map.of()));
    assertThat(old.eraseRemovedFields()).as("this version still has the fields").isZero();
    assertThat(stored(kv)).contains("secret");
    assertThatThrownBy(() -> kv.transact(tx -> slim.in(tx).eraseRemovedFields()))
        .isInstanceOf(IllegalStateException.class);

    assertThat(slim.eraseRemovedFields()).isOne();

    Line erased = new Line("tea", "");
    assertThat(stored(kv)).doesNotContain("secret");
    assertThat(old.get(1)).isEqualTo(new Order(1, "", List.of(erased), Map.of("a", erased)));
    assertThat(old.expiryOf(1)).isEqualTo(expiry);
    assertThat(slim.eraseRemovedFields()).isZero();
  }

  @Test
  void aRunningJobIsRemovedAndTheRestOfItsKeyGoesOn(ReplicatedKv kv) throws InterruptedException {
    WorkQueue<Mail> mails = WorkQueue.builder("mails", Mail.class).orderedBy(Mail::key).open(kv);
    List.of("secret", "ann", "secret", "bob").forEach(to -> mails.enqueue(new Mail("k", to)));
    CountDownLatch isRunning = new CountDownLatch(1);
    CountDownLatch isRemoved = new CountDownLatch(1);
    List<String> ran = new CopyOnWriteArrayList<>();
    try (var _ =
        mails.work(
            1,
            job -> {
              ran.add(job.payload().to());
              isRunning.countDown();
              isRemoved.await();
              if (job.payload().to().equals("secret")) {
                job.giveUp("no dead letter comes of this");
              }
            })) {
      isRunning.await();

      assertThat(mails.removeIf(mail -> mail.to().equals("secret"))).isEqualTo(2);

      isRemoved.countDown();
      await().atMost(Duration.ofMinutes(1)).until(() -> mails.statistics().depth() == 0);
    }
    assertThat(ran).containsExactly("secret", "ann", "bob");
    assertThat(mails.statistics().deadLetters()).isZero();
    assertThat(stored(kv)).doesNotContain("secret");
  }

  @Test
  void anUnreadablePayloadIsNamedAfterTheOthersAreRemoved(ReplicatedKv kv) {
    WorkQueue<Mail> mails = WorkQueue.builder("mails", Mail.class).open(kv);
    mails.enqueueIfAbsent("broken", new Mail("k", "damage"));
    mails.enqueue(new Mail("k", "secret"));
    kv.scan(KeyRange.all(), 100).stream()
        .filter(entry -> new String(entry.value(), UTF_8).contains("damage"))
        .forEach(entry -> kv.put(entry.key(), "[]".getBytes(UTF_8)));

    assertThatThrownBy(() -> mails.removeIf(_ -> true))
        .isInstanceOf(SchemaException.class)
        .hasMessageContaining("job broken");

    assertThat(mails.statistics().depth()).isOne();
    assertThat(stored(kv)).doesNotContain("secret");
  }

  private static String stored(ReplicatedKv kv) {
    return kv.entries(KeyRange.all()).stream()
        .map(entry -> new String(entry.key(), UTF_8) + new String(entry.value(), UTF_8))
        .collect(Collectors.joining());
  }
}
