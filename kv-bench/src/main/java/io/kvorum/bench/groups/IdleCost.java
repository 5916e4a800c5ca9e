// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.PeerStart;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.Usage;
import io.kvorum.bench.peer.kvorum.KvorumIdle;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * What an idle replica takes with one group and with many, after a write to each group.
 *
 * @param jar from which the replicas have loaded Kvorum
 */
record IdleCost(String jar, int groups, Replica one, Replica many) {

  private static final int REPLICAS = 3;
  private static final int KEYS = 100;

  /**
   * The mean of a cluster's replicas.
   *
   * @param allThreads also those of the JVM and of RocksDB
   * @param cores that it keeps busy, without the JVM's compilers
   */
  record Replica(double javaThreads, double allThreads, double cores) {

    static Replica between(List<Usage> before, List<Usage> after, double seconds) {
      double micros = mean(after, Usage::processorMicros) - mean(before, Usage::processorMicros);
      return new Replica(
          mean(after, Usage::javaThreads), mean(after, Usage::allThreads), micros / 1e6 / seconds);
    }

    private static double mean(List<Usage> all, ToLongFunction<Usage> figure) {
      return all.stream().mapToLong(figure).average().orElseThrow();
    }
  }

  /**
   * Starts two clusters for each class path, and lets all of them idle at the same time.
   *
   * @param logs receives the output of the processes
   * @param seconds after which threads are counted; processor time is that of the second half
   * @return a result for each class path
   */
  static List<IdleCost> measure(
      List<String> classPaths, int groups, int seconds, Path folder, Path logs)
      throws IOException, InterruptedException {
    List<PeerProcess> nodes = new ArrayList<>();
    try {
      for (String classPath : classPaths) {
        start(classPath, 1, folder, logs, nodes);
        start(classPath, groups, folder, logs, nodes);
      }
      TimeUnit.MILLISECONDS.sleep(seconds * 500L);
      long begin = System.nanoTime();
      List<Usage> before = PeerProcess.usage(nodes);
      TimeUnit.MILLISECONDS.sleep(seconds * 500L);
      double elapsed = (System.nanoTime() - begin) / 1e9;
      List<Usage> after = PeerProcess.usage(nodes);
      List<IdleCost> costs = new ArrayList<>();
      for (int one = 0; one < nodes.size(); one += 2 * REPLICAS) {
        int many = one + REPLICAS;
        costs.add(
            new IdleCost(
                nodes.get(one).settings().getOrDefault("version", ""),
                groups,
                Replica.between(cluster(before, one), cluster(after, one), elapsed),
                Replica.between(cluster(before, many), cluster(after, many), elapsed)));
      }
      return costs;
    } finally {
      nodes.parallelStream().forEach(PeerProcess::close);
    }
  }

  private static <T> List<T> cluster(List<T> all, int first) {
    return all.subList(first, first + REPLICAS);
  }

  /** Adds the processes of one more cluster to the nodes. */
  private static void start(
      String classPath, int groups, Path folder, Path logs, List<PeerProcess> nodes)
      throws IOException, InterruptedException {
    List<String> jvm = List.of("-Xmx1g", "-D" + KvorumIdle.GROUPS + "=" + groups, "-cp", classPath);
    List<String> hosts = Collections.nCopies(REPLICAS, "127.0.0.1");
    List<Integer> ports = FreePorts.choose(REPLICAS);
    int first = nodes.size();
    for (int i = 0; i < REPLICAS; i++) {
      String name = "idle-" + (nodes.size() + 1);
      PeerStart start =
          new PeerStart(
              KvorumIdle.class.getName(),
              Files.createDirectory(folder.resolve(name)).toString(),
              new Place(i, hosts, ports, List.of(), 0, KEYS),
              1,
              i);
      nodes.add(PeerProcess.start(start, List.of(), jvm, logs.resolve(name + ".log")));
    }
    for (PeerProcess node : cluster(nodes, first)) {
      node.awaitReady();
    }
    for (PeerProcess node : cluster(nodes, first)) {
      node.load();
    }
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "an idle replica of %s: %.1f Java threads (%.1f in the process) and %.1f %% of a core; each"
            + " further group: %.1f threads (%.1f); %d idle groups: %.1f %% of a core",
        jar,
        one.javaThreads(),
        one.allThreads(),
        100 * one.cores(),
        (many.javaThreads() - one.javaThreads()) / (groups - 1),
        (many.allThreads() - one.allThreads()) / (groups - 1),
        groups,
        100 * many.cores());
  }
}
