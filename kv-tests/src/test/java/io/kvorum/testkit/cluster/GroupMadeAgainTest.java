// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.ReadOptions;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A majority deletes its data of a group, and one member keeps them. Made again under its name, the
 * group must not begin without that member, whose longer log would win the next election.
 */
@Timeout(180)
@Tag("slow")
@Simulated
final class GroupMadeAgainTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration LONGER_THAN_A_FIRST_START = Duration.ofSeconds(6);
  private static final String GROUP = "orders";
  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path dir;

  @Test
  void itBeginsWhenNobodyHasItsOldData() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups)) {
      cluster.running().forEach(node -> add(cluster, node));
      KvNode n1 = cluster.node("n1");
      KvNode n2 = cluster.node("n2");
      KvNode n3 = cluster.node("n3");
      group(n1).awaitLeader(PATIENCE);
      long old = group(n1).kv().put(KEY, "old".getBytes(UTF_8)).timestamp();
      assertThat(group(n3).kv().get(KEY, ReadOptions.atLeast(old))).isNotNull();
      n1.groups().remove(GROUP, true);
      n2.groups().remove(GROUP, true);
      n3.groups().remove(GROUP, false);

      KvGroup again = add(cluster, n1);
      add(cluster, n2);
      assertThatThrownBy(() -> again.awaitLeader(LONGER_THAN_A_FIRST_START))
          .isInstanceOf(UnavailableException.class);
      add(cluster, n3);
      assertThatThrownBy(() -> again.awaitLeader(LONGER_THAN_A_FIRST_START))
          .isInstanceOf(UnavailableException.class);

      n3.groups().remove(GROUP, true);
      add(cluster, n3);
      again.awaitLeader(PATIENCE);
      for (KvNode node : cluster.running()) {
        assertThat(group(node).kv().get(KEY)).as(node.id()).isNull();
      }
    }
  }

  private static KvGroup add(LocalCluster cluster, KvNode node) {
    return node.groups().add(GROUP, cluster.group());
  }

  private static KvGroup group(KvNode node) {
    return node.groups().get(GROUP);
  }
}
