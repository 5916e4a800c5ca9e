// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvSnapshot;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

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
