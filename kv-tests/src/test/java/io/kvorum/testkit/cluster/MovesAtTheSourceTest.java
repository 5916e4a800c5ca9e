// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.PlantedCommands;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The groups live on n1, and n2 leads the catalog. */
@Timeout(180)
@Tag("slow")
@Simulated
final class MovesAtTheSourceTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final KeyRange OF_A = KeyRange.prefix(bytes("a"));
  private static final KeyRange OF_C = KeyRange.prefix(bytes("c"));

  private final Set<Thread> ofEarlierTests = Thread.getAllStackTraces().keySet();
  private final CompletableFuture<List<String>> movers = new CompletableFuture<>();
  private final CompletableFuture<Boolean> goesOn = new CompletableFuture<>();

  @Test
  void theLeaderOfTheSourceMovesAndOtherGroupsDoNotWait(@TempDir Path dir) throws Exception {
    try (LocalCluster cluster =
        LocalCluster.start(
            dir,
            2,
            node -> {
              StableLeader.settings(node);
              PlantedCommands.into(node, () -> this::holdUp);
            })) {
      cluster.awaitLeader().transferLeadership("n2", PATIENCE);
      for (String group : List.of("a", "b", "c", "d")) {
        var _ =
            cluster
                .node("n1")
                .groups()
                .add(group, "n1=" + cluster.address("n1"))
                .awaitLeader(PATIENCE);
      }
      KvGroups groups = cluster.node("n2").groups();
      groups.route(Routes.all("a").from(bytes("c"), "c"));
      ReplicatedKv kv = groups.sharded();
      kv.write(List.of(Mutation.put(bytes("a"), bytes("1")), Mutation.put(bytes("c"), bytes("2"))));

      CompletableFuture<Void> slow =
          CompletableFuture.runAsync(() -> groups.move(OF_A, "b", PATIENCE));
      try {
        assertThat(movers.get(60, TimeUnit.SECONDS)).containsExactly("kvorum-n1-mover");
        groups.move(OF_C, "d", PATIENCE);
        assertThat(groups.routes().orElseThrow().groupOf(bytes("a"))).isEqualTo("a");
        assertThat(groups.underWay()).startsWith("keys are moving to b");
      } finally {
        goesOn.complete(true);
      }
      slow.join();

      groups.balance(PATIENCE);
      assertThat(kv.scan(KeyRange.all(), 9))
          .extracting(KeyValue::value)
          .containsExactly(bytes("1"), bytes("2"));
    }
  }

  /* The first step of the move to b. */
  private Request holdUp(Request request) {
    if (request instanceof Request.HandOver step
        && step.step() == Request.HandOver.Step.RECEIVE
        && step.ranges().contains(OF_A)) {
      movers.complete(threadsThatMove());
      var _ = goesOn.join();
    }
    return request;
  }

  private List<String> threadsThatMove() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> !ofEarlierTests.contains(thread.getKey()))
        .filter(thread ->
            Stream.of(thread.getValue())
                .anyMatch(frame -> frame.getClassName().endsWith(".RangeMigration")))
        .map(thread -> thread.getKey().getName())
        .toList();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
