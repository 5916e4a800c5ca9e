// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.Transaction;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Calls that must not wait for unrelated work, or for an answer that cannot come. */
@Simulated
@Tag("slow")
@Timeout(300)
final class NeedlessWaitsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] VALUE = {1};

  @TempDir Path dir;

  @Test
  void aReservationOfScatteredKeysHoldsUpOnlyThoseKeys() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::settings)) {
      await()
          .atMost(PATIENCE)
          .until(() -> cluster.running().stream().allMatch(node -> node.featureLevel() >= 4));
      ReplicatedKv other = cluster.awaitFollower().kv();
      List<Boolean> rivals = new ArrayList<>();
      List<Boolean> bystanders = new ArrayList<>();
      cluster
          .awaitLeader()
          .kv()
          .withTimeout(PATIENCE)
          .transact(tx -> {
            for (int i = 100; i < 200; i++) {
              tx.put(bytes("k" + 10 * i), VALUE);
            }
            rivals.add(commitsAtOnce(other, "k1" + rivals.size() % 10 + "00"));
            bystanders.add(commitsAtOnce(other, "k1505" + bystanders.size()));
            return null;
          });
      assertThat(rivals).contains(true).endsWith(false);
      assertThat(bystanders).containsOnly(true);
    }
  }

  private static boolean commitsAtOnce(ReplicatedKv kv, String key) {
    AtomicInteger runs = new AtomicInteger();
    return inThread(() ->
            kv.transact(tx -> {
              boolean isFirst = runs.incrementAndGet() == 1;
              if (isFirst) {
                tx.put(bytes(key), VALUE);
              }
              return isFirst;
            }))
        .join();
  }

  @Test
  void aClosedClientFailsReadsAcrossGroupsAtOnce() {
    List<Consumer<ReplicatedKv>> calls =
        List.of(
            kv -> kv.getAll(List.of(bytes("a/1"), bytes("b/1"))),
            kv -> kv.scan(KeyRange.all(), 10),
            kv -> kv.entries(KeyRange.all()).page(null, 10),
            ReplicatedKv::readTimestamp,
            kv -> kv.transact(tx -> Arrays.equals(tx.get(bytes("a/1")), tx.get(bytes("b/1")))),
            kv -> kv.transact(Transaction::readTimestamp));
    try (LocalCluster cluster = sharded()) {
      ReplicatedKv kv;
      List<CompletableFuture<?>> callers = new ArrayList<>();
      try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
        kv = client.kv().withTimeout(PATIENCE.multipliedBy(10));
        calls.forEach(call -> call.accept(kv));
        calls.forEach(call -> callers.add(repeat(call, kv)));
        kv.put(bytes("a/1"), VALUE);
      }
      calls.forEach(call -> callers.add(repeat(call, kv)));
      assertThat(callers)
          .allSatisfy(caller ->
              assertThat(caller)
                  .failsWithin(PATIENCE)
                  .withThrowableThat()
                  .withCauseInstanceOf(UnavailableException.class));
    }
  }

  private static CompletableFuture<?> repeat(Consumer<ReplicatedKv> call, ReplicatedKv kv) {
    return inThread(() -> {
      while (true) {
        call.accept(kv);
      }
    });
  }

  @Test
  @Tag("long")
  void aMoveEndsUnderWritersOfLargeValuesAndNoWriteFails() {
    int most = 100; // bounds the memory if the writers outrun the move
    byte[] value = new byte[1 << 20];
    KeyRange files = KeyRange.prefix(bytes("files/"));
    try (LocalCluster cluster = sharded()) {
      AtomicInteger begun = new AtomicInteger();
      AtomicBoolean isMoved = new AtomicBoolean();
      CompletableFuture<Boolean> busy = new CompletableFuture<>();
      List<CompletableFuture<?>> writers = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        ReplicatedKv kv = cluster.running().get(i % 3).kv().withTimeout(PATIENCE);
        writers.add(
            inThread(() -> {
              while (!isMoved.get() && begun.get() < most) {
                kv.putStream(
                    bytes("files/" + (1000 + begun.incrementAndGet())),
                    new ByteArrayInputStream(value));
                busy.complete(true);
              }
              return true;
            }));
      }
      assertThat(busy).succeedsWithin(PATIENCE);
      cluster.awaitLeader().groups().move(files, "g", PATIENCE);
      isMoved.set(true);
      writers.forEach(CompletableFuture::join);
      assertThat(begun).hasValueLessThan(most);
      assertThat(cluster.awaitKv().scan(files, most)).hasSize(begun.get());
    }
  }

  private LocalCluster sharded() {
    LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups);
    cluster.running().forEach(node -> node.groups().add("g", cluster.group()));
    KvGroups groups = cluster.awaitLeader().groups();
    groups.route(Routes.all(KvGroups.FIRST));
    groups.move(KeyRange.prefix(bytes("b/")), "g", PATIENCE);
    return cluster;
  }

  private static <T> CompletableFuture<T> inThread(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, task -> new Thread(task).start());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
