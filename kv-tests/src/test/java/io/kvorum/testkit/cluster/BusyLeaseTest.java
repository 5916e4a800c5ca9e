// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.LockBusyException;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leases on three replicas: under overload, through an outage, and while their keys move. */
@Timeout(600)
@Tag("slow")
@Simulated
class BusyLeaseTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;

  private static void awaitLeases(LocalCluster cluster) {
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.running().stream().allMatch(node -> node.featureLevel() >= 3));
  }

  private static int lockKeys(ReplicatedKv kv) {
    return kv.scan(LockKeys.ALL, 100_000).size();
  }

  /* Through an election, and past the limit of writes in flight. */
  private static <T> T patiently(Supplier<T> call) {
    return await()
        .atMost(PATIENCE)
        .pollInSameThread()
        .ignoreExceptionsInstanceOf(KvException.class)
        .until(call::get, any -> true);
  }

  @Test
  void locksAreTakenAndReleasedWhileAllPlacesInFlightAreTaken() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, b -> b.maxInFlight(4, 1 << 20))) {
      awaitLeases(cluster);
      AtomicBoolean imports = new AtomicBoolean(true);
      AtomicInteger refused = new AtomicInteger();
      List<CompletableFuture<Void>> writers = new ArrayList<>();
      for (KvNode node : cluster.running()) {
        writers.add(
            CompletableFuture.runAsync(
                () -> fill(node.kv(), imports, refused), task -> new Thread(task).start()));
      }
      try {
        await().atMost(PATIENCE).until(() -> refused.get() > 0);
        for (KvNode node : cluster.running()) {
          ReplicatedKv kv = node.kv().withTimeout(PATIENCE);
          try (Lease lease = Lease.open(kv, Lease.LONGEST)) {
            List<HeldLock> locks =
                IntStream.range(0, 600)
                    .mapToObj(i -> lease.lockAsync("order/" + i, Duration.ZERO))
                    .toList()
                    .stream()
                    .map(CompletableFuture::join)
                    .toList();
            locks.subList(0, 20).forEach(HeldLock::close);
            assertThat(lockKeys(kv)).isEqualTo(580);
          }
          assertThat(lockKeys(kv)).isZero();
        }
      } finally {
        imports.set(false);
        writers.forEach(CompletableFuture::join);
      }
    }
  }

  private static void fill(ReplicatedKv kv, AtomicBoolean goesOn, AtomicInteger refused) {
    while (goesOn.get()) {
      List<CompletableFuture<?>> writes = new ArrayList<>();
      try {
        while (goesOn.get()) {
          writes.add(kv.putAsync(("import/" + writes.size()).getBytes(UTF_8), new byte[100]));
        }
      } catch (OverloadedException e) {
        refused.incrementAndGet();
      }
      if (!writes.isEmpty()) {
        Object _ = writes.get(0).handle((commit, error) -> "").join();
      }
    }
  }

  @Test
  void eachOfManyHandoversIsOneEntryOfTheLog() {
    int waiters = 60;
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::settings)) {
      awaitLeases(cluster);
      KvNode leader = cluster.awaitLeader();
      List<Lease> leases =
          cluster.running().stream()
              .map(node -> Lease.open(node.kv().withTimeout(PATIENCE), Lease.LONGEST))
              .toList();
      HeldLock lock = leases.get(0).lock("hot", PATIENCE);
      List<CompletableFuture<HeldLock>> queue = new ArrayList<>();
      for (int i = 0; i < waiters; i++) {
        queue.add(leases.get(i / 2 % 3).lockAsync("hot", PATIENCE));
        await()
            .atMost(PATIENCE)
            .pollInterval(Duration.ofMillis(2))
            .until(() -> lockKeys(leader.kv()) == queue.size() + 1);
      }
      long before = leader.statistics().raft().lastIndex();
      for (int i = 0; i < waiters; i++) {
        lock.close();
        HeldLock next = queue.get(i).join();
        assertThat(next.token()).isGreaterThan(lock.token());
        assertThat(queue.subList(i + 1, waiters)).noneMatch(CompletableFuture::isDone);
        lock = next;
      }
      assertThat(leader.statistics().raft().lastIndex() - before)
          .as("entries, with a few of upkeep")
          .isBetween((long) waiters, waiters + 10L);
      leases.forEach(Lease::close);
    }
  }

  @Test
  void anOutageCostsTheLocksAndNeitherTheRegistryNorTheWaits() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      awaitLeases(cluster);
      KvNode node = cluster.node("n1");
      KvMap<String, String> services = node.kv().map("services/", Codec.utf8(), Codec.utf8());
      try (Lease lease = Lease.open(node.kv(), Duration.ofSeconds(12));
          Lease brief = Lease.open(node.kv().withTimeout(Duration.ofSeconds(1)), Lease.LONGEST)) {
        patiently(() -> lease.register(services, "n1", "up"));
        HeldLock lock = lease.lock("job", PATIENCE);
        long announced = patiently(node.kv()::readTimestamp);
        long begun = System.nanoTime();
        cluster.stop("n2");
        cluster.stop("n3");
        CompletableFuture<HeldLock> waiting = lease.lockAsync("job", PATIENCE);
        assertThatThrownBy(() -> brief.tryLock("other"))
            .isInstanceOf(UnavailableException.class)
            .isNotInstanceOf(LockBusyException.class);
        await()
            .atMost(PATIENCE)
            .until(() -> Duration.ofNanos(System.nanoTime() - begun).toSeconds() > 13);
        assertThat(lock.isHeld()).isFalse();
        assertThat(node.lostLeases()).containsEntry("not_renewed", 1L);
        assertThat(waiting).isNotDone();

        var _ = cluster.start("n2");
        assertThat(waiting.join().token()).isGreaterThan(lock.token());
        try (var entry = patiently(() -> node.kv().openCursor(prefix("services/")))) {
          assertThat(entry.next()).isTrue();
          assertThat(entry.commitTs()).as("it was never gone").isLessThanOrEqualTo(announced);
        }
      }
    }
  }

  private static KeyRange prefix(String prefix) {
    return KeyRange.prefix(prefix.getBytes(UTF_8));
  }

  @Test
  void locksQueuesAndAnnouncementsOutliveTheMovesOfTheirKeys() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      for (String group : List.of("a", "b")) {
        cluster.running().forEach(node -> node.groups().add(group, cluster.group()));
      }
      for (KvNode node : cluster.running()) {
        for (KvGroup group : node.groups().all().values()) {
          var _ = group.awaitLeader(PATIENCE);
        }
      }
      cluster.awaitLeader().groups().route(Routes.all("a"));
      ReplicatedKv kv = cluster.node("n1").groups().sharded().withTimeout(PATIENCE);
      ReplicatedKv other = cluster.node("n2").groups().sharded().withTimeout(PATIENCE);
      KvMap<String, String> services = kv.map("services/", Codec.utf8(), Codec.utf8());
      try (Lease lease = Lease.open(kv, Duration.ofSeconds(30));
          Lease rival = Lease.open(other, Duration.ofSeconds(30))) {
        lease.register(services, "n1", "up");
        HeldLock lock = lease.lock("job", PATIENCE);
        CompletableFuture<HeldLock> waiting = rival.lockAsync("job", Duration.ofMinutes(9));
        awaitAttached(kv, 3);

        // The seats alone, so that the lease needs transactions; then the queues after them.
        cluster.node("n3").groups().move(KeyRange.of(LockKeys.SEATS.start(), null), "b", PATIENCE);
        assertThat(rival.tryLock("job")).isNull();
        assertThat(rival.lock("free", PATIENCE).isHeld()).isTrue();
        cluster.node("n3").groups().move(KeyRange.all(), "b", PATIENCE);
        awaitAttached(kv, 4);

        var _ = services.guardedBy(lock).put("job", "running");
        assertThat(waiting).isNotDone();
        lock.close();
        assertThat(waiting.join().token()).isGreaterThan(lock.token());
      }
      assertThat(lockKeys(kv)).isZero();
      assertThat(services.get("n1")).isNull();
    }
  }

  /* A key that the state machine keeps has no expiry. */
  private static void awaitAttached(ReplicatedKv kv, int keys) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          List<Long> expiries = new ArrayList<>();
          try (var cursor = kv.openCursor(KeyRange.all())) {
            while (cursor.next()) {
              expiries.add(cursor.expireAt());
            }
          }
          assertThat(expiries).hasSize(keys).containsOnly(0L);
        });
  }
}
