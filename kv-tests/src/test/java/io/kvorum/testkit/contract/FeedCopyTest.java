// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.FeedHandler;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.MapChange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.KvorumTest;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.TestClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The copy that a feed keeps comes to equal its map, with no more reloads than it needs. */
@Tag("slow")
@Timeout(300)
final class FeedCopyTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static class Copy implements FeedHandler<String, String> {
    final Map<String, String> entries = new ConcurrentHashMap<>();
    final AtomicInteger reloads = new AtomicInteger();
    volatile long position;

    @Override
    public long position() {
      return position;
    }

    @Override
    public void reload(Stream<MapChange<String, String>> all, long at) {
      reloads.incrementAndGet();
      entries.clear();
      apply(all.toList(), at);
    }

    @Override
    public void apply(List<MapChange<String, String>> changes, long at) {
      position = at;
      changes.forEach(change -> entries.compute(change.key(), (key, old) -> change.value()));
    }

    void catchUp(ReplicatedKv kv) {
      Map<String, String> stored =
          map(kv).stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
      try (var _ = map(kv).feed(this)) {
        await().atMost(PATIENCE).until(() -> entries.equals(stored));
      }
    }
  }

  private final Copy copy = new Copy();

  private static KvMap<String, String> map(ReplicatedKv kv) {
    return kv.map("m/", Codec.utf8(), Codec.utf8());
  }

  @Test
  @KvorumTest(keepSnapshots = true)
  void moreExpiriesThanTheFeedCanHoldAllArrive(ReplicatedKv kv, TestClock clock) {
    String padding = "x".repeat(4_000);
    for (int batch = 0; batch < 10; batch++) {
      String name = padding + batch + "-";
      kv.transact(tx -> {
        for (int i = 0; i < 1_000; i++) {
          map(kv).in(tx).put(name + i, "", Duration.ofHours(i == 0 ? 3 : 1));
        }
        return null;
      });
    }
    copy.catchUp(kv);
    clock.advance(Duration.ofHours(2));
    copy.catchUp(kv);

    assertThat(copy.entries.size()).isEqualTo(10);
    assertThat(copy.reloads).hasValue(1);
  }

  @Test
  @KvorumTest(keepSnapshots = true)
  void anExpiryArrivesAlsoIfTheReloadHasIgnoredItsEntries(ReplicatedKv kv, TestClock clock) {
    map(kv).put("tea", "10", Duration.ofHours(1));
    Copy cache =
        new Copy() {
          @Override
          public void reload(Stream<MapChange<String, String>> all, long at) {
            super.reload(Stream.empty(), at);
          }
        };
    try (var _ = map(kv).feed(cache)) {
      await().atMost(PATIENCE).until(() -> cache.position > 0);
      cache.entries.put("tea", "10");
      map(kv).put("milk", "2");
      await().atMost(PATIENCE).until(() -> cache.entries.containsKey("milk"));
      clock.advance(Duration.ofHours(2));
      map(kv).put("rice", "3");
      await().atMost(PATIENCE).until(() -> cache.entries.containsKey("rice"));
    }

    assertThat(cache.entries).containsOnlyKeys("milk", "rice");
    assertThat(cache.reloads).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({"3, false, true", "1, false, false", "1, true, true", "1, true, false"})
  void aReturnToSnapshotsOfTheDisksCausesAReloadButARestartDoesNot(
      int replicas, boolean isSpread, boolean writesAfterwards, @TempDir Path folder)
      throws IOException {
    Path disks = folder.resolve("disks");
    Path snapshots = folder.resolve("snapshots");
    try (LocalCluster cluster = LocalCluster.start(disks, replicas)) {
      KvNode first = cluster.awaitLeader();
      if (isSpread) {
        var _ = first.groups().add("right", cluster.group()).awaitLeader(PATIENCE);
        first.groups().route(Routes.all(KvGroups.FIRST));
        first.groups().move(KeyRange.from(Codec.utf8().encode("m/n")), "right", PATIENCE);
      }
      Lease.open(first.kv(), PATIENCE)
          .register(first.kv().map("up/", Codec.utf8(), Codec.utf8()), "a", "");
      map(first.kv()).put("tea", "10");
      copy.catchUp(first.kv());

      restart(cluster, () -> copyTree(disks, snapshots));
      copy.catchUp(cluster.awaitKv());
      map(cluster.awaitKv()).put("tea", "99");
      copy.catchUp(cluster.awaitKv());
      assertThat(copy.reloads).hasValue(1);

      restart(cluster, () -> copyTree(snapshots, disks));
      if (writesAfterwards) {
        map(cluster.awaitKv()).put("milk", "2");
        restart(cluster, () -> {});
      }
      try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
        copy.catchUp(client.kv().withTimeout(PATIENCE));
      }
      assertThat(copy.entries).containsEntry("tea", "10");
      assertThat(copy.reloads).hasValue(2);
    }
  }

  private interface WhileStopped {
    void run() throws IOException;
  }

  private static void restart(LocalCluster cluster, WhileStopped step) throws IOException {
    cluster.ids().forEach(cluster::stop);
    step.run();
    cluster.ids().stream()
        .map(id -> EveryStore.inThread(() -> cluster.start(id)))
        .toList()
        .forEach(started -> started.join());
  }

  private static void copyTree(Path from, Path to) throws IOException {
    DurableFiles.deleteTree(to);
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
