// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A firewall forgets its connections: they carry nothing more, and new ones work. */
@Timeout(300)
@Tag("slow")
class SilentConnectionsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;
  private final Map<String, Direction> waysTo = new TreeMap<>();
  private final Map<String, KvNode> nodes = new TreeMap<>();
  private final List<Relay> relays = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    Iterator<Integer> ports = FreePorts.choose(6).iterator();
    Map<String, String> relayed = new TreeMap<>();
    List<String> members = new ArrayList<>();
    for (String id : List.of("n1", "n2", "n3")) {
      InetSocketAddress outer =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.next());
      InetSocketAddress inner =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.next());
      Direction way = new Direction();
      waysTo.put(id, way);
      relays.add(new Relay(outer, inner, way, way));
      relayed.put(id, "127.0.0.1:" + outer.getPort());
      members.add(id + "=127.0.0.1:" + inner.getPort());
    }
    String group = String.join(",", members);
    for (String id : waysTo.keySet()) {
      KvNode node =
          KvNode.builder()
              .dataDir(folder.resolve(id))
              .peer(id)
              .group(group)
              .addresses(to -> Optional.ofNullable(relayed.get(to)))
              .start();
      nodes.put(id, node);
      var _ = node.groups().add("orders", group);
    }
  }

  @AfterEach
  void stop() {
    relays.forEach(Relay::close);
    nodes.values().forEach(KvNode::close);
  }

  @Test
  void allReplicasOfAllGroupsServeAgain() {
    awaitService();
    for (KvNode node : nodes.values()) { // so that each has connections to the others
      await()
          .atMost(PATIENCE)
          .ignoreExceptionsInstanceOf(KvException.class)
          .untilAsserted(() -> node.transferLeadership(node.id(), PATIENCE));
    }
    waysTo.values().forEach(Direction::silence); // no leader is left
    awaitService();

    String follower =
        requireNonNull(nodes.get("n1")).awaitLeader(PATIENCE).equals("n1") ? "n2" : "n1";
    requireNonNull(waysTo.get(follower)).silence(); // the leader keeps its majority
    awaitService();
  }

  private void awaitService() {
    for (KvNode node : nodes.values()) {
      for (ReplicatedKv kv : List.of(node.kv(), node.groups().get("orders").kv())) {
        await()
            .atMost(PATIENCE)
            .ignoreExceptionsInstanceOf(KvException.class)
            .untilAsserted(() -> {
              kv.put(KEY, KEY);
              assertThat(kv.get(KEY)).isEqualTo(KEY);
            });
      }
    }
  }
}
