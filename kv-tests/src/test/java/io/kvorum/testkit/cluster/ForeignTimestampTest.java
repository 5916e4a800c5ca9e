// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A timestamp travels with a client to a node that has not heard of its commit. */
@Tag("slow")
@Timeout(240)
@Simulated
class ForeignTimestampTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] A = {1};
  private static final byte[] B = {2};

  @TempDir Path dir;

  @Test
  void aQuietGroupComesToTheCommitOfAFarOne() {
    try (LocalCluster cluster = LocalCluster.start(dir, 2, node -> node.requestTimeout(PATIENCE))) {
      cluster.awaitLeader();
      for (String member : cluster.group().split(",", -1)) {
        String id = member.substring(0, member.indexOf('='));
        cluster.node(id).groups().add("at-" + id, member).awaitLeader(PATIENCE);
      }
      cluster.node("n1").groups().route(Routes.all("at-n1").from(B, "at-n2"));
      ReplicatedKv reader = cluster.node("n2").groups().sharded();
      reader.put(B, B);
      long ts = cluster.node("n1").groups().sharded().put(A, A).timestamp();
      assertThat(reader.get(B, ReadOptions.atLeast(ts))).isEqualTo(B);
    }
  }
}
