// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(600)
final class DrainCommandTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;
  private final List<String> at =
      FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();

  private KvNode.Builder builder(int number) {
    return KvNode.builder()
        .dataDir(folder.resolve("kv-" + number))
        .peer("kv-" + number, at.get(number))
        .seeds(at.get(0))
        .replicas(1)
        .requestTimeout(PATIENCE);
  }

  @Test
  void a_host_is_replaced_with_one_command() {
    builder(0).init();
    try (KvNode old = builder(0).start();
        AuditLines audit = new AuditLines()) {
      old.cluster().createGroup("a", PATIENCE);

      Run unknown = Run.of("drain", "kv-0", "kv-9", "--at", at.get(0));
      assertThat(unknown.code()).isOne();
      assertThat(unknown.err()).contains("the cluster has no node kv-9");
      assertThat(old.cluster().status().nodes()).noneMatch(ClusterStatus.Node::isDrained);

      Run alone = Run.of("drain", "kv-0", "--at", at.get(0), "--timeout", "1");
      assertThat(alone.code()).isOne();

      try (KvNode next = builder(1).start()) {
        Run drained = Run.of("drain", "kv-0", "--at", at.get(0), "--timeout", "120");
        assertThat(drained.err()).isEmpty();
        assertThat(drained.code()).isZero();
        assertThat(old.cluster().status().groups())
            .extracting(ClusterStatus.Group::voters)
            .containsExactly(List.of("kv-1"), List.of("kv-1"));
        await()
            .atMost(PATIENCE)
            .until(() ->
                next.cluster().status().nodes().stream().anyMatch(ClusterStatus.Node::isDrained));

        next.cluster().pause();
        assertThat(audit.of("drain"))
            .hasSize(2)
            .last()
            .asString()
            .contains("members=kv-0", "DrainCommand", "from=");
        assertThat(audit.of("remove-member"))
            .anyMatch(line -> line.contains("member=kv-0 caller=placement"));
        assertThat(Run.of("drain", "--undo", "kv-0", "--at", at.get(1)).code()).isZero();
        assertThat(next.cluster().status().nodes()).noneMatch(ClusterStatus.Node::isDrained);

        // Marked and no member, like a voter that has just been drained.
        assertThat(Run.of("drain", "kv-9", "--allow-unknown", "--at", at.get(1)).code()).isZero();
        assertThat(next.cluster().status().canStop("kv-9")).isTrue();
        assertThatThrownBy(() -> next.cluster().status().canStop("kv-8"))
            .hasMessageContaining("has no node kv-8");
      }
    }
  }

  @Test
  void a_cluster_without_placement_refuses() {
    try (KvNode node = KvNode.open(folder)) {
      String address = node.members().values().iterator().next().address();
      Run refused = Run.of("drain", "n1", "--at", address);
      assertThat(refused.code()).isOne();
      assertThat(refused.err()).contains("automatic placement is off");
    }
  }
}
