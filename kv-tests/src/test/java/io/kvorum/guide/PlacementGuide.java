// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvCluster;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.time.Duration;

/** The code of the pages about groups that the cluster places. */
final class PlacementGuide {

  private PlacementGuide() {}

  // guide: spread
  /** Moves a tenant to a group. Any node may call this, and may repeat it. */
  static void assign(KvNode node, String tenant, String group, Duration timeout) {
    node.groups().route(Routes.all(KvGroups.FIRST));
    node.cluster().createGroup(group, timeout);
    node.groups().move(KeyRange.prefix((tenant + ".").getBytes(UTF_8)), group, timeout);
  }

  // guide ends

  record Order(String id, long cents) {}

  // guide: tenant
  /** The names of a tenant's tables and queues begin alike, and so do all their keys. */
  record Tenant(ReplicatedKv kv, Table<String, Order> orders, WorkQueue<Order> invoices) {

    static Tenant open(ReplicatedKv kv, String name) {
      return new Tenant(
          kv,
          Table.builder(name + ".orders", Order.class, "id", String.class).open(kv),
          WorkQueue.builder(name + ".invoices", Order.class).open(kv));
    }

    /** One log entry in the tenant's group. */
    void place(Order order) {
      kv.transact(tx -> {
        orders.in(tx).insert(order);
        return invoices.in(tx).enqueue(order);
      });
    }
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
