// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import io.kvorum.testkit.simulation.TestWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What callers at other nodes and at clients notice of a new leader. */
@Timeout(300)
@Tag("slow")
@Simulated
final class PlannedStopTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] LOW = "a".getBytes(UTF_8);
  private static final byte[] HIGH = "z".getBytes(UTF_8);

  /** Some round trips and fsyncs of the simulation. A backoff grows to 100 ms and more. */
  private static final long SOON_MILLIS = 30;

  @TempDir Path dir;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<String, Long> millis = new ConcurrentSkipListMap<>();
  private final List<CompletableFuture<?>> callers = new ArrayList<>();
  private volatile boolean stopping;

  @AfterEach
  void end() {
    threads.shutdownNow();
  }

  @Test
  void callsWithoutALeaderGoOnAsSoonAsThereIsOne() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups);
        KvorumClient client = connect(cluster)) {
      KvNode node = cluster.node("n1");
      Map<String, Runnable> calls = calls("node", node.kv());
      calls.putAll(calls("client", client.kv()));
      calls.values().forEach(Runnable::run);
      cluster.stop("n2");
      cluster.stop("n3");
      sleep(5_000);

      long begin = System.nanoTime();
      calls.forEach((name, call) -> begin(() -> time(name, begin, call)));
      sleep(2_000);
      begin(() -> cluster.start("n2"));
      while (node.leader().isEmpty()) {
        sleep(1);
      }
      long elected = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);

      assertAllWithin(elected + SOON_MILLIS);
    }
  }

  @Test
  void aLeaderThatClosesHoldsUpNoCall() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups);
        KvorumClient client = connect(cluster)) {
      cluster.awaitLeader().transferLeadership("n1", PATIENCE);
      keepCalling(calls("n2", cluster.node("n2").kv()));
      keepCalling(calls("n3", cluster.node("n3").kv()));
      keepCalling(calls("client", client.kv()));

      stopUnderLoad(cluster, "n1");
      assertAllWithin(SOON_MILLIS);
    }
  }

  @Test
  void norDoesANodeThatLeadsAllGroups() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups)) {
      cluster.awaitLeader().transferLeadership("n1", PATIENCE);
      for (String group : List.of("low", "high")) {
        cluster.running().forEach(node -> node.groups().add(group, cluster.group()));
        cluster.node("n1").groups().get(group).awaitLeader(PATIENCE);
        cluster.node("n1").groups().get(group).transferLeadership("n1", PATIENCE);
      }
      cluster.node("n1").groups().route(Routes.all("low").from("m".getBytes(UTF_8), "high"));
      keepCalling(calls("n2", cluster.node("n2").groups().sharded()));

      stopUnderLoad(cluster, "n1");
      assertAllWithin(2 * SOON_MILLIS);
    }
  }

  @Test
  void aDeploymentLeavesLeadershipWithARestartedNodeOnlyIfThatIsWarm() {
    try (LocalCluster cluster = LocalCluster.start(dir, 3, StableLeader::manyGroups)) {
      cluster.awaitLeader().transferLeadership("n2", PATIENCE);
      cluster.restart("n1").awaitLeader(PATIENCE);
      cluster.restart("n2").awaitLeader(PATIENCE);
      assertThat(cluster.awaitLeader().id()).isEqualTo("n3");

      sleep(61_000);
      cluster.stop("n3");
      assertThat(cluster.awaitLeader().id()).isEqualTo("n2");
    }
  }

  private static KvorumClient connect(LocalCluster cluster) {
    cluster.awaitLeader();
    return KvorumClient.builder()
        .seeds(String.join(",", cluster.ids().stream().map(cluster::address).toList()))
        .start();
  }

  private static Map<String, Runnable> calls(String where, ReplicatedKv store) {
    ReplicatedKv kv = store.withTimeout(PATIENCE);
    byte[] low = ("b/" + where).getBytes(UTF_8);
    byte[] high = ("y/" + where).getBytes(UTF_8);
    Map<String, Runnable> calls = new ConcurrentSkipListMap<>();
    calls.put(where + " put", () -> kv.put(LOW, low));
    calls.put(where + " get", () -> kv.get(HIGH));
    calls.put(
        where + " transact",
        () ->
            kv.transact(tx -> {
              tx.put(low, LOW);
              tx.put(high, HIGH);
              return true;
            }));
    return calls;
  }

  private void keepCalling(Map<String, Runnable> calls) {
    calls.forEach((name, call) ->
        begin(() -> {
          while (!stopping) {
            time(name, System.nanoTime(), call);
            sleep(2);
          }
        }));
  }

  private void stopUnderLoad(LocalCluster cluster, String id) {
    sleep(500);
    millis.clear();
    cluster.stop(id);
    sleep(200);
  }

  private void begin(Runnable caller) {
    callers.add(CompletableFuture.runAsync(caller, threads));
  }

  private void time(String name, long begin, Runnable call) {
    call.run();
    millis.merge(name, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin), Math::max);
  }

  /* No call may fail. Only simulated time is judged. */
  private void assertAllWithin(long limit) {
    stopping = true;
    callers.forEach(CompletableFuture::join);
    assertThat(millis).isNotEmpty();
    if (TestWorld.isSimulated()) {
      assertThat(millis.values()).as("%s", millis).allMatch(took -> took <= limit);
    }
  }

  private static void sleep(long millis) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
  }
}
