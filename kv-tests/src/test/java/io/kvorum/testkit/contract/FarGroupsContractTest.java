// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.contract;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The contract holds on every node, although each group lives on one of them only. */
@Timeout(900)
@Tag("slow")
@Tag("long")
@Simulated
class FarGroupsContractTest {

  @TempDir static Path folder;

  private static LocalCluster cluster;

  @BeforeAll
  static void start() {
    cluster = LocalCluster.start(folder, 3, StableLeader::patient);
    String[] members = cluster.group().split(",", -1);
    for (int i = 0; i < members.length; i++) {
      KvNode node = cluster.node("n" + (i + 1));
      var _ = node.groups().add(ShardedKvContractTest.GROUPS.get(i), members[i]);
    }
    ShardedKvContractTest.route(cluster);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @TestFactory
  Stream<DynamicTest> promises() {
    return ShardedKvContractTest.promises(cluster);
  }
}
