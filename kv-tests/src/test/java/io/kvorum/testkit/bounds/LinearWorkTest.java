// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.bounds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.kvorum.api.Codec;
import io.kvorum.api.CommitEvent;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.MapChange;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvorumClient;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.ThrowawayGroup;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The bytes that are allocated for each item do not grow with the number of items. */
@Tag("slow")
@Timeout(600)
final class LinearWorkTest {

  private static final int FEW = Integer.getInteger("kvorum.items", 300);
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final AtomicInteger NAMES = new AtomicInteger();

  private static ThrowawayGroup group;
  private static KvorumClient client;
  private static ReplicatedKv kv;

  @BeforeAll
  static void start() {
    group = ThrowawayGroup.start(1, node -> node.requestTimeout(PATIENCE));
    kv = group.node().kv();
    client = KvorumClient.builder().seeds(group.cluster().address(group.node().id())).start();
  }

  @AfterAll
  static void stop() {
    client.close();
    group.close();
  }

  record Mail(int id, String box, int rank) {}

  /** A filled map and table, and an empty queue. */
  static final class Fixture {
    final String name = "n" + NAMES.incrementAndGet();
    final KvMap<Integer, Long> map = kv.map(name + "map/", Codec.int32(), Codec.int64());
    final WorkQueue<Mail> queue = WorkQueue.builder(name + "queue", Mail.class).open(kv);
    final Table<Integer, Mail> table =
        Table.builder(name, Mail.class, "id", Integer.class).index("box", "box", "rank").open(kv);
    final int items;

    Fixture(int items) {
      this.items = items;
      Map<Integer, Long> entries = new HashMap<>();
      IntStream.range(0, items).forEach(i -> entries.put(i, 0L));
      map.putAll(entries);
      table.insertAll(IntStream.range(0, items).mapToObj(i -> new Mail(i, "in", i)).toList());
    }
  }

  enum Loop {
    TAKE_FIRST_ROW,
    TAKE_FIRST_BY_INDEX,
    TAKE_FIRST_OF_A_STREAM,
    TAKE_FIRST_OF_A_STREAM_BY_INDEX,
    TAKE_LAST,
    TAKE_SECOND,
    TAKE_FIRST_AND_APPEND,
    MOVE_FIRST_BY_INDEX,
    APPEND_AFTER_LAST,
    COUNT_AND_PUT,
    COUNT_AND_REMOVE,
    COUNT_BY_INDEX_AND_INSERT,
    COUNT_SEVERAL_RANGES_AND_INSERT,
    PUT_AND_GET,
    PUT_AND_PAGE,
    PUT_AND_READ_ANOTHER_WITHOUT_TX,
    PUT_AND_LIST_ANOTHER_WITHOUT_TX,
    MERGE_ONE_KEY,
    ADD_TO_ONE_COUNTER,
    ADD_AND_READ_COUNTERS,
    REMOVE_ALL_OF_ONE_KEY,
    ENQUEUE;

    @SuppressWarnings({"NullAway", "CheckReturnValue"}) // the listings are not empty
    void step(Fixture on, Transaction tx, int i) {
      var map = on.map.in(tx);
      var table = on.table.in(tx);
      var inbox = table.entriesBy("box").under("in");
      int fresh = on.items + i;
      switch (this) {
        case TAKE_FIRST_ROW -> table.remove(table.entries().first().getKey());
        case TAKE_FIRST_BY_INDEX -> table.remove(inbox.first().getKey());
        case TAKE_FIRST_OF_A_STREAM -> map.remove(map.keys().stream().findFirst().orElseThrow());
        case TAKE_FIRST_OF_A_STREAM_BY_INDEX ->
            table.remove(inbox.stream().findFirst().orElseThrow().getKey());
        case TAKE_LAST -> map.remove(map.keys().reverse().first());
        case TAKE_SECOND -> map.remove(map.keys().page(null, 2).items().get(1));
        case TAKE_FIRST_AND_APPEND -> {
          map.remove(map.keys().first());
          map.put(fresh, 1L);
        }
        case MOVE_FIRST_BY_INDEX -> table.put(new Mail(inbox.first().getKey(), "done", i));
        case APPEND_AFTER_LAST -> map.put(map.keys().reverse().first() + 1, 1L);
        case COUNT_AND_PUT -> map.put((int) map.size(), 1L);
        case COUNT_AND_REMOVE -> map.remove((int) map.size() - 1);
        case COUNT_BY_INDEX_AND_INSERT -> table.insert(new Mail(fresh, "in", (int) inbox.count()));
        case COUNT_SEVERAL_RANGES_AND_INSERT ->
            table.insert(
                new Mail(
                    fresh,
                    "out",
                    (int) table.entriesBy("box").underAny(List.of("in", "out")).count()));
        case PUT_AND_GET -> map.put(i + 1, map.get(i) + 1);
        case PUT_AND_PAGE -> map.put(i, (long) map.keys().from(i - 5).page(null, 9).items().size());
        case PUT_AND_READ_ANOTHER_WITHOUT_TX -> map.put(i, on.map.get(i + 1));
        case PUT_AND_LIST_ANOTHER_WITHOUT_TX ->
            map.put(i, (long) on.table.entriesBy("box").under("in").from(i).first().getKey());
        case MERGE_ONE_KEY -> map.merge(0, 1L, Long::sum);
        case ADD_TO_ONE_COUNTER -> kv.counter(on.name + "count").add(tx, 1);
        case ADD_AND_READ_COUNTERS -> {
          kv.counter(on.name + "count" + i).add(tx, 1);
          map.put(i, kv.counter(on.name + "count" + i).get(tx));
        }
        case REMOVE_ALL_OF_ONE_KEY -> map.keys().to(i + 1).removeAll();
        case ENQUEUE -> on.queue.in(tx).enqueue(new Mail(i, "in", i));
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aLoopOverItsOwnWrites(Loop loop) {
    assertLinear(loop, FEW, cost(loop, FEW), cost(loop, 10 * FEW));
  }

  private static long cost(Loop loop, int items) {
    Fixture fixture = new Fixture(items);
    long before = THREADS.getCurrentThreadAllocatedBytes();
    kv.transact(tx -> {
      IntStream.range(0, items - 1).forEach(i -> loop.step(fixture, tx, i));
      return null;
    });
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }

  enum Listener {
    WATCH_OF_EACH_KEY,
    LATE_WATCH_OF_EACH_KEY,
    CLIENTS_WATCH_OF_EACH_KEY,
    MIRROR_OF_EACH_TEN_KEYS,
    ONE_MIRROR,
    ONE_FEED
  }

  @ParameterizedTest
  @EnumSource
  void listenersBesideOneLargeCommit(Listener kind) throws Exception {
    assertLinear(kind, FEW, cost(kind, FEW), cost(kind, 10 * FEW));
  }

  private static long cost(Listener kind, int items) throws Exception {
    String prefix = "n" + NAMES.incrementAndGet() + "/";
    List<byte[]> keys =
        IntStream.range(0, items)
            .mapToObj(i -> Codec.utf8().encode(prefix + i / 10 + "/" + i))
            .toList();
    AtomicInteger heard = new AtomicInteger();
    List<AutoCloseable> open = new ArrayList<>();
    long start = kv.put(new byte[] {1}, new byte[0]).timestamp();
    Runnable listen = () -> listen(kind, prefix, keys, start, heard, open);
    if (kind != Listener.LATE_WATCH_OF_EACH_KEY) {
      listen.run();
    }
    Map<Long, Long> before = allocated();
    kv.write(keys.stream().map(key -> Mutation.put(key, new byte[8])).toList());
    if (kind == Listener.LATE_WATCH_OF_EACH_KEY) {
      listen.run();
    }
    await().atMost(PATIENCE).until(() -> heard.get() == items);
    long bytes =
        allocated().entrySet().stream()
            .mapToLong(after -> after.getValue() - before.getOrDefault(after.getKey(), 0L))
            .sum();
    for (AutoCloseable listener : open) {
      listener.close();
    }
    return bytes;
  }

  private static void listen(
      Listener kind,
      String prefix,
      List<byte[]> keys,
      long start,
      AtomicInteger heard,
      List<AutoCloseable> open) {
    switch (kind) {
      case WATCH_OF_EACH_KEY, LATE_WATCH_OF_EACH_KEY, CLIENTS_WATCH_OF_EACH_KEY -> {
        ReplicatedKv store = kind == Listener.CLIENTS_WATCH_OF_EACH_KEY ? client.kv() : kv;
        for (byte[] key : keys) {
          Counting watch = new Counting(heard, new CompletableFuture<>());
          store.watch(KeyRange.only(key), start).subscribe(watch);
          open.add(watch.subscription().join()::cancel);
        }
      }
      case MIRROR_OF_EACH_TEN_KEYS ->
          IntStream.range(0, keys.size() / 10)
              .forEach(i -> open.add(mirror(prefix + i + "/", heard)));
      case ONE_MIRROR -> open.add(mirror(prefix, heard));
      case ONE_FEED ->
          open.add(kv.map(prefix, Codec.utf8(), Codec.bytes()).feed(new Fed(heard, start)));
    }
  }

  private static AutoCloseable mirror(String prefix, AtomicInteger heard) {
    KvMirror<String, byte[]> mirror =
        kv.map(prefix, Codec.utf8(), Codec.bytes()).mirror(100_000, PATIENCE);
    mirror.onChange((key, before, now) -> heard.incrementAndGet());
    return mirror;
  }

  private static void assertLinear(Enum<?> what, int few, long ofFew, long ofMany) {
    System.out.println(what + ": " + ofFew / few + " and " + ofMany / few / 10 + " bytes an item");
    assertThat(ofMany).isLessThan(20 * ofFew);
  }

  private static Map<Long, Long> allocated() {
    Map<Long, Long> bytes = new HashMap<>();
    Arrays.stream(THREADS.getAllThreadIds())
        .forEach(id -> bytes.put(id, THREADS.getThreadAllocatedBytes(id)));
    bytes.values().removeIf(ofEndedThread -> ofEndedThread < 0);
    return bytes;
  }

  private record Counting(AtomicInteger heard, CompletableFuture<Flow.Subscription> subscription)
      implements Flow.Subscriber<CommitEvent> {
    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription.complete(given);
      given.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(CommitEvent event) {
      heard.addAndGet(event.changes().size());
    }

    @Override
    public void onError(Throwable why) {
      throw new AssertionError(why);
    }

    @Override
    public void onComplete() {}
  }

  private record Fed(AtomicInteger heard, long position) implements FeedHandler<String, byte[]> {
    @Override
    public void reload(Stream<MapChange<String, byte[]>> entries, long at) {
      throw new AssertionError("the position is retained");
    }

    @Override
    public void apply(List<MapChange<String, byte[]>> changes, long at) {
      heard.addAndGet(changes.size());
    }
  }
}
