// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.store.DurableFiles;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A directory that was lost, or put back from an older copy, costs no acknowledged write while a
 * majority of the directories is there.
 */
@Timeout(120)
@Tag("slow")
@Simulated
class LostDirectoryTest {

  private static final int WRITES = 20;

  @TempDir Path folder;

  private static byte[] key(int i) {
    return ("acknowledged/" + i).getBytes(UTF_8);
  }

  private static List<KeyValue> found(ReplicatedKv kv) {
    return kv.scan(KeyRange.prefix("acknowledged/".getBytes(UTF_8)), 100);
  }

  /** After it n1 and n2 hold all writes, and n3, which is stopped, none of them. */
  private static void writeWithoutN3(LocalCluster cluster) {
    cluster.stop("n3");
    cluster.awaitLeader().transferLeadership("n1", Duration.ofSeconds(20));
    for (int i = 0; i < WRITES; i++) {
      assertThat(cluster.node("n1").kv().put(key(i), key(i)).timestamp()).isPositive();
    }
  }

  private static void mustWaitForN1(LocalCluster cluster) {
    ReplicatedKv kv = cluster.node("n3").kv().withTimeout(Duration.ofSeconds(4));
    assertThatThrownBy(() -> found(kv)).isInstanceOf(UnavailableException.class);
    cluster.start("n1");
    assertThat(found(cluster.awaitKv().withTimeout(Duration.ofSeconds(30)))).hasSize(WRITES);
    cluster.awaitConverged();
  }

  @Test
  void aFounderThatHasLostItsStoreAndEntriesCatchesUpInItsGrownCluster() throws IOException {
    List<String> at = FreePorts.choose(3).stream().map(port -> "127.0.0.1:" + port).toList();
    KvNode.Builder founder = KvNode.builder().dataDir(folder.resolve("n0")).peer("n0", at.get(0));
    IntFunction<KvNode> joining =
        i ->
            KvNode.builder()
                .dataDir(folder.resolve("n" + i))
                .peer("n" + i, at.get(i))
                .seeds(at.get(0))
                .start();
    try (KvNode first = founder.start();
        KvNode second = joining.apply(1);
        KvNode third = joining.apply(2)) {
      for (int i = 1; i < 3; i++) {
        first.addMember("n" + i, at.get(i), Duration.ofMinutes(1));
      }
      first.close();
      second.kv().withTimeout(Duration.ofMinutes(1)).put(key(0), key(0));
      delete(folder.resolve("n0/store"));
      for (Path file : DurableFiles.deepestFirst(folder.resolve("n0/raft"))) {
        if (String.valueOf(file.getFileName()).matches("(log_|checkpoint-).*")) {
          DurableFiles.deleteTree(file);
        }
      }

      try (KvNode again = founder.start()) {
        assertThat(found(again.kv().withTimeout(Duration.ofMinutes(1)))).hasSize(1);
      }
    }
  }

  @Test
  void anEmptyDirectoryDoesNotElectAReplicaThatLacksWrites() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      cluster.awaitKv().put(key(0), key(0));
      cluster.awaitConverged();
      writeWithoutN3(cluster);
      cluster.stop("n1");
      cluster.stop("n2");
      delete(cluster.directory("n2"));
      cluster.start("n2");
      cluster.start("n3");
      mustWaitForN1(cluster);
      // It counts again: with it the group goes on without either of the others.
      await().until(() -> cluster.node("n2").ready().isYes());
      cluster.stop("n1");
      assertThat(found(cluster.awaitKv().withTimeout(Duration.ofSeconds(30)))).hasSize(WRITES);
    }
  }

  @Test
  void anOlderCopyOfADirectoryDoesNotVoteWhenSomebodyKnowsBetter() throws IOException {
    Path copy = folder.resolve("copy");
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      cluster.awaitKv().put(key(0), key(0));
      cluster.awaitConverged();
      cluster.stop("n2");
      copy(cluster.directory("n2"), copy);
      cluster.start("n2");
      Path seen = cluster.directory("n3").resolve("PEERS");
      await().until(() -> Files.readString(seen).matches("(?s).*n2 \\d+/2/.*")); // this start
      cluster.awaitConverged();
      writeWithoutN3(cluster);
      cluster.stop("n1");
      cluster.stop("n2");
      delete(cluster.directory("n2"));
      copy(copy, cluster.directory("n2"));
      cluster.start("n3");
      cluster.start("n2");
      mustWaitForN1(cluster);
    }
  }

  @Test
  void aFurtherGroupOfAnOlderCopyDoesNotVoteWhenOnlyTheFirstIsKnownBetter() throws IOException {
    Duration patience = Duration.ofSeconds(30);
    Path copy = folder.resolve("copy");
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      cluster.awaitKv().put(key(0), key(0));
      cluster.running().forEach(node -> node.groups().add("a", cluster.group()));
      await()
          .atMost(patience)
          .until(() ->
              cluster.running().stream().allMatch(node -> node.groups().get("a").ready().isYes()));
      cluster.stop("n2");
      copy(cluster.directory("n2"), copy);
      Path seenInA = cluster.directory("n3").resolve("groups/a/PEERS");
      byte[] beforeTheLaterStart = Files.readAllBytes(seenInA);
      cluster.start("n2");
      Path seen = cluster.directory("n3").resolve("PEERS");
      await().atMost(patience).until(() -> Files.readString(seen).matches("(?s).*n2 \\d+/2/.*"));
      cluster.stop("n3");
      Files.write(seenInA, beforeTheLaterStart); // as if it had stopped a moment earlier
      ReplicatedKv ofN1 = cluster.node("n1").groups().get("a").kv().withTimeout(patience);
      for (int i = 0; i < WRITES; i++) {
        assertThat(ofN1.put(key(i), key(i)).timestamp()).isPositive();
      }
      cluster.stop("n1");
      cluster.stop("n2");
      delete(cluster.directory("n2"));
      copy(copy, cluster.directory("n2"));

      ReplicatedKv ofN3 = cluster.start("n3").groups().get("a").kv();
      cluster.start("n2");

      assertThatThrownBy(() -> found(ofN3.withTimeout(Duration.ofSeconds(6))))
          .isInstanceOf(UnavailableException.class);
      cluster.start("n1");
      assertThat(found(ofN3.withTimeout(patience))).hasSize(WRITES);
      await().atMost(patience).until(() -> cluster.node("n2").groups().get("a").ready().isYes());
    }
  }

  /** The survivor could never be elected without the other one's vote. */
  @Test
  void aGroupOfTwoGoesOnWhenOneIsEmptied() throws IOException {
    try (LocalCluster cluster = LocalCluster.start(folder, 2)) {
      cluster.awaitKv().put(key(0), key(0));
      cluster.awaitConverged();
      cluster.stop("n1");
      cluster.stop("n2");
      delete(cluster.directory("n2"));
      cluster.start("n2");
      cluster.start("n1");
      assertThat(found(cluster.awaitKv().withTimeout(Duration.ofSeconds(30)))).hasSize(1);
      assertThat(cluster.node("n2").kv().put(key(1), key(1)).timestamp()).isPositive();
    }
  }

  private static void delete(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }
}
