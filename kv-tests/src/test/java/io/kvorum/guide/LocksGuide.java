// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.BackgroundTask;
import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/** The code of the page about locks. */
final class LocksGuide {

  private LocksGuide() {}

  // guide: lock
  static void ship(Lease lease, KvMap<String, String> orders, String order) {
    try (HeldLock lock = lease.lock("order/" + order, Duration.ofSeconds(5))) {
      if ("paid".equals(orders.get(order))) {
        // refused if the lock was lost meanwhile
        orders.guardedBy(lock).compute(order, (id, paid) -> "shipped");
      }
    }
  }

  // guide ends

  // guide: leader
  static BackgroundTask startBilling(Lease lease, String host, KvMap<String, String> orders) {
    return lease.runAsLeader(
        "billing",
        host,
        Duration.ofSeconds(10), // the pause between runs
        leadership -> {
          KvMap<String, String> guarded = orders.guardedBy(leadership);
          orders.stream()
              .filter(order -> order.getValue().equals("shipped"))
              .forEach(order -> guarded.replace(order.getKey(), "shipped", "billed"));
        });
  }

  // guide ends

  // guide: semaphore
  static void upload(Lease lease, Runnable upload) {
    try (HeldLock permit = lease.permit("uploads", 4, Duration.ofMinutes(1))) {
      upload.run(); // four at a time, in all processes together
    }
  }

  // guide ends

  // guide: registry
  static Map<String, String> announce(ReplicatedKv kv, Lease lease, String id, String address) {
    KvMap<String, String> services = kv.map("services/", Codec.utf8(), Codec.utf8());
    lease.register(services, id, address); // there until the lease is closed, or this process dies
    return services.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }
  // guide ends
}
