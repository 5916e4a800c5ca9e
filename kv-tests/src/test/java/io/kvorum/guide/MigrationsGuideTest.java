// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.simulation.Simulated;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The recipes of the guide to migrations. In each deployment, old and new instances write. */
@Tag("slow")
@Simulated
class MigrationsGuideTest {
  private static final int ROWS = 30;

  private final Random random = new Random(1);

  static final class V1 {
    record User(long id, String name, int cents) {}
  }

  // guide: both
  // before: record User(long id, String name, int cents) {}
  record User(long id, String name, int cents, String given, String family, BigDecimal credit) {
    /** All writes of this version use it. */
    static User of(long id, String name, int cents) {
      String[] parts = (Objects.toString(name, "") + " ").split(" ", 2);
      return new User(id, name, cents, parts[0], parts[1].strip(), BigDecimal.valueOf(cents, 2));
    }
  }

  static Table<Long, User> openUsers(ReplicatedKv kv) {
    return Table.builder("users", User.class, "id", Long.class)
        .added("given", null)
        .added("family", null)
        .added("credit", null)
        .open(kv);
  }

  // guide ends

  static final class V4 {
    record User(long id, String given, String family, BigDecimal credit) {}
  }

  @Test
  void aFieldIsSplitAndATypeIsChanged() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Map<Long, V4.User> expected = new HashMap<>();
      IntConsumer model =
          n -> expected.put(idOf(n), new V4.User(idOf(n), "A" + n, "B", BigDecimal.valueOf(n, 2)));
      Table<Long, V1.User> first = Table.builder("users", V1.User.class, "id", Long.class).open(kv);
      IntConsumer v1 = model.andThen(n -> first.put(new V1.User(idOf(n), "A" + n + " B", n)));
      LongStream.range(0, ROWS).forEach(id -> v1.accept((int) id));

      Table<Long, User> users = openUsers(kv);
      IntConsumer v2 = model.andThen(n -> users.put(User.of(idOf(n), "A" + n + " B", n)));
      deploy(v1, v2);
      assertThat(rows(users)) // the reason why the backfill waits, and computes all rows
          .anyMatch(user -> user.given() != null && !user.name().startsWith(user.given() + " "));

      beside(
          v2,
          () -> {
            // guide: backfill
            users.backfill(
                "split-name",
                (tx, user) ->
                    users
                        .in(tx)
                        .update(user.id(), old -> User.of(old.id(), old.name(), old.cents())));
            // guide ends
          });

      Table<Long, V4.User> last =
          Table.builder("users", V4.User.class, "id", Long.class)
              .added("given", null)
              .added("family", null)
              .added("credit", null)
              .removed("name", "")
              .removed("cents", 0)
              .open(kv);
      assertThat(rows(last)).containsExactlyInAnyOrderElementsOf(expected.values());
      deploy(
          v2, // the third version writes as the second does
          model.andThen(
              n -> last.put(new V4.User(idOf(n), "A" + n, "B", BigDecimal.valueOf(n, 2)))));
      assertThat(rows(last)).containsExactlyInAnyOrderElementsOf(expected.values());
      assertThat(rows(users)).allMatch(user -> user.given().startsWith("A"));
    }
  }

  // guide: rekey
  record Comment(long id, long article, String text) {}

  record Key(long article, long id) {}

  record Rekeyed(Key key, String text) {
    static Rekeyed of(Comment comment) {
      return new Rekeyed(new Key(comment.article(), comment.id()), comment.text());
    }
  }

  static Table<Key, Rekeyed> openCopy(ReplicatedKv kv) {
    return Table.builder("remarks", Rekeyed.class, "key", Key.class)
        .uniqueIndex("by-id", "key.id")
        .open(kv);
  }

  record Comments(ReplicatedKv kv, Table<Long, Comment> old, Table<Key, Rekeyed> copy) {
    /** Saves a comment, or removes it if it is null. */
    void write(long id, @Nullable Comment comment) {
      kv.transact(
          tx -> {
            old.in(tx).remove(id);
            Rekeyed before = copy.in(tx).getBy("by-id", id); // the old table may lack it
            if (before != null) {
              copy.in(tx).remove(before.key());
            }
            if (comment != null) {
              old.in(tx).put(comment);
              copy.in(tx).put(Rekeyed.of(comment));
            }
            return null;
          });
    }

    void migrate() {
      copy.backfill(
          "drop-stale", // copies whose original the first version has changed or removed
          (tx, row) -> {
            Comment original = old.in(tx).get(row.key().id());
            if (original == null || !Rekeyed.of(original).equals(row)) {
              copy.in(tx).remove(row.key());
            }
          });
      old.backfill("copy", (tx, comment) -> copy.in(tx).put(Rekeyed.of(comment)));
    }
  }

  // guide ends

  @Test
  void rowsGetANewKeyInATableWithANewName() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Table<Long, Comment> old =
          Table.builder("comments", Comment.class, "id", Long.class).open(kv);
      IntConsumer v1 =
          n -> {
            Comment comment = commentOf(n);
            if (comment == null) {
              old.remove(idOf(n));
            } else {
              old.put(comment);
            }
          };
      deploy(v1, v1);

      Table<Key, Rekeyed> copy = openCopy(kv);
      Comments both = new Comments(kv, old, copy);
      IntConsumer v2 = n -> both.write(idOf(n), commentOf(n));
      deploy(v1, v2);
      assertThat(rows(copy)).anyMatch(row -> old.get(row.key().id()) == null);

      beside(v2, both::migrate);
      List<Rekeyed> all = rows(old).stream().map(Rekeyed::of).toList();
      assertThat(rows(copy)).containsExactlyInAnyOrderElementsOf(all);

      long onlyInCopy = ROWS; // as the version of step 4 writes
      copy.put(Rekeyed.of(new Comment(onlyInCopy, 1, "new")));
      both.write(onlyInCopy, new Comment(onlyInCopy, 2, "moved"));
      assertThat(copy.get(new Key(1, onlyInCopy))).isNull();
      both.write(onlyInCopy, null);

      kv.deletePrefix("comments/".getBytes(StandardCharsets.UTF_8));
      assertThat(rows(copy)).containsExactlyInAnyOrderElementsOf(all);
    }
  }

  private static @Nullable Comment commentOf(int n) {
    int variant = n / ROWS;
    return variant % 4 == 0 ? null : new Comment(idOf(n), variant % 3, "text " + n);
  }

  @Test
  @Simulated(false) // the guide's client has real sockets
  void anIndexIsBuiltBeforeItsDeployment() throws Exception {
    try (ThrowawayGroup group = ThrowawayGroup.start(1, node -> {})) {
      ReplicatedKv kv = group.node().kv();
      Table.Builder<Long, Comment> builder =
          Table.builder("comments", Comment.class, "id", Long.class);
      Table<Long, Comment> old = builder.open(kv);
      old.putAll(LongStream.range(0, 600).mapToObj(id -> new Comment(id, id % 7, "")).toList());
      IntConsumer v1 = n -> old.put(new Comment(idOf(n), n, ""));
      String seeds = group.cluster().address(group.node().id());

      beside(
          v1,
          () -> {
            // guide: index
            try (KvorumClient client = KvorumClient.builder().seeds(seeds).start()) {
              Table.builder("comments", Comment.class, "id", Long.class)
                  .index("by-article", "article")
                  .open(client.kv()); // returns when the index is ready
            }
            // guide ends
          });

      long before = kv.readTimestamp();
      Table<Long, Comment> next = builder.index("by-article", "article").open(kv);
      assertThat(kv.entries(KeyRange.all()).stream().toList())
          .as("the open writes nothing")
          .isEqualTo(kv.scan(KeyRange.all(), 9_999, ReadOptions.at(before)));
      deploy(v1, n -> next.put(new Comment(idOf(n), n, "new")));
      assertThat(next.entriesBy("by-article").map(KvEntry::getValue).stream())
          .containsExactlyElementsOf(
              rows(old).stream().sorted(Comparator.comparing(Comment::article)).toList());
    }
  }

  private static long idOf(int write) {
    return write % ROWS;
  }

  /** Two versions write the same rows by turns. */
  private void deploy(IntConsumer older, IntConsumer newer) {
    for (int i = 0; i < 4 * ROWS; i++) {
      (random.nextBoolean() ? older : newer).accept(random.nextInt(10_000));
    }
  }

  /** The writer changes only half of the rows, so that the others need the work. */
  private void beside(IntConsumer writer, Runnable work) throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    FutureTask<?> writes =
        new FutureTask<>(
            () -> {
              while (!isDone.get()) {
                writer.accept(2 * random.nextInt(5_000));
              }
              return true;
            });
    new Thread(writes).start();
    try {
      work.run();
    } finally {
      isDone.set(true);
      writes.get();
    }
  }

  private static <K, R extends Record> List<R> rows(Table<K, R> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }
}
