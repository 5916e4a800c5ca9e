// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.bytes;
import static io.kvorum.testkit.records.Instances.inAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.ThrowawayGroup;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The costs, bounds and refusals of listings. {@link ListingModelTest} checks their results. */
@Tag("slow")
@Tag("gate")
class ListingCallsTest {
  record Post(int id, int author, String text) {}

  private final List<String> storeCalls = Collections.synchronizedList(new ArrayList<>());
  private final ThrowawayGroup group =
      ThrowawayGroup.start(
          1,
          node ->
              OtherStores.counting(1 << 20, 512)
                  .through((store, method, arguments, forward) -> {
                    if (Set.of("queryAt", "entriesAt", "scanAt", "openCursor").contains(method)) {
                      storeCalls.add(method);
                    }
                    return forward.call();
                  })
                  .under(node.requestTimeout(Instances.PATIENCE)));
  private final ReplicatedKv kv = group.kv();
  private final Table<Integer, Post> posts = open(kv);
  private final KvListing<KvEntry<Integer, Post>> byAuthor = posts.entriesBy("author");

  @AfterEach
  void close() {
    group.close();
  }

  @Test
  void aCountIsOneQuestionToTheStoreAlsoAtAClient() {
    fill(500);
    try (KvorumClient client =
        KvorumClient.builder().seeds(group.cluster().address(group.node().id())).start()) {
      for (Table<Integer, Post> table : List.of(posts, open(client.kv()))) {
        KvListing<?> feed = table.entriesBy("author").underAny(List.of(1, 2, 7));
        assertThat(feed.count()).isEqualTo(150);
        storeCalls.clear();
        assertThat(feed.count()).isEqualTo(150);
        assertThat(storeCalls).containsExactly("queryAt");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBodyDependsOnTheCountedRangeAndNotOnItsRows(boolean isBound) {
    fill(20);
    for (Post written :
        List.of(new Post(1, 1, "edited"), new Post(98, 2, ""), new Post(99, 1, ""))) {
      List<Long> seen = new ArrayList<>();
      atomically(
          kv,
          tx -> {
            seen.add((isBound ? byAuthor.in(tx) : byAuthor).under(1).count());
            tx.put(bytes("seen"), bytes(""));
            if (seen.size() == 1) {
              inAnotherThread(() -> posts.put(written));
            }
          });
      assertThat(seen).isEqualTo(written.id == 99 ? List.of(2L, 3L) : List.of(2L));
    }
  }

  @Test
  void countsAndRemovalsOutgrowTheLimitsOfATransaction() {
    fill(101_000);
    Consumer<Transaction> counts =
        tx -> {
          posts.in(tx).put(new Post(-1, 0, ""), Duration.ofHours(1));
          assertThat(byAuthor.in(tx).count()).isEqualTo(101_001);
        };
    atomically(kv, counts);
    group.node().groups().route(Routes.all(KvGroups.FIRST));
    atomically(kv, counts); // the rows must now confirm the entries, because one expires

    assertThat(byAuthor.to(4).removeAll()).isEqualTo(40_401);
    assertThat(posts.entries().count()).isEqualTo(60_600);
    assertThat(byAuthor.count()).isEqualTo(60_600);
  }

  @Test
  void anEntryThatOutlivesItsRowInAShardedStoreIsNotCounted() {
    fill(10);
    group.node().groups().route(Routes.all(KvGroups.FIRST));
    posts.expireAfter(0, Duration.ofHours(2));
    byte[] row = kv.scan(KeyRange.prefix(bytes("t/row/")), 1).get(0).key();
    kv.update(Update.expireAfter(row, Duration.ofHours(1))); // as by the clock of another group
    group.clock().advance(Duration.ofMinutes(90));

    assertThat(byAuthor.count()).isEqualTo(9);
    assertThat(byAuthor.counts().count()).isEqualTo(9);
    assertThat(byAuthor.map(KvEntry::getKey).skip(1).first()).isEqualTo(2);
    atomically(kv, tx -> assertThat(byAuthor.in(tx).count()).isEqualTo(9));
  }

  @Test
  void aPageEndsWithTheTimeoutButACountAndAStreamFinish() {
    fill(3);
    KvListing<?> slow =
        open(kv.withTimeout(Duration.ofSeconds(1)))
            .entriesBy("author")
            .filter(post -> {
              Awaitility.await().pollDelay(Duration.ofMillis(400)).until(() -> true);
              return false;
            });

    assertThatThrownBy(() -> slow.page(null, 1))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("timed out");
    assertThat(slow.count()).isZero();
    assertThat(slow.stream().toList()).isEmpty();
  }

  @Test
  void anInterruptEndsALongCallAndARemovalCanBeRepeated() {
    fill(3_000);
    KvListing<?> interrupting =
        byAuthor.filter(post -> {
          if (post.getValue().author == 5) {
            Thread.currentThread().interrupt();
          }
          return post.getValue().author < 2;
        });
    for (Runnable call :
        List.<Runnable>of(
            interrupting::count,
            () -> interrupting.stream().forEach(post -> {}),
            interrupting::removeAll)) {
      assertThatThrownBy(call::run).isInstanceOf(UnavailableException.class);
      assertThat(Thread.interrupted()).isTrue();
    }
    assertThat(byAuthor.removeAll()).isEqualTo(2_400);
  }

  @Test
  void aRemovalSparesARowThatHasLeftTheListingAndEndsBesideAWriter() {
    fill(3);
    AtomicBoolean isFirst = new AtomicBoolean(true);
    long removed =
        posts
            .entries()
            .filter(post -> {
              if (isFirst.getAndSet(false)) {
                inAnotherThread(
                    () -> posts.putAll(List.of(new Post(0, 0, "keep"), new Post(9, 0, ""))));
              }
              return post.getValue().text.isEmpty();
            })
            .removeAll();

    assertThat(removed).isEqualTo(2);
    assertThat(byAuthor.map(KvEntry::getKey).stream()).containsExactly(0, 9);
  }

  @Test
  void aRemovalChecksTheGuardAndDiscardsDeadLetters() throws InterruptedException {
    KvMap<String, String> map = kv.map("m/", Codec.utf8(), Codec.utf8());
    map.put("a", "");
    KvListing<String> guarded =
        map.guardedBy(
                tx -> {
                  throw new SecurityException();
                })
            .keys();
    assertThatThrownBy(guarded::removeAll).isInstanceOf(SecurityException.class);
    assertThatThrownBy(() -> kv.transact(tx -> guarded.in(tx).removeAll()))
        .isInstanceOf(SecurityException.class);
    assertThat(map.size()).isOne();

    WorkQueue<Post> queue = WorkQueue.builder("q", Post.class).maxAttempts(1).open(kv);
    queue.enqueueIfAbsent("a/b c", new Post(1, 1, ""));
    try (Workers workers =
        queue.work(
            1,
            job -> {
              throw new IllegalStateException("fails");
            })) {
      Instances.await(() -> queue.deadLetters().count() == 1);
    }
    assertThat(queue.deadLetters().removeAll()).isOne();
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  @Test
  void prefixesOfTextKeysMergeByTheirRest() {
    KvMap<String, String> map = kv.map("m/", Codec.utf8(), Codec.utf8());
    Stream.of("a/1", "a/3", "bb/1", "bb/2", "c/0").forEach(key -> map.put(key, ""));
    KvListing<String> merged = map.keys().underAny(List.of("bb/", "a/", "a/3/", "a/"));

    assertThat(merged.stream()).containsExactly("a/1", "bb/1", "bb/2", "a/3");
    assertThat(merged.count()).isEqualTo(4);
    assertThat(
            map.keys().underAny(List.of("a/", "c/")).page(merged.page(null, 2).next(), 9).items())
        .containsExactly("a/3");
  }

  record Entry(String author, int time) {}

  @Test
  void aWholeKeyBoundsAMergeAtItsPlaceInTheListing() {
    KvMap<Entry, String> map = kv.map("m/", Codec.ofRecord(Entry.class), Codec.utf8());
    List<Entry> all =
        List.of(new Entry("bob", 1), new Entry("al", 2), new Entry("bob", 2), new Entry("al", 3));
    all.forEach(key -> map.put(key, ""));
    KvListing<Entry> merged = map.keys().underAny(List.of("al", "bob"));

    for (int i = 0; i < all.size(); i++) {
      assertThat(merged.from(all.get(i)).stream()).isEqualTo(all.subList(i, all.size()));
      assertThat(merged.to(all.get(i)).count()).isEqualTo(i);
    }
  }

  @Test
  void aStreamOfLargeEntriesFetchesAboutOneMibAtATime() {
    KvMap<Integer, byte[]> map = kv.map("m/", Codec.int32(), Codec.bytes());
    IntStream.range(0, 12).forEach(key -> map.put(key, new byte[300_000]));
    storeCalls.clear();

    assertThat(map.entries().stream().toList()).hasSize(12);
    assertThat(storeCalls).hasSizeGreaterThanOrEqualTo(3);
  }

  record Typed(
      int id,
      boolean flag,
      short small,
      float real,
      BigInteger big,
      BigDecimal decimal,
      DayOfWeek day,
      OffsetDateTime offset,
      LocalDateTime local,
      LocalTime time,
      Year year,
      YearMonth month,
      MonthDay date) {}

  @Test
  void aGroupHasTheTypeOfItsField() throws ReflectiveOperationException {
    LocalDateTime time = LocalDateTime.of(2027, 1, 2, 3, 4);
    Typed row =
        new Typed(
            1,
            true,
            (short) -2,
            0.1f,
            BigInteger.TEN,
            new BigDecimal("2.5"),
            DayOfWeek.MONDAY,
            time.atOffset(ZoneOffset.UTC),
            time,
            time.toLocalTime(),
            Year.from(time),
            YearMonth.from(time),
            MonthDay.from(time));
    for (RecordComponent field : Typed.class.getRecordComponents()) {
      Table<Integer, Typed> table =
          Table.builder("typed", Typed.class, "id", Integer.class)
              .index(field.getName(), field.getName())
              .open(kv);
      table.put(row);
      assertThat(table.entriesBy(field.getName()).counts().first())
          .isEqualTo(Map.entry(field.getAccessor().invoke(row), 1L));
    }
  }

  @Test
  void combinationsWithoutAMeaningAreRefused() {
    fill(30);
    KvListing<?> skipped = byAuthor.skip(0);
    KvListing<?> merged = byAuthor.underAny(List.of(1, 2));
    List<Supplier<?>> calls =
        List.of(
            () -> byAuthor.skip(-1),
            skipped::reverse,
            skipped::counts,
            () -> skipped.under(1),
            () -> skipped.from(1),
            () -> skipped.filter(any -> true),
            merged::counts,
            () -> merged.under(1),
            () -> byAuthor.to(1).underAny(List.of(1)),
            () -> byAuthor.underAny(List.of("one")),
            () -> byAuthor.underAny(IntStream.range(0, 200_000).boxed().toList()),
            () -> posts.entries().counts(),
            () -> posts.entries().underAny(List.of(1)),
            () -> byAuthor.counts().counts(),
            () -> byAuthor.counts().under(1),
            () -> byAuthor.counts().removeAll(),
            () -> byAuthor.with(ReadOptions.at(kv.readTimestamp())).removeAll(),
            () -> merged.page(byAuthor.page(null, 1).next(), 1),
            () -> byAuthor.counts().page(merged.page(null, 1).next(), 1));

    assertThat(calls)
        .allSatisfy(
            call -> assertThatThrownBy(call::get).isInstanceOf(InvalidArgumentException.class));
    assertThatThrownBy(() -> kv.transact(tx -> byAuthor.removeAll()))
        .isInstanceOf(IllegalStateException.class);
    assertThat(byAuthor.count()).isEqualTo(30);
    posts.dropIndex("author");
    assertThatThrownBy(byAuthor::count).isInstanceOf(SchemaException.class);
  }

  @Test
  void aStreamInABodyShowsEachRowOnceAndACountMapsNothing() {
    fill(200);
    atomically(
        kv,
        tx -> {
          List<Integer> seen = new ArrayList<>();
          byAuthor.in(tx).map(KvEntry::getValue).stream()
              .limit(300)
              .forEach(post -> {
                seen.add(post.id);
                posts.in(tx).put(new Post(post.id, post.author + 100, ""));
              });
          assertThat(seen).hasSize(200);
        });
    assertThat(
            byAuthor
                .map(post -> {
                  throw new IllegalStateException();
                })
                .skip(1)
                .count())
        .isEqualTo(199);
  }

  private void fill(int rows) {
    for (int first = 0; first < rows; first += 2_000) {
      posts.insertAll(
          IntStream.range(first, Math.min(rows, first + 2_000))
              .mapToObj(id -> new Post(id, id % 10, ""))
              .toList());
    }
  }

  private static Table<Integer, Post> open(ReplicatedKv kv) {
    return Table.builder("t", Post.class, "id", Integer.class).index("author", "author").open(kv);
  }
}
