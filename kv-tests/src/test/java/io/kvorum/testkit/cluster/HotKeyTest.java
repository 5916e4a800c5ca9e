// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.Update;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions of all replicas on one key. Group b has no replica on n3. */
@Tag("slow")
@Timeout(300)
@Simulated
final class HotKeyTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int CALLERS = 24;
  private static final int CALLS = 10;

  @TempDir static Path folder;
  private static LocalCluster cluster;
  private static ExecutorService threads;

  @BeforeAll
  static void start() {
    threads = Executors.newCachedThreadPool();
    cluster = LocalCluster.start(folder, 3, StableLeader::settings);
    String two = "n1=" + cluster.address("n1") + ",n2=" + cluster.address("n2");
    for (KvNode node : cluster.running()) {
      var _ = node.groups().add("a", cluster.group());
      if (!node.id().equals("n3")) {
        var _ = node.groups().add("b", two);
      }
    }
    for (KvNode node : cluster.running()) {
      node.groups().all().values().forEach(group -> group.awaitLeader(PATIENCE));
    }
    cluster.node("n1").groups().route(Routes.all("a").from(bytes("b"), "b"));
    for (ReplicatedKv kv : stores(true)) {
      await().ignoreExceptions().until(() -> kv.put(bytes("b"), bytes("")) != null);
    }
  }

  @AfterAll
  static void stop() {
    threads.shutdownNow();
    cluster.close();
  }

  private static List<ReplicatedKv> stores(boolean sharded) {
    return cluster.running().stream()
        .map(node -> (sharded ? node.groups().sharded() : node.kv()).withTimeout(PATIENCE))
        .toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static long number(Transaction tx, byte[] key) {
    byte[] value = tx.get(key);
    return value == null ? 0 : Codec.int64().decode(value);
  }

  private static long increment(Transaction tx, byte[] key) {
    long next = number(tx, key) + 1;
    tx.put(key, Codec.int64().encode(next));
    return next;
  }

  /** What all calls of all callers have returned. */
  private static <T> List<T> race(boolean sharded, boolean async, Function<Transaction, T> body) {
    return race(stores(sharded), async, body);
  }

  private static <T> List<T> race(
      List<ReplicatedKv> stores, boolean async, Function<Transaction, T> body) {
    List<CompletableFuture<List<T>>> callers = new ArrayList<>();
    for (int i = 0; i < CALLERS; i++) {
      ReplicatedKv kv = stores.get(i % stores.size());
      callers.add(
          CompletableFuture.supplyAsync(
              () -> {
                List<T> results = new ArrayList<>();
                for (int call = 0; call < CALLS; call++) {
                  results.add(async ? kv.transactAsync(body).join() : kv.transact(body));
                }
                return results;
              },
              threads));
    }
    return callers.stream().flatMap(caller -> caller.join().stream()).toList();
  }

  private static boolean isAhead(long seen, byte @Nullable [] committed) {
    return seen > (committed == null ? 0 : Codec.int64().decode(committed));
  }

  private static List<Long> oneTo(long last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  @ParameterizedTest
  @CsvSource({"false,false,a", "false,true,a", "true,false,a", "true,true,a", "true,false,b"})
  void everyCallHasACommitOfItsOwnInTheOrderOfItsResult(boolean sharded, boolean async, String in) {
    byte[] key = bytes(in + "/counter" + async);
    Map<Long, Commit> commits = new ConcurrentSkipListMap<>();
    List<Long> results =
        race(
            sharded,
            async,
            tx -> {
              long next = increment(tx, key);
              tx.onCommit(commit -> commits.put(next, commit));
              return next;
            });
    assertThat(results).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
    ReplicatedKv kv = stores(sharded).get(0);
    commits.forEach((next, commit) ->
        assertThat(kv.get(key, ReadOptions.at(commit.timestamp())))
            .isEqualTo(Codec.int64().encode(next)));
    assertThat(commits.values().stream().map(Commit::position).distinct().count())
        .as("entries: without assumed writes no two commits can share one")
        .isLessThan(CALLERS * CALLS);
  }

  @ParameterizedTest
  @CsvSource({
    "false,scan",
    "false,count",
    "false,large",
    "false,brief",
    "false,add",
    "true,scan",
    "true,large"
  })
  void whatABodyDoesUnderOtherKeysDoesNotKeepItOutOfSharedEntries(boolean sharded, String extra) {
    ReplicatedKv kv = stores(sharded).get(0);
    Set<Object> entries = ConcurrentHashMap.newKeySet();
    List<Long> offsets =
        race(
            sharded,
            false,
            tx -> {
              tx.onCommit(commit -> entries.add(commit.position()));
              return append(kv, tx, extra, extra);
            });
    assertThat(offsets).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
    assertThat(entries.size()).isLessThan(CALLERS * CALLS);
  }

  @ParameterizedTest
  @CsvSource({"false,scan", "true,brief"})
  void aBodyThatCannotAssumeTheWritesBeforeItWaitsForThemAndWastesNoRun(
      boolean sharded, String shared) {
    String log = "a/shared/" + shared + "/";
    AtomicInteger runs = new AtomicInteger();
    List<Long> offsets =
        race(
            stores(sharded).subList(0, 1),
            false,
            tx -> {
              runs.incrementAndGet();
              long offset = increment(tx, bytes("a/offset/shared/" + shared));
              if (shared.equals("scan")) {
                assertThat(tx.reverseScan(KeyRange.prefix(bytes(log)), 1)).hasSizeLessThan(2);
                tx.put(bytes(log + (1_000 + offset)), bytes(""));
              } else {
                tx.put(bytes(log), bytes(""), PATIENCE);
              }
              return offset;
            });
    assertThat(offsets).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
    assertThat(runs.get() / (double) offsets.size()).as("runs for each call").isLessThan(2.55);
  }

  /* Also the runs that are dropped: a body may log what it sees, and what is thrown at it. */
  @ParameterizedTest
  @CsvSource({"false,a", "true,a", "true,b"})
  void everyRunSeesWholeTransactionsAndNoReadThrows(boolean sharded, String groupOfSum) {
    byte[] sum = bytes(groupOfSum + "/whole/sum");
    String events = "a/whole/" + groupOfSum + "/event/";
    Set<Object> surprises = ConcurrentHashMap.newKeySet();
    List<Long> offsets =
        race(
            sharded,
            false,
            tx -> {
              long offset = increment(tx, bytes("a/whole/" + groupOfSum + "/offset"));
              try {
                if (offset % 7 == 0) { // the run before has not shown that it scans
                  long listed = tx.scan(KeyRange.prefix(bytes(events)), 1_000).size();
                  if (listed != offset - 1 || number(tx, sum) != offset - 1) {
                    List<Long> seen = List.of(offset, listed, number(tx, sum));
                    if (groupOfSum.equals("a")) {
                      surprises.add(seen);
                    } else { // a dropped run may read two groups at different moments
                      tx.onCommit(commit -> surprises.add(seen));
                    }
                  }
                }
              } catch (RuntimeException e) {
                surprises.add(e.toString());
              }
              tx.put(bytes(events + offset), bytes(""), Duration.ofHours(1));
              tx.update(Update.add(sum, 1));
              return offset;
            });
    assertThat(offsets).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
    assertThat(surprises).isEmpty();
  }

  /* A client's reads take as long as a commit, so its bodies overlap commits but share few entries. */
  @Test
  void aClientsBodyScansWhileTheCommitBeforeItIsUnderWay() {
    try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
      ReplicatedKv kv = client.kv().withTimeout(PATIENCE);
      Set<Long> ahead = ConcurrentHashMap.newKeySet();
      ReplicatedKv leader = cluster.awaitLeader().kv();
      List<Long> offsets =
          race(
              List.of(kv),
              false,
              tx -> {
                byte[] applied = leader.get(bytes("a/offset/client"), ReadOptions.atLeast(1));
                long offset = append(kv, tx, "client", "scan");
                if (isAhead(offset - 1, applied)) {
                  tx.onCommit(commit -> ahead.add(offset));
                }
                return offset;
              });
      assertThat(offsets).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
      assertThat(ahead).isNotEmpty();
    }
  }

  /* Takes an offset, and does something under a key of its own. */
  private static long append(ReplicatedKv kv, Transaction tx, String log, String extra) {
    long offset = increment(tx, bytes("a/offset/" + log));
    String event = "a/event/" + log + "/" + offset + "/";
    KeyRange own = KeyRange.prefix(bytes(event));
    switch (extra) {
      case "scan" -> assertThat(tx.reverseScan(own, 1)).hasSizeLessThan(2);
      case "count" -> assertThat(kv.entries(own).in(tx).count()).isLessThan(2);
      case "large" -> tx.put(bytes(event), new byte[20_000]);
      case "brief" -> tx.put(bytes(event), bytes(""), PATIENCE);
      default -> tx.update(Update.add(bytes("a/sum"), 1));
    }
    tx.put(bytes(event + "event"), bytes(""));
    return offset;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBacklogLongerThanTheTimeoutKeepsItsRateAndLeavesNoCallInDoubt(boolean sharded) {
    byte[] key = bytes("a/backlog");
    int calls = 300;
    Duration timeout = Duration.ofSeconds(4);
    Duration work = Duration.ofMillis(20);
    List<ReplicatedKv> stores = stores(sharded);
    AtomicInteger lateRuns = new AtomicInteger();
    long halfTime = System.nanoTime() + timeout.toNanos() / 2;
    List<CompletableFuture<Optional<Throwable>>> ends = new ArrayList<>();
    for (int i = 0; i < calls; i++) {
      ends.add(
          stores
              .get(i % stores.size())
              .withTimeout(timeout)
              .transactAsync(tx -> {
                lateRuns.addAndGet(System.nanoTime() - halfTime > 0 ? 1 : 0);
                long offset = increment(tx, key); // first: it takes a sharded run's snapshot
                LockSupport.parkNanos(work.toNanos());
                return offset;
              })
              .handle((done, error) -> Optional.ofNullable(error)));
    }
    List<Throwable> errors = ends.stream().flatMap(end -> end.join().stream()).toList();

    int commits = calls - errors.size();
    assertThat(errors)
        .isNotEmpty()
        .allSatisfy(error ->
            assertThat(error instanceof CompletionException ? error.getCause() : error)
                .isInstanceOf(WriteConflictException.class));
    assertThat(stores.get(0).get(key)).isEqualTo(Codec.int64().encode((long) commits));
    assertThat(lateRuns.get()).as("runs in the second half").isBetween(1, commits);
  }

  @Test
  void shortCallsCommitWhileABatchKeepsABacklog() {
    byte[] key = bytes("a/batch");
    ReplicatedKv kv = cluster.awaitLeader().kv();
    AtomicBoolean over = new AtomicBoolean();
    AtomicInteger commits = new AtomicInteger();
    Runnable worker =
        () -> {
          while (!over.get()) {
            try {
              long _ =
                  kv.withTimeout(Duration.ofSeconds(10))
                      .transact(tx -> {
                        long next = increment(tx, key);
                        LockSupport.parkNanos(over.get() ? 0 : 150_000_000);
                        return next;
                      });
              commits.incrementAndGet();
            } catch (WriteConflictException overload) {
              // the batch may be refused
            }
          }
        };
    List<CompletableFuture<Void>> batch =
        Stream.generate(() -> CompletableFuture.runAsync(worker, threads)).limit(40).toList();
    try {
      await().atMost(PATIENCE).until(() -> commits.get() >= 40);
      for (int call = 0; call < 5; call++) {
        long _ = kv.withTimeout(Duration.ofSeconds(2)).transact(tx -> increment(tx, key));
        commits.incrementAndGet();
      }
    } finally {
      over.set(true);
    }
    batch.forEach(CompletableFuture::join);
    assertThat(kv.get(key)).isEqualTo(Codec.int64().encode((long) commits.get()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRunThatACommitInFlightDefeatsTakesNoLogEntry(boolean sharded) {
    ReplicatedKv kv = stores(sharded).get(0);
    int saved = 0;
    for (int round = 0; round < 40; round++) {
      byte[] key = bytes("a/early" + round);
      AtomicInteger runs = new AtomicInteger();
      AtomicLong entriesApart = new AtomicLong();
      Overlap bothHaveRead = new Overlap();
      Function<Transaction, Long> body =
          tx -> {
            runs.incrementAndGet();
            long next = increment(tx, key);
            bothHaveRead.await();
            tx.onCommit(
                commit -> entriesApart.addAndGet((next == 1 ? -1 : 1) * commit.position().index()));
            return next;
          };

      CompletableFuture<Long> first = kv.transactAsync(body);
      assertThat(List.of(kv.transact(body), first.join())).containsExactlyInAnyOrder(1L, 2L);

      saved += runs.get() == 3 && entriesApart.get() == 1 ? 1 : 0;
    }
    assertThat(saved).isGreaterThan(4);
  }

  /* Plain puts take the key back, so pending writes often fail to come true. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBodyThatWritesNothingHasSeenCommittedState(boolean sharded) {
    byte[] key = bytes("a/stock");
    ReplicatedKv kv = stores(sharded).get(0);
    AtomicLong runs = new AtomicLong();
    Map<Long, Boolean> committed = new ConcurrentSkipListMap<>(Map.of(0L, true));
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<Void> rival =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < 100 && !over.get(); i++) {
                kv.put(key, Codec.int64().encode(0L));
              }
            },
            threads);
    List<Long> seen =
        race(
            sharded,
            false,
            tx -> {
              long run = runs.incrementAndGet();
              long found = number(tx, key);
              if (found == 0 || run % 3 != 0) {
                tx.put(key, Codec.int64().encode(run));
                tx.onCommit(commit -> committed.put(run, true));
              }
              return found;
            });
    over.set(true);
    rival.join();
    assertThat(committed.keySet()).containsAll(seen);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReadAtTheTimestampOfABodyAgreesWithIt(boolean sharded) {
    byte[] key = bytes("a/dated");
    ReplicatedKv kv = stores(sharded).get(0);
    List<List<Long>> seen =
        race(
            sharded,
            false,
            tx -> {
              long found = increment(tx, key) - 1;
              return List.of(found, found % 3 == 0 ? tx.readTimestamp() : 0);
            });

    List<List<Long>> dated = seen.stream().filter(one -> one.get(1) != 0).toList();
    assertThat(dated).isNotEmpty();
    for (List<Long> one : dated) {
      byte[] then = kv.get(key, ReadOptions.at(one.get(1)));
      assertThat(then == null ? 0 : Codec.int64().decode(then)).isEqualTo(one.get(0));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatABodyThrowsAboutUncommittedWritesIsDropped(boolean async) {
    byte[] key = bytes("a/picky" + async);
    ReplicatedKv kv = stores(false).get(0);
    AtomicInteger thrown = new AtomicInteger();
    long calls = 0;
    while (thrown.get() < 2 && !Thread.currentThread().isInterrupted()) { // by the timeout
      calls += CALLERS * CALLS;
      List<Long> results =
          race(
              false,
              async,
              tx -> {
                long next = increment(tx, key);
                // In this thread the read would join the run, whose call then takes no pending
                // writes.
                var committed = CompletableFuture.supplyAsync(() -> kv.get(key), threads);
                if (isAhead(next - 1, committed.join())) {
                  if (thrown.incrementAndGet() % 2 == 0) {
                    throw new AssertionError("not committed");
                  }
                  throw new IllegalStateException("not committed");
                }
                return next;
              });
      assertThat(results).doesNotHaveDuplicates().contains(calls);
    }
  }

  @Test
  void scansAndSeveralGroupsTakeTurnsToo() {
    byte[] key = bytes("a/both");
    AtomicInteger runs = new AtomicInteger();
    List<Long> results =
        race(
            true,
            false,
            tx -> {
              switch (runs.incrementAndGet() % 4) {
                case 0 -> tx.put(bytes("b/both"), bytes(""));
                case 1 -> tx.scan(KeyRange.prefix(key), 9);
                default -> {}
              }
              return increment(tx, key);
            });
    assertThat(results).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
  }

  /* Each run lasts until the rival has committed again, unless the rival is made to wait. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aSlowCallerGetsItsTurnBesideOneThatNeverLoses(int at) {
    byte[] key = bytes("a/slow" + at);
    List<ReplicatedKv> stores = stores(false);
    AtomicLong rivals = new AtomicLong();
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<Void> rival =
        CompletableFuture.runAsync(
            () -> {
              while (!over.get()) {
                long _ = stores.get((at + 1) % 3).transact(tx -> increment(tx, key));
                rivals.incrementAndGet();
              }
            },
            threads);
    try {
      await().until(() -> rivals.get() > 0);
      long _ =
          stores
              .get(at)
              .transact(tx -> {
                long before = rivals.get();
                for (int i = 0; i < 200 && rivals.get() < before + 2; i++) {
                  LockSupport.parkNanos(1_000_000);
                }
                return increment(tx, key);
              });
    } finally {
      over.set(true);
    }
    rival.join();
    assertThat(stores.get(0).get(key)).isEqualTo(Codec.int64().encode(rivals.get() + 1));
  }

  /* Its turn ends meanwhile, and all other callers pass it. */
  @Test
  void aBodyThatStallsOnPendingWritesCommitsOnceOnCurrentValues() {
    byte[] key = bytes("a/stalled");
    ReplicatedKv kv = stores(false).get(0);
    AtomicLong stalledAt = new AtomicLong();
    AtomicLong passedTo = new AtomicLong();
    Map<Long, Commit> commits = new ConcurrentSkipListMap<>();
    List<Long> results =
        race(
            List.of(kv),
            false,
            tx -> {
              long next = increment(tx, key);
              byte[] applied = kv.get(key, ReadOptions.atLeast(1));
              if (isAhead(next - 1, applied) && stalledAt.compareAndSet(0, next)) {
                LockSupport.parkNanos(Duration.ofSeconds(3).toNanos());
                byte[] now = Objects.requireNonNull(kv.get(key, ReadOptions.atLeast(1)));
                passedTo.set(Codec.int64().decode(now));
              }
              tx.onCommit(commit -> commits.put(next, commit));
              return next;
            });

    assertThat(stalledAt.get()).isPositive().isLessThan(passedTo.get());
    assertThat(results).containsExactlyInAnyOrderElementsOf(oneTo(CALLERS * CALLS));
    assertThat(commits.values().stream().map(Commit::timestamp)).hasSameSizeAs(results).isSorted();
    assertThat(kv.get(key)).isEqualTo(Codec.int64().encode((long) results.size()));
  }

  @Test
  void aBodyThatHangsInItsTurnHoldsUpNobodyForGood() {
    byte[] key = bytes("a/hanging");
    List<ReplicatedKv> stores = stores(false);
    AtomicInteger runs = new AtomicInteger();
    Semaphore goOn = new Semaphore(0);
    CompletableFuture<Long> hanging =
        stores
            .get(0)
            .transactAsync(tx -> {
              int run = runs.incrementAndGet();
              if (run == 1) { // a conflict, so that the second run has a turn
                stores.get(1).put(key, Codec.int64().encode(0L));
              } else if (run == 2) {
                goOn.acquireUninterruptibly();
              }
              return increment(tx, key);
            });
    try {
      await().until(() -> runs.get() == 2);
      for (ReplicatedKv kv : stores) {
        long _ = kv.transact(tx -> increment(tx, key));
      }
    } finally {
      goOn.release();
    }
    assertThat(hanging.join()).isEqualTo(4);
  }
}
