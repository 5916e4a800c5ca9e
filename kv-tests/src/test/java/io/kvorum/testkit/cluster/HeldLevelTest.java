// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReplicatedKv;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each group rises to feature level 5, whatever its members hold, and whoever is absent. */
@Timeout(300)
@Simulated
final class HeldLevelTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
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
    KvNode node = builder.founding(true).holdFeatureLevel(hold).requestTimeout(PATIENCE).start();
    nodes.put(id, node);
    return node;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void twoOfThreeMembersTakeEachKindOfWriteFromTheStart(int hold) {
    KvNode n1 = start("n1", hold);
    KvNode n2 = start("n2", hold);
    var _ = n1.groups().add("a", members(IDS));
    byte[] key = "key".getBytes(UTF_8);
    for (ReplicatedKv kv : List.of(n1.kv(), n2.groups().add("a", members(IDS)).kv())) {
      kv.put(key, key, Duration.ofMinutes(1));
      assertThat(kv.expiryOf(key)).isPresent();
      assertThat(kv.counter("count").increment()).isOne();
    }
    assertThat(List.of(n1.featureLevel(), n2.groups().get("a").featureLevel())).containsOnly(5);
  }

  @Test
  void aLevelThatThisReleaseDoesNotKnowIsRefused() {
    try (KvNode node = KvNode.builder().dataDir(folder).start()) {
      for (int level : new int[] {0, 7}) {
        assertThatThrownBy(() -> KvNode.builder().holdFeatureLevel(level))
            .isInstanceOf(InvalidArgumentException.class)
            .hasMessage("the feature level is " + level + ", this release knows 1 to 6");
        assertThatThrownBy(() -> node.cluster().raiseFeatureLevel(level, PATIENCE))
            .isInstanceOf(InvalidArgumentException.class);
      }
    }
  }
}
