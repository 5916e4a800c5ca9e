// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.UpgradeIncompleteException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One feature level for all groups of a cluster, which an operator holds and raises. */
@Timeout(300)
@Simulated
final class HeldLevelTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final List<String> IDS = List.of("n1", "n2", "n3");

  @TempDir Path folder;
  private final List<Integer> ports = FreePorts.choose(IDS.size());
  private final Map<String, KvNode> nodes = new TreeMap<>();

  @AfterEach
  void close() {
    nodes.values().forEach(KvNode::close);
  }

  private String members(List<String> ids) {
    return ids.stream()
        .map(id -> id + "=127.0.0.1:" + ports.get(IDS.indexOf(id)))
        .collect(Collectors.joining(","));
  }

  private KvNode start(String id, int hold) {
    KvNode.Builder builder =
        KvNode.builder().dataDir(folder.resolve(id)).peer(id).group(members(IDS));
    KvNode node =
        (hold == 0 ? builder : builder.holdFeatureLevel(hold)).requestTimeout(PATIENCE).start();
    nodes.put(id, node);
    return node;
  }

  @Test
  @Tag("slow")
  void oneNodeHoldsAllGroupsUntilTheLevelIsRaised() {
    KvNode n1 = start("n1", 0);
    KvNode n2 = start("n2", 0);
    KvNode holder = start("n3", 2);
    KvGroup alone = n1.groups().add("alone", members(List.of("n1")));
    KvGroup two = n1.groups().add("two", members(List.of("n1", "n2")));
    KvGroup unused = n2.groups().add("two", members(List.of("n1", "n2")));
    n1.transferLeadership("n1", PATIENCE);
    await().atMost(PATIENCE).until(() -> alone.featureLevel() >= 2 && two.featureLevel() >= 2);

    // Too long for one entry of an additional group, so it needs level 3.
    byte[] value = new byte[1 << 20];
    List<Mutation> staged =
        List.of("a", "b", "c").stream()
            .map(key -> Mutation.put(key.getBytes(UTF_8), value))
            .toList();
    assertThatThrownBy(() -> alone.kv().withTimeout(SHORT).write(staged))
        .isInstanceOfSatisfying(
            UpgradeIncompleteException.class, e -> assertThat(e.members()).contains("n3"));
    assertThat(List.of(n1.featureLevel(), alone.featureLevel(), two.featureLevel()))
        .containsOnly(2);

    holder.close();
    assertThatThrownBy(() -> n1.cluster().raiseFeatureLevel(3, SHORT))
        .isInstanceOf(UpgradeIncompleteException.class)
        .hasMessageContaining("n3 does not answer");
    assertThat(n1.featureLevel()).isEqualTo(2);

    KvNode follower = start("n3", 2);
    follower.cluster().raiseFeatureLevel(3, PATIENCE);
    assertThat(follower.featureLevel()).isEqualTo(3);
    follower.cluster().raiseFeatureLevel(2, PATIENCE); // it never falls
    Commit written = alone.kv().write(staged);
    assertThat(written.timestamp()).isPositive();
    KvGroup later = follower.groups().add("later", members(List.of("n3")));
    await().atMost(PATIENCE).until(() -> two.featureLevel() == 3 && later.featureLevel() == 3);
  }

  @Test
  void aLevelThatThisReleaseDoesNotKnowIsRefused() {
    try (KvNode node = KvNode.builder().dataDir(folder).holdFeatureLevel(1).start()) {
      for (int level : new int[] {0, 6}) {
        assertThatThrownBy(() -> KvNode.builder().holdFeatureLevel(level))
            .isInstanceOf(InvalidArgumentException.class)
            .hasMessage("the feature level is " + level + ", this release knows 1 to 5");
        assertThatThrownBy(() -> node.cluster().raiseFeatureLevel(level, PATIENCE))
            .isInstanceOf(InvalidArgumentException.class);
      }
      assertThat(node.featureLevel()).isEqualTo(1);
    }
  }
}
