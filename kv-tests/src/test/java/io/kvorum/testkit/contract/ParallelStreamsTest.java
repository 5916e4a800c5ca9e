// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.inThread;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Spliterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A parallel stream gives the sequential result, and a commit checks all that it has read. */
@Timeout(300)
@Tag("slow")
@Tag("gate")
final class ParallelStreamsTest {

  record Row(int id, String shelf, int value) {}

  /** More than a page, and more than the first batch that the JDK splits off an iterator. */
  private static final int ENTRIES = 1_500;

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

  /** A map and a table. In each stream of them, the last item shows the last change. */
  private record Data(ReplicatedKv kv, KvMap<String, Long> map, Table<Integer, Row> table) {

    static Data in(ReplicatedKv kv) {
      KvMap<String, Long> map = kv.map("m/", Codec.utf8(), Codec.int64());
      map.putAll(
          IntStream.range(4_000, 4_000 + ENTRIES)
              .boxed()
              .collect(Collectors.toMap(String::valueOf, i -> 0L)));
      Table<Integer, Row> table =
          Table.builder("rows", Row.class, "id", Integer.class).index("shelf", "shelf").open(kv);
      table.putAll(IntStream.range(0, ENTRIES).mapToObj(id -> new Row(id, "a", 0)).toList());
      return new Data(kv, map, table);
    }

    /** Adds a key and a row. */
    void change(int step) {
      kv.transact(tx -> {
        map.in(tx).put(String.valueOf(6_000 + step), (long) step);
        table.in(tx).put(new Row(ENTRIES + step, "b", step));
        return null;
      });
    }

    Map<String, Supplier<Stream<?>>> streamsOfStore() {
      Map<String, Supplier<Stream<?>>> streams = new LinkedHashMap<>();
      streams.put("map", () -> map.stream().map(Map.Entry::getKey));
      streams.put("keys", () -> map.keys().stream());
      streams.put("skip and filter", () -> map.keys().filter(key -> true).skip(1).stream());
      streams.put("keySet", () -> map.asMap().keySet().stream());
      streams.put("values", () -> map.asMap().values().stream());
      streams.put("entrySet", () -> map.asMap().entrySet().stream().map(Map.Entry::getKey));
      streams.put("index", () -> table.entriesBy("shelf").stream().map(Map.Entry::getValue));
      streams.put(
          "merge",
          () ->
              table.entriesBy("shelf").underAny(List.of("a", "b")).stream()
                  .map(Map.Entry::getValue));
      streams.put("groups", () -> table.entriesBy("shelf").counts().stream());
      return streams;
    }

    Map<String, Function<Transaction, Stream<?>>> streamsOfTransaction() {
      return Map.of(
          "keys in tx", tx -> map.keys().in(tx).stream(),
          "index in tx", tx -> table.in(tx).entriesBy("shelf").stream().map(Map.Entry::getValue));
    }
  }

  private int changes;

  /* The body's first run is overtaken by a change. The result must show that change. */
  private void checkRead(Data data, String name, Function<Transaction, List<?>> read) {
    AtomicBoolean isFirst = new AtomicBoolean(true);
    List<?> committed =
        data.kv.transact(tx -> {
          List<?> items = read.apply(tx);
          if (isFirst.getAndSet(false)) {
            inThread(() -> data.change(++changes)).join();
          }
          data.kv.counter("written").add(tx, 1);
          return items;
        });
    assertThat(committed.equals(data.kv.transact(read))).as(name).isTrue();
  }

  private static void forEachStream(BiConsumer<Data, Map.Entry<String, Supplier<Stream<?>>>> test) {
    stores.forEach(kv -> {
      Data data = Data.in(kv);
      data.streamsOfStore().entrySet().forEach(stream -> test.accept(data, stream));
    });
  }

  @Test
  void aParallelStreamReadsInItsCallersThread() {
    forEachStream((data, stream) -> {
      assertThat(stream.getValue().get().parallel().spliterator().trySplit())
          .as(stream.getKey())
          .isNull();
      assertThat(stream.getValue().get().parallel().toList())
          .isEqualTo(stream.getValue().get().toList());
      checkRead(data, stream.getKey(), tx -> stream.getValue().get().parallel().toList());
    });
  }

  @Test
  void soDoesAStreamOfATransaction() {
    stores.forEach(kv -> {
      Data data = Data.in(kv);
      data.streamsOfTransaction()
          .forEach(
              (name, stream) -> checkRead(data, name, tx -> stream.apply(tx).parallel().toList()));
    });
  }

  @Test
  void aStreamThatAConcatenationHandsToAnotherThreadIsChecked() {
    forEachStream((data, stream) ->
        checkRead(
            data,
            stream.getKey(),
            tx -> {
              Spliterator<?> split =
                  Stream.concat(stream.getValue().get(), Stream.empty())
                      .parallel()
                      .spliterator()
                      .trySplit();
              List<Object> items = new ArrayList<>();
              inThread(() -> split.forEachRemaining(items::add)).join();
              return items;
            }));
  }

  @Test
  void aFeedAndAMirrorGiveTheSequentialResult() {
    KvMap<String, Long> map = Data.in(stores.client.kv()).map;
    List<String> keys = map.keys().stream().toList();
    CompletableFuture<List<String>> inFeedsThread = new CompletableFuture<>();
    FeedHandler<String, Long> handler =
        new FeedHandler<>() {
          @Override
          public long position() {
            return 0;
          }

          @Override
          public void reload(Stream<MapChange<String, Long>> entries, long position) {
            Thread feeds = Thread.currentThread();
            inFeedsThread.complete(
                entries
                    .parallel()
                    .filter(any -> Thread.currentThread() == feeds)
                    .map(MapChange::key)
                    .toList());
          }

          @Override
          public void apply(List<MapChange<String, Long>> changes, long position) {}
        };

    try (BackgroundTask feed = map.feed(handler);
        KvMirror<String, Long> mirror = map.mirror(2 * ENTRIES, Duration.ofMinutes(1))) {
      assertThat(inFeedsThread.join()).isEqualTo(keys);
      assertThat(mirror.stream().parallel().map(Map.Entry::getKey).toList()).isEqualTo(keys);
    }
  }
}
