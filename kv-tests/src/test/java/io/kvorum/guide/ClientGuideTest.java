// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Counter;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The code of the page about clients. */
@Timeout(120)
class ClientGuideTest {

  @TempDir Path folder;

  @Test
  @Tag("slow")
  void racingCallersCountOnceEachWhileTheLeaderIsLost() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, StableLeader::settings);
        KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
      Counter visits = client.kv().withTimeout(Duration.ofMinutes(1)).counter("visits/home");
      Race.of(
          8,
          caller -> {
            for (int i = 0; i < 10; i++) {
              if (visits.increment() == 20) {
                cluster.stop(cluster.awaitLeader().id());
              }
            }
            return caller;
          });
      assertThat(visits.get()).isEqualTo(80);
    }
  }

  @Test
  void aClientCountsOnANode() {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      ReplicatedKv onNode = cluster.awaitKv();
      String seeds = cluster.address("n1");
      // javadoc: KvorumClient
      try (KvorumClient client = KvorumClient.builder().seeds(seeds).start()) {
        ReplicatedKv kv = client.kv(); // as node.kv()
        kv.counter("visits/home").increment();
      }
      // javadoc ends
      assertThat(onNode.counter("visits/home").get()).isOne();
    }
  }
}
