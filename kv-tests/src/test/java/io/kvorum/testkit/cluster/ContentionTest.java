// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.Codec;
import io.kvorum.api.Counter;
import io.kvorum.api.KvMap;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.TransactionMap;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What hot rows cost, in runs of bodies, and who gets through. */
@Tag("slow")
@Timeout(300)
@Simulated
final class ContentionTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicBoolean over = new AtomicBoolean();
  private LocalCluster cluster;

  @BeforeEach
  void start(@TempDir Path folder) {
    cluster = LocalCluster.start(folder, 3, StableLeader::settings);
  }

  @AfterEach
  void stop() {
    over.set(true);
    threads.shutdownNow();
    cluster.close();
  }

  private List<ReplicatedKv> nodes() {
    return cluster.running().stream().map(node -> node.kv().withTimeout(PATIENCE)).toList();
  }

  private ReplicatedKv follower() {
    KvNode leader = cluster.awaitLeader();
    return cluster.running().stream().filter(n -> !n.equals(leader)).findAny().orElseThrow().kv();
  }

  private CompletableFuture<Void> callers(int count, IntConsumer caller) {
    return CompletableFuture.allOf(
        IntStream.range(0, count)
            .mapToObj(i -> CompletableFuture.runAsync(() -> caller.accept(i), threads))
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletableFuture<Void> untilOver(int count, IntConsumer call) {
    return callers(
        count,
        caller -> {
          while (!over.get()) {
            call.accept(caller);
          }
        });
  }

  private static KvMap<Long, Long> accounts(ReplicatedKv kv, String bank) {
    return kv.map(bank + "/", Codec.int64(), Codec.int64());
  }

  private static long increment(ReplicatedKv kv, Transaction tx, long millis) {
    long next = accounts(kv, "hot").in(tx).merge(0L, 1L, Long::sum);
    LockSupport.parkNanos(millis * 1_000_000);
    return next;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void transfersBetweenFewAccountsTakeFewRuns(boolean atAllNodes) {
    List<ReplicatedKv> stores =
        atAllNodes ? nodes() : List.of(cluster.awaitLeader().kv().withTimeout(PATIENCE));
    SoftAssertions softly = new SoftAssertions();
    for (int millis : new int[] {0, 2}) {
      for (int count : new int[] {2, 6, 30}) {
        softly
            .assertThat(runsOfTransfers(stores, count, millis))
            .as("runs for each commit: %d accounts, bodies of %d ms", count, millis)
            .isLessThanOrEqualTo(millis == 0 ? 2 : 2.5);
      }
    }
    softly.assertAll();
  }

  private double runsOfTransfers(List<ReplicatedKv> stores, int count, int millis) {
    int callers = 200;
    int calls = millis == 0 ? 10 : 3;
    String bank = "bank" + count + "-" + millis;
    AtomicInteger runs = new AtomicInteger();
    callers(
            callers,
            caller -> {
              ReplicatedKv kv = stores.get(caller % stores.size());
              KvMap<Long, Long> accounts = accounts(kv, bank);
              Random random = new Random(caller * 7_919L);
              for (int call = 0; call < calls; call++) {
                long from = random.nextInt(count);
                long to = (from + 1 + random.nextInt(count - 1)) % count;
                long _ =
                    kv.transact(tx -> {
                      runs.incrementAndGet();
                      return transfer(accounts.in(tx), from, to, millis);
                    });
              }
            })
        .join();
    double each = runs.get() / (double) (callers * calls);
    KvMap<Long, Long> accounts = accounts(stores.get(0), bank);
    assertThat(LongStream.range(0, count).map(id -> accounts.getOrDefault(id, 0L)).sum()).isZero();
    return each;
  }

  /* Plain writes make all calls reserve. Reservations must not keep causing each other. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void transfersRecoverFromABurstOfPlainWrites(int millis) {
    List<ReplicatedKv> stores = nodes();
    AtomicInteger runs = new AtomicInteger();
    AtomicInteger commits = new AtomicInteger();
    CompletableFuture<Void> load =
        untilOver(
            60,
            caller -> {
              ReplicatedKv kv = stores.get(caller % stores.size());
              long from = runs.get() % 6;
              long to = (from + 1 + caller % 5) % 6;
              long _ =
                  kv.transact(tx -> {
                    runs.incrementAndGet();
                    return transfer(accounts(kv, "bank").in(tx), from, to, millis);
                  });
              commits.incrementAndGet();
            });
    callers(
            12,
            caller -> {
              for (long put = 0; put < 100; put++) {
                accounts(stores.get(caller % 3), "bank").put(caller / 2L, put);
              }
            })
        .join();
    awaitMore(commits, 300);

    int runsBefore = runs.get();
    int made = awaitMore(commits, 300);

    assertThat((runs.get() - runsBefore) / (double) made).isLessThanOrEqualTo(2.5);
    over.set(true);
    load.join();
  }

  private static int awaitMore(AtomicInteger count, int least) {
    int before = count.get();
    await().atMost(PATIENCE).until(() -> count.get() >= before + least);
    return count.get() - before;
  }

  private static long transfer(
      TransactionMap<Long, Long> accounts, long from, long to, int millis) {
    long left = accounts.merge(from, -1L, Long::sum);
    accounts.merge(to, 1L, Long::sum);
    LockSupport.parkNanos(millis * 1_000_000L);
    return left;
  }

  /* The hottest part of TPC-C: each call reads one of 4 warehouses, and every other one writes it. */
  @Test
  void ordersAndPaymentsAtAllNodesRarelyRunTwice() {
    SoftAssertions softly = new SoftAssertions();
    softly.assertThat(runsOfOrders(8)).as("8 terminals").isLessThanOrEqualTo(1.5);
    softly.assertThat(runsOfOrders(24)).as("24 terminals").isLessThanOrEqualTo(2); // mean 1.9
    softly.assertAll();
  }

  private double runsOfOrders(int terminals) {
    List<ReplicatedKv> stores = nodes();
    AtomicInteger runs = new AtomicInteger();
    int calls = 1_200;
    AtomicInteger left = new AtomicInteger(calls);
    callers(
            terminals,
            terminal -> {
              ReplicatedKv kv = stores.get(terminal % stores.size());
              Random random = new Random(terminal * 7_919L);
              while (left.getAndDecrement() > 0) {
                long warehouse = terminal % 4;
                long district = 10 * warehouse + random.nextInt(10);
                boolean pays = random.nextBoolean();
                long _ =
                    kv.transact(tx -> {
                      runs.incrementAndGet();
                      if (pays) {
                        accounts(kv, "warehouses").in(tx).merge(warehouse, 1L, Long::sum);
                      } else {
                        var _ = accounts(kv, "warehouses").in(tx).get(warehouse);
                      }
                      long order = accounts(kv, "districts").in(tx).merge(district, 1L, Long::sum);
                      LockSupport.parkNanos(200_000);
                      accounts(kv, "orders" + district).in(tx).put(order, 0L);
                      return order;
                    });
              }
            })
        .join();
    return runs.get() / (double) calls;
  }

  @Test
  void eachNodeAndEachClientGetsAShareOfOneKey() {
    assertThat(leastShare(nodes())).isGreaterThanOrEqualTo(0.2);
    try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
      ReplicatedKv leader = cluster.awaitLeader().kv();
      // The client gets 2 to 8 %, depending on the seed.
      assertThat(leastShare(List.of(leader, follower(), client.kv()))).isGreaterThan(0.015);
    }
  }

  private double leastShare(List<ReplicatedKv> stores) {
    int commits = 1_500;
    AtomicIntegerArray counts = new AtomicIntegerArray(stores.size());
    AtomicInteger left = new AtomicInteger(commits);
    callers(
            24,
            caller -> {
              ReplicatedKv kv = stores.get(caller % stores.size());
              while (left.getAndDecrement() > 0) {
                long _ = kv.transact(tx -> increment(kv, tx, 0));
                counts.incrementAndGet(caller % stores.size());
              }
            })
        .join();
    return IntStream.range(0, stores.size()).map(counts::get).min().orElseThrow()
        / (double) commits;
  }

  @ParameterizedTest
  @CsvSource({"4, 0, 100", "2, 20, 150"})
  void aClientWithAShortTimeoutCommitsBesideABusyLeader(int callers, int millis, int timeout) {
    assumeTrue(TestWorld.isSimulated(), "a real host may stall for longer than the timeout");
    ReplicatedKv leader = cluster.awaitLeader().kv().withTimeout(PATIENCE);
    try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
      long first = client.kv().transact(tx -> increment(client.kv(), tx, 0));
      AtomicInteger commits = new AtomicInteger();
      CompletableFuture<Void> load =
          untilOver(
              callers,
              caller -> {
                long _ = leader.transact(tx -> increment(leader, tx, millis));
                commits.incrementAndGet();
              });
      awaitMore(commits, 40);

      ReplicatedKv hasty = client.kv().withTimeout(Duration.ofMillis(timeout));
      for (int call = 0; call < 20; call++) {
        long _ = hasty.transact(tx -> increment(hasty, tx, millis));
      }
      over.set(true);
      load.join();

      assertThat(accounts(leader, "hot").get(0L)).isEqualTo(first + commits.get() + 20);
    }
  }

  @Test
  void slowBodiesGetThroughWhileOtherNodesTakeTurns() {
    List<ReplicatedKv> stores = nodes();
    AtomicInteger commits = new AtomicInteger();
    CompletableFuture<Void> load =
        untilOver(
            8,
            caller -> {
              ReplicatedKv kv = stores.get(1 + caller % 2);
              long _ = kv.transact(tx -> increment(kv, tx, 20));
              commits.incrementAndGet();
            });
    await().until(() -> commits.get() > 30);
    for (ReplicatedKv kv : stores) {
      AtomicInteger writer = new AtomicInteger();
      var _ = kv.transact(tx -> writer.incrementAndGet() + increment(kv, tx, 1_100));
      assertThat(writer).as("runs of a writer").hasValueLessThanOrEqualTo(3);
      AtomicInteger reader = new AtomicInteger();
      var _ =
          kv.transact(tx -> {
            long found = accounts(kv, "hot").in(tx).getOrDefault(0L, 0L);
            LockSupport.parkNanos(100_000_000);
            return found + reader.incrementAndGet();
          });
      assertThat(reader).as("runs of a reader").hasValueLessThanOrEqualTo(2);
    }
    over.set(true);
    load.join();
  }

  /* If all of them reserved at once, each would run again for each older one. */
  @Test
  void bodiesThatReserveAfterOneLossRunTwice() {
    ReplicatedKv kv = cluster.awaitLeader().kv().withTimeout(PATIENCE);
    int calls = 12;
    AtomicInteger runs = new AtomicInteger();

    callers(
            calls,
            caller -> {
              long _ =
                  kv.transact(tx -> {
                    runs.incrementAndGet();
                    return increment(kv, tx, 600);
                  });
            })
        .join();

    assertThat(accounts(kv, "hot").get(0L)).isEqualTo(calls);
    assertThat(runs).hasValueLessThan(3 * calls);
  }

  @Test
  void additionsDoNotWaitForACallThatReservesAnotherKey() {
    ReplicatedKv kv = nodes().get(0);
    Counter fees = kv.counter("fees");
    AtomicInteger losersRuns = new AtomicInteger();
    CompletableFuture<Long> loser =
        kv.transactAsync(tx -> {
          fees.add(tx, 1);
          if (losersRuns.incrementAndGet() <= 2) {
            callers(1, i -> accounts(kv, "hot").put(0L, 7L)).join();
          }
          return increment(kv, tx, 1_500);
        });
    AtomicInteger runs = new AtomicInteger();
    int commits = 0;
    for (; !loser.isDone(); commits++) {
      int _ =
          kv.transact(tx -> {
            fees.add(tx, 1);
            LockSupport.parkNanos(50_000_000);
            return runs.incrementAndGet();
          });
    }

    assertThat(losersRuns).hasValue(3);
    assertThat(runs).hasValue(commits);
    assertThat(fees.get()).isEqualTo(commits + 1);
  }

  @Test
  void aTransactionThatReadsACounterCommitsBesidePlainIncrements() {
    List<ReplicatedKv> stores = nodes();
    AtomicInteger increments = new AtomicInteger();
    CompletableFuture<Void> load =
        untilOver(
            8,
            caller -> {
              var _ = stores.get(caller % 3).counter("hits").increment();
              increments.incrementAndGet();
            });
    await().until(() -> increments.get() > 20);
    for (ReplicatedKv kv : stores) {
      AtomicInteger runs = new AtomicInteger();
      long _ =
          kv.transact(tx -> {
            assertThat(runs.incrementAndGet()).isLessThanOrEqualTo(12);
            long hits = kv.counter("hits").get(tx);
            LockSupport.parkNanos(10_000_000);
            kv.counter("hits").add(tx, -hits);
            kv.counter("total").add(tx, hits);
            return hits;
          });
    }
    over.set(true);
    load.join();

    ReplicatedKv kv = stores.get(0);
    assertThat(kv.counter("hits").get() + kv.counter("total").get()).isEqualTo(increments.get());
  }

  @Test
  void callsWithShortTimeoutsCommitBehindABacklogOfAnyLength() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    AtomicInteger batch = new AtomicInteger();
    List<CompletableFuture<Void>> load = new ArrayList<>();
    for (int timeoutSeconds : new int[] {1, 3}) { // behind 3 s, and then behind 6 s
      load.add(
          untilOver(
              20,
              caller -> {
                long _ = kv.transact(tx -> increment(kv, tx, over.get() ? 0 : 150));
                batch.incrementAndGet();
              }));
      int before = batch.get();
      await().atMost(PATIENCE).until(() -> batch.get() > before + 10);
      for (int call = 0; call < 5; call++) {
        long _ =
            kv.withTimeout(Duration.ofSeconds(timeoutSeconds))
                .transact(tx -> increment(kv, tx, 50));
      }
    }
    over.set(true);
    load.forEach(CompletableFuture::join);

    assertThat(accounts(kv, "hot").get(0L)).isEqualTo(batch.get() + 10);
  }

  @Test
  void callsThatWaitForATurnCountTowardTheLimit() {
    int limit = 32;
    try (KvorumClient client =
        KvorumClient.builder().seeds(cluster.address("n1")).maxInFlight(limit, 1 << 20).start()) {
      ReplicatedKv kv = client.kv().withTimeout(PATIENCE);
      Function<Transaction, Long> body = tx -> increment(kv, tx, 100);
      callers(limit / 2, caller -> kv.transact(body)).join(); // no false alarm
      AtomicInteger commits = new AtomicInteger(limit / 2);

      callers(
              2 * limit,
              caller -> {
                LockSupport.parkNanos(caller * 10_000_000L);
                try {
                  var _ = kv.transact(body);
                  commits.incrementAndGet();
                } catch (OverloadedException e) {
                  assertThat(e).hasMessageContainingAll("hot/", "maxInFlight");
                }
              })
          .join();

      assertThat(commits.get()).isBetween(limit / 2 + limit, limit / 2 + 2 * limit - 1);
      assertThat(kv.transact(body)).isEqualTo(commits.get() + 1);
    }
  }
}
