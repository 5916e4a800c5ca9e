// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.api.KvException;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.lock.LockKeys;
import io.kvorum.api.internal.lock.LockKeys.Seat;
import io.kvorum.api.internal.lock.LockKeys.SeatKey;
import io.kvorum.api.internal.lock.LockKeys.Ticket;
import io.kvorum.api.internal.lock.LockKeys.Waiter;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.raft.observe.Diagnosis;
import io.kvorum.raft.observe.HealthAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/**
 * Shows the problems, the cluster and its locks in Actuator. The endpoint responds during an
 * outage, too.
 */
@Endpoint(id = "kvorum")
final class KvorumEndpoint {

  private static final Duration PATIENCE = Duration.ofSeconds(2);
  private static final int MAX_SHOWN = 1_000;

  private final ObjectProvider<KvNode> nodes;
  private final ObjectProvider<KvorumClient> clients;
  private final RecordsStatus records;

  KvorumEndpoint(
      ObjectProvider<KvNode> nodes, ObjectProvider<KvorumClient> clients, RecordsStatus records) {
    this.nodes = nodes;
    this.clients = clients;
    this.records = records;
  }

  @ReadOperation
  Map<String, Object> status() {
    Map<String, Object> status = new LinkedHashMap<>();
    KvNode node = nodes.getIfAvailable();
    HealthAnswer ready = records.ready(node == null ? clients.getObject().ready() : node.ready());
    List<String> problems = new ArrayList<>();
    status.put("problems", problems);
    addDiagnosis(status, problems, node);
    records.unopened().get().forEach(reason -> problems.add("In this instance, " + reason + "."));
    problems.addAll(records.ofWorkers().get());
    status.put("ready", ready.isYes());
    status.put("reason", ready.reason());
    try {
      if (node == null) {
        status.put("cluster", clients.getObject().cluster());
      } else {
        status.put("cluster", node.statistics().cluster());
        status.put("id", node.id());
        addCluster(status, node.cluster().status());
      }
      ReplicatedKv kv = (node == null ? clients.getObject().kv() : node.kv()).withTimeout(PATIENCE);
      addLocks(status, kv);
      records.ofStore().apply(kv, problems).ifPresent(why -> status.put("incomplete", why));
    } catch (KvException e) {
      status.put("incomplete", String.valueOf(e.getMessage()));
      problems.add("The store could not be examined: " + e.getMessage() + ".");
    }
    return status;
  }

  private void addDiagnosis(
      Map<String, Object> status, List<String> problems, @Nullable KvNode node) {
    try {
      Diagnosis found = node == null ? clients.getObject().diagnose() : node.cluster().diagnose();
      problems.addAll(found.problems());
      status.putAll(found.facts());
    } catch (KvException e) {
      problems.add(
          "No node returned a diagnosis: "
              + e.getMessage()
              + ". Check that the nodes are running.");
    }
  }

  private static void addCluster(Map<String, Object> status, ClusterStatus cluster) {
    status.put("placement", cluster.activity());
    status.put(
        "nodes",
        cluster.nodes().stream()
            .map(node ->
                sorted(
                    Map.of(
                        "id", node.id(),
                        "up", node.isUp(),
                        "drained", node.isDrained(),
                        "canStop", cluster.canStop(node.id()),
                        "votesIn", node.votesIn())))
            .toList());
    status.put(
        "groups",
        cluster.groups().stream()
            .map(group ->
                sorted(
                    Map.of(
                        "name", group.name(),
                        "leader", group.leader().orElse(""),
                        "voters", group.voters(),
                        "lacking", group.lacking())))
            .toList());
  }

  private static void addLocks(Map<String, Object> status, ReplicatedKv kv) {
    List<Map<String, Object>> locks = new ArrayList<>();
    // Backwards, so that the limit leaves out waiters before holders.
    try (MvccCursor cursor = kv.openCursor(LockKeys.ALL, true, ReadOptions.linearizable())) {
      while (locks.size() < MAX_SHOWN && cursor.next()) {
        SeatKey key = SeatKey.decode(cursor.key());
        Ticket ticket = Ticket.decode(cursor.key());
        Seat seat = key == null ? null : Seat.decode(cursor.value());
        Waiter waiter = ticket == null ? null : Waiter.decode(cursor.value());
        if (key != null && seat != null && !seat.isFree()) {
          locks.add(claim(key.lock(), "holds", seat.holder()));
        } else if (ticket != null && waiter != null) {
          locks.add(claim(ticket.lock(), "waits", waiter.holder()));
        }
      }
    }
    Collections.reverse(locks);
    locks.sort(Comparator.comparing(claim -> claim.get("lock") + "\0" + claim.get("state")));
    status.put("locks", locks);
    List<String> jobs = new JobLocks(kv).running(MAX_SHOWN);
    status.put("jobs", jobs);
    if (locks.size() == MAX_SHOWN || jobs.size() == MAX_SHOWN) {
      status.put("incomplete", "a list ends after " + MAX_SHOWN + " entries");
    }
  }

  private static Map<String, Object> claim(String lock, String state, String holder) {
    return sorted(Map.of("lock", lock, "state", state, "holder", holder));
  }

  private static Map<String, Object> sorted(Map<String, Object> fields) {
    return new TreeMap<>(fields);
  }
}
