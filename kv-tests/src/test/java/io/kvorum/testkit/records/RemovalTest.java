// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.records;

import static io.kvorum.testkit.records.Instances.atomically;
import static io.kvorum.testkit.records.Instances.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.range.KeyQuery;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.testkit.ThrowawayGroup;
import io.kvorum.testkit.contract.Decorated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which rows {@code removeAll} removes beside other writers, and at which cost. */
@Tag("slow")
@Tag("gate")
class RemovalTest {
  record Session(int id, String user, int seen, List<Integer> days) {
    Session(int id, String user, int seen) {
      this(id, user, seen, List.of());
    }
  }

  record Message(String room, int time) {}

  /** More than one step. */
  private static final int ROWS = 1_200;

  private final AtomicInteger seeks = new AtomicInteger();
  private final ThrowawayGroup group =
      ThrowawayGroup.start(
          1,
          node ->
              OtherStores.counting(1 << 20, 512)
                  .through((store, method, arguments, forward) -> {
                    if (arguments != null && arguments[0] instanceof KeyQuery query) {
                      seeks.addAndGet(query.ranges().size());
                    } else if (arguments != null && arguments[0] instanceof KeyRange) {
                      seeks.incrementAndGet();
                    }
                    return forward.call();
                  })
                  .under(node.requestTimeout(Instances.PATIENCE)));
  private final ReplicatedKv kv = group.kv();
  private final Table<Integer, Session> sessions = open(kv);

  @AfterEach
  void close() {
    group.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRowThatMovesWithinTheListingIsRemovedAndInsertsDoNotProlongTheCall(boolean reverse) {
    fill();
    KvListing<?> ofAnn =
        beforeEachStep(
                step -> {
                  int far = 10_000 * step;
                  move(ROWS / 2 - 550 + step, "ann", far);
                  move(ROWS / 2 - 560 + step, "ann", -far);
                  move(ROWS / 2 + 550 + step, "ann", far);
                  move(ROWS / 2 + 560 + step, "ann", -far);
                  if (step == 1) {
                    move(7, "bob", 7);
                  }
                  sessions.put(new Session(-step, "ann", reverse ? -far : far));
                })
            .under("ann");

    assertThat((reverse ? ofAnn.reverse() : ofAnn).removeAll()).isEqualTo(ROWS - 1);
    assertThat(ids()).filteredOn(id -> id >= 0).containsExactly(7);
  }

  @Test
  void aRowStaysIfItMovesOutOfTheBoundsOrAmongTheSkippedItems() {
    IntStream.range(0, 6).forEach(id -> sessions.put(new Session(id, "ann", 10 * id)));
    KvListing<?> listing =
        beforeEachStep(step -> {
          move(2, "ann", 5);
          move(3, "ann", 100);
          move(4, "bob", 11);
          move(5, "cat", 50);
        });

    assertThat(listing.underAny(List.of("ann", "bob")).to(100).skip(2).removeAll()).isOne();
    assertThat(ids()).containsExactly(0, 1, 2, 3, 5);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSkippedRowIsNotRemovedThroughItsOtherEntry(boolean isInBody) {
    sessions.put(new Session(1, "", 0, List.of(1, 30)));
    sessions.put(new Session(2, "", 0, List.of(2, 20)));
    sessions.put(new Session(3, "", 0, List.of(3, 10)));
    KvListing<?> older = sessions.entriesBy("day").reverse().skip(2);

    long removed = isInBody ? kv.transact(tx -> older.in(tx).removeAll()) : older.removeAll();
    assertThat(removed).isOne();
    assertThat(ids()).containsExactly(1, 2);
  }

  @Test
  void itPassesRowsThatExpireFasterThanAFullStep() {
    atomically(
        kv,
        tx ->
            IntStream.range(0, 400)
                .forEach(id ->
                    sessions
                        .in(tx)
                        .put(new Session(id, "ann", id), Duration.ofSeconds(5L * (id + 1)))));
    AtomicInteger tested = new AtomicInteger();
    KvListing<?> slow =
        sessions
            .entriesBy("user")
            .filter(row -> {
              assertThat(tested.incrementAndGet()).as("rows tested").isLessThan(3_000);
              if (tested.get() % 100 == 0) {
                Instances.inAnotherThread(() -> group.clock().advance(Duration.ofSeconds(5)));
              }
              return true;
            });

    assertThat(slow.removeAll()).isPositive();
    assertThat(ids()).isEmpty();
  }

  @Test
  void aFilterMeetsTheRowsInTheirOrderThoughOneIsPostponed() {
    sessions.putAll(IntStream.range(0, 1_100).mapToObj(id -> new Session(id, "ann", id)).toList());
    Set<Integer> met = new LinkedHashSet<>();
    KvListing<?> all =
        sessions
            .entries()
            .filter(row -> {
              if (met.add(row.getKey()) && row.getKey() == 0) {
                Instances.inAnotherThread(() -> {
                  sessions.put(new Session(0, "bob", 0));
                  IntStream.range(990, 1_010)
                      .forEach(
                          id -> sessions.put(new Session(id, "ann", id), Duration.ofSeconds(2)));
                });
              }
              return true;
            });

    assertThat(all.removeAll()).isPositive();
    assertThat(List.copyOf(met)).isSorted();
    assertThat(ids()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRowThatIsAboutToExpireStaysIfTheFilterHasRejectedItAtItsPlace(boolean byIndex) {
    sessions.putAll(IntStream.range(0, 1_100).mapToObj(id -> new Session(id, "ann", id)).toList());
    AtomicBoolean isFirstRow = new AtomicBoolean(true);
    AtomicBoolean isBehindMarker = new AtomicBoolean();
    KvListing<?> behindMarker =
        (byIndex ? sessions.entriesBy("user") : sessions.entries())
            .filter(row -> {
              if (isFirstRow.getAndSet(false)) {
                Instances.inAnotherThread(() -> {
                  sessions.put(new Session(0, "ann", 0, List.of(1)));
                  IntStream.range(1_000, 1_010)
                      .mapToObj(id -> new Session(id, "ann", id))
                      .forEach(brief -> sessions.put(brief, Duration.ofSeconds(2)));
                });
              }
              return isBehindMarker.getAndSet(isBehindMarker.get() || row.getKey() == 1_050);
            });

    assertThat(behindMarker.removeAll()).isEqualTo(49);
    assertThat(ids()).allMatch(id -> id <= 1_050);
  }

  /* After any other commit the step runs again before it throws, so the filter judges the row. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFilterThatThrowsEndsTheCallAndItsStepRemovesNothing(boolean meetsOtherCommit) {
    sessions.putAll(IntStream.range(0, 100).mapToObj(id -> new Session(id, "ann", id)).toList());
    for (RuntimeException failure :
        List.of(
            new InvalidArgumentException("its own"), new UnavailableException("its own", null))) {
      AtomicBoolean isCommitDue = new AtomicBoolean(meetsOtherCommit);
      KvListing<?> failing =
          sessions
              .entries()
              .filter(row -> {
                if (isCommitDue.getAndSet(false)) {
                  Instances.inAnotherThread(() -> kv.put(bytes("other"), bytes("")));
                }
                if (row.getKey() == 89) {
                  throw failure;
                }
                return true;
              });
      assertThatThrownBy(failing::removeAll).isSameAs(failure);
      assertThat(ids()).hasSize(100);
    }
  }

  @Test
  void itRemovesKeysOfTheGreatestLength() {
    KvMap<String, String> map = kv.map("m/", Codec.utf8(), Codec.utf8());
    for (int i = 1_000; i < 1_520; i++) {
      map.put(i + "x".repeat(MvccStore.MAX_KEY_BYTES - 6), "");
    }
    assertThat(map.entries().removeAll()).isEqualTo(520);
  }

  @Test
  void afterTheRetentionItContinuesUpToTheItemThatWasLast() {
    sessions.putAll(IntStream.range(0, 3_000).mapToObj(id -> new Session(id, "ann", id)).toList());
    AtomicBoolean isCompacted = new AtomicBoolean();
    AtomicInteger snapshots = new AtomicInteger();
    KvListing<?> listing =
        watched(method -> {
          if (method.equals("transact")) {
            sessions.put(new Session(-1, "ann", 9_999));
            isCompacted.set(snapshots.get() == 0);
          } else if (method.equals("openCursor") && isCompacted.getAndSet(false)) {
            snapshots.incrementAndGet();
            throw new ReadTimestampCompactedException(1, 2);
          }
        });

    assertThat(listing.removeAll()).isEqualTo(3_000);
    assertThat(snapshots).hasValue(1);
    assertThat(ids()).containsExactly(-1);

    KvListing<?> neverReadable =
        watched(method -> {
          if (method.equals("openCursor")) {
            throw new ReadTimestampCompactedException(1, 2);
          }
        });
    assertThatThrownBy(neverReadable::removeAll)
        .isInstanceOf(ReadTimestampCompactedException.class);
  }

  /** Cursor 1 reads the timestamp and cursor 2 the first keys. The retention ends after those. */
  @ParameterizedTest
  @CsvSource({"3, 2", "4, 1"})
  void itContinuesIfTheRetentionEndsBeforeItsFirstStepAndAgainBehindIt(
      int firstRefused, int stepsBeforeSecond) {
    fill();
    AtomicInteger cursors = new AtomicInteger();
    AtomicInteger steps = new AtomicInteger();
    List<Integer> stepsBeforeRefusals = new ArrayList<>();
    KvListing<?> listing =
        watched(method -> {
          if (method.equals("transact")) {
            steps.incrementAndGet();
          } else if (method.equals("openCursor")
              && (cursors.incrementAndGet() == firstRefused
                  || (steps.get() > 0 && stepsBeforeRefusals.size() == 1))) {
            stepsBeforeRefusals.add(steps.get());
            throw new ReadTimestampCompactedException(1, 2);
          }
        });

    assertThat(listing.removeAll()).isEqualTo(ROWS);
    assertThat(stepsBeforeRefusals).containsExactly(0, stepsBeforeSecond);
    assertThat(ids()).isEmpty();
  }

  @Test
  void aMergeSeeksEachValueAFewTimesHoweverManyStepsItTakes() {
    KvMap<Message, String> map = kv.map("m/", Codec.ofRecord(Message.class), Codec.utf8());
    List<String> rooms = IntStream.range(0, 2_000).mapToObj(room -> "r" + room).toList();
    atomically(
        kv,
        tx ->
            IntStream.range(0, 10_000)
                .forEach(n -> map.in(tx).put(new Message(rooms.get(n % 2_000), n), "")));
    map.put(new Message("other", 0), "");
    seeks.set(0);

    assertThat(map.keys().underAny(rooms).skip(3).removeAll()).isEqualTo(9_997);
    assertThat(seeks).hasValueLessThan(8 * rooms.size());
    assertThat(map.keys().stream().map(Message::time)).containsExactly(0, 0, 1, 2);
  }

  @Test
  void aDamagedRowIsRemovedAndADroppedIndexEndsTheCall() {
    sessions.put(new Session(1, "ann", 0));
    kv.put(kv.scan(KeyRange.prefix(bytes("t/row/")), 1).get(0).key(), bytes("{"));
    assertThat(sessions.entriesBy("user").removeAll()).isOne();

    sessions.put(new Session(2, "ann", 0));
    KvListing<?> dropped = beforeEachStep(step -> sessions.dropIndex("user"));
    assertThatThrownBy(dropped::removeAll).isInstanceOf(SchemaException.class);
    assertThatThrownBy(dropped::removeAll).isInstanceOf(SchemaException.class);
    assertThat(ids()).containsExactly(2);
  }

  @Test
  void aCountAfterARemovalLeavesOutTheEntriesThatHadNoRow() {
    sessions.put(new Session(1, "ann", 0));
    kv.deletePrefix(bytes("t/row/"));

    assertThat(sessions.entriesBy("user").removeAll()).isZero();
    assertThat(sessions.entriesBy("user").count()).isZero();
  }

  @Test
  void aWholeKeyBoundsAMergeAtItsPlace() {
    KvMap<Message, String> records = kv.map("m/", Codec.ofRecord(Message.class), Codec.utf8());
    KvMap<String, String> texts = kv.map("n/", Codec.utf8(), Codec.utf8());
    List<String> rooms = List.of("a/", "bb/", "c/");
    for (int n = 0; n < 9; n++) {
      records.put(new Message(rooms.get(n % 3), n / 2), "");
      texts.put(rooms.get(n % 3) + n / 2, "");
    }

    Stream.of(records.keys().underAny(rooms), texts.keys().underAny(rooms))
        .forEach(feed -> {
          List<Object> all = new ArrayList<>(feed.stream().toList());
          for (int i = 0; i < all.size(); i++) {
            assertThat(feed.to(all.get(i)).stream().toList()).isEqualTo(all.subList(0, i));
            assertThat(feed.from(all.get(i)).stream().toList()).isEqualTo(all.subList(i, 9));
            assertThat(feed.from(all.get(i)).count()).isEqualTo(9 - i);
          }
        });
    assertThat(texts.keys().underAny(rooms).to("b").stream()).containsExactly("a/0", "a/1", "a/3");
  }

  private KvListing<?> beforeEachStep(IntConsumer action) {
    AtomicInteger steps = new AtomicInteger();
    return watched(method -> {
      if (method.equals("transact")) {
        action.accept(steps.incrementAndGet());
      }
    });
  }

  /* The index "user", through a store that reports its calls from now on. */
  private KvListing<?> watched(Consumer<String> calls) {
    AtomicBoolean isOpen = new AtomicBoolean();
    KvListing<?> listing =
        open(Decorated.whole(kv, method -> calls.accept(isOpen.get() ? method : "")))
            .entriesBy("user");
    isOpen.set(true);
    return listing;
  }

  private void fill() {
    sessions.putAll(IntStream.range(0, ROWS).mapToObj(id -> new Session(id, "ann", id)).toList());
  }

  private void move(int id, String user, int seen) {
    sessions.update(id, old -> new Session(id, user, seen));
  }

  private List<Integer> ids() {
    return sessions.entries().map(KvEntry::getKey).stream().toList();
  }

  private static Table<Integer, Session> open(ReplicatedKv kv) {
    return Table.builder("t", Session.class, "id", Integer.class)
        .index("user", "user", "seen")
        .index("day", "days[]")
        .open(kv);
  }
}
