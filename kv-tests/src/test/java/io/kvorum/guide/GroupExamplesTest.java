// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.GroupExistsException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.RoutedRange;
import io.kvorum.api.Routes;
import io.kvorum.api.UnknownGroupException;
import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The examples of groups beside the first one of a node. */
@Timeout(60)
class GroupExamplesTest {

  private final byte[] key = "order/1".getBytes(UTF_8);
  private final byte[] value = "open".getBytes(UTF_8);
  private final byte[] adam = "adam".getBytes(UTF_8);
  private final byte[] zoe = "zoe".getBytes(UTF_8);

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  @Test
  void aGroupIsAddedAndRemoved(@TempDir Path folder) {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      KvNode node = cluster.awaitLeader();
      String members = cluster.group();
      assertThat(written(node, members)).isEqualTo(value);
      assertThat(added(node, members)).isEqualTo("orders is here");
      assertThat(added(node, members + ",n2=127.0.0.1:1")).startsWith("choose another name");
      assertThat(removed(node)).isEqualTo("removed");
      assertThat(removed(node)).isEqualTo("it was not here");
    }
  }

  @Test
  void groupsAreOneStore(@TempDir Path folder) {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      KvNode node = cluster.awaitLeader();
      var _ = node.groups().add("c", cluster.group()).awaitLeader(PATIENCE);
      assertThat(spread(node)).extracting(KeyValue::key).containsExactly(adam, zoe);
      assertThat(node.groups().get("c").kv().get(zoe)).isEqualTo(value);
      assertThat(holder(node, zoe)).isEqualTo("c, led by " + node.id());
    }
  }

  private List<KeyValue> spread(KvNode node) {
    // javadoc: Routes
    node.groups().route(Routes.all(KvGroups.FIRST));
    node.groups().move(KeyRange.from("q".getBytes(UTF_8)), "c", Duration.ofMinutes(1));
    ReplicatedKv kv = node.kv();
    kv.write(List.of(Mutation.put(adam, value), Mutation.put(zoe, value))); // both or none
    return kv.scan(KeyRange.all(), 100); // one moment of all groups
    // javadoc ends
  }

  private static String holder(KvNode node, byte[] key) {
    // javadoc: RoutedRange
    for (RoutedRange range : node.groups().ranges()) {
      if (range.keys().contains(key)) {
        return range.group() + ", led by " + range.leader().orElse("no node");
      }
    }
    // javadoc ends
    throw new AssertionError("routes hold every key");
  }

  private byte[] written(KvNode node, String members) {
    // javadoc: KvGroups
    KvGroup orders = node.groups().add("orders", members); // on each of the members
    orders.awaitLeader(Duration.ofSeconds(10));
    orders.kv().put(key, value);
    return orders.kv().get(key);
    // javadoc ends
  }

  private static String added(KvNode node, String members) {
    // javadoc: GroupExistsException
    try {
      return node.groups().add("orders", members).name() + " is here";
    } catch (GroupExistsException e) {
      return "choose another name: " + e.getMessage();
    }
    // javadoc ends
  }

  private static String removed(KvNode node) {
    // javadoc: UnknownGroupException
    try {
      node.groups().remove("orders", true); // with its data on this node
      return "removed";
    } catch (UnknownGroupException e) {
      return "it was not here";
    }
    // javadoc ends
  }
}
