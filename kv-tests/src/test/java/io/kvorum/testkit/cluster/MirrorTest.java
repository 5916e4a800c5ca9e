// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KvException;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Mirrors while replicas come and go and the store forgets its history. */
@Timeout(180)
@Tag("slow")
@Simulated
class MirrorTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path folder;

  private static KvMap<Integer, Integer> map(ReplicatedKv kv) {
    return kv.map("numbers/", Codec.int32(), Codec.int32());
  }

  private static Map<Integer, Integer> content(KvMirror<Integer, Integer> mirror) {
    return mirror.stream()
        .collect(
            Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (a, b) -> b, TreeMap::new));
  }

  /** What a listener has heard adds up to what the mirror shows, and that to what the store has. */
  @Test
  void itSurvivesOtherLeadersAndALostHistory() {
    try (LocalCluster cluster =
        LocalCluster.start(folder, 3, builder -> builder.retention(Duration.ofSeconds(1)))) {
      Random random = new Random(7);
      change(cluster, random, 200);
      KvNode away = cluster.awaitFollower();
      String id = away.id();
      Map<Integer, Integer> heard = new ConcurrentSkipListMap<>();
      try (KvMirror<Integer, Integer> mirror = map(away.kv()).mirror(10_000, PATIENCE)) {
        heard.putAll(content(mirror));
        mirror.onChange((key, before, now) -> {
          assertThat(heard.get(key)).isEqualTo(before);
          var _ = now == null ? heard.remove(key) : heard.put(key, now);
        });
        change(cluster, random, 200);

        String leader = id.equals("n1") ? "n2" : "n1"; // never the replica of the mirror
        away.transferLeadership(leader, PATIENCE);
        cluster.stop(leader);
        change(cluster, random, 200);
        long newest = cluster.awaitKv().readTimestamp();
        mirror.await(newest, PATIENCE);
        KvNode restarted = cluster.start(leader);
        assertThat(restarted.id()).isEqualTo(leader);

        cluster.stop(id); // the replica of the mirror, for longer than history is kept
        long missed = mirror.timestamp();
        await()
            .atMost(PATIENCE)
            .until(() -> {
              change(cluster, random, 20);
              return cluster.awaitLeader().store().minRetainedTs() > missed;
            });
        mirror.moveTo(map(cluster.start(id).kv()));
        change(cluster, random, 20);
        mirror.await(cluster.awaitKv().readTimestamp(), PATIENCE);

        Map<Integer, Integer> stored =
            map(cluster.awaitKv()).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        assertThat(content(mirror)).isEqualTo(stored);
        assertThat(heard).isEqualTo(stored);
        await().atMost(PATIENCE).until(() -> mirror.age().compareTo(Duration.ofSeconds(10)) < 0);
      }
    }
  }

  private static void change(LocalCluster cluster, Random random, int times) {
    for (int i = 0; i < times; i++) {
      KvMap<Integer, Integer> map = map(cluster.awaitKv());
      int key = random.nextInt(300);
      try {
        var _ = random.nextInt(4) == 0 ? map.remove(key) : map.put(key, random.nextInt());
      } catch (KvException e) {
        // The leader changed. What is in the store at the end is compared, not what was sent.
      }
    }
  }
}
