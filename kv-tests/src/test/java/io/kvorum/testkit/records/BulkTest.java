// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvPage;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.PageLimit;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.testkit.simulation.Simulated;
import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Calls for many rows, and the requests that a client sends for them. */
@Simulated
@Tag("slow")
class BulkTest {

  private static final int LINES = 25;

  record User(int id, String email, String phone) {}

  private static Table<Integer, User> open(ReplicatedKv kv) {
    return Table.builder("t", User.class, "id", Integer.class)
        .uniqueIndex("email", "email")
        .uniqueIndex("phone", "phone")
        .open(kv);
  }

  private static User user(int id, String mark) {
    return new User(id, mark + id, mark + id);
  }

  private static List<User> users(int count, String mark) {
    return IntStream.range(0, count).mapToObj(id -> user(id, mark)).toList();
  }

  @ParameterizedTest
  @EnumSource(Instances.Setup.class)
  void bulkWritesActAsSingleWritesInOneTransaction(Instances.Setup setup) {
    try (Instances instances = new Instances(setup)) {
      ReplicatedKv kv = instances.kv(2);
      Table<Integer, User> table = open(kv);
      List<User> twins = List.of(user(900, "x"), new User(901, "x900", "y"), user(902, "x"));
      assertThatThrownBy(() -> table.insertAll(twins)).isInstanceOf(DuplicateKeyException.class);
      assertThatThrownBy(() -> table.putAll(Arrays.asList(user(1, "x"), null)))
          .isInstanceOf(InvalidArgumentException.class);
      assertThat(table.entries().first()).isNull();

      table.insertAll(users(510, "a"));
      ReadOptions before = ReadOptions.at(kv.readTimestamp(ReadOptions.linearizable()));
      assertThatThrownBy(() -> table.insertAll(users(1, "b")))
          .isInstanceOf(DuplicateKeyException.class);
      table.putAll(users(510, "b"));

      assertThat(table.entriesBy("phone").map(KvEntry::getValue).stream())
          .hasSameElementsAs(users(510, "b"));
      assertThat(instances.keys("t/index/")).hasSize(2 * 510);
      assertThat(table.getAll(List.of(1, 700), before)).isEqualTo(Map.of(1, user(1, "a")));
      assertThat(table.entriesBy("email").reverse().map(KvEntry::getKey).first()).isEqualTo(99);

      Instances.atomically(
          kv,
          tx ->
              assertThatThrownBy(() -> table.in(tx).insertAll(twins))
                  .isInstanceOf(DuplicateKeyException.class));
      assertThat(table.getAll(List.of(900, 901, 902))).containsOnlyKeys(900);
    }
  }

  record Line(int id, List<String> cells) {}

  private static Table<Integer, Line> lines(Instances instances) {
    return Table.builder("lines", Line.class, "id", Integer.class).open(instances.kv(0));
  }

  private static Line line(int number, List<String> cells) {
    cells.clear();
    cells.add(number + "x".repeat(100_000));
    return new Line(number % LINES, cells);
  }

  /* It can be iterated only once. */
  private static Collection<Line> lazy(int size, Supplier<List<String>> cells) {
    Iterator<Integer> numbers = IntStream.range(0, size).iterator();
    return new AbstractCollection<>() {
      @Override
      public Iterator<Line> iterator() {
        return new Iterator<>() {
          @Override
          public boolean hasNext() {
            return numbers.hasNext();
          }

          @Override
          public Line next() {
            return line(numbers.next(), cells.get());
          }
        };
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  private static void assertLastLines(Table<Integer, Line> table, int size) {
    for (int number = size - LINES; number < size; number++) {
      Line line = line(number, new ArrayList<>());
      assertThat(line.equals(table.get(line.id()))).as("line %d", number).isTrue();
    }
  }

  @Test
  void aLazyCollectionIsIteratedOnceAndMayReuseThePartsOfItsRows() {
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      Table<Integer, Line> table = lines(instances);
      List<String> shared = new ArrayList<>();

      table.insertAll(lazy(LINES, () -> shared));

      assertLastLines(table, LINES);
    }
  }

  @Test
  void rowsBeyondTheLargestCommitAreRefusedOnlyIfTheyChange() {
    int size = 15 * LINES;
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      Table<Integer, Line> table = lines(instances);
      List<String> shared = new ArrayList<>();

      assertThatThrownBy(() -> table.putAll(lazy(size, () -> shared)))
          .isInstanceOf(InvalidArgumentException.class);
      assertThat(table.entries().first()).isNull();

      table.putAll(lazy(size, ArrayList::new));
      assertLastLines(table, size);
    }
  }

  @Test
  void aTransactionDoesNotDependOnTheRowsAfterTheFirst() {
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      Table<Integer, User> table = open(instances.kv(0));
      table.insertAll(users(2, "a"));
      AtomicInteger runs = new AtomicInteger();

      Instances.atomically(
          instances.kv(0),
          tx -> {
            assertThat(table.in(tx).entries().map(KvEntry::getKey).first()).isZero();
            table.in(tx).remove(0);
            if (runs.incrementAndGet() == 1) {
              Instances.inAnotherThread(() -> table.remove(1));
            }
          });

      assertThat(runs).hasValue(1);
    }
  }

  private static AtomicInteger countRequests() {
    return Instances.countCalls("RemoteKeys.ask");
  }

  @ParameterizedTest
  @CsvSource({"CLIENTS, 10, 1", "SPREAD, 10, 1", "CLIENTS, 100000, 3"})
  void aRetryFetchesTheKeysOfASmallRunAtOnce(Instances.Setup setup, int length, int expected) {
    try (Instances instances = new Instances(setup)) {
      KvMap<Integer, String> map = instances.kv(2).map("m/", Codec.int32(), Codec.utf8());
      String old = "x".repeat(length);
      map.putAll(Map.of(0, old, 1, old, 3, old));
      AtomicInteger requests = countRequests();
      List<Integer> requestsOfRuns = new ArrayList<>();

      Instances.atomically(
          instances.kv(2),
          tx -> {
            boolean isRetry = !requestsOfRuns.isEmpty();
            requests.set(0);
            assertThat(map.in(tx).getAll(List.of(0))).isEqualTo(Map.of(0, old));
            assertThat(map.in(tx).get(1)).isEqualTo(isRetry ? "new" : old);
            assertThat(map.in(tx).get(2)).isNull();
            if (!isRetry) {
              assertThat(map.in(tx).get(3)).isEqualTo(old);
            }
            requestsOfRuns.add(requests.get());
            map.in(tx).put(9, "done");
            // Key 3 is fetched for the retry, but is no conflict of it.
            Instances.inAnotherThread(() -> map.put(isRetry ? 3 : 1, "new"));
          });

      assertThat(requestsOfRuns).containsExactly(4, expected);
    }
  }

  @Test
  void aRetryFetchesOnePageOfValuesThatHaveGrown() {
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      KvMap<Integer, String> map = instances.kv(0).map("m/", Codec.int32(), Codec.utf8());
      String grown = "x".repeat(1 << 20);
      AtomicInteger requests = countRequests();

      Instances.atomically(
          instances.kv(0),
          tx -> {
            requests.set(0);
            if (map.in(tx).get(0) == null) {
              assertThat(map.in(tx).getAll(List.of(1, 2, 3))).isEmpty();
              Instances.inAnotherThread(
                  () -> map.putAll(Map.of(0, "full", 1, grown, 2, grown, 3, "last")));
            } else {
              assertThat(map.in(tx).get(3)).isEqualTo("last");
            }
            map.in(tx).put(9, "after " + map.in(tx).get(0));
          });

      assertThat(requests).hasValue(2);
      assertThat(map.get(9)).isEqualTo("after full");
    }
  }

  @Test
  void theReadsOfAWriteTravelTogether() {
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      Table<Integer, User> table = open(instances.kv(0));
      AtomicInteger requests = countRequests();
      ToIntFunction<Consumer<Table<Integer, User>>> reads =
          body -> {
            requests.set(0);
            Instances.atomically(instances.kv(0), tx -> body.accept(table.in(tx)));
            return requests.get();
          };

      assertThat(reads.applyAsInt(in -> in.insert(user(99, "a")))).isEqualTo(1);
      assertThat(reads.applyAsInt(in -> in.insertAll(users(50, "a")))).isEqualTo(1);
      assertThat(reads.applyAsInt(in -> in.putAll(users(50, "b")))).isEqualTo(2);
      assertThat(reads.applyAsInt(in -> in.putAll(users(50, "b")))).isEqualTo(1);
      assertThat(reads.applyAsInt(in -> in.update(1, old -> user(1, "c")))).isEqualTo(2);
      assertThat(reads.applyAsInt(in -> in.remove(1))).isEqualTo(2);
      assertThat(
              reads.applyAsInt(in ->
                  in.getAll(List.of(2, 3, 4))
                      .keySet()
                      .forEach(id -> {
                        in.update(id, old -> old);
                        assertThat(in.expiryOf(id)).isEmpty();
                      })))
          .isEqualTo(1);
    }
  }

  @Test
  void whileRowsAreMissedAMissTakesOneRequest() {
    try (Instances instances = new Instances(Instances.Setup.CLIENTS)) {
      Table<Integer, User> table = open(instances.kv(0));
      table.insert(user(1, "a"));
      AtomicInteger gets = Instances.countCalls("RemoteReads.get");
      AtomicInteger getAlls = Instances.countCalls("RemoteReads.getAll");

      assertThat(table.get(2)).isNull();
      assertThat(gets.getAndSet(0) + getAlls.getAndSet(0)).isEqualTo(2);
      assertThat(table.get(2)).isNull();
      for (int i = 0; i < 10; i++) {
        assertThat(table.get(1)).isEqualTo(user(1, "a"));
      }
      assertThat(getAlls).hasValue(9);
      assertThat(gets).as("without the schema, once misses have ended").hasValue(2);

      assertThat(table.get(2)).isNull();
      instances.kv(1).deletePrefix("t/".getBytes(UTF_8));
      assertThatThrownBy(() -> table.get(1)).isInstanceOf(SchemaException.class);
    }
  }

  record Page(int id, int group, String text) {}

  private static Table<Integer, Page> pages(ReplicatedKv kv) {
    return Table.builder("t", Page.class, "id", Integer.class).index("group", "group").open(kv);
  }

  /** Each case has more bytes than a transaction keeps. */
  @ParameterizedTest
  @CsvSource({"CLIENTS, 50, 100000", "SPREAD, 50, 100000", "CLIENTS, 2, 4300000"})
  void aBulkCallFetchesEachLargeRowOnce(Instances.Setup setup, int count, int length) {
    try (Instances instances = new Instances(setup)) {
      Table<Integer, Page> table = pages(instances.kv(2));
      List<Integer> ids = IntStream.range(0, count).boxed().toList();
      table.putAll(ids.stream().map(id -> new Page(id, 0, "x".repeat(length))).toList());
      AtomicInteger requests = countRequests();
      AtomicInteger entries = Instances.countCalls("Protos.stored");
      List<Consumer<Table<Integer, Page>>> calls =
          List.of(
              in -> assertThat(in.getAll(ids).size()).isEqualTo(count),
              in -> in.putAll(ids.stream().map(id -> new Page(id, 0, "new")).toList()));

      for (Consumer<Table<Integer, Page>> call : calls) {
        Instances.atomically(
            instances.kv(2),
            tx -> {
              Table<Integer, Page> in = table.in(tx);
              requests.set(0);
              entries.set(0);
              call.accept(in);
              assertThat(entries.get()).as("the rows and the schema").isBetween(count, count + 1);
              assertThat(requests.get()).isLessThanOrEqualTo(6);
            });
      }
      assertThat(table.getAll(ids).values()).map(Page::text).hasSize(count).containsOnly("new");
    }
  }

  @ParameterizedTest
  @EnumSource(Instances.Setup.class)
  void aStreamByAnIndexReadsLargeRowsAsItIsConsumed(Instances.Setup setup) {
    try (Instances instances = new Instances(setup)) {
      Table<Integer, Page> table = pages(instances.kv(2));
      List<Integer> ids = IntStream.range(0, 12).boxed().toList();
      table.putAll(ids.stream().map(id -> new Page(id, 0, "x".repeat(300_000))).toList());
      AtomicInteger rows = Instances.countCalls("ParsedRows.get");
      Consumer<Table<Integer, Page>> check =
          view -> {
            KvListing<Integer> keys = view.entriesBy("group").map(KvEntry::getKey);
            rows.set(0);
            assertThat(keys.stream().findFirst()).contains(0);
            assertThat(rows.get()).isBetween(1, 4);
            assertThat(keys.stream()).containsExactlyElementsOf(ids);
            assertThat(keys.reverse().count()).isEqualTo(ids.size());
          };
      KvListing<Integer> all = table.entriesBy("group").map(KvEntry::getKey);
      KvPage<Integer> first = all.pageWithin(null, PageLimit.of(50));
      assertThat(first.items()).isEqualTo(ids.subList(0, 4));
      assertThat(all.page(first.next(), 50).items()).isEqualTo(ids.subList(4, 12));

      check.accept(table);
      Instances.atomically(instances.kv(2), tx -> check.accept(table.in(tx)));
    }
  }
}
