// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.await;
import static io.kvorum.testkit.records.Instances.through;
import static io.kvorum.testkit.records.Instances.together;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvPage;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.records.Instances.Link;
import io.kvorum.testkit.records.Instances.Setup;
import io.kvorum.testkit.simulation.Simulated;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Indexes, with several instances and versions at once. */
@Simulated
class TableTest {

  record User(int id, String email, String city, int age) {}

  record Rated(int id, String email, String city, int age, int stars) {}

  private static Table.Builder<Integer, User> plain() {
    return Table.builder("t", User.class, "id", Integer.class);
  }

  private static Table.Builder<Integer, User> indexed() {
    return plain().uniqueIndex("email", "email").index("city", "city", "age");
  }

  private static User user(int id) {
    return new User(id, id + "@", id % 2 == 0 ? "Rome" : "Romeo", -id);
  }

  private static Table<Integer, User> fill(
      Table.Builder<Integer, User> builder, ReplicatedKv kv, int rows) {
    Table<Integer, User> table = builder.open(kv);
    atomically(kv, tx -> IntStream.range(0, rows).forEach(id -> table.in(tx).insert(user(id))));
    return table;
  }

  @ParameterizedTest
  @EnumSource
  void anIndexHasRangesPagesAndSnapshots(Setup setup) {
    try (Instances all = new Instances(setup)) {
      fill(indexed(), all.kv(0), 12);
      Table<Integer, User> table = indexed().open(all.kv(2));
      KvListing<Integer> rome = table.entriesBy("city").under("Rome").map(KvEntry::getKey);
      ReadOptions before = ReadOptions.at(all.kv(2).readTimestamp());

      KvPage<Integer> first = rome.reverse().page(null, 3);
      assertThat(first.items()).containsExactly(0, 2, 4);
      assertThat(rome.reverse().page(first.next(), 3))
          .isEqualTo(new KvPage<>(List.of(6, 8, 10), null));
      assertThat(rome.from(-8).to(-2).stream()).containsExactly(8, 6, 4);
      assertThatThrownBy(
              () -> table.entriesBy("city").under("Romeo").reverse().page(first.next(), 3))
          .isInstanceOf(InvalidArgumentException.class);

      atomically(
          all.kv(2),
          tx -> {
            Table<Integer, User> users = table.in(tx);
            users.remove(0);
            users.put(new User(1, "0@", "Rome", -5));
            assertThat(users.getBy("email", "0@").id()).isOne();
            assertThat(rome.in(tx).reverse().page(null, 3).items()).containsExactly(2, 4, 1);
            assertThatThrownBy(() -> users.put(new User(3, "0@", "Rome", 0)))
                .isInstanceOf(DuplicateKeyException.class);
          });
      assertThat(rome.stream()).containsExactly(10, 8, 6, 1, 4, 2);
      assertThat(rome.with(before).stream()).containsExactly(10, 8, 6, 4, 2, 0);
      assertThat(table.get(0, before)).isEqualTo(user(0));
      assertThat(all.keys("t/index/")).hasSize(2 * 11);
      assertThatThrownBy(() -> table.insert(user(2)))
          .isInstanceOfSatisfying(
              DuplicateKeyException.class, e -> assertThat(e.index()).isEmpty());
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void racingCallersKeepUniquenessAndWhatTheyLookedUp(Setup setup) throws Exception {
    try (Instances all = new Instances(setup)) {
      Map<Integer, Table<Integer, User>> tables = new ConcurrentHashMap<>();
      together(3, i -> tables.put(i, indexed().open(all.kv(i))));
      List<String> refusals = new CopyOnWriteArrayList<>();
      together(
          64,
          i -> {
            try {
              tables.get(i % 3).insert(new User(i, "same", "Oslo", 0));
            } catch (DuplicateKeyException e) {
              refusals.add(e.table() + " " + e.index().orElseThrow());
            }
          });
      together(
          12,
          i ->
              atomically(
                  all.kv(i),
                  tx -> {
                    Table<Integer, User> table = tables.get(i % 3);
                    // The lookup is checked although it does not name the transaction.
                    if (table.entriesBy("city").under("Rome").count() < 3) {
                      table.in(tx).insert(user(100 + 2 * i));
                    }
                  }));
      together(
          12,
          i ->
              atomically(
                  all.kv(i),
                  tx -> {
                    Table<Integer, User> table = tables.get(i % 3);
                    if (table.entriesBy("email").stream()
                        .noneMatch(row -> row.getValue().age() == 99)) {
                      User any =
                          table
                              .entries()
                              .with(ReadOptions.linearizable())
                              .page(null, 4)
                              .items()
                              .get(i % 4)
                              .getValue();
                      table.in(tx).put(new User(any.id(), any.email(), any.city(), 99));
                    }
                  }));

      assertThat(tables.get(0).entries().stream().map(row -> row.getValue().age()))
          .containsOnlyOnce(99);
      assertThat(refusals).hasSize(63).containsOnly("t email");
      assertThat(all.keys("t/row/")).hasSize(1 + 3);
    }
  }

  @ParameterizedTest
  @EnumSource
  void entriesExpireWithTheirRow(Setup setup) {
    try (Instances all = new Instances(setup)) {
      Duration hour = Duration.ofHours(1);
      ReplicatedKv kv = all.kv(2);
      plain().open(kv).insert(user(0), hour); // the build copies the expiry
      Table<Integer, User> table = indexed().open(kv);
      IntStream.of(1, 2, 3).forEach(id -> table.put(user(id), hour));
      table.update(1, old -> new User(1, "new", "Oslo", 1));
      table.put(user(2));
      table.expireAfter(3, hour.multipliedBy(3));
      table.put(user(4));
      atomically(
          kv,
          tx -> {
            table.in(tx).expireAfter(4, hour);
            table.in(tx).update(4, old -> new User(4, "newer", "Oslo", 1));
          });
      assertThat(table.expiryOf(1)).isPresent();
      assertThat(table.expiryOf(2)).isEmpty();
      all.group.clock().advance(hour.dividedBy(2));
      assertThat(table.entriesBy("email").count()).isEqualTo(5);

      all.group.clock().advance(hour);

      assertThat(table.entriesBy("email").map(KvEntry::getKey).stream()).containsExactly(2, 3);
      assertThat(all.keys("t/index/")).hasSize(2 * 2);
      table.insert(new User(9, "new", "", 0));
    }
  }

  @ParameterizedTest
  @EnumSource
  void anIndexIsBuiltWhileAnOlderVersionWrites(Setup setup) throws Exception {
    try (Instances all = new Instances(setup)) {
      Table<Integer, User> v1 = fill(plain(), all.group.kv(), 1100);
      Supplier<Table.Builder<Integer, Rated>> second =
          () ->
              Table.builder("t", Rated.class, "id", Integer.class)
                  .added("stars", 3)
                  .index("rating", "stars", "age");
      CountDownLatch built = new CountDownLatch(2);
      together(
          4,
          i -> {
            if (i >= 2) {
              try {
                second.get().open(all.kv(i));
              } finally {
                built.countDown();
              }
              return;
            }
            Random random = new Random(i);
            for (int after = 0; after < 10; after += built.getCount() == 0 ? 1 : 0) {
              v1.put(new User(random.nextInt(1200), "", "", random.nextInt()));
              v1.remove(random.nextInt(1200));
            }
          });

      Table<Integer, Rated> v2 = second.get().open(all.kv(2));
      List<Rated> scan =
          v2.entries().stream()
              .map(KvEntry::getValue)
              .sorted(Comparator.comparingInt(Rated::age))
              .toList();
      assertThat(v2.entriesBy("rating").under(3).stream().map(KvEntry::getValue)).isEqualTo(scan);
      assertThat(all.keys("t/index/")).hasSameSizeAs(scan);
    }
  }

  @ParameterizedTest
  @EnumSource
  void anIndexOfElementsIsBuiltWhileAnOlderVersionWrites(Setup setup) throws Exception {
    record Post(int id, List<String> tags) {}
    try (Instances all = new Instances(setup)) {
      var builder = Table.builder("t", Post.class, "id", Integer.class);
      Table<Integer, Post> v1 = builder.open(all.kv(0));
      Random random = new Random(1);
      Supplier<List<String>> tags =
          () -> random.ints(random.nextInt(20), 'A', 'k').mapToObj(Character::toString).toList();
      v1.putAll(IntStream.range(0, 400).mapToObj(id -> new Post(id, tags.get())).toList());
      builder.index("tag", "lower(tags[])");
      CountDownLatch built = new CountDownLatch(1);
      together(
          2,
          i -> {
            if (i == 0) {
              try {
                builder.open(all.kv(2));
              } finally {
                built.countDown();
              }
              return;
            }
            for (int after = 0; after < 10; after += built.getCount() == 0 ? 1 : 0) {
              v1.put(new Post(random.nextInt(450), tags.get()));
              v1.remove(random.nextInt(450));
            }
          });

      List<Integer> expected =
          v1.entries().stream()
              .flatMap(row ->
                  row.getValue().tags().stream()
                      .map(tag -> Map.entry(tag.toLowerCase(Locale.ROOT), row.getKey())))
              .distinct()
              .sorted(Map.Entry.comparingByKey())
              .map(Map.Entry::getValue)
              .toList();
      assertThat(builder.open(all.kv(2)).entriesBy("tag").stream().map(KvEntry::getKey))
          .isEqualTo(expected);
      assertThat(all.keys("t/index/")).hasSameSizeAs(expected);
    }
  }

  @Test
  void aBuildEndsThoughRowsAreAppendedFasterThanItWalks() {
    try (Instances all = new Instances(Setup.NODES)) {
      Table<Integer, User> v1 = fill(plain(), all.kv(0), 600);
      AtomicInteger steps = new AtomicInteger();
      Link overtaken =
          (method, store) -> {
            if (method.equals("openCursor")) {
              int first = 600 * steps.incrementAndGet();
              assertThat(steps).hasValueLessThan(4);
              atomically(
                  all.kv(0),
                  tx ->
                      IntStream.range(first, first + 600)
                          .forEach(id -> v1.in(tx).insert(user(id))));
            }
            return store.call();
          };

      Table<Integer, User> v2 = plain().index("age", "age").open(through(all.kv(1), overtaken));

      assertThat(v2.entriesBy("age").count()).isEqualTo(3 * 600);
    }
  }

  @Test
  void aBuildAndADropContinueAfterACrash() {
    try (Instances all = new Instances(Setup.NODES)) {
      Table<Integer, User> v1 = fill(plain(), all.kv(0), 1100);
      AtomicInteger steps = new AtomicInteger();
      ReplicatedKv crashing =
          through(
              all.kv(1),
              (method, store) -> {
                if (method.equals("deletePrefix")
                    || (method.equals("openCursor") && steps.incrementAndGet() == 3)) {
                  throw new IllegalStateException("crashed");
                }
                return store.call();
              });
      var second = plain().uniqueIndex("email", "email");
      assertThatThrownBy(() -> second.open(crashing)).hasMessage("crashed");
      ReadOptions halfBuilt = ReadOptions.at(all.kv(0).readTimestamp());
      assertThatThrownBy(() -> v1.put(new User(2000, "5@", "", 0)))
          .isInstanceOf(DuplicateKeyException.class);
      v1.put(new User(5, "1050@", "", 0)); // a duplicate of a row that has no entry yet
      v1.remove(1050);

      Table<Integer, User> v2 = second.open(crashing);

      assertThat(steps).hasValue(4);
      assertThat(v2.getBy("email", "1050@").id()).isEqualTo(5);
      KvListing<?> listing = v2.entriesBy("email");
      assertThat(listing.count()).isEqualTo(1099);
      assertThatThrownBy(() -> listing.with(halfBuilt).count()).isInstanceOf(SchemaException.class);

      assertThatThrownBy(() -> v2.dropIndex("email")).hasMessage("crashed");
      plain().open(all.kv(2));
      v1.put(user(3000));
      assertThat(all.keys("t/index/")).isEmpty();
      assertThatThrownBy(listing::count).isInstanceOf(SchemaException.class);
      assertThatThrownBy(() -> v2.getBy("email", "1@")).hasMessageContaining("was dropped");
      assertThat(v1.dropIndex("email")).isFalse();
      second.open(all.kv(2));
      assertThat(v2.getBy("email", "3000@")).isEqualTo(user(3000));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 550})
  void aUniqueIndexOverDuplicatesIsRefusedAndLeavesNothing(int duplicate) {
    try (Instances all = new Instances(Setup.NODES)) {
      Table<Integer, User> v1 = fill(plain(), all.kv(0), 600);
      v1.put(new User(duplicate, "0@", "", 0));

      assertThatThrownBy(() -> indexed().open(all.kv(1)))
          .isInstanceOf(DuplicateKeyException.class)
          .hasMessageContaining("rows " + duplicate + " and 0");

      v1.put(new User(2, "0@", "", 0));
      assertThat(all.keys("t/")).hasSize(600 + 1);
    }
  }

  @ParameterizedTest
  @EnumSource
  void pagesOfAnIndexOutliveTheRetention(Setup setup) {
    try (Instances all = new Instances(setup)) {
      Table<Integer, User> table = fill(indexed(), all.kv(2), 8);
      KvListing<Integer> rome = table.entriesBy("city").under("Rome").map(KvEntry::getKey);
      ReadOptions before = ReadOptions.at(all.kv(2).readTimestamp());
      KvPage<Integer> first = rome.page(null, 2);
      table.remove(4);

      all.group.clock().advance(Duration.ofHours(1));

      assertThatThrownBy(() -> rome.with(before).count())
          .isInstanceOf(ReadTimestampCompactedException.class);
      assertThat(first.items()).containsExactly(6, 4);
      assertThat(rome.page(first.next(), 2)).isEqualTo(new KvPage<>(List.of(2, 0), null));
    }
  }

  @Test
  void aFeedReportsRowsOnly() throws Exception {
    try (Instances all = new Instances(Setup.CLIENTS)) {
      Table<Integer, User> table = fill(indexed(), all.kv(0), 1);
      List<User> seen = new CopyOnWriteArrayList<>();
      try (var _ = table.feed(new Collector(seen, new AtomicLong()))) {
        await(() -> !seen.isEmpty());
        table.update(0, same -> same);
        table.put(user(1));
        table.remove(0);
        await(() -> seen.contains(null));
      }
      assertThat(seen).containsExactly(user(0), user(1), null);
    }
  }

  @Test
  void aFeedReportsAnOutageUntilItIsOver() throws Exception {
    try (Instances all = new Instances(Setup.CLIENTS)) {
      Table<Integer, User> table = fill(plain(), all.kv(0).withTimeout(Duration.ofSeconds(3)), 1);
      List<User> seen = new CopyOnWriteArrayList<>();
      LocalCluster cluster = all.group.cluster();
      try (BackgroundTask feed = table.feed(new Collector(seen, new AtomicLong()))) {
        await(() -> !seen.isEmpty());
        cluster.ids().forEach(cluster::stop);
        await(() -> feed.failure().isPresent());
        for (int second = 0; second < 30; second++) {
          Thread.sleep(1000);
          assertThat(feed.failure()).isPresent();
        }
        together(3, i -> cluster.start(cluster.ids().get(i)));
        await(() -> feed.failure().isEmpty());
      }
    }
  }

  private record Collector(List<User> seen, AtomicLong at) implements FeedHandler<Integer, User> {
    @Override
    public long position() {
      return at.get();
    }

    @Override
    public void reload(Stream<MapChange<Integer, User>> rows, long position) {
      apply(rows.toList(), position);
    }

    @Override
    public void apply(List<MapChange<Integer, User>> changes, long position) {
      changes.forEach(change -> seen.add(change.value()));
      at.set(position);
    }
  }
}
