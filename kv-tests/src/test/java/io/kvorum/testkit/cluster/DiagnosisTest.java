// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every node and client tells what is wrong, and takes normal work for no problem. */
@Timeout(300)
@Tag("slow")
@Simulated
final class DiagnosisTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir Path dir;

  private LocalCluster start() {
    LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups);
    cluster.awaitConverged();
    return cluster;
  }

  private static KvorumClient client(LocalCluster cluster) {
    return KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(PATIENCE).start();
  }

  private static List<String> problems(KvNode node) {
    return node.cluster().diagnose().problems();
  }

  private static void awaitOnly(LocalCluster cluster, String pattern) {
    for (KvNode node : cluster.running()) {
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(
              () -> assertThat(problems(node)).singleElement().asString().matches(pattern));
    }
  }

  /* All keys from "k" on, so also those of locks, lie in the group g, of which n1 has no replica. */
  private static void spread(LocalCluster cluster) {
    String members = "n2=" + cluster.address("n2") + ",n3=" + cluster.address("n3");
    var _ = cluster.node("n2").groups().add("g", members);
    var _ = cluster.node("n3").groups().add("g", members).awaitLeader(PATIENCE);
    KvGroups groups = cluster.node("n2").groups();
    groups.route(Routes.all(KvGroups.FIRST));
    groups.move(KeyRange.from(bytes("k")), "g", PATIENCE);
  }

  @Test
  void aSilentNodeAndAMissingLeader() {
    try (LocalCluster cluster = start();
        KvorumClient client = client(cluster)) {
      await().atMost(PATIENCE).until(() -> client.diagnose().problems().isEmpty());
      assertThat(client.diagnose().facts()).isEmpty();
      cluster.stop("n3");
      awaitOnly(cluster, "n3 does not answer at .*");
      cluster.stop("n2");
      await()
          .atMost(PATIENCE)
          .until(() -> problems(cluster.node("n1")).get(0).startsWith("No leader of the first"));
      assertThat(client.diagnose().problems()).hasSize(3);
      try (KvorumClient newClient = client(cluster)) {
        assertThat(newClient.diagnose().problems()).hasSize(3);
      }
    }
  }

  @Test
  void aClientThatFindsNoNodeNamesItsSeeds() {
    String nobody = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvorumClient client =
        KvorumClient.builder().seeds(nobody).requestTimeout(Duration.ofHours(1)).start();
    try (client) {
      assertThatThrownBy(client::diagnose)
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining(nobody);
    }
    assertThatThrownBy(client::diagnose).isInstanceOf(UnavailableException.class);
  }

  @Test
  @Simulated(false)
  void aSilentSeedIsAskedUntilTheTimeout() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        KvorumClient client =
            KvorumClient.builder()
                .seeds("127.0.0.1:" + silent.getLocalPort())
                .requestTimeout(Duration.ofSeconds(3))
                .start()) {
      assertThatThrownBy(client::diagnose)
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining(":" + silent.getLocalPort());
    }
  }

  @Test
  void aLockIsStuckAndAnElectionIsNot() {
    try (LocalCluster cluster = start()) {
      spread(cluster);
      KvNode waiting = cluster.node("n1");
      try (Lease holder = Lease.open(cluster.node("n2").kv(), PATIENCE);
          Lease waiter = Lease.open(waiting.kv(), PATIENCE)) {
        var _ = holder.lead("election", "n2", PATIENCE);
        var _ =
            CompletableFuture.runAsync(
                () -> waiter.lead("election", "n1", Duration.ofHours(1)),
                task -> new Thread(task).start());
        assertThat(holder.tryLock("no waiters")).isNotNull();
        HeldLock held = holder.lock("job\u001b[2J", PATIENCE);
        for (Duration wait : List.of(Duration.ZERO, Duration.ofSeconds(1))) {
          assertThatThrownBy(() -> waiter.lock("job\u001b[2J", wait))
              .hasMessageEndingWith("; it is held by \"n2\"")
              .isInstanceOfSatisfying(
                  LockBusyException.class,
                  busy -> assertThat(busy.holders()).containsExactly("n2"));
        }
        assertThat(waiting.lockWaiters()).isZero();
        CompletableFuture<HeldLock> next = waiter.lockAsync("job\u001b[2J", Duration.ofHours(1));
        await().atMost(PATIENCE).until(() -> waiting.lockWaiters() == 1);
        assertThat(problems(waiting)).noneMatch(problem -> problem.contains("lock"));

        Instant since = Instant.ofEpochMilli(LogTime.millisOf(held.token()));
        awaitOnly(
            cluster,
            "The lock \\Q\"job\\x1b[2J\"\\E is held by \"n2\", since "
                + since
                + " .* 1 call waits .*");

        held.close();
        assertThat(next.join().isHeld()).isTrue();
        assertThat(waiting.lockWaiters()).isZero();
        assertThat(problems(waiting)).isEmpty();
      }
    }
  }

  /* The quicker bodies take turns without a claim. */
  @ParameterizedTest
  @ValueSource(ints = {20, 100})
  void theHotKeyOfAClient(int bodyMillis) throws InterruptedException {
    try (LocalCluster cluster = start();
        KvorumClient client = client(cluster)) {
      spread(cluster);
      AtomicBoolean isOver = new AtomicBoolean();
      Runnable load =
          () -> {
            while (!isOver.get()) {
              client
                  .kv()
                  .transact(tx -> {
                    byte[] before = tx.get(bytes("stock/7"));
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(bodyMillis));
                    tx.put(bytes("stock/7"), bytes("1"));
                    return before;
                  });
            }
          };
      List<Thread> threads = Stream.generate(() -> new Thread(load)).limit(4).toList();
      threads.forEach(Thread::start);
      try {
        awaitOnly(cluster, "The key \"stock/7\" in group g is hot: .*");
      } finally {
        isOver.set(true);
        for (Thread thread : threads) {
          thread.join();
        }
      }
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofSeconds(5))
          .until(() -> client.diagnose().problems().isEmpty());
    }
  }

  @Test
  void aHotKeyWhoseConflictsNeverReachTheLog() {
    try (LocalCluster cluster = start()) {
      ReplicatedKv kv = cluster.awaitFollower().kv();
      AtomicInteger reruns = new AtomicInteger();

      while (reruns.get() < 130) {
        Overlap bothHaveRead = new Overlap();
        Function<Transaction, Integer> body =
            tx -> {
              tx.get(bytes("sum"));
              bothHaveRead.await();
              tx.put(bytes("sum"), bytes("1"));
              return reruns.incrementAndGet();
            };
        CompletableFuture<Integer> other = kv.transactAsync(body);
        kv.transact(body);
        other.join();
        reruns.addAndGet(-2);
      }

      awaitOnly(cluster, "The key \"sum\" is hot: .*");
    }
  }

  @Test
  void onlyLastingGrowthIsAProblem() {
    try (LocalCluster cluster = start()) {
      ReplicatedKv kv = cluster.awaitKv();
      byte[] value = new byte[2_000];
      for (String map : List.of("window/", "same/", "cache/", "moved/")) {
        write(kv, i -> Mutation.put(bytes(map + i), value));
      }
      awaitQuietMinute(cluster);
      spread(cluster);
      assertThat(problems(cluster.node("n1"))).as("keys that move are not new").isEmpty();
      awaitQuietMinute(cluster);
      write(kv, i -> Mutation.put(bytes("window/new" + i), value));
      write(kv, i -> Mutation.delete(bytes("window/" + i)));
      write(kv, i -> Mutation.put(bytes("same/" + i), value));
      write(kv, i -> Mutation.put(bytes("sessions/" + i), value, Duration.ofHours(1)));
      kv.deletePrefix(bytes("cache/"));
      write(kv, i -> Mutation.put(bytes("cache/new" + i), value));
      write(kv, i -> Mutation.put(bytes("visits/" + i), value));

      awaitOnly(
          cluster, "The prefix \"visits/\" in group g grows fast: .* to 1,000 keys and 2.0 MB.*");
      Supplier<List<String>> ask = () -> problems(cluster.node("n1"));
      List<CompletableFuture<List<String>>> all =
          Stream.generate(() -> CompletableFuture.supplyAsync(ask, job -> new Thread(job).start()))
              .limit(64)
              .toList();
      assertThat(all).allMatch(each -> each.join().size() == 1);
    }
  }

  private static void awaitQuietMinute(LocalCluster cluster) {
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ofSeconds(61))
        .until(() -> problems(cluster.node("n1")).isEmpty());
  }

  private static void write(ReplicatedKv kv, IntFunction<Mutation> each) {
    for (int from = 0; from < 1_000; from += 250) {
      kv.write(IntStream.range(from, from + 250).mapToObj(each).toList());
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
