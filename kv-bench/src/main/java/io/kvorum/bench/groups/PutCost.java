// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.groups;

import io.kvorum.bench.driver.LoadCase;
import io.kvorum.bench.driver.LoadFailedException;
import io.kvorum.bench.driver.RoundResult;
import io.kvorum.bench.driver.SharedRound;
import io.kvorum.bench.driver.Workload;
import io.kvorum.bench.peer.PeerProcess;
import io.kvorum.bench.peer.PeerStart;
import io.kvorum.bench.peer.Place;
import io.kvorum.bench.peer.kvorum.KvorumRing;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * The processor time of the busiest node for each put of the whole cluster, with three nodes and
 * three groups and with six of each. Each group gets the same load, and each node sends puts to all
 * groups.
 *
 * @param perGroup puts in a second
 */
record PutCost(int perGroup, Busiest three, Busiest six) {

  private static final int KEYS = 60_000;
  private static final int IN_FLIGHT = 16; // of a node

  /* With the quick compiler alone the processes are warm in seconds. */
  private static final List<String> JVM =
      List.of("-Xmx512m", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"));

  /**
   * One cluster.
   *
   * @param perSecond puts that all its groups have carried out
   */
  record Busiest(double microsPerPut, double perSecond, long errors) {}

  /**
   * @param logs receives the output of the processes
   */
  static PutCost measure(Path folder, Path logs, int perGroup, Schedule schedule)
      throws IOException, InterruptedException {
    return new PutCost(
        perGroup,
        measure(3, folder, logs, perGroup, schedule),
        measure(6, folder, logs, perGroup, schedule));
  }

  private static Busiest measure(int count, Path folder, Path logs, int perGroup, Schedule schedule)
      throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.choose(count);
    List<PeerProcess> nodes = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        String name = "n" + (i + 1) + "-of-" + count;
        Place place =
            new Place(i, Collections.nCopies(count, "127.0.0.1"), ports, List.of(), 0, KEYS, 1);
        PeerStart start =
            new PeerStart(
                KvorumRing.class.getName(),
                Files.createDirectory(folder.resolve(name)).toString(),
                place,
                1,
                (long) i << Integer.SIZE);
        nodes.add(PeerProcess.start(start, List.of(), JVM, logs.resolve(name + ".log")));
      }
      for (PeerProcess node : nodes) {
        node.awaitReady();
      }
      return load(nodes, perGroup, schedule);
    } finally {
      nodes.parallelStream().forEach(PeerProcess::close);
    }
  }

  private static Busiest load(List<PeerProcess> nodes, int perGroup, Schedule schedule)
      throws InterruptedException {
    List<SharedRound.Replica> senders =
        nodes.stream().<SharedRound.Replica>map(node -> node::part).toList();
    LoadCase load = new LoadCase(Workload.PUT, IN_FLIGHT * nodes.size(), perGroup * nodes.size());
    if (schedule.warmup() > 0) {
      SharedRound unused =
          SharedRound.run(
              senders,
              LoadCase.closed(Workload.PUT, nodes.size()),
              nodes.size() * schedule.warmup() / 2);
      unused = SharedRound.run(senders, load, schedule.warmup());
    }
    long[] before = processorMicros(nodes);
    RoundResult result =
        SharedRound.run(senders, load, schedule.rounds() * schedule.seconds()).sum();
    long[] after = processorMicros(nodes);
    if (result.operations() == 0) {
      throw new LoadFailedException("no put has succeeded: " + result.firstError(), null);
    }
    long most =
        IntStream.range(0, after.length).mapToLong(i -> after[i] - before[i]).max().orElseThrow();
    return new Busiest((double) most / result.operations(), result.perSecond(), result.errors());
  }

  private static long[] processorMicros(List<PeerProcess> nodes) throws InterruptedException {
    long[] micros = new long[nodes.size()];
    for (int i = 0; i < micros.length; i++) {
      micros[i] = nodes.get(i).usage().processorMicros();
    }
    return micros;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "processor time of the busiest node for a put: %,.0f us with six nodes and groups at %,.0f/s, %,.0f us with"
            + " three at %,.0f/s; ratio %.2f; failed calls: %d",
        six.microsPerPut(),
        six.perSecond(),
        three.microsPerPut(),
        three.perSecond(),
        six.microsPerPut() / three.microsPerPut(),
        six.errors() + three.errors());
  }
}
