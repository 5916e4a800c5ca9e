// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the pages about placed groups show, done. */
class PlacementGuideTest {

  @TempDir Path folder;

  @Test
  @Tag("slow")
  void aNodeIsDrained() {
    List<String> at = FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();
    String seeds = at.get(0);
    KvNode.builder().dataDir(folder.resolve("0")).peer("kv-0", seeds).seeds(seeds).init();
    try (KvNode first =
            KvNode.builder()
                .dataDir(folder.resolve("0"))
                .peer("kv-0", seeds)
                .seeds(seeds)
                .replicas(1)
                .start();
        KvNode other =
            KvNode.builder()
                .dataDir(folder.resolve("3"))
                .peer("kv-3", at.get(1))
                .seeds(seeds)
                .replicas(1)
                .start()) {
      await().atMost(Duration.ofMinutes(1)).until(() -> other.ready().isYes());
      assertThat(PlacementGuide.drain(first)).isTrue();
      assertThat(first.cluster().status().canStop("kv-0")).isFalse();
      assertThatThrownBy(() -> first.cluster().drain("kv-9", Duration.ofSeconds(1)))
          .isInstanceOf(InvalidArgumentException.class);
      other.cluster().setZone("east");
      other.cluster().undrain("kv-3");
      assertThat(other.cluster().status().toString())
          .contains("node.kv-3: " + at.get(1) + ", up, zone east, votes in none");
    }
  }

  @Test
  void aGroupIsCreatedByItsName() {
    try (KvNode node = startFirstOfThree()) {
      byte[] key = "a".getBytes(UTF_8);
      PlacementGuide.assign(node, "acme", "g1", Duration.ofMinutes(1));
      var _ = node.kv().put(key, key);
      assertThat(node.kv().get(key)).isEqualTo(key);
      assertThat(node.cluster().status().groups())
          .extracting(ClusterStatus.Group::lacking)
          .containsExactly(2, 2);
      await().atMost(Duration.ofMinutes(1)).until(() -> node.cluster().lastStatus().isPresent());
    }
  }

  @Test
  @Tag("slow")
  void allKeysOfATenantMoveToItsGroup() {
    try (KvNode node = startFirstOfThree()) {
      Map<String, String> groups = Map.of("acme", "g1", "acme2", "g2");
      groups.forEach((name, group) -> {
        PlacementGuide.Tenant tenant = PlacementGuide.Tenant.open(node.kv(), name);
        tenant.place(new PlacementGuide.Order("before", 1));
        PlacementGuide.assign(node, name, group, Duration.ofMinutes(1));
        PlacementGuide.assign(node, name, group, Duration.ofMinutes(1));
        tenant.place(new PlacementGuide.Order("after", 2));
        assertThat(tenant.orders().entries().stream()).hasSize(2);
      });

      Routes routes = node.groups().routes().orElseThrow();
      assertThat(node.kv().scan(KeyRange.all(), 1_000))
          .map(entry ->
              new String(entry.key(), UTF_8).split("/", -1)[0]
                  + " in "
                  + routes.groupOf(entry.key()))
          .containsOnly(
              "acme.orders in g1",
              "acme.invoices in g1",
              "acme2.orders in g2",
              "acme2.invoices in g2");
    }
  }

  private KvNode startFirstOfThree() {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvNode.builder().dataDir(folder).peer("kv-0", address).seeds(address).init();
    return ClusterGuide.settings(folder, address).peer("kv-0", address).start();
  }
}
