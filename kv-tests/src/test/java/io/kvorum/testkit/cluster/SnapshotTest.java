// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A snapshot keeps its state readable while it is open, and no longer. */
@Timeout(300)
@Tag("slow")
@Simulated
class SnapshotTest {

  private static final Duration RETENTION = Duration.ofSeconds(2);
  private static final byte[] KEY = bytes("k");

  @TempDir Path folder;

  @Test
  void itOutlastsTheRetentionUntilItIsClosed() {
    try (LocalCluster cluster = start()) {
      ReplicatedKv kv = cluster.awaitFollower().kv();
      kv.put(KEY, bytes("old"));
      KvSnapshot snapshot = kv.snapshot();
      overwriteFor(kv, RETENTION.multipliedBy(3));
      assertThat(kv.get(KEY, snapshot.options())).isEqualTo(bytes("old"));

      snapshot.close();
      assertThatThrownBy(snapshot::options).isInstanceOf(IllegalStateException.class);
      awaitCollected(cluster, snapshot);
      assertThatThrownBy(() -> kv.snapshot(snapshot.timestamp()))
          .isInstanceOf(ReadTimestampCompactedException.class);
    }
  }

  @Test
  void aTimeSince1970IsNoTimestamp() {
    try (LocalCluster cluster = start()) {
      ReplicatedKv kv = cluster.awaitKv();
      kv.put(KEY, bytes("old"));
      long millis = Instant.now().toEpochMilli();
      for (long time : new long[] {millis / 1000, millis, millis * 1000}) {
        assertThatThrownBy(() -> kv.get(KEY, ReadOptions.at(time)))
            .isInstanceOf(InvalidArgumentException.class)
            .hasMessageContaining("since 1970");
        assertThatThrownBy(() -> kv.snapshot(time)).isInstanceOf(InvalidArgumentException.class);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMomentOfAQuietGroupCanBeReadButNoneInTheFuture(boolean isAtClient) {
    try (LocalCluster cluster = LocalCluster.start(folder, 3);
        KvorumClient client = client(cluster)) {
      ReplicatedKv kv = isAtClient ? client.kv() : cluster.awaitFollower().kv();
      Instant written = Instant.ofEpochMilli(kv.put(KEY, bytes("old")).timestamp() >> 16);
      Instant moment = written.plusMillis(50);
      await().until(() -> Instant.now().isAfter(moment));

      assertThat(kv.get(KEY, ReadOptions.at(moment))).isEqualTo(bytes("old"));
      kv.put(KEY, bytes("new"));
      try (KvSnapshot snapshot = kv.snapshot(moment)) {
        assertThat(kv.get(KEY, snapshot.options())).isEqualTo(bytes("old"));
      }
      assertThat(kv.get(KEY, ReadOptions.at(written))).isEqualTo(bytes("old"));
      assertThat(kv.get(KEY, ReadOptions.at(written.minusMillis(1)))).isNull();
      assertThatThrownBy(() -> kv.snapshot(moment.plusSeconds(3_600)))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("in the future");
      assertThatThrownBy(() -> kv.get(KEY, ReadOptions.at(moment.toEpochMilli())))
          .isInstanceOf(InvalidArgumentException.class);
    }
  }

  @Test
  void aRestartedLeaderWaitsToHearOfIt() {
    Duration retention = Duration.ofSeconds(10); // also the time that it waits
    try (LocalCluster cluster = LocalCluster.start(folder, 1, node -> node.retention(retention));
        KvorumClient client = client(cluster)) {
      ReplicatedKv kv = client.kv();
      kv.put(KEY, bytes("old"));
      try (KvSnapshot snapshot = kv.snapshot()) {
        overwriteFor(kv, retention.plusSeconds(2));
        cluster.restart("n1");
        overwriteFor(kv, retention.multipliedBy(2));
        assertThat(kv.get(KEY, snapshot.options())).isEqualTo(bytes("old"));
      }
    }
  }

  @Test
  void theNextOldestStaysWhenTheOldestIsClosed() {
    try (LocalCluster cluster = start()) {
      ReplicatedKv kv = cluster.awaitFollower().kv();
      kv.put(KEY, bytes("older"));
      KvSnapshot older = kv.snapshot();
      kv.put(KEY, bytes("old"));
      try (KvSnapshot snapshot = kv.snapshot()) {
        kv.put(KEY, bytes("new"));
        await().pollDelay(65, SECONDS).atMost(90, SECONDS).until(() -> true); // its own hold ends
        older.close();
        awaitCollected(cluster, older);
        overwriteFor(kv, RETENTION.multipliedBy(2));
        assertThat(kv.get(KEY, snapshot.options())).isEqualTo(bytes("old"));
      }
    }
  }

  @Test
  void itEndsWithItsHolder() {
    try (LocalCluster cluster = start()) {
      KvNode node = cluster.awaitLeader();
      node.kv().put(KEY, bytes("old"));
      KvSnapshot forgotten;
      try (KvorumClient client = client(cluster)) {
        forgotten = client.kv().snapshot();
        overwriteFor(node.kv(), RETENTION.multipliedBy(2));
        for (KvNode each : cluster.running()) {
          var oldest = each.statistics().oldestSnapshot().orElseThrow();
          assertThat(oldest.timestamp()).isEqualTo(forgotten.timestamp());
          assertThat(oldest.holder()).isNotBlank();
          assertThat(oldest.open()).isGreaterThan(RETENTION);
        }
      }
      await().atMost(90, SECONDS).until(() -> node.statistics().oldestSnapshot().isEmpty());
      awaitCollected(cluster, forgotten);
      forgotten.close();
    }
  }

  @Test
  void aTightDiskEndsItOnlyAfterTheRetention() {
    Duration retention = Duration.ofSeconds(8);
    AtomicLong reserve = new AtomicLong();
    try (LocalCluster cluster =
        LocalCluster.start(
            folder, 3, node -> node.retention(retention).diskReserve(reserve.get()))) {
      KvNode tight = cluster.awaitFollower();
      reserve.set(tight.statistics().disk().free() / 3 * 2);
      cluster.restart(tight.id());
      KvNode leader = cluster.awaitLeader();
      leader.kv().put(KEY, bytes("old"));
      cluster.awaitConverged();
      try (KvSnapshot snapshot = leader.kv().snapshot()) {
        overwriteFor(leader.kv(), Duration.ofSeconds(3));
        assertThat(cluster.running())
            .allMatch(node -> node.statistics().oldestSnapshot().isPresent());

        awaitCollected(cluster, snapshot);
        assertThatThrownBy(() -> leader.kv().get(KEY, snapshot.options()))
            .isInstanceOf(ReadTimestampCompactedException.class);
      }
    }
  }

  @Test
  void aMirrorLoadsOnceHoweverLongThatTakes() {
    try (LocalCluster cluster = start()) {
      KvNode node = cluster.awaitLeader();
      KvMap<String, String> map = node.kv().map("m/", Codec.utf8(), Codec.utf8());
      map.put("a", "slow");
      AtomicInteger loads = new AtomicInteger();
      Codec<String> slow =
          Codec.of(
              SnapshotTest::bytes,
              stored -> {
                loads.incrementAndGet();
                overwriteFor(node.kv(), RETENTION.multipliedBy(3));
                return new String(stored, UTF_8);
              });
      try (KvMirror<String, String> mirror =
          node.kv().map("m/", Codec.utf8(), slow).mirror(10, Duration.ofSeconds(60))) {
        mirror.await(map.remove("absent").timestamp(), Duration.ofSeconds(60));
        assertThat(loads).hasValue(1);
        await().atMost(30, SECONDS).until(() -> node.statistics().oldestSnapshot().isEmpty());
      }
    }
  }

  private static KvorumClient client(LocalCluster cluster) {
    return KvorumClient.builder()
        .seeds(cluster.address("n1"))
        .requestTimeout(Duration.ofSeconds(60))
        .start();
  }

  private LocalCluster start() {
    return LocalCluster.start(folder, 3, builder -> builder.retention(RETENTION));
  }

  private static void overwriteFor(ReplicatedKv kv, Duration time) {
    await()
        .during(time)
        .atMost(time.plusSeconds(60))
        .until(() -> kv.put(KEY, bytes("new")) != null);
  }

  private static void awaitCollected(LocalCluster cluster, KvSnapshot snapshot) {
    for (KvNode node : cluster.running()) {
      await().atMost(30, SECONDS).until(() -> node.store().minRetainedTs() > snapshot.timestamp());
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
