// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.OverloadedException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Simulated
@Timeout(180)
final class SharedWriteBudgetTest {

  private static final int LIMIT = 64;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void aGroupThatFillsTheNodesLimitLeavesAnotherOneItsShare(@TempDir Path dir) {
    try (LocalCluster cluster =
        LocalCluster.start(dir, 3, builder -> builder.maxInFlight(LIMIT, 64 << 20))) {
      KvNode node = cluster.awaitLeader();
      for (String name : List.of("a", "b")) {
        cluster.running().forEach(each -> each.groups().add(name, cluster.group()));
        var _ = kv(node, name).put(bytes("first"), bytes("value"));
      }
      List<String> others = cluster.ids().stream().filter(id -> !id.equals(node.id())).toList();
      others.forEach(cluster::stop);

      List<CompletableFuture<Commit>> inA = fill(kv(node, "a"));
      List<CompletableFuture<Commit>> inB = fill(kv(node, "b"));
      assertThat(inA).hasSizeBetween(LIMIT - 4, LIMIT); // the node has writes of its own
      assertThat(inB).hasSizeBetween(1, LIMIT / 32);

      others.forEach(cluster::start);
      inA.forEach(CompletableFuture::join);
      inB.forEach(CompletableFuture::join);
      others.forEach(cluster::stop);
      assertThat(fill(kv(node, "b"))).hasSizeBetween(LIMIT - 4, LIMIT);
    }
  }

  /* Without a majority, each write that is accepted stays in flight. */
  private static List<CompletableFuture<Commit>> fill(ReplicatedKv kv) {
    List<CompletableFuture<Commit>> accepted = new ArrayList<>();
    while (accepted.size() <= LIMIT) {
      try {
        accepted.add(kv.putAsync(bytes("key-" + accepted.size()), bytes("value")));
      } catch (OverloadedException e) {
        break;
      }
    }
    return accepted;
  }

  private static ReplicatedKv kv(KvNode node, String group) {
    return node.groups().get(group).kv().withTimeout(TIMEOUT);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
