// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.steps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.wire.Message;
import io.kvorum.testkit.wire.Network;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** n2 starts on an older copy of its directory, while the peers that know better stall. */
@Tag("slow")
@Timeout(120)
final class OlderCopyTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration STALL = Duration.ofSeconds(2); // several election timeouts
  private static final byte[] KEY = {1};

  @TempDir Path folder;
  private final List<Integer> ports = FreePorts.choose(3);
  private final Map<String, KvNode> nodes = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private volatile Predicate<Message> isHeld = message -> false;
  private final Network network = new Network(message -> () -> !isHeld.test(message));

  /* After it n1 and the lost directory of n2 hold a write that n3 and the copy lack. */
  @BeforeEach
  void loseWhatOnlyTwoHave() throws IOException {
    var _ = timer.scheduleWithFixedDelay(network::look, 0, 10, TimeUnit.MILLISECONDS);
    List.of("n1", "n2", "n3").forEach(this::start);
    await().atMost(PATIENCE).until(() -> nodes.values().stream().allMatch(OlderCopyTest::isReady));
    stop("n2");
    copy(folder.resolve("n2"), folder.resolve("copy"));
    start("n2");
    for (String peer : List.of("n1", "n3")) {
      Path seen = folder.resolve(peer).resolve("PEERS");
      await().atMost(PATIENCE).until(() -> Files.readString(seen).matches("(?s).*n2 \\d+/2/.*"));
    }
    stop("n3");
    var _ = kv("n1", PATIENCE).put(KEY, KEY);
    stop("n2");
    DurableFiles.deleteTree(folder.resolve("n2"));
    copy(folder.resolve("copy"), folder.resolve("n2"));
    isHeld =
        message ->
            message.from().equals("n2") && message.body() instanceof PeerRequest.HandshakeRequest;
  }

  @AfterEach
  void stopAll() {
    isHeld = message -> false;
    nodes.values().forEach(KvNode::close);
    timer.shutdownNow();
  }

  @Test
  void theCopyIsFoundOutLateAndCatchesUpWithoutARestart() {
    stop("n1");
    start("n3");
    start("n2");
    assertUnavailableAt("n3");

    isHeld = message -> false;

    assertWaitsForTheOnlyReplicaWithTheWrite();
  }

  @Test
  void aCopyThatIsRestartedDuringTheStallIsFoundOutToo() {
    stop("n1");
    start("n2");
    stop("n2");
    isHeld = message -> false;
    start("n3");

    start("n2"); // its third start, as n3 would expect of the original

    assertWaitsForTheOnlyReplicaWithTheWrite();
  }

  /** That leader could be one that the lost directory has helped to depose. */
  @Test
  void aLeaderThatHasNotAnsweredGetsNoAcknowledgementAndNoConfirmation() {
    start("n3");
    await().atMost(PATIENCE).until(() -> isReady(node("n1")) && isReady(node("n3")));
    String leader = node("n1").awaitLeader(PATIENCE);
    start("n2");
    assertUnavailableAt("n2");

    stop(leader.equals("n1") ? "n3" : "n1");

    assertThatThrownBy(() -> kv(leader, STALL).put(KEY, KEY)).isInstanceOf(KvException.class);
    assertUnavailableAt(leader);
  }

  private void assertWaitsForTheOnlyReplicaWithTheWrite() {
    Path identity = folder.resolve("n2/IDENTITY");
    await().atMost(PATIENCE).until(() -> Files.readString(identity).contains("olderCopy"));
    assertUnavailableAt("n3");
    start("n1");
    assertThat(kv("n3", PATIENCE).get(KEY)).isEqualTo(KEY);
    await().atMost(PATIENCE).until(() -> isReady(node("n2")));
    assertThat(kv("n2", PATIENCE).get(KEY)).isEqualTo(KEY);
  }

  private void assertUnavailableAt(String id) {
    assertThatThrownBy(() -> kv(id, STALL).get(KEY)).isInstanceOf(UnavailableException.class);
  }

  private static boolean isReady(KvNode node) {
    return node.ready().isYes();
  }

  private ReplicatedKv kv(String id, Duration timeout) {
    return node(id).kv().withTimeout(timeout);
  }

  private KvNode node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  private void start(String id) {
    String group =
        "n1=127.0.0.1:"
            + ports.get(0)
            + ",n2=127.0.0.1:"
            + ports.get(1)
            + ",n3=127.0.0.1:"
            + ports.get(2);
    KvNode.Builder node =
        KvNode.builder()
            .dataDir(folder.resolve(id))
            .peer(id)
            .group(group)
            .electionTimeout(Duration.ofMillis(300), Duration.ofMillis(600));
    nodes.put(id, network.connect(id, node).start());
  }

  private void stop(String id) {
    Objects.requireNonNull(nodes.remove(id)).close();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}
