// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Routes;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.observe.NodeListener;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An additional group takes replicas in and lets them go, as the first group of its nodes does. */
@Timeout(180)
@Tag("slow")
@Simulated
final class GroupMembersTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String ORDERS = "orders";
  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] VALUE = "held".getBytes(UTF_8);

  @TempDir Path folder;
  private final Map<String, String> addresses = new LinkedHashMap<>();
  private final Map<String, KvNode> nodes = new LinkedHashMap<>();
  private final List<String> told = new CopyOnWriteArrayList<>();

  @BeforeEach
  void startThree() throws IOException {
    List<Integer> ports = FreePorts.choose(4);
    for (int i = 0; i < ports.size(); i++) {
      addresses.put("n" + (i + 1), "127.0.0.1:" + ports.get(i));
    }
    String members =
        addresses.entrySet().stream()
            .limit(3)
            .map(member -> member.getKey() + "=" + member.getValue())
            .collect(Collectors.joining(","));
    for (String id : List.of("n1", "n2", "n3")) {
      start(id, described(id).group(members));
      var _ = nodes.get(id).groups().add(ORDERS, members);
    }
    nodes.get("n1").awaitLeader(PATIENCE);
    orders("n1").awaitLeader(PATIENCE);
    nodes.get("n1").groups().route(Routes.all(ORDERS));
    nodes.get("n1").groups().sharded().put(KEY, VALUE);
  }

  @AfterEach
  void close() {
    nodes.values().forEach(KvNode::close);
  }

  private KvNode.Builder described(String id) {
    NodeListener listener =
        new NodeListener() {
          @Override
          public void groupFailed(String group, Throwable reason) {
            told.add(id + " " + group + " " + reason.getMessage());
          }
        };
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, addresses.get(id))
        .listener(listener);
  }

  private void start(String id, KvNode.Builder builder) {
    nodes.put(id, builder.start());
  }

  private KvGroup orders(String node) {
    return nodes.get(node).groups().get(ORDERS);
  }

  private void awaitVoters(String asked, String... ids) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(orders(asked).members().values())
                .filteredOn(member -> member.role() == GroupMember.Role.VOTER)
                .extracting(GroupMember::id)
                .containsExactly(ids));
  }

  @Test
  void aHostThatIsLostIsReplaced() {
    nodes.remove("n1").close();
    start("n4", described("n4").seeds(addresses.get("n2")));
    await().atMost(PATIENCE).until(() -> nodes.get("n2").members().containsKey("n4"));
    KvGroup joined = nodes.get("n4").groups().join(ORDERS);
    assertThat(nodes.get("n4").groups().join(ORDERS)).as("once more").isSameAs(joined);
    awaitVoters("n2", "n1", "n2", "n3", "n4");
    orders("n2").removeMember("n1", PATIENCE);
    awaitVoters("n4", "n2", "n3", "n4");

    nodes.remove("n4").close();
    start("n4", described("n4").seeds(addresses.get("n2")));
    awaitVoters("n4", "n2", "n3", "n4");
    orders("n4").transferLeadership("n4", PATIENCE);
    assertThat(orders("n4").leader()).contains("n4");
    nodes.remove("n2").close(); // so the new one is needed
    orders("n3").awaitLeader(PATIENCE);
    assertThat(orders("n3").kv().withTimeout(PATIENCE).get(KEY)).isEqualTo(VALUE);
  }

  @Test
  @Tag("long")
  void aReplicaThatWasRemovedSaysHowItComesBack() {
    assertThatThrownBy(() -> nodes.get("n3").groups().remove(ORDERS, true))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("routes");
    orders("n1").removeMember("n3", PATIENCE);
    awaitVoters("n1", "n1", "n2");
    await().atMost(PATIENCE).until(() -> orders("n3").failure().isPresent());
    assertThat(orders("n3").failure())
        .get()
        .asString()
        .contains("removed from its group")
        .contains("join(name)");
    await().atMost(PATIENCE).until(() -> !told.isEmpty());
    assertThat(told).singleElement().asString().startsWith("n3 orders this replica was removed");
    assertThat(nodes.get("n3").failure()).isEmpty();
    assertThat(nodes.get("n3").groups().sharded().get(KEY)).as("from the others").isEqualTo(VALUE);

    nodes.get("n3").groups().remove(ORDERS, true);
    KvGroup back = nodes.get("n3").groups().join(ORDERS);
    awaitVoters("n1", "n1", "n2", "n3");
    assertThat(back.kv().get(KEY)).isEqualTo(VALUE);
  }

  @Test
  void aGroupThatNobodyHasCannotBeJoined() {
    assertThatThrownBy(() -> nodes.get("n1").groups().join("stock"))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContaining("does not host the group");
    assertThat(folder.resolve("n1/groups/stock")).doesNotExist();
    assertThat(nodes.get("n1").groups().all()).containsOnlyKeys(ORDERS);
  }

  @Test
  @Simulated(false)
  void oneGroupOfABackupBecomesAClusterOfItsOwn() {
    Path backups = folder.resolve("backups");
    orders("n1").kv().put(KEY, "later".getBytes(UTF_8));
    var _ = nodes.get("n1").backup(backups);

    KvNode.Builder alone = KvNode.builder().dataDir(folder.resolve("restored"));
    var _ = alone.restore(backups.resolve("groups/" + ORDERS));
    try (KvNode restored = alone.start()) {
      assertThat(restored.kv().withTimeout(PATIENCE).get(KEY)).isEqualTo("later".getBytes(UTF_8));
    }
  }
}
