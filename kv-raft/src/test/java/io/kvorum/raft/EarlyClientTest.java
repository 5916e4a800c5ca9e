// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.bytes;
import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client that has used its cluster before the cluster had a history. */
@Timeout(180)
@Tag("slow")
class EarlyClientTest {

  private static final byte[] KEY = bytes("k");

  @TempDir Path dir;
  private final FaultyRoute route = new FaultyRoute();
  private ThreeNodes nodes;
  private KvorumClient client;

  @BeforeEach
  void readWithoutAHistory() throws IOException {
    nodes = new ThreeNodes(dir);
    route.withoutHistory = true;
    NodeBuilder builder = ((NodeBuilder) nodes.described(1)).route(route);
    FaultyRoute.letTimePass(nodes.start(builder.group(nodes.members(1))));
    client = KvorumClient.builder().seeds(nodes.address(1)).requestTimeout(PATIENCE).start();
    assertThat(client.kv().get(KEY)).isNull();
    awaitReason("the leader n1 answers; the cluster has no history yet");
  }

  @AfterEach
  void stop() {
    client.close();
    nodes.close();
  }

  @Test
  void takesTheHistoryThatItsClusterBegins() {
    route.withoutHistory = false;
    await().atMost(PATIENCE).until(() -> client.ready().reason().equals("the leader n1 answers"));
    client.kv().put(KEY, KEY);
    assertThat(client.kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void refusesARestoredOne() {
    Path backups = dir.resolve("backups");
    try (KvNode source = KvNode.open(dir.resolve("source"))) {
      await().atMost(PATIENCE).until(() -> source.featureLevel() >= Request.HISTORY_LEVEL);
      source.backup(backups);
    }
    nodes.stopAll();
    KvNode.Builder restored = nodes.described(1).dataDir(dir.resolve("restored"));
    restored.restore(backups);
    refuses(nodes.start(restored));
  }

  @Test
  void refusesOneThatWasFoundedAnew() {
    nodes.stopAll();
    KvNode.Builder anew = nodes.described(1).dataDir(dir.resolve("anew"));
    anew.init();
    refuses(nodes.start(anew));
  }

  @Test
  void refusesANewOneThatItHasMetWithoutAHistory() {
    nodes.stopAll();
    NodeBuilder anew = ((NodeBuilder) nodes.described(1)).route(route);
    KvNode node = nodes.start(anew.dataDir(dir.resolve("anew")).group(nodes.members(1)));
    FaultyRoute.letTimePass(node);
    assertThat(client.kv().get(KEY)).isNull();
    route.withoutHistory = false;
    refuses(node);
  }

  private void refuses(KvNode node) {
    await().atMost(PATIENCE).until(() -> node.featureLevel() >= Request.HISTORY_LEVEL);
    node.kv().put(KEY, bytes("of another history"));
    ReplicatedKv kv = client.kv().withTimeout(Duration.ofMillis(500));
    assertThatThrownBy(() -> kv.get(KEY))
        .isInstanceOfAny(UnavailableException.class, StoreFailedException.class); // before it knows
    awaitReason("another history");
    awaitReason("start a new client");
    assertThatThrownBy(() -> kv.delete(KEY)).isInstanceOf(StoreFailedException.class);
    assertThat(node.kv().get(KEY)).isNotNull();
  }

  private void awaitReason(String part) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(client.ready().reason()).contains(part));
  }
}
