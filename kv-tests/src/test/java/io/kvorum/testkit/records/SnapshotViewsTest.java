// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.JobState;
import io.kvorum.records.Schedule;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.ThrowawayGroup;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Each read of a view sees its snapshot, and each write is refused. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SnapshotViewsTest {

  private static final Duration DAY = Duration.ofDays(1);

  record User(String id, String email) {}

  private final ThrowawayGroup group = ThrowawayGroup.start(1, node -> {});
  private final ReplicatedKv kv = group.kv();

  @AfterAll
  void stop() {
    group.close();
  }

  @Test
  void ofAMap() {
    KvMap<String, Long> map = kv.map("map/", Codec.utf8(), Codec.int64());
    map.put("a", 1L, DAY);
    try (KvSnapshot snapshot = kv.snapshot()) {
      map.remove("a");
      map.putAll(Map.of("b", 2L, "c", 3L));
      KvMap<String, Long> view = map.with(snapshot.options());

      assertThat(view.get("a")).isOne();
      assertThat(view.get("a", snapshot.options())).isOne();
      assertThat(view.getAsync("a").join()).isOne();
      assertThat(view.getAll(List.of("a", "b"))).isEqualTo(Map.of("a", 1L));
      assertThat(view.getEntry("a")).isNotNull();
      assertThat(view.containsKey("b")).isFalse();
      assertThat(view.expiryOf("a")).isPresent();
      assertThat(view.size()).isOne();
      assertThat(view.keys().reverse().page(null, 5).items()).containsExactly("a");
      assertThat(view.stream().map(Map.Entry::getKey)).containsExactly("a");
      assertThat(Map.copyOf(view.asMap())).isEqualTo(Map.of("a", 1L));

      ReadOptions newest = ReadOptions.linearizable();
      each(
          InvalidArgumentException.class,
          () -> view.get("a", newest),
          () -> view.entries().with(newest),
          () -> view.with(newest));
      for (KvMap<String, Long> any : List.of(view, map.with(newest))) {
        each(
            UnsupportedOperationException.class,
            () -> any.put("b", 9L),
            () -> any.put("b", 9L, DAY),
            () -> any.putAll(Map.of("b", 9L)),
            () -> any.putIfAbsent("d", 9L),
            () -> any.replace("b", 2L, 9L),
            () -> any.remove("b"),
            () -> any.merge("b", 1L, Long::sum),
            () -> any.expireAfter("b", DAY),
            () -> any.putAsync("b", 9L),
            () -> any.putAsync("b", 9L, DAY),
            () -> any.putIfAbsentAsync("d", 9L),
            () -> any.removeAsync("b"),
            () -> any.mergeAsync("b", 1L, Long::sum),
            () -> any.entries().removeAll(),
            () -> any.guardedBy(tx -> {}),
            () -> any.mirror(10, DAY),
            () -> kv.transact(any::in),
            () -> kv.transact(any.entries()::in),
            any::clear,
            any::rewriteAll);
      }
      assertThat(Map.copyOf(map.asMap())).isEqualTo(Map.of("b", 2L, "c", 3L));
    }
  }

  @Test
  void ofATable() {
    Table<String, User> users =
        Table.builder("users", User.class, "id", String.class)
            .uniqueIndex("by-email", "email")
            .open(kv);
    User ann = new User("ann", "a@example.com");
    User bob = new User("bob", ann.email());
    users.insert(ann, DAY);
    try (KvSnapshot snapshot = kv.snapshot()) {
      users.remove("ann");
      users.insertAll(List.of(bob, new User("cy", "c@example.com")));
      Table<String, User> view = users.with(snapshot.options());

      assertThat(view.get("ann")).isEqualTo(ann);
      assertThat(view.get("bob")).isNull();
      assertThat(view.getAll(List.of("ann", "bob"))).containsOnlyKeys("ann");
      assertThat(view.getEntry("ann")).isNotNull();
      assertThat(view.getBy("by-email", ann.email())).isEqualTo(ann);
      assertThat(view.expiryOf("ann")).isPresent();
      assertThat(view.entries().count()).isOne();
      assertThat(view.entriesBy("by-email").count()).isOne();

      each(
          UnsupportedOperationException.class,
          () -> view.put(bob),
          () -> view.update("bob", same -> same),
          () -> view.remove("bob"),
          () -> view.entries().removeAll(),
          () -> users.with(ReadOptions.lease()).entriesBy("by-email").removeAll(),
          () -> view.backfill("none", (tx, row) -> {}),
          () -> view.dropIndex("by-email"),
          () -> kv.transact(view::in),
          view::migration);
      assertThat(users.getBy("by-email", ann.email())).isEqualTo(bob);
    }
  }

  @Test
  void ofAQueue() {
    WorkQueue<User> queue = WorkQueue.builder("mails", User.class).open(kv);
    User ann = new User("ann", "a@example.com");
    String id = queue.enqueue(ann, Duration.ofMinutes(1));
    queue.putRecurring("daily", Schedule.every(DAY), ann);
    try (KvSnapshot snapshot = kv.snapshot()) {
      queue.cancel(id);
      queue.removeRecurring("daily");
      group.clock().advance(Duration.ofMinutes(2));
      WorkQueue<User> view = queue.with(snapshot.options());

      assertThat(view.find(id)).isPresent();
      assertThat(view.jobs(JobState.DELAYED, null, 5).items()).hasSize(1);
      assertThat(view.statistics().depth()).isOne();
      assertThat(view.statistics().age()).isZero();
      assertThat(view.nextOccurrences()).containsOnlyKeys("daily");
      assertThat(view.deadLetters().count()).isZero();

      each(
          UnsupportedOperationException.class,
          () -> view.enqueue(ann),
          () -> view.withHeaders(Map::of).enqueue(ann),
          () -> view.cancel(id),
          () -> view.deadLetters().removeAll(),
          () -> view.work(1, job -> {}),
          () -> kv.transact(view::in));
      assertThat(queue.statistics().depth()).isZero();
    }
  }

  private static void each(Class<? extends Exception> refusal, ThrowingCallable... calls) {
    for (int i = 0; i < calls.length; i++) {
      assertThatThrownBy(calls[i], "call %d", i + 1).isInstanceOf(refusal);
    }
  }
}
