// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Mutation;
import io.kvorum.raft.KvNode;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A replica needs a copy while somebody goes on writing. The copy takes longer than several
 * checkpoints, so what it was begun with would be gone when it has arrived.
 */
@Timeout(360)
@Tag("slow")
final class ReturnUnderLoadTest {

  private static final int VALUE_BYTES = 500_000;
  private static final int VALUES = 60;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path folder;

  private final RandomGenerator random = new SplittableRandom(1);
  private final AtomicBoolean end = new AtomicBoolean();
  private final AtomicLong written = new AtomicLong();

  @AfterEach
  void nothingStaysOpen() {
    assertThat(RocksMvccStore.openNativeHandles()).isZero();
  }

  @Test
  void aReplicaThatNeedsACopyIsBackWithTheFirstWhileTheOthersAreWritten() throws Exception {
    try (LocalCluster cluster = LocalCluster.start(folder, 3, ReturnUnderLoadTest::settings)) {
      KvNode leader = cluster.awaitLeader();
      String away = cluster.awaitFollower().id();
      cluster.awaitConverged();
      cluster.stop(away);
      long before = leader.logBacklog().lastIndex();
      for (int i = 0; i < VALUES; i += 20) {
        leader.kv().withTimeout(PATIENCE).write(values(i, 20));
      }
      await("the log does not reach it")
          .atMost(PATIENCE)
          .until(() -> {
            var _ = leader.checkpoint(PATIENCE);
            return leader.logBacklog().firstIndex() > before + 1;
          });
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> write(cluster, leader, before));
      Set<String> copies = new HashSet<>();
      try {
        KvNode back = cluster.start(away);
        Path directory = cluster.directory(away);
        await()
            .atMost(PATIENCE)
            .pollInterval(Duration.ofMillis(20))
            .until(() -> {
              copies.addAll(copies(directory));
              return applied(back) > Math.max(before, applied(leader) - 5);
            });
        long then = written.get();
        await("the writer goes on").until(() -> written.get() > then);
        assertThat(copies(directory)).as("what is left of copies").isEmpty();
      } finally {
        end.set(true);
        writer.join();
      }
      assertThat(copies).hasSize(1);
      cluster.awaitConverged();
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () -> assertThat(cluster.running().stream().map(KvNode::hash).distinct()).hasSize(1));
    }
  }

  /* Nearly each write is followed by a checkpoint. Another leader would begin another copy. */
  private static void settings(KvNode.Builder builder) {
    builder.checkpointBytes(1 << 20).electionTimeout(Duration.ofSeconds(3), Duration.ofSeconds(5));
  }

  private static long applied(KvNode node) {
    return node.appliedPosition().index();
  }

  /*
   * At full speed while the copy travels. After that, each write waits until half of the lag is gone:
   * replicas that share their processors apply equally fast, so that one would catch up by luck only.
   */
  private void write(LocalCluster cluster, KvNode leader, long before) {
    while (!end.get()) {
      leader.kv().withTimeout(PATIENCE).write(values(random.nextInt(VALUES - 2), 2));
      written.incrementAndGet();
      for (KvNode node : cluster.running()) {
        if (applied(node) > before) {
          node.awaitApplied((applied(node) + applied(leader)) / 2, PATIENCE);
        }
      }
    }
  }

  private List<Mutation> values(int first, int count) {
    return IntStream.range(first, first + count)
        .mapToObj(i -> Mutation.put(("k" + i).getBytes(UTF_8), value()))
        .toList();
  }

  private byte[] value() {
    byte[] value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    return value;
  }

  /* Each in a folder of its own. */
  private static List<String> copies(Path directory) throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> groups = Files.newDirectoryStream(directory.resolve("raft"))) {
      for (Path group : groups) {
        String[] copies = group.resolve("tmp").toFile().list();
        names.addAll(copies == null ? List.of() : List.of(copies));
      }
    }
    return names;
  }
}
