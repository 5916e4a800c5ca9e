// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No start makes two groups of one, and two histories never mix. */
@Timeout(240)
@Tag("slow")
@Simulated
class OneHistoryTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "k".getBytes(UTF_8);
  private static final byte[] OF_GROUP = "of the group".getBytes(UTF_8);
  private static final byte[] APART = "apart".getBytes(UTF_8);

  @TempDir Path folder;

  private final List<String> addresses =
      FreePorts.choose(4).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<KvNode> started = new ArrayList<>();

  @AfterEach
  void closeAll() {
    started.forEach(KvNode::close);
  }

  private KvNode.Builder alone(int number, String dir) {
    return KvNode.builder()
        .dataDir(folder.resolve(dir))
        .peer("n" + number, addresses.get(number - 1))
        .requestTimeout(PATIENCE);
  }

  private KvNode.Builder seeded(int number, String dir) {
    return alone(number, dir).seeds(String.join(", ", addresses.subList(0, 3)));
  }

  private KvNode start(KvNode.Builder builder) {
    KvNode node = builder.start();
    started.add(node);
    return node;
  }

  private KvNode ready(KvNode.Builder builder) {
    KvNode node = start(builder);
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          assertThat(node.ready().isYes()).as(node.ready().reason()).isTrue();
          assertThat(node.featureLevel()).isGreaterThanOrEqualTo(Request.HISTORY_LEVEL);
        });
    return node;
  }

  private List<KvNode> grown(int size) {
    seeded(1, "n1").init();
    List<KvNode> nodes =
        IntStream.rangeClosed(1, size).mapToObj(n -> ready(seeded(n, "n" + n))).toList();
    nodes.get(0).kv().put(KEY, OF_GROUP);
    nodes.forEach(node -> assertThat(node.kv().get(KEY)).isEqualTo(OF_GROUP));
    return nodes;
  }

  /* As behind a partition: the others do not know this port. */
  private void foundApart(String dir) {
    try (KvNode apart = ready(KvNode.builder().dataDir(folder.resolve(dir)))) {
      apart.kv().put(KEY, APART);
    }
  }

  @Test
  void withSeedsAnEmptyDirectoryOnlyJoins() {
    assertThatThrownBy(() -> start(seeded(1, "n1").requestTimeout(Duration.ofMillis(300))))
        .isInstanceOf(UnavailableException.class)
        .hasMessageContainingAll("replicas(3)", "kv init");
    assertThat(folder.resolve("n1")).doesNotExist();

    List<KvNode> nodes = grown(2);
    assertThatThrownBy(() -> seeded(1, "n1").init())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("founded once");
    assertThatThrownBy(() -> seeded(3, "n3").init())
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("exists already");
    assertThatThrownBy(() -> start(seeded(3, "n3").peer("n1", addresses.get(3))))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining("an id of its own");
    assertThat(folder.resolve("n3")).doesNotExist();

    nodes.get(0).close();
    assertThat(ready(seeded(1, "n1-empty")).kv().get(KEY)).isEqualTo(OF_GROUP);
  }

  @Test
  void twoEmptyDirectoriesThatJoinNeverBeginAGroup() {
    List<KvNode> nodes = grown(3);
    nodes.get(2).close();
    nodes.get(1).close();
    KvNode emptied = start(seeded(2, "n2-empty"));
    var _ = start(seeded(3, "n3-empty"));

    nodes.get(0).close();

    assertThatThrownBy(() -> emptied.kv().withTimeout(Duration.ofSeconds(10)).get(KEY))
        .isInstanceOf(UnavailableException.class);
  }

  @Test
  void aReplicaThatHasJoinedKeepsStartingWhenItIsLeftAlone() {
    KvNode first = grown(1).get(0);
    KvNode.Builder second = alone(2, "n2").seeds(addresses.get(0));
    try (KvNode joined = ready(second)) {
      joined.removeMember("n1", PATIENCE);
    }
    first.close();
    for (int start = 0; start < 2; start++) {
      try (KvNode left = start(second)) {
        assertThat(left.kv().get(KEY)).isEqualTo(OF_GROUP);
      }
    }
  }

  /** A group of three calls by its leader. A group of two has none, and asks for a vote. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aLoneFounderJoinsTheGroupThatCallsIt(int size) {
    List<KvNode> nodes = grown(size);
    nodes.get(0).close();
    KvNode other = nodes.get(1);
    if (size == 2) {
      await().atMost(PATIENCE).until(() -> other.leader().isEmpty());
    } else {
      assertThat(other.awaitLeader(PATIENCE)).isNotEqualTo("n1");
    }
    for (int start = 0; start < 2; start++) {
      try (KvNode again =
          ready(
              alone(1, "n1-empty").electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(3)))) {
        assertThat(again.kv().get(KEY)).isEqualTo(OF_GROUP);
        assertThat(again.members()).hasSize(size);
      }
    }
  }

  @Test
  void aLoneFounderThatIsCalledLateStopsAndKeepsItsWrites() {
    List<KvNode> nodes = grown(3);
    nodes.get(0).close();
    foundApart("apart");

    try (KvNode late = start(alone(1, "apart"))) {
      await().atMost(PATIENCE).until(() -> late.failure().isPresent());
      assertThatThrownBy(() -> late.kv().put(KEY, KEY))
          .isInstanceOf(StoreFailedException.class)
          .hasMessageContaining("member of another group");
    }
    assertThatThrownBy(() -> start(alone(1, "apart")))
        .isInstanceOf(StoreFailedException.class)
        .hasMessageContaining("are kept in");
    assertThat(nodes.get(1).kv().get(KEY)).isEqualTo(OF_GROUP);

    try (Recovery recovery = Recovery.open(folder.resolve("apart"))) {
      recovery.begin("apart", addresses.get(0));
    }
    assertThat(ready(alone(1, "apart").cluster("apart")).kv().get(KEY)).isEqualTo(APART);
  }

  @Test
  void aFounderWithOnlyTheLogOfItsTimeAloneDoesNotGoOnAlone() throws IOException {
    grown(1).get(0).close();
    copy("n1", "older");
    copy("n1", "unfinished");
    // The directory of a founder that had lost its disk, and was stopped while it caught up.
    Files.writeString(
        folder.resolve("unfinished/IDENTITY"),
        "cluster=kvorum\nreplica=n1\nmembers=n1 n2 n3\nremembers=false\n");
    KvNode first = ready(seeded(1, "n1"));
    KvNode second = ready(seeded(2, "n2"));
    ready(seeded(3, "n3")).kv().put(KEY, APART);
    first.close();
    assertThat(second.awaitLeader(PATIENCE)).isNotEqualTo("n1");

    try (KvNode older = start(seeded(1, "older"))) {
      await().atMost(PATIENCE).until(() -> older.failure().isPresent());
    }
    KvNode again = start(seeded(1, "unfinished"));
    assertThat(again.kv().get(KEY)).isEqualTo(APART);
    await().atMost(PATIENCE).until(() -> again.ready().isYes());
    assertThat(again.members()).hasSize(3);
  }

  private void copy(String from, String to) throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve(from))) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve(to).resolve(folder.resolve(from).relativize(file)));
      }
    }
  }

  /** Same names, same addresses, and a higher term: Raft alone would overwrite the old replica. */
  @Test
  @Simulated(false)
  void aReplicaOfTheOldGroupTakesNothingFromTheRestoredOne() {
    List<KvNode> old = grown(3);
    var _ = old.get(0).backup(folder.resolve("backups"));
    old.forEach(KvNode::close);
    var _ = seeded(1, "r1").restore(folder.resolve("backups"));
    KvNode restored = ready(seeded(1, "r1"));
    assertThat(ready(seeded(2, "r2")).kv().get(KEY)).isEqualTo(OF_GROUP);
    ready(seeded(3, "r3")).close();
    restored.kv().put(KEY, APART);

    KvNode stale = start(seeded(3, "n3"));
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(restored.members().values())
                .anyMatch(member -> member.trouble().orElse("").contains("another history")));
    await().during(Duration.ofSeconds(3)).atMost(PATIENCE).until(() -> stale.leader().isEmpty());
    assertThat(stale.ready().isYes()).isFalse();
    assertThat(stale.store().getAt(KEY, MvccStore.LATEST)).isEqualTo(OF_GROUP);
    assertThat(restored.kv().get(KEY)).isEqualTo(APART);
  }

  @Test
  void aDirectoryWithTheStoreOfAnotherHistoryIsRefused() throws IOException {
    foundApart("one");
    foundApart("other");
    Files.move(folder.resolve("one/store"), folder.resolve("away"));
    Files.move(folder.resolve("other/store"), folder.resolve("one/store"));
    assertThatThrownBy(() -> KvNode.open(folder.resolve("one")))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining("files of two groups");
  }
}
