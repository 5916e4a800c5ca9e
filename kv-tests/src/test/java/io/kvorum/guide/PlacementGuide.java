// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvCluster;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import java.time.Duration;

/** The code of the pages about groups that the cluster places. */
final class PlacementGuide {

  private PlacementGuide() {}

  // guide: spread
  /** Moves all orders into a group of their own. Any node may call this, and may repeat it. */
  static void spread(KvNode node, Duration timeout) {
    node.groups().route(Routes.all(KvGroups.FIRST));
    node.cluster().createGroup("orders", timeout);
    node.groups().move(KeyRange.prefix("orders/".getBytes(UTF_8)), "orders", timeout);
  }

  // guide ends

  static boolean drain(KvNode node) {
    // javadoc: KvCluster
    KvCluster cluster = node.cluster();
    cluster.drain("kv-3", Duration.ofMinutes(10));
    ClusterStatus status = cluster.status();
    return status.canStop("kv-3");
    // javadoc ends
  }
}
