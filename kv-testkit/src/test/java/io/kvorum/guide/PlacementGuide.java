// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvCluster;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.time.Duration;

/** The code of docs/guide/placement.md. */
final class PlacementGuide {

  private PlacementGuide() {}

  // guide: start
  /** The same code starts every node, each time. */
  static KvNode start(Path dir, String id, String address, String seeds) {
    return KvNode.builder().dataDir(dir).peer(id, address).seeds(seeds).replicas(3).start();
  }

  // guide ends

  // guide: group
  /** Any node may call this, at each start. */
  static ReplicatedKv orders(KvNode node) {
    node.cluster().createGroup("orders", Duration.ofMinutes(1));
    node.groups().route(Routes.all("orders"));
    return node.groups().sharded();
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
