// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation;

import io.kvorum.api.KvException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.observe.NodeStatistics;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Once all users have gone, each node must give back what it has held for them. */
final class Leftovers {

  /** A node keeps the cursors of a silent caller for a minute. */
  private static final Duration PATIENCE = Duration.ofSeconds(150);

  private Leftovers() {}

  static void awaitNone(List<Machine> machines) {
    Kernel kernel = Kernel.current();
    long end = kernel.nanos() + PATIENCE.toNanos();
    for (Machine machine : machines) {
      for (List<String> left = of(machine); !left.isEmpty(); left = of(machine)) {
        if (kernel.nanos() > end) {
          throw new AssertionError(machine + " is idle for " + PATIENCE + ", and has " + left);
        }
        kernel.count("load: seconds of waiting for leftovers");
        kernel.sleep(Load.SECOND);
      }
    }
  }

  private static List<String> of(Machine machine) {
    Machine.Life life = machine.life();
    if (life == null) {
      return List.of("no process");
    }
    Map<String, Long> counts = new TreeMap<>(life.host.held());
    try {
      counts.putAll(Session.join(machine.call(Leftovers::held)));
    } catch (KvException | IllegalStateException closing) {
      return List.of(closing.toString());
    }
    List<String> left = new ArrayList<>();
    counts.forEach(
        (what, count) -> left.addAll(count == 0 ? List.of() : List.of(count + " " + what)));
    return left;
  }

  private static Map<String, Long> held(KvNode node) {
    List<NodeStatistics> groups =
        Stream.concat(
                Stream.of(node.statistics()),
                node.groups().all().values().stream().map(KvGroup::statistics))
            .toList();
    return Map.of(
        "writes in flight",
        groups.stream().mapToLong(group -> group.inFlight().writes()).sum(),
        "bytes in flight",
        groups.stream().mapToLong(group -> group.inFlight().bytes()).sum(),
        "watches",
        groups.stream().mapToLong(group -> group.watches().open()).sum(),
        "waiters for locks",
        (long) node.lockWaiters(),
        "moves under way",
        node.groups().underWay().isEmpty() ? 0L : 1L);
  }
}
