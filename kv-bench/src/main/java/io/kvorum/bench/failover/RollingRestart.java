// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.failover;

import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ReplicaProcess;
import io.kvorum.testkit.process.ReplicaSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Restarts three {@link ServingNode}s as the manual says: wait for {@code can_stop}, close, start,
 * wait until ready. Each round restarts every node once, in the worst order: the leader is next if
 * it has not had its turn.
 */
final class RollingRestart implements AutoCloseable {

  private static final int NODES = 3;
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final long POLL_MILLIS = 50;
  private static final long AFTER_STOP_MILLIS = 500;
  private static final long AFTER_START_MILLIS = 3_000;

  private final Path folder;
  private final List<String> jvmOptions;
  private final int rate;
  private final Hosts hosts = Hosts.loopback(NODES);
  private final SortedMap<String, ReplicaProcess> nodes = new TreeMap<>();

  /**
   * @param rate the calls a second of each ready node
   */
  RollingRestart(Path folder, List<String> jvmOptions, int rate) {
    this.folder = folder;
    this.jvmOptions = jvmOptions;
    this.rate = rate;
  }

  List<RestartResult.Restart> measure(int rounds) throws InterruptedException {
    hosts.addresses().keySet().forEach(this::launch);
    nodes.values().forEach(ReplicaProcess::awaitReady);
    for (String id : nodes.keySet()) {
      serve(id);
    }
    TimeUnit.MILLISECONDS.sleep(AFTER_START_MILLIS);
    List<RestartResult.Restart> restarts = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      List<String> left = new ArrayList<>(nodes.keySet());
      while (!left.isEmpty()) {
        String id = left.contains(leader()) ? leader() : left.get(0);
        restarts.add(restart(id));
        left.remove(id);
      }
    }
    return restarts;
  }

  private RestartResult.Restart restart(String id) throws InterruptedException {
    List<String> others = nodes.keySet().stream().filter(other -> !other.equals(id)).toList();
    await(others.get(0), "CAN-STOP " + id);
    boolean led = leader().equals(id);
    String _ = ask(id, "DRAIN");
    Calls before = calls(List.copyOf(nodes.keySet()));

    node(id).close();
    TimeUnit.MILLISECONDS.sleep(AFTER_STOP_MILLIS);
    Calls atStop = calls(others);

    long launched = System.nanoTime();
    launch(id);
    node(id).awaitReady();
    var _ = ask(id, "FIRST-PUT");
    double firstPutMillis = (System.nanoTime() - launched) / 1e6;
    serve(id);
    TimeUnit.MILLISECONDS.sleep(AFTER_START_MILLIS);
    return new RestartResult.Restart(id, led, atStop, calls(others), before, firstPutMillis);
  }

  private void launch(String id) {
    Map<String, String> addresses = hosts.addresses();
    List<String> arguments =
        List.of(
            id,
            id + "=" + addresses.get(id),
            folder.resolve(id).toString(),
            "seeds=" + String.join(",", addresses.values()),
            "replicas=" + NODES);
    nodes.put(
        id,
        ReplicaProcess.start(
            new ReplicaSpec(id, folder, jvmOptions, ServingNode.class.getName(), arguments)));
  }

  private void serve(String id) throws InterruptedException {
    await(id, "READY");
    var _ = ask(id, "SERVE " + rate);
  }

  private String leader() {
    return node(nodes.firstKey()).status().leader().orElse("");
  }

  private Calls calls(List<String> at) {
    return at.stream().map(id -> Calls.parse(ask(id, "CALLS"))).reduce(Calls.NONE, Calls::plus);
  }

  private void await(String id, String question) throws InterruptedException {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!Boolean.parseBoolean(ask(id, question))) {
      if (System.nanoTime() - end > 0) {
        throw new BenchmarkFailedException(
            "replica "
                + id
                + " still fails the check \""
                + question
                + "\" after "
                + PATIENCE.toSeconds()
                + " s",
            null);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  private String ask(String id, String question) {
    return node(id).ask(question, PATIENCE);
  }

  private ReplicaProcess node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  @Override
  public void close() {
    nodes.values().forEach(ReplicaProcess::kill);
    hosts.close();
  }
}
