// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.Codec;
import io.kvorum.api.CodecException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.Update;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nothing that a body returns or throws reaches the caller before its reads are confirmed. */
@Timeout(300)
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Simulated
class EndOfBodyTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);

  private static final List<Supplier<Throwable>> THROWABLES =
      List.of(IllegalStateException::new, IOException::new, AssertionError::new, Throwable::new);

  /** The ways in which code of a user gets to see reads. */
  private static final Map<String, BiConsumer<ReplicatedKv, Consumer<Transaction>>> WAYS =
      Map.of(
          "transact", (kv, body) -> kv.transact(tx -> run(body, tx)),
          "transactAsync", (kv, body) -> join(kv.transactAsync(tx -> run(body, tx))),
          "guardedBy", (kv, body) -> kv.guardedBy(body::accept).transact(tx -> true),
          "guarded write",
              (kv, body) -> join(kv.guardedBy(body::accept).deleteAsync("b".getBytes(UTF_8))));

  @TempDir static Path folder;
  private static LocalCluster cluster;
  private static KvorumClient client;

  @BeforeAll
  static void start() {
    cluster =
        LocalCluster.start(
            folder, 2, builder -> StableLeader.settings(builder.requestTimeout(PATIENCE)));
    for (String group : List.of("left", "right")) {
      cluster.running().forEach(node -> node.groups().add(group, cluster.group()));
    }
    leader().groups().all().values().forEach(group -> group.transferLeadership("n1", PATIENCE));
    leader().transferLeadership("n1", PATIENCE);
    leader().groups().route(Routes.all("left").from(Z, "right"));
    client = KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(PATIENCE).start();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static KvNode leader() {
    return cluster.node("n1");
  }

  private static KvNode follower() {
    return cluster.node("n2");
  }

  @Test
  void aFollowerThrowsNothingFromBeforeAnAcknowledgedWrite() {
    for (Supplier<Throwable> kind : THROWABLES) {
      WAYS.forEach((name, way) -> {
        for (int i = 0; i < 3; i++) {
          long acknowledged = leader().kv().counter("a").increment();
          way.accept(follower().kv(), tx -> raiseIf(number(tx.get(A)) < acknowledged, kind));
        }
      });
      KvMap<String, Long> map = follower().kv().map("m/", Codec.utf8(), Codec.int64());
      long acknowledged = leader().kv().counter("m/n").increment();
      map.compute(
          "n",
          (key, found) -> {
            raiseIf(found == null || found < acknowledged, kind);
            return found;
          });
    }
  }

  @Test
  void aRunThatHasSeenTwoMomentsIsDropped() {
    for (ReplicatedKv kv :
        List.of(leader().groups().sharded(), follower().groups().sharded(), client.sharded())) {
      for (Supplier<Throwable> kind : THROWABLES) {
        WAYS.forEach((name, way) -> {
          AtomicBoolean isFirst = new AtomicBoolean(true);
          way.accept(
              kv,
              tx -> {
                long left = number(tx.get(A));
                if (isFirst.getAndSet(false)) {
                  List<Update> transfer = List.of(Update.add(A, 1), Update.add(Z, -1));
                  inThread(() -> kv.write(List.of(), transfer)).join();
                }
                raiseIf(left + number(tx.get(Z)) != 0, kind);
              });
        });
      }
    }
  }

  @Test
  void aConfirmedRunHandsOverWhatItHasThrownAndWritesNothing() {
    byte[] key = "unwritten".getBytes(UTF_8);
    for (ReplicatedKv kv : List.of(leader().kv(), follower().kv(), client.kv(), client.sharded())) {
      for (Supplier<Throwable> kind : THROWABLES) {
        Throwable thrown = kind.get();
        Consumer<Transaction> body =
            tx -> {
              tx.put(key, key);
              raiseIf(tx.get(key) != null && tx.scan(KeyRange.all(), 9) != null, () -> thrown);
            };
        WAYS.forEach((name, way) ->
            assertThat(catchThrowable(() -> way.accept(kv, body))).as(name).isSameAs(thrown));
      }
      assertThat(kv.get(key)).isNull();
    }
  }

  @Test
  void aRunOnPendingWritesThrowsNothingAtTheCaller() {
    ReplicatedKv kv = leader().kv();
    byte[] key = "contended".getBytes(UTF_8);
    AtomicInteger thrown = new AtomicInteger();
    Consumer<Transaction> increment =
        tx -> {
          long seen = number(tx.get(key));
          boolean isPending = seen > number(kv.get(key, ReadOptions.atLeast(0)));
          raiseIf(isPending, () -> THROWABLES.get(thrown.getAndIncrement() % 4).get());
          tx.put(key, Codec.int64().encode(seen + 1));
        };
    Runnable calls =
        () -> {
          while (thrown.get() < 20) {
            kv.transact(tx -> run(increment, tx));
          }
        };
    Stream.generate(() -> inThread(calls)).limit(8).toList().forEach(EndOfBodyTest::join);
  }

  @Test
  void aCommitThatIsRefusedBecauseOfAStaleReadRunsAgain() {
    for (int i = 0; i < 10; i++) {
      long acknowledged = leader().kv().counter("a").increment();
      follower()
          .kv()
          .transact(tx -> {
            boolean isStale = number(tx.get(A)) < acknowledged;
            tx.put("expiring".getBytes(UTF_8), Z, isStale ? 1 : 0); // an expiry that is over
            return true;
          });
    }
  }

  @Test
  void aTransactionWritesAsMuchAsOneWrite() {
    byte[] value = new byte[9 << 20];
    Consumer<Transaction> body =
        tx -> {
          tx.put(A, value);
          tx.put(Z, value);
        };
    assertThatThrownBy(() -> leader().kv().transact(tx -> run(body, tx)))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("allowed are " + (17 << 20));
  }

  @Test
  void aCheckedExceptionOfACodecNamesTheKey() {
    IOException thrown = new IOException("no JSON");
    Codec<String> failing =
        new Codec<>() {
          @Override
          public byte[] encode(String value) {
            return A;
          }

          @Override
          public String decode(byte[] bytes) {
            raiseIf(true, () -> thrown);
            return "";
          }
        };
    KvMap<String, String> map = leader().kv().map("json/", Codec.utf8(), failing);
    map.put("k", "v");
    assertThatThrownBy(() -> map.get("k")).isInstanceOf(CodecException.class).hasRootCause(thrown);
  }

  /** Last, because it takes the majority away. */
  @Test
  @Order(Integer.MAX_VALUE)
  void withoutAMajorityTheCallIsUnavailable() throws InterruptedException {
    leader().transferLeadership("n1", PATIENCE);
    List<ReplicatedKv> stores =
        List.of(leader().kv(), leader().groups().sharded(), client.sharded());
    CountDownLatch haveRead = new CountDownLatch(stores.size() * THROWABLES.size() * WAYS.size());
    CompletableFuture<Boolean> isCutOff = new CompletableFuture<>();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (ReplicatedKv store : stores) {
      for (Supplier<Throwable> kind : THROWABLES) {
        for (var way : WAYS.values()) {
          Throwable thrown = kind.get();
          Consumer<Transaction> body =
              tx -> {
                var _ = number(tx.get(A)) + number(tx.get(Z));
                haveRead.countDown();
                raiseIf(isCutOff.join(), () -> thrown);
              };
          ReplicatedKv kv = store.withTimeout(Duration.ofSeconds(5));
          calls.add(
              inThread(() -> {
                Throwable end = catchThrowable(() -> way.accept(kv, body));
                assertThat(end).isInstanceOf(UnavailableException.class);
                assertThat(end.getSuppressed()).containsExactly(thrown);
              }));
        }
      }
    }
    try {
      assertThat(haveRead.await(1, TimeUnit.MINUTES)).isTrue();
      cluster.stop("n2");
    } finally {
      isCutOff.complete(true);
    }
    IOException ofNoRead = new IOException("there is nothing to confirm");
    Consumer<Transaction> blind = tx -> raiseIf(true, () -> ofNoRead);
    assertThatThrownBy(() -> client.sharded().transact(tx -> run(blind, tx))).isSameAs(ofNoRead);
    calls.forEach(EndOfBodyTest::join);
  }

  private static boolean run(Consumer<Transaction> body, Transaction tx) {
    body.accept(tx);
    return true;
  }

  private static long number(byte @Nullable [] bytes) {
    return bytes == null ? 0 : Codec.int64().decode(bytes);
  }

  private static CompletableFuture<?> inThread(Runnable work) {
    return CompletableFuture.runAsync(work, task -> new Thread(task).start());
  }

  private static void join(CompletableFuture<?> call) {
    try {
      call.join();
    } catch (CompletionException e) {
      raiseIf(true, () -> e.getCause() == null ? e : e.getCause());
    }
  }

  /** Throws a checked exception undeclared, as Kotlin does. */
  @SuppressWarnings("unchecked")
  private static <E extends Throwable> void raiseIf(boolean condition, Supplier<Throwable> kind)
      throws E {
    if (condition) {
      throw (E) kind.get();
    }
  }
}
