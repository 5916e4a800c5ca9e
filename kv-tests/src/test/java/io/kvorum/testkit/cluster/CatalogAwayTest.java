// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The first group, which holds the routes, has no majority. The groups with the keys have one. */
@Tag("slow")
@Timeout(240)
@Simulated
class CatalogAwayTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] A = "a1".getBytes(UTF_8);
  private static final byte[] B = "b1".getBytes(UTF_8);

  @TempDir Path dir;

  @Test
  void nodesAndClientsGoOn() {
    try (LocalCluster cluster = LocalCluster.start(dir, 2, StableLeader::patient)) {
      cluster.awaitLeader();
      KvNode node = cluster.node("n1");
      for (String group : List.of("a", "b")) {
        node.groups().add(group, "n1=" + cluster.address("n1")).awaitLeader(PATIENCE);
      }
      node.groups().route(Routes.all("a"));
      try (KvorumClient early = client(cluster)) {
        ReplicatedKv withOldRoutes = early.sharded();
        node.groups().move(KeyRange.from("b/m".getBytes(UTF_8)), "b", PATIENCE);

        node.cluster().raiseFeatureLevel(6, PATIENCE);
        node.groups().sharded().map("c/", Codec.utf8(), Codec.utf8()).put("old", "");
        cluster.stop("n2");

        assertThatThrownBy(node.groups().sharded().counter("c/count")::increment)
            .hasMessageContaining("lies within");
        makesEachKindOfCall(node.groups().sharded());
        makesEachKindOfCall(withOldRoutes);
        try (KvorumClient late = client(cluster)) {
          makesEachKindOfCall(late.sharded());
        }
      }
    }
  }

  private static KvorumClient client(LocalCluster cluster) {
    return KvorumClient.builder().seeds(cluster.address("n1")).requestTimeout(PATIENCE).start();
  }

  private static void makesEachKindOfCall(ReplicatedKv kv) {
    kv.write(List.of(Mutation.put(A, A), Mutation.put(B, B)));
    assertThat(kv.getAll(List.of(A, B), ReadOptions.stale(PATIENCE))).hasSize(2);
    assertThat(kv.<Boolean>transact(tx -> tx.get(A) != null && tx.get(B) != null)).isTrue();
    KvMap<String, String> spread = kv.map("b/", Codec.utf8(), Codec.utf8());
    try (KvMirror<String, String> mirror = spread.mirror(9, PATIENCE)) {
      mirror.await(spread.put("z", "v").timestamp(), PATIENCE);
    }
    assertThat(spread.stream().toList()).hasSize(1);
    try (Lease one = Lease.open(kv, PATIENCE);
        Lease two = Lease.open(kv, PATIENCE)) {
      HeldLock first = one.lock("job", PATIENCE);
      CompletableFuture<HeldLock> second = two.lockAsync("job", PATIENCE);
      first.close();
      assertThat(second.join().token()).isGreaterThan(first.token());
    }
  }
}
