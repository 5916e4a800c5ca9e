// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** The operations of the soak, on a store over two groups. Each leaves the live data as it was. */
final class SoakLoad {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final List<String> GROUPS = List.of("a", "b");
  private static final Duration LIFE = Duration.ofMinutes(30);
  private static final int MIRRORED = 100;

  /**
   * @param times how often it runs in a round
   */
  record Operation(String name, int times, Runnable run) {}

  private final String seeds;
  private final ReplicatedKv kv;
  private final KvMap<Long, String> jobs;
  private final KvMap<Long, String> sessions;
  private final KvMap<Long, String> here;
  private final KvMap<Long, String> there;
  private long number;

  SoakLoad(LocalCluster cluster) {
    KvNode node = cluster.awaitLeader();
    for (String name : GROUPS) {
      cluster.running().forEach(each -> each.groups().add(name, cluster.group()));
      node.groups().get(name).awaitLeader(PATIENCE);
    }
    node.groups().route(Routes.all(GROUPS.get(0)).from("m".getBytes(UTF_8), GROUPS.get(1)));
    this.seeds = cluster.ids().stream().map(cluster::address).collect(Collectors.joining(","));
    this.kv = node.groups().sharded();
    this.jobs = map(kv, "jobs/");
    this.sessions = map(kv, "sessions/");
    this.here = map(kv, "here/");
    this.there = map(kv, "there/");
  }

  List<Operation> operations() {
    return List.of(
        new Operation("queue", 20, this::queue),
        new Operation("expiring value", 50, () -> sessions.put(++number, "session", LIFE)),
        new Operation("lock", 10, this::lock),
        new Operation("transaction over groups", 10, this::overGroups),
        new Operation("mirror", 2, () -> mirror(kv)),
        new Operation("client", 1, this::client));
  }

  private void queue() {
    jobs.put(++number, "job");
    kv.transact(tx -> {
      jobs.in(tx).entries(null, null, 1).forEach(job -> jobs.in(tx).remove(job.getKey()));
      return true;
    });
  }

  private void lock() {
    try (Lease lease = Lease.open(kv, LIFE)) {
      lease.lock("lock-" + ++number, PATIENCE).close();
    }
  }

  /* Its scan takes a range lock. */
  private void overGroups() {
    long key = ++number;
    kv.transact(tx -> {
      for (KvMap<Long, String> map : List.of(here, there)) {
        map.in(tx).entries(null, null, 1).forEach(old -> map.in(tx).remove(old.getKey()));
        map.in(tx).put(key, "token");
      }
      return true;
    });
  }

  private static void mirror(ReplicatedKv store) {
    map(store, "there/").mirror(MIRRORED, PATIENCE).close();
  }

  private void client() {
    try (KvorumClient client = KvorumClient.builder().seeds(seeds).start()) {
      client.sharded().counter("visits").increment();
      mirror(client.sharded());
    }
  }

  private static KvMap<Long, String> map(ReplicatedKv store, String prefix) {
    return store.map(prefix, Codec.int64(), Codec.utf8());
  }
}
