// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.ConflictKind;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LogPosition;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.WriteConflictException;
import io.kvorum.raft.KvNode;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Transactions from all replicas at once. */
@Timeout(120)
@Tag("slow")
@Simulated
class TransactTest {

  @TempDir private static Path folder;

  private static LocalCluster cluster;

  @BeforeAll
  static void startCluster() {
    cluster = LocalCluster.start(folder, 3, StableLeader::settings);
  }

  @AfterAll
  static void nothingIsLeft() {
    cluster.close();
    assertThat(RocksMvccStore.openNativeHandles()).isZero();
  }

  @BeforeEach
  void empty() {
    cluster.awaitLeader().kv().deletePrefix(new byte[0]);
  }

  @Test
  void readsItsOwnWritesAndCommitsThemTogether() {
    for (KvNode node : cluster.running()) {
      String seen =
          node.kv()
              .transact(tx -> {
                assertThat(tx.get(bytes(node.id()))).isNull();
                tx.put(bytes(node.id()), bytes("1"));
                tx.put(bytes(node.id() + "/x"), bytes("2"));
                return new String(tx.get(bytes(node.id())), UTF_8);
              });
      assertThat(seen).isEqualTo("1");
      for (KvNode reader : cluster.running()) {
        assertThat(reader.kv().get(bytes(node.id()))).isEqualTo(bytes("1"));
        assertThat(reader.kv().get(bytes(node.id() + "/x"))).isEqualTo(bytes("2"));
      }
    }
  }

  @Test
  void tellsTheCommitOfTheRunThatWasCommittedAndOfNoOther() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    ReplicatedKv other = cluster.awaitFollower().kv();
    List<Commit> commits = new ArrayList<>();
    AtomicInteger runs = new AtomicInteger();
    kv.transact(tx -> {
      byte[] seen = tx.get(bytes("a"));
      if (runs.incrementAndGet() == 1) {
        var _ = other.put(bytes("a"), bytes("between")); // so that this run is in conflict
      }
      tx.put(bytes("a"), bytes(runs.get() + ""));
      tx.onCommit(commits::add);
      return seen;
    });
    assertThat(runs).hasValue(2);
    assertThat(commits).hasSize(1);
    long timestamp = commits.get(0).timestamp();
    for (KvNode reader : cluster.running()) {
      assertThat(reader.kv().get(bytes("a"), ReadOptions.atLeast(timestamp))).isEqualTo(bytes("2"));
      assertThat(reader.kv().get(bytes("a"), ReadOptions.at(timestamp - 1)))
          .isEqualTo(bytes("between"));
    }
  }

  @Test
  void whatTheListenerThrowsIsTheCallersAndTheCommitStands() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    List<Commit> told = new ArrayList<>();
    IllegalStateException mine = new IllegalStateException("mine");
    Function<Transaction, Integer> body =
        tx -> {
          tx.put(bytes("a"), bytes("1"));
          tx.onCommit(told::add);
          tx.onCommit(commit -> {
            throw mine;
          });
          return 1;
        };
    assertThatThrownBy(() -> kv.transact(body)).isSameAs(mine);
    assertThat(kv.get(bytes("a"))).isEqualTo(bytes("1"));
    assertThatThrownBy(kv.transactAsync(body)::join).hasRootCause(mine);
    assertThat(told).hasSize(2);
  }

  /** A conflict of another transaction, met inside the body, is what the body throws. */
  @Test
  void aConflictThatTheBodyThrowsEndsTheTransaction() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    WriteConflictException theirs = new WriteConflictException(ConflictKind.READ, bytes("k"));
    AtomicInteger runs = new AtomicInteger();
    Function<Transaction, Integer> body =
        tx -> {
          runs.incrementAndGet();
          throw theirs;
        };
    assertThatThrownBy(() -> kv.transact(body)).isSameAs(theirs);
    assertThatThrownBy(kv.transactAsync(body)::join).hasRootCause(theirs);
    assertThat(runs).hasValue(2);
  }

  @Test
  void tellsNoCommitOfATransactionThatWroteNothing() {
    List<Commit> commits = new ArrayList<>();
    byte[] seen =
        cluster
            .awaitLeader()
            .kv()
            .transact(tx -> {
              tx.onCommit(commits::add);
              return tx.get(bytes("a"));
            });
    assertThat(seen).isNull();
    assertThat(commits).isEmpty();
  }

  @Test
  void aBodyThatWritesNothingCostsNoEntry() {
    KvNode node = cluster.awaitLeader();
    node.kv().put(bytes("k"), bytes("v"));
    await().until(() -> node.featureLevel() > 1); // its entry comes by itself
    LogPosition before = node.appliedPosition();
    byte[] read = node.kv().transact(tx -> tx.get(bytes("k")));
    assertThat(read).isEqualTo(bytes("v"));
    assertThat(node.appliedPosition()).isEqualTo(before);
  }

  /* The first run of a transaction on the leader is not confirmed. */
  @Test
  void aBodyThatWritesNothingRunsAgainIfSomethingWasCommittedMeanwhile() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    ReplicatedKv other = cluster.awaitFollower().kv();
    AtomicInteger runs = new AtomicInteger();
    assertThat(kv.transact(lookAndPut(other, runs))).isEqualTo("1");
    assertThat(kv.transactAsync(lookAndPut(other, runs)).join()).isEqualTo("3");
    assertThat(runs).hasValue(4);
  }

  @Test
  void whatTheBodyThrowsIsOfTheNewestStateToo() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    ReplicatedKv other = cluster.awaitFollower().kv();
    AtomicInteger runs = new AtomicInteger();
    assertThatThrownBy(() -> kv.transact(throwing(lookAndPut(other, runs)))).hasMessage("1");
    assertThatThrownBy(kv.transactAsync(throwing(lookAndPut(other, runs)))::join)
        .hasRootCauseMessage("3");
    assertThat(runs).hasValue(4);
  }

  @Test
  void aValueThatExpiresBeforeTheCommitIsNotTakenForLive() {
    for (KvNode node : cluster.running()) {
      ReplicatedKv kv = node.kv();
      ReplicatedKv other = another(node);
      Duration life = Duration.ofSeconds(3);
      long expireAt = kv.put(bytes("other"), bytes("v")).timestamp() + (life.toMillis() << 16);
      var _ = kv.write(List.of(Mutation.put(bytes("lock"), bytes("held"), expireAt)));
      List<Boolean> held = new ArrayList<>();
      kv.transact(tx -> {
        held.add(tx.get(bytes("lock")) != null);
        await().until(() -> other.put(bytes("other"), bytes("v")).timestamp() >= expireAt);
        tx.put(bytes("seen"), bytes("" + held));
        return held;
      });
      assertThat(held).containsExactly(true, false);
    }
  }

  /* It has read nothing, so there is nothing to confirm. */
  @Test
  void whatTheBodyThrowsAfterTheDeadlineIsStillTheCallers() {
    ReplicatedKv kv = cluster.awaitLeader().kv().withTimeout(Duration.ofSeconds(1));
    IllegalArgumentException mine = new IllegalArgumentException("mine");
    Function<Transaction, Integer> body =
        tx -> {
          LockSupport.parkNanos(Duration.ofMillis(1_200).toNanos());
          throw mine;
        };
    assertThatThrownBy(() -> kv.transact(body)).isSameAs(mine);
    assertThatThrownBy(kv.transactAsync(body)::join).hasRootCause(mine);
  }

  @Test
  void whatTheBodyThrowsEndsItUnwritten() {
    ReplicatedKv kv = cluster.awaitFollower().kv();
    IllegalArgumentException mine = new IllegalArgumentException("mine");
    assertThatThrownBy(() ->
            kv.transact(tx -> {
              tx.put(bytes("k"), bytes("v"));
              throw mine;
            }))
        .isSameAs(mine);
    assertThat(kv.get(bytes("k"))).isNull();
    CompletableFuture<Object> later =
        kv.transactAsync(tx -> {
          throw mine;
        });
    assertThatThrownBy(later::join).hasRootCause(mine);
    assertThatThrownBy(() ->
            kv.transact(tx -> {
              tx.put(new byte[0], bytes("v"));
              return 1;
            }))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void aConflictThatNeverEndsIsTheCallersAtTheDeadline() {
    ReplicatedKv kv = cluster.awaitLeader().kv();
    ReplicatedKv other = cluster.awaitFollower().kv();
    AtomicInteger runs = new AtomicInteger();
    // Again when the deadline came while a commit was under way: then the outcome is not known.
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() ->
            assertThatThrownBy(() -> transactInVain(kv, other, runs))
                .isInstanceOf(WriteConflictException.class)
                .hasMessageContaining("read key \"k\""));
    assertThat(runs.get()).isGreaterThan(1);
    assertThat(kv.get(bytes("other"))).isNull();
  }

  @Test
  void aKeyThatAppearsInAScannedRangeIsAConflict() {
    ReplicatedKv kv = cluster.awaitFollower().kv();
    ReplicatedKv other = cluster.awaitLeader().kv();
    AtomicInteger runs = new AtomicInteger();
    int size =
        kv.transact(tx -> {
          List<KeyValue> found = tx.scan(KeyRange.prefix(bytes("p/")), 10);
          if (runs.incrementAndGet() == 1) {
            other.put(bytes("p/phantom"), bytes("v"));
          }
          tx.put(bytes("count"), bytes("" + found.size()));
          return found.size();
        });
    assertThat(size).isEqualTo(1);
    assertThat(runs.get()).isEqualTo(2);
    assertThat(kv.get(bytes("count"))).isEqualTo(bytes("1"));
  }

  @Test
  void moneyIsNeitherMadeNorLostAndNoUpdateIsLost() throws Exception {
    int accounts = 6;
    int workers = 6;
    int transfers = 25;
    long seed = Seeds.of(TransactTest.class);
    ReplicatedKv bank = cluster.awaitLeader().kv();
    for (int i = 0; i < accounts; i++) {
      bank.put(account(i), bytes("100"));
    }
    ExecutorService threads = Executors.newFixedThreadPool(workers);
    try {
      List<Future<?>> running = new ArrayList<>();
      for (int w = 0; w < workers; w++) {
        ReplicatedKv kv = cluster.running().get(w % 3).kv().withTimeout(Duration.ofSeconds(60));
        Random random = new Random(seed + w);
        running.add(threads.submit(() -> transfer(kv, accounts, transfers, random)));
      }
      for (Future<?> worker : running) {
        var _ = worker.get(100, TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
    long total =
        bank.scan(KeyRange.prefix(bytes("account/")), accounts).stream()
            .mapToLong(entry -> number(entry.value()))
            .sum();
    assertThat(total).isEqualTo(100L * accounts);
    assertThat(number(bank.get(bytes("transfers")))).isEqualTo((long) workers * transfers);
  }

  /* A body may not write to its own node but through its transaction. */
  private static ReplicatedKv another(KvNode node) {
    return cluster.running().stream().filter(n -> n != node).findFirst().orElseThrow().kv();
  }

  /* Every other run is followed by a commit before it ends. */
  private static Function<Transaction, String> lookAndPut(ReplicatedKv other, AtomicInteger runs) {
    return tx -> {
      byte[] seen = tx.get(bytes("k"));
      int run = runs.incrementAndGet();
      if (run % 2 == 1) {
        other.put(bytes("k"), bytes("" + run));
      }
      return seen == null ? "nothing" : new String(seen, UTF_8);
    };
  }

  private static Function<Transaction, String> throwing(Function<Transaction, String> look) {
    return tx -> {
      throw new IllegalStateException(look.apply(tx));
    };
  }

  private static void transactInVain(ReplicatedKv kv, ReplicatedKv other, AtomicInteger runs) {
    Object _ =
        kv.withTimeout(Duration.ofMillis(700))
            .transact(tx -> {
              byte[] read = tx.get(bytes("k"));
              other.put(bytes("k"), bytes("v" + runs.incrementAndGet()));
              tx.put(bytes("other"), bytes("v"));
              return read;
            });
  }

  /* Each moves money between two accounts, counts itself, and checks the sum that it sees. */
  private static Object transfer(ReplicatedKv kv, int accounts, int transfers, Random random) {
    for (int i = 0; i < transfers; i++) {
      int from = random.nextInt(accounts);
      int to = (from + 1 + random.nextInt(accounts - 1)) % accounts;
      long sum =
          kv.transact(tx -> {
            long seen = 0;
            for (KeyValue entry : tx.scan(KeyRange.prefix(bytes("account/")), accounts)) {
              seen += number(entry.value());
            }
            tx.put(account(from), bytes("" + (number(tx.get(account(from))) - 7)));
            tx.put(account(to), bytes("" + (number(tx.get(account(to))) + 7)));
            byte[] count = tx.get(bytes("transfers"));
            tx.put(bytes("transfers"), bytes("" + (count == null ? 1 : number(count) + 1)));
            return seen;
          });
      assertThat(sum).isEqualTo(100L * accounts);
    }
    return true;
  }

  private static byte[] account(int number) {
    return bytes("account/" + number);
  }

  private static long number(byte[] value) {
    return Long.parseLong(new String(value, UTF_8));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
