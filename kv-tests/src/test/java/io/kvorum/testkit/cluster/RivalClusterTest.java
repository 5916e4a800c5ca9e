// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.MvccStore;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node beside a running cluster of its seeds acknowledges nothing, and no other node is held. */
@Timeout(240)
@Tag("slow")
@Simulated
class RivalClusterTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration SEVERAL_ROUNDS = Duration.ofSeconds(4);
  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] OLD = "old".getBytes(UTF_8);
  private static final byte[] NEW = "new".getBytes(UTF_8);

  @TempDir Path folder;

  private final List<String> addresses =
      FreePorts.choose(4).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<KvNode> started = new ArrayList<>();
  private int seeds = 3;

  @AfterEach
  void closeAll() {
    started.forEach(KvNode::close);
  }

  @Test
  @Simulated(false)
  void aNodeRestoredBesideItsClusterAcknowledgesNothing() {
    List<KvNode> running = cluster(3);
    String members = "n1=" + addresses.get(0) + ",n2=" + addresses.get(1);
    running.get(1).groups().add("g", members);
    running.get(0).groups().add("g", members).awaitLeader(PATIENCE);
    var _ = running.get(0).backup(backups());
    running.get(2).close();

    KvNode stray = start(restored(node(3, "stray")));

    assertHeld(() -> brief(stray.kv()).put(KEY, NEW));
    assertHeld(() -> brief(stray.groups().get("g").kv()).put(KEY, NEW));
    try (Lease lease = Lease.open(brief(stray.kv()), SEVERAL_ROUNDS)) {
      assertThatThrownBy(() -> lease.lock("job", SEVERAL_ROUNDS.multipliedBy(2)))
          .isInstanceOf(UnavailableException.class)
          .hasStackTraceContaining("accepts no writes");
    }
    assertThat(stray.store().getAt(KEY, MvccStore.LATEST)).isEqualTo(OLD);
    assertThat(stray.live().isYes()).isTrue();
    assertWrites(running.get(0));

    stray.close();
    assertThat(ready(node(3, "empty")).kv().get(KEY)).isEqualTo(NEW);
  }

  @Test
  @Simulated(false)
  void aRestoreWritesWhileTheOldNodesAreDown() {
    List<KvNode> old = cluster(3);
    var _ = old.get(0).backup(backups());
    old.forEach(KvNode::close);

    KvNode restored = start(restored(node(3, "restored")));
    restored.kv().put(KEY, NEW);

    start(node(1, "n1")); // of the same name, but without a leader
    awaitObjection(restored);
    assertWrites(restored);
  }

  @Test
  @Simulated(false)
  void aRestoreUnderANewNameWritesOnlyWithSeedsOfItsOwn() {
    List<KvNode> old = cluster(3);
    var _ = old.get(0).backup(backups());
    old.get(2).close();

    assertThatThrownBy(() ->
            restored(
                KvNode.builder()
                    .dataDir(folder.resolve("named"))
                    .peer("n3")
                    .group("n2=" + addresses.get(1) + ",n3=" + addresses.get(2))))
        .hasMessageContainingAll("Stop the old cluster", "seeds(")
        .hasMessageNotContaining("alone");
    KvNode restored = start(restored(node(3, "restored").cluster("second")));
    assertHeld(() -> brief(restored.kv()).put(KEY, NEW));
    assertWrites(old.get(0));
    assertWrites(start(restored(node(4, "trial").cluster("trial").seeds(addresses.get(3)))));
  }

  @Test
  @Simulated(false)
  void aRecoveryWritesWhenTheOldMinorityComesBack() {
    cluster(3).forEach(KvNode::close);
    try (Recovery recovery = Recovery.open(folder.resolve("n1"))) {
      recovery.begin("recovered", addresses.get(0));
    }
    KvNode recovered = ready(node(1, "n1").cluster("recovered"));

    start(node(2, "n2"));

    awaitObjection(recovered);
    assertWrites(recovered);
  }

  @Test
  void aStrayNodeIsHeldAcrossRestartsUntilTheOtherClusterIsEmptied() {
    prepareStray(3);
    List<KvNode> running = cluster(3);
    running.get(2).close();
    start(node(3, "stray")).close();

    KvNode stray = start(node(3, "stray"));
    assertHeld(() -> brief(stray.kv()).put(KEY, NEW));
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(running.get(0).cluster().diagnose().problems())
                .anyMatch(problem -> problem.matches("n3 .* another history.* directories away.*"))
                .noneMatch(problem -> problem.contains("does not answer")));

    running.forEach(KvNode::close); // a partition would look the same
    assertHeld(() -> brief(stray.kv()).put(KEY, NEW));

    start(node(1, "e1").seeds(addresses.get(2)));
    start(node(2, "e2").seeds(addresses.get(2)));
    assertWrites(stray);
  }

  /** With fewer than three seeds, the stray node makes the others unready. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aClusterWritesAndRestartsBesideAStraySeed(int seedCount) {
    seeds = seedCount;
    prepareStray(1);
    List<KvNode> running = cluster(3);
    running.get(0).close();

    start(node(1, "stray"));

    if (seedCount < 3) {
      awaitObjection(running.get(1));
      awaitObjection(running.get(2));
    }
    assertWrites(running.get(1));
    running.forEach(KvNode::close);
    start(node(2, "n2"));
    assertWrites(start(node(3, "n3")));
  }

  @Test
  @Simulated(false)
  void ofTwoSingleNodesOnlyTheRestoredOneIsHeld() {
    KvNode running = cluster(1).get(0);
    var _ = running.backup(backups());

    KvNode stray = start(restored(node(2, "stray")));

    assertHeld(() -> brief(stray.kv()).put(KEY, NEW));
    awaitObjection(running);
    assertWrites(running);
    running.close();
    assertWrites(start(node(1, "n1")));
    assertHeld(() -> brief(stray.kv()).put(KEY, NEW));
    stray.close();
    KvNode again = start(node(2, "stray"));
    assertHeld(() -> brief(again.kv()).put(KEY, NEW));
  }

  @Test
  @Simulated(false)
  void aRestoredClusterIsHeldBesideASmallerOldOne() {
    seeds = 2;
    try (KvNode old = cluster(1).get(0)) {
      var _ = old.backup(backups());
    }
    KvNode restored = ready(restored(node(2, "restored")));
    ready(node(3, "joined"));
    await().atMost(PATIENCE).until(() -> restored.members().size() == 2);
    restored.kv().put(KEY, NEW);

    KvNode old = start(node(1, "n1").seeds(addresses.get(0)));

    assertWrites(old);
    awaitObjection(restored);
    await()
        .pollInSameThread()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertHeld(() -> brief(restored.kv()).put(KEY, NEW)));
  }

  private KvNode.Builder node(int number, String dir) {
    return KvNode.builder()
        .dataDir(folder.resolve(dir))
        .peer("n" + number, addresses.get(number - 1))
        .seeds(String.join(",", addresses.subList(0, seeds)))
        .requestTimeout(PATIENCE);
  }

  private List<KvNode> cluster(int size) {
    node(1, "n1").init();
    List<KvNode> nodes =
        IntStream.rangeClosed(1, size).mapToObj(n -> ready(node(n, "n" + n))).toList();
    nodes.get(0).kv().put(KEY, OLD);
    nodes.forEach(node -> assertThat(node.kv().get(KEY)).isEqualTo(OLD));
    return nodes;
  }

  /* The simulation has no backups. This too is a group of one, with a history of its own. */
  private void prepareStray(int number) {
    node(number, "stray").init();
    try (KvNode alone = start(node(number, "stray"))) {
      alone.kv().put(KEY, KEY);
    }
  }

  private Path backups() {
    return folder.resolve("backups");
  }

  private KvNode.Builder restored(KvNode.Builder builder) {
    var _ = builder.restore(backups());
    return builder;
  }

  private KvNode start(KvNode.Builder builder) {
    KvNode node = builder.start();
    started.add(node);
    return node;
  }

  private KvNode ready(KvNode.Builder builder) {
    KvNode node = start(builder);
    await().atMost(PATIENCE).until(() -> node.ready().isYes());
    return node;
  }

  private static ReplicatedKv brief(ReplicatedKv kv) {
    return kv.withTimeout(SEVERAL_ROUNDS);
  }

  private static void awaitObjection(KvNode node) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(node.ready().reason()).contains("another history"));
  }

  private static void assertHeld(ThrowingCallable write) {
    assertThatThrownBy(write)
        .isInstanceOf(UnavailableException.class)
        .hasMessageContainingAll("accepts no writes", "move their data directories away");
  }

  private static void assertWrites(KvNode node) {
    await()
        .pollInSameThread()
        .during(SEVERAL_ROUNDS)
        .atMost(PATIENCE)
        .until(() -> node.kv().put(KEY, NEW).timestamp() > 0);
  }
}
