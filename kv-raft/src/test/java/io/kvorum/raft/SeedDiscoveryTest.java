// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that meet at one seed. */
@Timeout(300)
@Tag("slow")
class SeedDiscoveryTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path folder;
  private final List<KvNode> started = new CopyOnWriteArrayList<>();

  @AfterEach
  void closeAll() {
    started.forEach(KvNode::close);
  }

  @Test
  void nodesThatAllHaveNewAddressesFindEachOther() throws IOException {
    String seed = address();
    List<KvNode> before = List.of(found("a", seed, seed), join("b", seed), join("c", seed));
    before.get(0).kv().put(KEY, KEY);
    before.forEach(KvNode::close);

    String moved = address();
    KvNode b = start(node("b", address(), moved));
    KvNode c = start(node("c", address(), moved));
    KvNode a = start(node("a", moved, moved));

    List.of(a, b, c).forEach(SeedDiscoveryTest::awaitReady);
    await().atMost(PATIENCE).until(() -> knows(b, c) && knows(c, b));
    a.close(); // the seed has passed their addresses on
    assertThat(b.kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void aNodeIsNotReadyWhileItsSeedHasAnotherHistory() throws IOException {
    String seed = address();
    String apart = address();
    node("a", seed, seed).init(); // while neither hears the other
    KvNode other = found("b", apart, seed);

    KvNode cluster = awaitReady(start(node("a", seed, seed)));

    await().atMost(PATIENCE).until(() -> !other.ready().isYes());
    assertThat(other.ready().reason()).contains(seed, "another history");
    assertThat(cluster.ready().isYes()).isTrue();
  }

  @Test
  void anEmptySeedJoinsANodeWithDataThatIsNoSeed() throws IOException {
    String seed = address();
    String outside = address();
    node("b", outside, seed).init();
    start(node("b", outside, seed).replicas(1)).kv().put(KEY, KEY);

    KvNode emptied = start(node("a", seed, seed).replicas(1));

    assertThat(emptied.kv().get(KEY)).isEqualTo(KEY);
  }

  @Test
  void anIdMovesOnlyWhileItsOldAddressIsSilent() throws IOException {
    String seed = address();
    KvNode a = found("a", seed, seed);
    KvNode b = join("b", seed);
    String held = b.groups().first().context().settings().self().address();
    String elsewhere = address();
    KvNode.Builder twin = node("b", elsewhere, seed).dataDir(folder.resolve("twin"));

    assertThatThrownBy(() -> start(twin))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll(held, "an id of its own");
    // Release 0.3 starts all the same, and greets. In another namespace it has the same address.
    for (String claimed : List.of(elsewhere, held)) {
      PeerRequest greeting =
          new PeerRequest.HandshakeRequest(
              "b", "1/1/1", false, new TreeSet<>(Set.of("a", "b")), claimed, List.of());
      assertThat(b.groups().first().handle().links().ask("a", greeting).join())
          .isInstanceOfSatisfying(
              PeerAnswer.Refused.class, refused -> assertThat(refused.why()).contains(held));
    }
    a.kv().put(KEY, KEY);

    b.close();
    assertThat(start(twin).kv().get(KEY)).isEqualTo(KEY);
  }

  private static boolean knows(KvNode node, KvNode other) {
    String address = other.groups().first().context().settings().self().address();
    return address.equals(node.groups().first().membership().all().get(other.id()));
  }

  private static String address() throws IOException {
    return "127.0.0.1:" + ReservedPort.next();
  }

  private KvNode.Builder node(String id, String address, String seed) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, address)
        .seeds(seed)
        .requestTimeout(PATIENCE)
        .startTimeout(PATIENCE);
  }

  private KvNode found(String id, String address, String seed) {
    node(id, address, seed).init();
    return awaitReady(start(node(id, address, seed)));
  }

  private KvNode join(String id, String seed) throws IOException {
    return awaitReady(start(node(id, address(), seed)));
  }

  private KvNode start(KvNode.Builder builder) {
    KvNode node = builder.start();
    started.add(node);
    return node;
  }

  private static KvNode awaitReady(KvNode node) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          assertThat(node.ready().isYes()).as(node.ready().reason()).isTrue();
          assertThat(node.featureLevel()).isGreaterThanOrEqualTo(Request.HISTORY_LEVEL);
        });
    return node;
  }
}
