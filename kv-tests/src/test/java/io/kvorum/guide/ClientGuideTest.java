// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The code of the page about clients. */
@Timeout(120)
class ClientGuideTest {

  @TempDir Path folder;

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
