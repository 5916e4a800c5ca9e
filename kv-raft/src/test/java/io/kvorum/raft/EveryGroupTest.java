// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreOptions;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.raft.observe.NodeListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The same operations, limits and callbacks on the first group of a node and on a further one. */
@Timeout(240)
@Tag("slow")
class EveryGroupTest {

  private static final int LONGEST = StoreOptions.DEFAULT_MAX_VALUE_BYTES;
  private static final byte[] KEY = bytes("k");

  enum Kind {
    FIRST,
    FURTHER
  }

  @TempDir Path folder;

  /* KvNode passes each of its operations to such an object. */
  private static KvGroup first(KvNode node) {
    return node.first();
  }

  private static KvGroup alone(Kind kind, ThreeNodes nodes) {
    KvNode node = nodes.found();
    return kind == Kind.FIRST ? first(node) : node.groups().add("g", nodes.members(1));
  }

  @ParameterizedTest
  @EnumSource
  void theStateIsReadHashedAndCheckpointed(Kind kind) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvGroup group = alone(kind, nodes);
      assertThat(group.awaitLeader(PATIENCE)).isEqualTo("n1");
      await()
          .atMost(PATIENCE)
          .until(() ->
              group.isLeader()
                  && group.ready().isYes()
                  && group.featureLevel() == FeatureLevel.NEWEST);
      ReplicaHash before = group.hash();
      long index = group.kv().put(KEY, KEY).position().index();

      assertThat(group.awaitApplied(index, PATIENCE).index()).isGreaterThanOrEqualTo(index);
      assertThat(group.appliedPosition().index()).isGreaterThanOrEqualTo(index);
      assertThat(group.store().getAt(KEY, MvccStore.LATEST)).isEqualTo(KEY);
      assertThatThrownBy(() -> group.store().deleteAt(KEY, 1))
          .hasMessageContaining("write through kv()");
      assertThat(group.hash().sha256()).isNotEqualTo(before.sha256());
      assertThat(group.checkpoint(PATIENCE).index()).isGreaterThanOrEqualTo(index);
      assertThat(group.durablePosition().index()).isGreaterThanOrEqualTo(index);
      assertThat(group.logBacklog().lastIndex()).isGreaterThanOrEqualTo(index);
      assertThat(group.statistics().memory().maxStore()).isGreaterThan(3L * LONGEST);
    }
  }

  @ParameterizedTest
  @EnumSource
  void writesHaveTheSameLimits(Kind kind) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      ReplicatedKv kv = alone(kind, nodes).kv();
      byte[] longest = random(LONGEST);
      byte[] part = random(900_000);
      kv.put(KEY, longest);
      assertThat(Arrays.equals(kv.get(KEY), longest)).isTrue();

      kv.transact(tx -> {
        for (int i = 0; i < 5; i++) {
          tx.put(bytes("part/" + i), part);
        }
        tx.delete(KEY);
        return true;
      });
      assertThat(kv.get(KEY)).isNull();
      assertThat(Arrays.equals(kv.get(bytes("part/4")), part)).isTrue();

      assertThatThrownBy(() -> kv.put(KEY, new byte[LONGEST + 1]))
          .isInstanceOf(InvalidArgumentException.class);
      List<Mutation> tooMuch =
          List.of(Mutation.put(KEY, longest), Mutation.put(bytes("l"), longest));
      assertThatThrownBy(() -> kv.write(tooMuch))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("allowed are 17825792");
    }
  }

  @ParameterizedTest
  @EnumSource
  void membersChangeAndTheListenerHearsOfLeaders(Kind kind) throws IOException {
    Map<String, Optional<String>> heard = new ConcurrentHashMap<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void leaderChanged(Optional<String> leader) {
            heard.put(kind == Kind.FIRST ? "tested" : "", leader);
          }

          @Override
          public void groupLeaderChanged(String group, Optional<String> leader) {
            heard.put(group.equals("g") ? "tested" : "", leader);
          }
        };
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvGroup group;
      KvGroup newcomer;
      if (kind == Kind.FIRST) {
        nodes.described(1).init();
        group = first(nodes.start(nodes.described(1).listener(listener)));
        newcomer = first(nodes.start(2, 2));
      } else {
        KvNode n1 = nodes.start(nodes.described(1).group(nodes.members(2)).listener(listener));
        newcomer = nodes.start(2, 2).groups().add("g", nodes.members(2)); // waits to be added
        group = n1.groups().add("g", nodes.members(1));
      }
      group.kv().put(KEY, KEY);
      await().atMost(PATIENCE).until(() -> Optional.of("n1").equals(heard.get("tested")));

      group.addMember("n2", nodes.address(2), PATIENCE);
      assertThat(group.members()).containsOnlyKeys("n1", "n2");
      assertThat(newcomer.kv().get(KEY)).isEqualTo(KEY);
      await()
          .atMost(PATIENCE)
          .until(() -> {
            group.transferLeadership("n2", PATIENCE);
            return Optional.of("n2").equals(heard.get("tested"));
          });

      newcomer.replaceMember("n1", "n2", nodes.address(2), PATIENCE);
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(newcomer.members()).containsOnlyKeys("n2"));
    }
  }

  @Test
  void theShardedStoreWritesAndMovesLongValues() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode n1 = nodes.start(1, 2);
      KvNode n2 = nodes.start(2, 2); // has no replica of the two groups
      var _ = n1.awaitLeader(PATIENCE);
      for (String name : List.of("a", "b")) {
        var _ = n1.groups().add(name, nodes.members(1)).awaitLeader(PATIENCE);
      }
      n1.groups().route(Routes.all("a").from(bytes("m"), "b"));
      ReplicatedKv kv = n2.groups().sharded();
      byte[] value = random(3 << 20);

      kv.write(List.of(Mutation.put(KEY, value), Mutation.put(bytes("z"), value)));
      n1.groups().move(KeyRange.all(), "b", PATIENCE);

      assertThat(Arrays.equals(kv.get(KEY), value)).isTrue();
      assertThat(Arrays.equals(kv.get(bytes("z")), value)).isTrue();
      assertThat(n1.groups().get("b").store().existsAt(KEY, MvccStore.LATEST)).isTrue();
    }
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
