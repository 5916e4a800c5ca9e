// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static io.kvorum.testkit.contract.EveryStore.bytes;
import static io.kvorum.testkit.contract.EveryStore.inThread;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.Guard;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Sequence;
import io.kvorum.api.Transaction;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No call starves among others that want its keys. */
@Timeout(300)
@Tag("slow")
@Simulated
final class OldestCommitsTest {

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

  private static final List<String> ACCOUNTS =
      IntStream.range(450, 550).mapToObj(String::valueOf).toList();

  private static void pause(long millis) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
  }

  /* Runs a call while two threads repeat a step. A step that fails fails the test. */
  @SuppressWarnings("DistinctVarargsChecker")
  private static void beside(IntConsumer step, long pauseMillis, Runnable call) {
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger steps = new AtomicInteger();
    Runnable rival =
        () -> {
          while (!isOver.get()) {
            step.accept(steps.getAndIncrement());
            pause(pauseMillis);
          }
        };
    CompletableFuture<?> rivals = CompletableFuture.allOf(inThread(rival), inThread(rival));
    try {
      call.run();
    } finally {
      isOver.set(true);
      rivals.join();
    }
  }

  /* The body takes long enough for the rivals to change what it has read, unless they wait. */
  private static void commitsBeside(
      ReplicatedKv kv, IntConsumer rival, long bodyMillis, Consumer<Transaction> read) {
    map(kv).putAll(ACCOUNTS.stream().collect(Collectors.toMap(key -> key, key -> 0L)));
    AtomicInteger runs = new AtomicInteger();
    beside(
        rival,
        bodyMillis / 3,
        () ->
            kv.transact(tx -> {
              assertThat(runs.incrementAndGet()).as("runs").isLessThan(15);
              read.accept(tx);
              pause(bodyMillis);
              tx.put(bytes("total"), bytes(""));
              return true;
            }));
    assertThat(runs).as("the rivals have won at first").hasValueGreaterThan(1);
  }

  private static IntConsumer deposit(ReplicatedKv kv) {
    return i -> map(kv).merge(ACCOUNTS.get(i * 37 % ACCOUNTS.size()), 1L, Long::sum);
  }

  @Test
  void aScanCommitsBesideSmallTransactions() {
    stores.forEach(
        kv -> commitsBeside(kv, deposit(kv), 150, tx -> map(kv).in(tx).entries(null, null, 1_000)));
  }

  @Test
  void soDoesASlowBodyThatReadsManyKeys() {
    stores.forEach(
        kv -> commitsBeside(kv, deposit(kv), 1_500, tx -> map(kv).in(tx).getAll(ACCOUNTS)));
  }

  @Test
  void soDoesABodyThatReadsAnotherKeyInEachRun() {
    stores.forEach(kv -> {
      AtomicInteger hot = new AtomicInteger();
      IntConsumer rival =
          i -> kv.transact(tx -> map(kv).in(tx).merge(ACCOUNTS.get(hot.get()), 1L, Long::sum));
      commitsBeside(kv, rival, 300, tx -> map(kv).in(tx).get(ACCOUNTS.get(hot.incrementAndGet())));
    });
  }

  @Test
  void aCallThatLosesToPlainWritesLetsYoungerTransactionsThrough() {
    stores.forEach(kv -> {
      AtomicInteger runs = new AtomicInteger();
      List<CompletableFuture<?>> younger = new ArrayList<>();
      kv.transact(tx -> {
        assertThat(runs.incrementAndGet()).isLessThan(50);
        tx.put(bytes("total"), Codec.int32().encode(map(kv).in(tx).entries("1", "3", 9).size()));
        if (runs.get() == 5) {
          younger.add(inThread(() -> map(kv).merge("2", 1L, Long::sum)));
        }
        if (younger.stream().noneMatch(CompletableFuture::isDone)) {
          inThread(() -> map(kv).put("1", 1L)).join();
        }
        return true;
      });
      assertThat(younger.get(0)).isCompleted();
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allWorkersGetJobsFromTheHeadOfOneQueue(boolean sharded) {
    List<ReplicatedKv> places =
        new ArrayList<>(List.of(sharded ? stores.client.sharded() : stores.client.kv()));
    stores
        .cluster
        .running()
        .forEach(node -> places.add(sharded ? node.groups().sharded() : node.kv()));
    Function<ReplicatedKv, KvMap<Integer, Integer>> queue =
        kv -> kv.map("queue/", Codec.int32(), Codec.int32());
    queue
        .apply(places.get(0))
        .putAll(IntStream.range(0, 160).boxed().collect(Collectors.toMap(i -> i, i -> i)));
    Map<Integer, Integer> jobs = new ConcurrentHashMap<>();
    AtomicInteger runs = new AtomicInteger();
    IntConsumer work =
        worker -> {
          ReplicatedKv kv = places.get(worker % places.size());
          Function<Transaction, Boolean> claim =
              tx -> {
                runs.incrementAndGet();
                var head = queue.apply(kv).in(tx).entries(null, null, 1);
                head.forEach(job -> queue.apply(kv).in(tx).remove(job.getKey()));
                return !head.isEmpty();
              };
          while (kv.transact(claim)) {
            jobs.merge(worker, 1, Integer::sum);
          }
        };
    IntStream.range(0, 8)
        .mapToObj(i -> inThread(() -> work.accept(i)))
        .toList()
        .forEach(CompletableFuture::join);
    assertThat(jobs.values().stream().mapToInt(count -> count).sum()).isEqualTo(160);
    assertThat(jobs.values()).hasSize(8).allMatch(count -> count >= 10);
    assertThat(runs).hasValueLessThan(3 * 160);
  }

  @Test
  void theFirstCallsOfASequenceShareTheirBlocks() {
    stores.forEach(kv -> {
      Sequence ids = kv.sequence("ids", 16);
      Set<Long> numbers = ConcurrentHashMap.newKeySet();
      Stream.generate(() -> inThread(() -> numbers.add(ids.next())))
          .limit(64)
          .toList()
          .forEach(CompletableFuture::join);
      assertThat(numbers).hasSize(64).allMatch(number -> number >= 1 && number <= 64);
      assertThat(kv.counter("ids").get()).isEqualTo(64);
    });
  }

  @Test
  void aFailedReservationFailsOnlyItsOwnCall() {
    AtomicBoolean isFirst = new AtomicBoolean(true);
    Guard failsOnce =
        tx -> {
          if (isFirst.getAndSet(false)) {
            pause(200);
            throw new IllegalStateException("first");
          }
        };
    Sequence ids = stores.client.kv().guardedBy(failsOnce).sequence("guarded", 100);
    Set<Long> numbers = ConcurrentHashMap.newKeySet();
    Stream.generate(() -> inThread(() -> numbers.add(ids.next())).exceptionally(e -> null))
        .limit(8)
        .toList()
        .forEach(CompletableFuture::join);
    assertThat(numbers).hasSize(7).doesNotContain(ids.next());
  }
}
