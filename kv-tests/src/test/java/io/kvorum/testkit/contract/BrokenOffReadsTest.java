// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static io.kvorum.testkit.contract.EveryStore.inThread;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvListing;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.records.Table;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A read that a close or an interrupt breaks off gives right data or throws, and leaks nothing. */
@Timeout(300)
@Tag("slow")
@Tag("gate")
final class BrokenOffReadsTest {

  record Row(int id, int half) {}

  record Filed(String folder, int id) {}

  private static final int KEYS = 3_000;
  private static final KeyRange RANGE = KeyRange.prefix(bytes("m/"));
  private static final int RACES = 20 * Integer.getInteger("kvorum.effort", 1);

  @TempDir static Path folder;
  private static EveryStore stores;

  private final Random random = new Random(Seeds.of(BrokenOffReadsTest.class));

  @BeforeAll
  static void start() {
    stores = new EveryStore(folder);
  }

  @AfterAll
  static void stop() {
    stores.close();
  }

  private static void fill(ReplicatedKv kv) {
    kv.write(
        IntStream.range(4_500, 4_500 + KEYS)
            .mapToObj(i -> Mutation.put(bytes("m/" + i), bytes("m/" + i)))
            .toList());
  }

  /* The close comes within the given time, which is about that of the read. */
  private void race(Runnable close, long nanos, ThrowingCallable read, Class<?> refusal) {
    long delay = random.nextLong(nanos);
    CompletableFuture<?> closed =
        inThread(() -> {
          LockSupport.parkNanos(delay);
          close.run();
        });
    Throwable thrown = catchThrowable(read);
    closed.join();
    if (thrown != null) {
      assertThat(thrown).isInstanceOf(refusal).hasMessageContaining("closed");
    }
  }

  @Test
  void aCursorThatAnotherThreadClosesDoesNotEndEarly() {
    stores.forEach(kv -> {
      fill(kv);
      for (int i = 0; i < 5 * RACES; i++) {
        MvccCursor cursor = kv.openCursor(RANGE);
        race(
            cursor::close,
            TimeUnit.MILLISECONDS.toNanos(3),
            () -> {
              int keys = 0;
              for (; cursor.next(); keys++) {
                assertThat(cursor.value()).isEqualTo(bytes("m/" + (4_500 + keys)));
              }
              assertThat(keys).isEqualTo(KEYS);
            },
            IllegalStateException.class);
      }
    });
  }

  @Test
  void norDoesALargeValue() {
    GeneratedValue large = new GeneratedValue(1, 17 << 20);
    stores.forEach(kv -> {
      kv.putStream(bytes("large"), large.stream());
      for (int i = 0; i < RACES; i++) {
        LargeValue value = requireNonNull(kv.openStream(bytes("large")));
        race(
            value::close,
            TimeUnit.MILLISECONDS.toNanos(30),
            () -> large.check(value),
            IOException.class);
      }
    });
  }

  /* Returns the exception of an iterator's step in an interrupted thread. */
  private static <T> Throwable interruptAfterFirst(Iterator<T> items, List<T> found) {
    found.add(items.next());
    Thread.currentThread().interrupt();
    Throwable thrown =
        catchThrowable(() -> {
          while (items.hasNext()) {
            found.add(items.next());
          }
        });
    assertThat(Thread.interrupted()).isTrue();
    assertThat(thrown).isInstanceOf(UnavailableException.class);
    return thrown;
  }

  @Test
  void anIteratorGoesOnAfterAnInterruptOrRefusesTo() {
    stores.forEach(kv -> {
      Table<Integer, Row> table =
          Table.builder("rows", Row.class, "id", Integer.class).index("half", "half").open(kv);
      List<Row> rows = IntStream.range(0, KEYS).mapToObj(id -> new Row(id, 2 * id / KEYS)).toList();
      table.putAll(rows);
      KvListing<Row> indexed = table.entriesBy("half").map(KvEntry::getValue);
      for (KvListing<Row> listing : List.of(table.entries().map(KvEntry::getValue), indexed)) {
        Iterator<Row> items = listing.stream().iterator();
        List<Row> found = new ArrayList<>();
        interruptAfterFirst(items, found);
        items.forEachRemaining(found::add);
        assertThat(found).isEqualTo(rows);
      }
    });
    Table<Integer, Row> remote =
        Table.builder("rows", Row.class, "id", Integer.class)
            .index("half", "half")
            .open(stores.client.kv());
    Iterator<?> merged = remote.entriesBy("half").underAny(List.of(0, 1)).stream().iterator();
    Throwable first = interruptAfterFirst(merged, new ArrayList<>());
    assertThatThrownBy(merged::hasNext).isInstanceOf(IllegalStateException.class).hasCause(first);
  }

  /* The keys under an empty text are no range of their own, so each is tested. */
  @Test
  void anIteratorKeepsTheEntryThatItWasAboutToTest() {
    KvMap<Filed, String> map =
        stores.client.kv().map("filed/", Codec.ofRecord(Filed.class), Codec.utf8());
    List<Filed> keys = IntStream.range(0, KEYS).mapToObj(id -> new Filed("", id)).toList();
    map.putAll(keys.stream().collect(Collectors.toMap(key -> key, key -> "")));
    Iterator<Filed> items = map.keys().under("").stream().iterator();
    List<Filed> found = new ArrayList<>();
    while (found.size() < KEYS / 2) {
      found.add(items.next());
    }

    interruptAfterFirst(items, found);

    items.forEachRemaining(found::add);
    assertThat(found).isEqualTo(keys);
  }

  @Test
  void interruptedOpensOfCursorsDoNotUseUpThoseOfAClient() {
    ReplicatedKv kv = stores.client.kv().withTimeout(Duration.ofSeconds(5));
    fill(kv);
    for (int interrupted = 0; interrupted < 300; ) { // each of three nodes allows a client 64
      Thread.currentThread().interrupt();
      if (catchThrowable(() -> kv.openCursor(RANGE).close()) != null) {
        interrupted++;
      }
      assertThat(Thread.interrupted()).isTrue();
      kv.get(bytes("m/4500")); // paces the opens
    }

    try (MvccCursor cursor = kv.openCursor(RANGE)) {
      assertThat(cursor.next()).isTrue();
    }
  }

  @Test
  void aCloseEndsTheWaitForAMirror() {
    KvMirror<String, String> mirror =
        stores.client.kv().map("n/", Codec.utf8(), Codec.utf8()).mirror(10, Duration.ofMinutes(1));
    CompletableFuture<?> waiting = inThread(() -> mirror.await(Long.MAX_VALUE, Duration.ofDays(1)));

    mirror.close();

    await().until(waiting::isDone);
    assertThatThrownBy(waiting::join).hasCauseInstanceOf(UnavailableException.class);
  }
}
