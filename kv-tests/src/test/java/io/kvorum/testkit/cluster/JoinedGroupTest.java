// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node has used a group of other nodes, and now gets a replica of it. */
@Timeout(120)
@Tag("slow")
@Simulated
final class JoinedGroupTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final String ORDERS = "orders";
  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] VALUE = "held".getBytes(UTF_8);

  @TempDir Path folder;
  private boolean isHeldUp;

  /* A new replica asks for no data before the longest election timeout is over. */
  private void holdUp(KvNode.Builder node) {
    if (isHeldUp) {
      node.electionTimeout(Duration.ofMinutes(5), Duration.ofMinutes(10));
    }
  }

  @Test
  void itsKeysStayUsableThereUntilTheReplicaHasTheData() {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, this::holdUp)) {
      String members = "n1=" + cluster.address("n1") + ",n2=" + cluster.address("n2");
      for (String id : new String[] {"n1", "n2"}) {
        var _ = cluster.node(id).groups().add(ORDERS, members);
      }
      cluster.node("n1").groups().get(ORDERS).awaitLeader(PATIENCE);
      cluster.node("n3").groups().route(Routes.all(ORDERS));
      cluster.node("n3").groups().sharded().put(KEY, VALUE);

      isHeldUp = true;
      KvNode node = cluster.restart("n3");
      node.awaitLeader(PATIENCE);
      KvGroup joining = node.groups().join(ORDERS);

      ReplicatedKv kv = node.groups().sharded().withTimeout(PATIENCE);
      assertThat(kv.get(KEY)).isEqualTo(VALUE);
      kv.put(KEY, KEY);
      assertThat(kv.scan(KeyRange.all(), 9)).hasSize(1);
      assertThat(kv.<byte[]>transact(tx -> tx.get(KEY))).isEqualTo(KEY);
      assertThat(joining.failure()).isEmpty();
      assertThat(cluster.node("n1").groups().get(ORDERS).members()).containsOnlyKeys("n1", "n2");
    }
  }
}
