// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.ratis.RatisFaults;
import io.kvorum.raft.internal.ratis.RatisGroup;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Nodes on a JDK that denies the write of the final field which holds the log writer's queue. */
@Tag("slow")
@Isolated
@Timeout(300)
@SuppressWarnings("try")
final class WithoutWriterHookTest {

  private static final byte[] KEY = {'k'};

  @TempDir Path dir;

  @Test
  void writesWaitDuringAMembershipChangeAndNoneFails() throws Exception {
    try (AutoCloseable denied = RatisFaults.denyWriterHook();
        ThreeNodes nodes = new ThreeNodes(dir)) {
      KvNode n1 = nodes.found();
      n1.kv().put(KEY, KEY);
      AtomicBoolean isDone = new AtomicBoolean();
      CompletableFuture<Void> writes =
          CompletableFuture.runAsync(
              () -> {
                do {
                  n1.kv().put(KEY, KEY);
                } while (!isDone.get());
              },
              task -> new Thread(task).start());
      for (int number : List.of(2, 3)) {
        KvNode joined = nodes.start(nodes.described(number).seeds(nodes.address(1)));
        await().atMost(PATIENCE).until(() -> joined.ready().isYes());
      }
      n1.removeMember("n3", PATIENCE);
      isDone.set(true);

      assertThat(writes).succeedsWithin(PATIENCE);
      RaftLog log = ((RatisGroup) n1.groups().first().server()).log();
      int changes = 0;
      for (long index = log.getStartIndex(); index < log.getNextIndex(); index++) {
        if (log.get(index).getConfigurationEntry().getOldPeersCount() > 0) {
          changes++;
          assertThat(log.get(index + 1).hasConfigurationEntry())
              .as("the entry after the joint configuration %s", index)
              .isTrue();
        }
      }
      assertThat(changes).isGreaterThanOrEqualTo(3);
    }
  }

  @Test
  void theEndOfTheLogsWriterStopsTheNode() throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      KvNode node;
      try (AutoCloseable denied = RatisFaults.denyWriterHook()) {
        node = nodes.found();
      }
      node.kv().put(KEY, KEY);

      RatisFaults.inWriter(
          node.groups().first().server(),
          () -> {
            throw new OutOfMemoryError("Java heap space");
          });

      await().atMost(PATIENCE).until(() -> !node.live().isYes());
      assertThat(node.live().reason()).contains("SegmentedRaftLogWorker");
    }
  }

  /** Neither newcomer runs, so neither ever catches up. */
  @Test
  void writesDoNotWaitForALearnerOrANewVoterToCatchUp() throws Exception {
    try (AutoCloseable denied = RatisFaults.denyWriterHook();
        ThreeNodes nodes = new ThreeNodes(dir)) {
      KvNode n1 = nodes.found();
      n1.kv().put(KEY, KEY);
      var server = n1.groups().first().server();
      var voters = new TreeMap<>(server.configuration().voters());
      var learners = new TreeMap<>(Map.of("n2", nodes.address(2)));
      assertThat(server.change(server.configuration(), voters, learners)).succeedsWithin(PATIENCE);
      n1.kv().put(KEY, KEY);

      voters.put("n3", nodes.address(3));
      CompletableFuture<Void> change = server.change(server.configuration(), voters, learners);
      await().atMost(PATIENCE).until(() -> server.progress("n3").isPresent());
      n1.kv().put(KEY, KEY);
      assertThat(change).isNotDone();
    }
  }
}
