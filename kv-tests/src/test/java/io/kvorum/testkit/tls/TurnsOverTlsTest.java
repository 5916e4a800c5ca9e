// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.process.HotCounter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A request for a turn that the leader refuses fails no call, so only the runs can show it. */
@Timeout(180)
@Tag("slow")
final class TurnsOverTlsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @Test
  void nodesAndAClientTakeTurns(@TempDir Path folder) {
    TlsOptions tls = TestAuthority.forLoopback(folder.resolve("tls"));
    try (LocalCluster cluster =
            LocalCluster.start(folder, 3, builder -> StableLeader.patient(builder.tls(tls)));
        KvorumClient client =
            KvorumClient.builder().seeds(cluster.address("n1")).tls(tls).start()) {
      List<ReplicatedKv> stores =
          Stream.concat(cluster.running().stream().map(KvNode::kv), Stream.of(client.kv()))
              .map(kv -> kv.withTimeout(PATIENCE))
              .toList();
      stores.forEach(kv -> kv.counter("connected").add(1));

      List<CompletableFuture<Integer>> races =
          stores.stream()
              .map(kv ->
                  CompletableFuture.supplyAsync(
                      () -> HotCounter.race(kv, "hot"), task -> new Thread(task).start()))
              .toList();
      int runs = races.stream().mapToInt(CompletableFuture::join).sum();

      int calls = stores.size() * HotCounter.CALLS;
      assertThat(client.kv().counter("hot").get()).isEqualTo(calls);
      assertThat(runs).isLessThan(HotCounter.MAX_RUNS_PER_CALL * calls);
    }
  }
}
