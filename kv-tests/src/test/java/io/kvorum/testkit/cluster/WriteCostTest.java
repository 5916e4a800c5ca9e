// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.Counter;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.io.ByteArrayInputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a commit costs in runs and in memory, whatever its size and the number of its rivals. */
@Tag("slow")
@Timeout(600)
final class WriteCostTest {

  private static final int COMMITS = 2_000;
  private static final byte[] HOT = bytes("hot");

  enum Shape {
    PLAIN,
    SCANS,
    EXPIRY,
    LARGE
  }

  /** For one commit. */
  private record Cost(double runs, double bytes) {}

  private final AtomicInteger runs = new AtomicInteger();
  private KvNode node;
  private ReplicatedKv kv;

  @BeforeEach
  void start(@TempDir Path folder) {
    node = KvNode.open(folder);
    kv = node.kv().withTimeout(Duration.ofMinutes(3));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @ParameterizedTest
  @EnumSource
  void tenTimesTheCallersCostACommitAtMostTwiceAsMuch(Shape shape) {
    SoftAssertions softly = new SoftAssertions();
    for (boolean hasHotKey : new boolean[] {false, true}) {
      Cost few = costOf(shape, hasHotKey, 200);
      Cost many = costOf(shape, hasHotKey, 2_000);
      System.out.println(shape + (hasHotKey ? ", a hot key: " : ": ") + few + " and " + many);
      softly.assertThat(many.runs).as("runs, hot: %s", hasHotKey).isLessThanOrEqualTo(2 * few.runs);
      softly
          .assertThat(many.bytes)
          .as("bytes, hot: %s", hasHotKey)
          .isLessThanOrEqualTo(2 * few.bytes);
    }
    softly.assertAll();
  }

  private Cost costOf(Shape shape, boolean hasHotKey, int callers) {
    KvMap<Long, Long> counts =
        kv.map(hasHotKey + "/" + callers + "/", Codec.int64(), Codec.int64());
    counts.put(-1L, 0L);
    runs.set(0);
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getTotalThreadAllocatedBytes();
    inThreads(
        callers,
        caller -> {
          for (int call = caller; call < COMMITS; call += callers) {
            long key = hasHotKey && caller % 4 == 0 ? -1 : caller;
            int number = call;
            boolean _ =
                kv.transact(tx -> {
                  runs.incrementAndGet();
                  counts.in(tx).merge(key, 1L, Long::sum);
                  return addTo(tx, shape, key, number);
                });
          }
        });
    long bytes = threads.getTotalThreadAllocatedBytes() - before;
    assertThat(counts.get(-1L)).isEqualTo(hasHotKey ? COMMITS / 4 : 0);
    return new Cost(runs.get() / (double) COMMITS, bytes / (double) COMMITS);
  }

  private static boolean addTo(Transaction tx, Shape shape, long key, int call) {
    switch (shape) {
      case PLAIN -> {}
      case SCANS -> {
        for (int i = 0; i < 16; i++) {
          assertThat(tx.scan(KeyRange.prefix(bytes("empty/" + call + "/" + i)), 10)).isEmpty();
        }
      }
      case EXPIRY -> tx.put(bytes("seen/" + key), HOT, Duration.ofHours(1));
      case LARGE -> tx.put(bytes("photo/" + call), new byte[call % 25 == 0 ? 300_000 : 1]);
    }
    return true;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBodyThatTheTailCannotServeRunsAboutTwice(boolean scans) {
    KvMap<Long, Long> ledger = kv.map("ledger/", Codec.int64(), Codec.int64());
    Counter number = kv.counter("number");
    inThreads(
        12,
        caller -> {
          for (int call = 0; call < 15; call++) {
            int _ =
                kv.transact(tx -> {
                  long next = number.get(tx) + 1;
                  number.add(tx, 1);
                  if (scans) {
                    var _ = ledger.in(tx).entries().reverse().first();
                    ledger.in(tx).put(next, next);
                  } else {
                    tx.put(HOT, HOT, Duration.ofHours(1));
                  }
                  LockSupport.parkNanos(15_000_000);
                  return runs.incrementAndGet();
                });
          }
        });
    assertThat(number.get()).isEqualTo(180);
    assertThat(runs.get() / 180.0).isLessThan(2.45);
  }

  @ParameterizedTest
  @CsvSource({
    "5000, 1, 1, false",
    "0, 300000, 1, false",
    "0, 1, 300000, false",
    "0, 3000000, 1, false", // staged
    "0, 1, 1100000, false", // staged
    "0, 1, 4300000, true"
  })
  void aTransactionGetsThroughBesidePlainWritesOfAnySize(
      int reads, int written, int put, boolean streams, @TempDir Path folder) {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      kv = cluster.awaitLeader().groups().add("more", cluster.group()).kv();
      kv = kv.withTimeout(Duration.ofMinutes(3));
      getThrough(reads, written, put, streams);
    }
  }

  private void getThrough(int reads, int written, int put, boolean streams) {
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger puts = new AtomicInteger();
    CompletableFuture<Void> rivals =
        CompletableFuture.runAsync(
            () ->
                inThreads(
                    2,
                    caller -> {
                      while (!isOver.get()) {
                        byte[] value =
                            Arrays.copyOf(Codec.int32().encode(puts.incrementAndGet()), 4 + put);
                        Commit _ =
                            streams
                                ? kv.putStream(HOT, new ByteArrayInputStream(value))
                                : kv.put(HOT, value);
                      }
                    }),
            Thread.ofPlatform()::start);
    List<byte[]> keys = IntStream.range(0, reads).mapToObj(i -> bytes("item/" + i)).toList();
    try {
      await().until(() -> puts.get() > 20);
      int _ =
          kv.transact(tx -> {
            assertThat(runs.incrementAndGet()).isLessThanOrEqualTo(25);
            boolean _ = tx.exists(HOT);
            int found = tx.getAll(keys).size();
            LockSupport.parkNanos(200_000_000);
            tx.put(bytes("result"), new byte[written]);
            return found;
          });
    } finally {
      isOver.set(true);
      rivals.join();
    }
  }

  private static void inThreads(int count, IntConsumer caller) {
    CompletableFuture<Boolean> go = new CompletableFuture<>();
    List<CompletableFuture<Void>> all =
        IntStream.range(0, count)
            .mapToObj(i ->
                CompletableFuture.runAsync(
                    () -> {
                      var _ = go.join();
                      caller.accept(i);
                    },
                    Thread::startVirtualThread))
            .toList();
    go.complete(true);
    all.forEach(CompletableFuture::join);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
