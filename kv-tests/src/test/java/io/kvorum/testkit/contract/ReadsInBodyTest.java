// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static io.kvorum.testkit.contract.EveryStore.inThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A transaction checks whatever its body reads from its store. */
@Timeout(300)
@Tag("slow")
@Simulated
final class ReadsInBodyTest {

  @TempDir static Path folder;
  private static EveryStore stores;

  @BeforeAll
  static void start() {
    stores = new EveryStore(folder);
  }

  @AfterAll
  static void stop() {
    stores.close();
  }

  private static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map("m/", Codec.utf8(), Codec.int64());
  }

  /* Each tells whether "m/6" exists, given 150 lower keys and no higher one. */
  private static Map<String, Predicate<Transaction>> reads(ReplicatedKv kv) {
    byte[] key = bytes("m/6");
    KeyRange all = KeyRange.prefix(bytes("m/"));
    Map<String, Predicate<Transaction>> reads = new LinkedHashMap<>();
    reads.put("get", tx -> kv.get(key) != null);
    reads.put("getAsync", tx -> kv.getAsync(key).join() != null);
    reads.put(
        "chained",
        tx ->
            kv.getAsync(bytes("another key"))
                    .thenComposeAsync(first -> kv.getAsync(key), stage -> inThread(stage).join())
                    .join()
                != null);
    reads.put(
        "wrapped", tx -> kv.withTimeout(Duration.ofMinutes(1)).guardedBy(any -> {}).exists(key));
    reads.put("getAll", tx -> kv.getAll(List.of(key, bytes("m/1000"))).size() == 2);
    reads.put("expiryOf", tx -> kv.expiryOf(key).isPresent());
    reads.put("openStream", tx -> content(kv.openStream(key)) != null);
    reads.put("scan", tx -> kv.scan(all, 200).size() == 151);
    reads.put("scanAsync", tx -> kv.scanAsync(all, 200).join().size() == 151);
    reads.put("reverseScan", tx -> Arrays.equals(kv.reverseScan(all, 1).get(0).key(), key));
    reads.put("second page", tx -> secondPage(kv.entries(all)).size() == 51);
    reads.put("counter", tx -> kv.counter("m/6").get() == 1);
    reads.put("map", tx -> map(kv).get("6") != null);
    reads.put("asMap", tx -> map(kv).asMap().containsKey("6"));
    reads.put("size", tx -> map(kv).size() == 151);
    reads.put("stream", tx -> map(kv).stream().toList().size() == 151);
    reads.put(
        "reversed stream",
        tx -> map(kv).entries().reverse().stream().findFirst().orElseThrow().getValue() == 1);
    reads.put("page", tx -> map(kv).keys().page(null, 200).items().size() == 151);
    reads.put("tx.exists", tx -> tx.exists(key));
    reads.put("tx.openStream", tx -> content(tx.openStream(key)) != null);
    reads.put("tx.reverseScan", tx -> Arrays.equals(tx.reverseScan(all, 1).get(0).key(), key));
    reads.put("counter in tx", tx -> kv.counter("m/6").get(tx) == 1);
    return reads;
  }

  private static List<KeyValue> secondPage(KvListing<KeyValue> all) {
    return all.page(all.page(null, 100).next(), 100).items();
  }

  private static void fill(ReplicatedKv kv) {
    map(kv)
        .putAll(
            IntStream.range(1000, 1150)
                .boxed()
                .collect(Collectors.toMap(String::valueOf, i -> 0L)));
  }

  /* The result of a transaction that reads and writes, while "m/6" appears after its first read. */
  private static boolean overtaken(ReplicatedKv kv, Predicate<Transaction> read) {
    map(kv).remove("6");
    AtomicBoolean isFirst = new AtomicBoolean(true);
    return kv.transact(tx -> {
      boolean found = read.test(tx);
      if (isFirst.getAndSet(false)) {
        inThread(() -> map(kv).put("6", 1L, Duration.ofHours(1))).join();
      }
      kv.counter("written").add(tx, 1);
      return found;
    });
  }

  @Test
  void aReadThroughTheStoreThatWouldMissAnOwnWriteIsRefused() {
    stores.forEach(kv -> {
      fill(kv);
      List<Consumer<Transaction>> writes =
          List.of(tx -> map(kv).in(tx).put("6", 1L), tx -> kv.counter("m/6").add(tx, 1));
      Map<String, Predicate<Transaction>> reads = reads(kv);
      reads.keySet().removeIf(name -> name.contains("tx"));
      for (Consumer<Transaction> write : writes) {
        reads.forEach((name, read) ->
            assertThatThrownBy(
                    () ->
                        kv.transact(tx -> {
                          write.accept(tx);
                          return read.test(tx);
                        }),
                    name)
                .hasMessageContainingAll(
                    "own write of \"m/6\"", "in(tx)", "ReadOptions.linearizable()"));
      }
      assertThat(map(kv).get("6")).isNull();
    });
  }

  @Test
  void readsThroughTheStoreThatMeetNoOwnWriteStay() {
    stores.forEach(kv -> {
      fill(kv);
      KvMap<String, Long> map = map(kv);
      kv.transact(tx -> {
        map.in(tx).put("6", 1L);
        assertThat(map.get("1000")).isZero();
        assertThat(map.keys().first()).isEqualTo("1000");
        assertThat(map.keys().page(null, 100).items()).hasSize(100);
        assertThat(map.keys().to("2").count()).isEqualTo(150);
        assertThat(map.get("6", ReadOptions.linearizable())).isNull();
        return null;
      });
      kv.transact(tx -> {
        map.keys().stream().forEach(key -> map.in(tx).put("9" + key, 2L)); // ahead of it
        return null;
      });
      assertThat(map.size()).isEqualTo(2 * 151);
    });
  }

  @Test
  void aStreamIsRefusedOnlyOnceItsCallerReachesAnOwnWrite() {
    stores.forEach(kv -> {
      fill(kv);
      Table<String, Booking> stays =
          Table.builder("stays", Booking.class, "guest", String.class)
              .index("by-room", "room")
              .open(kv);
      stays.insertAll(
          IntStream.range(10, 40).mapToObj(i -> new Booking("g" + i, "r" + i, 1)).toList());
      kv.transact(tx -> {
        map(kv).in(tx).remove("1020");
        stays.in(tx).put(new Booking("g30", "r30", 2));
        stays.in(tx).insert(new Booking("new", "r35", 1));
        for (KvListing<?> all : List.of(map(kv).entries(), stays.entriesBy("by-room"))) {
          assertThat(all.stream().limit(20).toList()).hasSize(20);
          assertThatThrownBy(() -> all.stream().limit(21).toList()).hasMessageContaining("in(tx)");
        }
        return null;
      });
    });
  }

  @Test
  @SuppressWarnings("ReferenceEquality")
  void aMergeIsRefusedOnlyOnceItsCallerReachesAnOwnWrite() {
    stores.forEach(kv -> {
      Table<String, Booking> visits = visits(kv, "visits");
      var merged = visits.entriesBy("by-room").underAny(List.of("a", "b", "c"));
      List<Consumer<Table<String, Booking>>> writes =
          List.of(
              own -> own.put(new Booking("g100", "a", 2)),
              own -> own.remove("g100"),
              own -> own.insert(new Booking("g100", "c", 1)));
      for (Consumer<Table<String, Booking>> write : writes) {
        visits.remove("g100");
        if (write != writes.get(2)) {
          visits.put(new Booking("g100", "a", 1));
        }
        kv.transact(tx -> {
          write.accept(visits.in(tx));
          for (KvListing<?> all : List.of(merged, merged.reverse())) {
            assertThat(all.stream().limit(90).toList()).hasSize(90).doesNotHaveDuplicates();
            assertThat(all.page(null, 89).items()).hasSize(89);
            assertThatThrownBy(() -> all.stream().limit(91).toList())
                .hasMessageContaining("in(tx)");
          }
          return null;
        });
      }
    });
  }

  @Test
  void aMergeHasReadTheKeysBeforeAnOwnWriteThatItDoesNotReach() {
    stores.forEach(kv -> {
      Table<String, Booking> visits = visits(kv, "overtaken");
      var merged = visits.entriesBy("by-room").underAny(List.of("a", "c"));
      AtomicBoolean isFirst = new AtomicBoolean(true);
      Booking earliest = new Booking("g000", "c", 1);
      Booking found =
          kv.transact(tx -> {
            visits.in(tx).put(new Booking("g999", "c", 1));
            Booking first = merged.stream().findFirst().orElseThrow().getValue();
            if (isFirst.getAndSet(false)) {
              inThread(() -> visits.put(earliest)).join();
            }
            return first;
          });
      assertThat(found).isEqualTo(earliest);
    });
  }

  /* The guests g010 to g190, in the rooms a and b by turns. */
  private static Table<String, Booking> visits(ReplicatedKv kv, String name) {
    Table<String, Booking> visits =
        Table.builder(name, Booking.class, "guest", String.class).index("by-room", "room").open(kv);
    visits.insertAll(
        IntStream.rangeClosed(10, 190)
            .mapToObj(i -> new Booking((i < 100 ? "g0" : "g") + i, i % 2 == 0 ? "a" : "b", 1))
            .toList());
    return visits;
  }

  record Booking(String guest, String room, int nights) {}

  @Test
  void aListingByAnIndexIsRefusedOnlyForItsOwnRows() {
    stores.forEach(kv -> {
      Table<String, Booking> bookings =
          Table.builder("bookings", Booking.class, "guest", String.class)
              .index("by-room", "room")
              .open(kv);
      bookings.insertAll(List.of(new Booking("ann", "7", 1), new Booking("bob", "8", 1)));
      kv.transact(tx -> {
        bookings.in(tx).put(new Booking("ann", "7", 2));
        bookings.in(tx).insert(new Booking("cy", "9", 1));
        var byRoom = bookings.entriesBy("by-room");
        assertThat(byRoom.under("8").stream()).hasSize(1);
        assertThat(byRoom.under("8").count()).isOne();
        assertThatThrownBy(byRoom.under("7")::first).hasMessageContaining("in(tx)");
        assertThatThrownBy(byRoom.under("9")::count).hasMessageContaining("in(tx)");
        return null;
      });
    });
  }

  @Test
  void everyReadIsCheckedAtTheCommit() {
    stores.forEach(kv -> {
      fill(kv);
      reads(kv).forEach((name, read) -> assertThat(overtaken(kv, read)).as(name).isTrue());
    });
  }

  @Test
  void aReadThroughAnotherNodeIsCheckedAndOneOfAnotherStoreIsNot() {
    ReplicatedKv kv = stores.cluster.node("n1").kv();
    KvNode other = stores.cluster.node("n2");
    assertThat(overtaken(kv, tx -> map(other.kv()).containsKey("6"))).isTrue();
    AtomicInteger runs = new AtomicInteger();
    assertThat(
            overtaken(
                kv,
                tx -> {
                  var _ = map(other.groups().sharded()).containsKey("6");
                  return runs.incrementAndGet() > 1;
                }))
        .isFalse();
  }

  @Test
  void aBodyThatWritesNothingSeesOneStateWhileEachRunIsOvertaken() {
    stores.forEach(kv -> {
      fill(kv);
      reads(kv)
          .forEach((name, read) -> {
            boolean agrees =
                kv.transact(tx -> {
                  boolean before = tx.exists(bytes("m/6"));
                  inThread(
                          before
                              ? () -> map(kv).remove("6")
                              : () -> map(kv).put("6", 1L, Duration.ofHours(1)))
                      .join();
                  return read.test(tx) == before;
                });
            assertThat(agrees).as(name).isTrue();
          });
    });
  }

  @Test
  void namedOptionsMirrorsAndKeysThatAScanDidNotReachAreNotChecked() {
    stores.forEach(kv -> {
      fill(kv);
      AtomicInteger runs = new AtomicInteger();
      assertThat(
              overtaken(
                  kv,
                  tx -> {
                    assertThat(map(kv).get("6", ReadOptions.linearizable())).isNull();
                    assertThat(kv.scan(KeyRange.all(), 200, ReadOptions.at(kv.readTimestamp())))
                        .hasSize(150);
                    assertThat(kv.scan(KeyRange.all(), 1)).hasSize(1);
                    try (MvccCursor cursor = kv.openCursor(KeyRange.all())) {
                      assertThat(cursor.next()).isTrue();
                    }
                    map(kv).mirror(200, Duration.ofMinutes(1)).close();
                    assertThat(kv.sequence("z/ids", 1).next()).isPositive();
                    return runs.incrementAndGet() > 1;
                  }))
          .isFalse();
    });
  }

  @Test
  void aBodyCanWaitForAKeyAndLeaveACursorOpen() {
    stores.forEach(kv -> {
      List<MvccCursor> cursors = new ArrayList<>();
      kv.transact(tx -> {
        for (int polls = 0; !map(kv).containsKey("6"); polls++) {
          assertThat(polls).isZero();
          inThread(() -> map(kv).put("6", 1L)).join();
        }
        return cursors.add(kv.openCursor(KeyRange.only(bytes("m/6"))));
      });
      assertThat(cursors).isNotEmpty().allMatch(MvccCursor::next);
      cursors.forEach(MvccCursor::close);
    });
  }

  @Test
  void onlyTheTransactionShowsItsOwnWrites() {
    byte[] large = new byte[2 << 20];
    new Random(1).nextBytes(large);
    stores.forEach(kv -> {
      Counter counter = kv.counter("n");
      kv.putStream(bytes("a"), new ByteArrayInputStream(large));
      kv.transact(tx -> {
        counter.add(tx, 2);
        assertThat(counter.get(ReadOptions.linearizable())).isZero();
        assertThat(counter.get(tx)).isEqualTo(2);
        tx.copy(bytes("a"), bytes("b"));
        tx.copy(bytes("b"), bytes("c"));
        tx.put(bytes("a"), bytes("short"));
        LargeValue committed = kv.openStream(bytes("a"), ReadOptions.linearizable());
        assertThat(Arrays.equals(content(committed), large)).isTrue();
        assertThat(Arrays.equals(content(tx.openStream(bytes("c"))), large)).isTrue();
        assertThat(content(tx.openStream(bytes("a")))).isEqualTo(bytes("short"));
        return true;
      });
    });
  }

  @Test
  void racingBuyersGetEachSeatOnce() {
    stores.forEach(kv -> {
      Queue<Long> seats = new ConcurrentLinkedQueue<>();
      Counter taken = kv.counter("taken");
      Runnable buy =
          () ->
              kv.transact(tx -> {
                long seat = taken.get();
                if (seat < 10) {
                  taken.add(tx, 1);
                  tx.onCommit(commit -> seats.add(seat));
                }
                if (map(kv).size() < 1) {
                  map(kv).in(tx).put(Thread.currentThread().getName(), seat);
                }
                return true;
              });
      Runnable buyWithoutScan =
          () ->
              kv.transact(tx -> {
                long seat = taken.get();
                if (seat < 30) {
                  tx.put(
                      bytes("taken"),
                      Codec.int64().encode(seat + 1)); // the next caller runs on top of it
                  tx.onCommit(commit -> seats.add(seat));
                }
                return true;
              });
      Stream.generate(() -> inThread(buy)).limit(12).toList().forEach(CompletableFuture::join);
      Stream.generate(() -> inThread(buyWithoutScan))
          .limit(64)
          .toList()
          .forEach(CompletableFuture::join);
      assertThat(seats).hasSize(30).doesNotHaveDuplicates();
      assertThat(map(kv).size()).isEqualTo(1);
    });
  }

  /* In the sharded store the empty gap from "m/4999" to "m/7000" belongs to another group. */
  @Test
  void moreScansThanTheLogTakesAreMergedAndChecked() {
    stores.forEach(kv ->
        assertThat(
                overtaken(
                    kv,
                    tx -> {
                      IntStream.concat(IntStream.range(4990, 5000), IntStream.range(7000, 8050))
                          .forEach(i -> tx.scan(KeyRange.prefix(bytes("m/" + i)), 1));
                      return !tx.scan(KeyRange.prefix(bytes("m/6")), 1).isEmpty();
                    }))
            .isTrue());
  }

  @Test
  void allListenersRunInOrderThoughSomeThrow() {
    stores.forEach(kv -> {
      List<Integer> called = new ArrayList<>();
      assertThatThrownBy(() ->
              kv.transact(tx -> {
                map(kv).in(tx).put("1", 1L);
                map(kv).in(tx).put("6", 1L);
                IntStream.range(0, 4)
                    .forEach(i ->
                        tx.onCommit(commit -> {
                          called.add(i);
                          if (i % 2 == 0) {
                            throw new IllegalStateException("listener " + i);
                          }
                        }));
                return true;
              }))
          .hasMessage("listener 0")
          .hasSuppressedException(new IllegalStateException("listener 2"));
      assertThat(called).containsExactly(0, 1, 2, 3);
      assertThat(map(kv).size()).isEqualTo(2);
    });
  }

  private static byte @Nullable [] content(@Nullable LargeValue value) {
    try (value) {
      return value == null ? null : value.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
