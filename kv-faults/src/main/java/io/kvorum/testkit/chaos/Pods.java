// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.chaos;

import io.kvorum.api.internal.call.Blocking;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.RelayedHosts;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Starts and ends nodes as Kubernetes does with the pods of a StatefulSet. A pod keeps its name and
 * its volume, gets a new IP address, and appears in DNS only after it has started. The nodes are
 * not notified. One thread.
 */
final class Pods {

  /** A grace period in which every node must close. */
  static final Duration GRACE = Duration.ofMinutes(3);

  /** The names of all hosts, in the order of their numbers. */
  static final List<String> ALL = Hosts.names(Chaos.MAX_HOSTS);

  static final Comparator<String> BY_NUMBER = Comparator.comparingInt(ALL::indexOf);

  private static final long LATE_MILLIS = 1_000;

  private final ProcessCluster cluster;
  private final RelayedHosts hosts;
  private final Set<String> spare = new LinkedHashSet<>(ALL); // the longest unused first

  Pods(ProcessCluster cluster, RelayedHosts hosts) {
    this.cluster = cluster;
    this.hosts = hosts;
  }

  /** Starts the first pods, the founder last. No pod knows a name at first, not even its own. */
  void form(List<String> ids) throws InterruptedException {
    List<String> order = ids.stream().sorted(Collections.reverseOrder(BY_NUMBER)).toList();
    cluster.startAgain(order);
    for (String id : order) {
      TimeUnit.MILLISECONDS.sleep(LATE_MILLIS);
      announce(id);
    }
    order.forEach(this::include);
  }

  /** Starts pods concurrently. The other pods learn the name of a pod only when that pod runs. */
  void create(List<String> ids) {
    ids.forEach(id -> hosts.announce(id, List.of(id)));
    cluster.startAgain(ids);
    for (String id : ids) {
      include(id);
      announce(id);
    }
  }

  void announce(String id) {
    hosts.announce(id, ALL);
  }

  private void include(String id) {
    cluster.awaitReady(id);
    cluster.include(id);
  }

  /** Ends pods concurrently, by SIGTERM and after the grace period by SIGKILL. */
  void delete(List<String> ids, Duration grace) {
    List<CompletableFuture<Boolean>> ends =
        ids.stream()
            .map(id ->
                CompletableFuture.supplyAsync(
                    () -> cluster.process(id).terminate(grace),
                    task -> new Thread(task, "terminates " + id).start()))
            .toList();
    if (ends.stream().map(Blocking::join).toList().contains(false) && grace.equals(GRACE)) {
      throw new AssertionError(
          "some of the replicas " + ids + " did not shut down within " + GRACE + " of SIGTERM");
    }
    ids.forEach(hosts::withdraw);
  }

  /** As {@link #delete}, for pods that do not come back soon. */
  void retire(List<String> ids, Duration grace) {
    ids.forEach(cluster::exclude);
    delete(ids, grace);
    ids.forEach(spare::remove);
    spare.addAll(ids);
  }

  /** Deletes the volumes of all pods that do not run. */
  void deleteKeptVolumes() {
    stopped().forEach(id -> Directories.delete(cluster.directory(id)));
  }

  /** The hosts without a pod, the longest unused first. */
  List<String> stopped() {
    return spare.stream().filter(id -> !cluster.ids().contains(id)).toList();
  }
}
