// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.ratis.CachedEntries;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The logs of a node share heap and disk. No group here would reach a bound by itself. */
@Timeout(300)
@Tag("slow")
final class SharedLogBudgetTest {

  private static final int VALUE_BYTES = 250 << 10; // four of them fill a segment
  private static final int SCHEDULE_VALUES = 32;
  private static final byte[] KEY = {1};

  @TempDir Path dir;

  @Test
  void leaderAndFollowerKeepOneScheduleOfLogAndNothingOnTheHeap() throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(dir)) {
      List<KvNode> both = IntStream.of(1, 2).mapToObj(n -> start(nodes, n)).toList();
      List<String> names = List.of("a", "b", "c", "d");
      for (String name : names) {
        both.forEach(node -> node.groups().add(name, nodes.members(2)));
      }
      for (String name : names) {
        for (int i = 0; i < SCHEDULE_VALUES - 4; i++) {
          both.get(0).groups().get(name).kv().put(KEY, new byte[VALUE_BYTES]);
        }
      }

      for (KvNode node : both) {
        List<KvGroup> groups = names.stream().map(node.groups()::get).toList();
        // One schedule, half of it as tails, and in each group the open segment and small entries.
        long most = SCHEDULE_VALUES * 3 / 2 + names.size() * 8L;
        await()
            .atMost(PATIENCE)
            .untilAsserted(() -> {
              assertThat(groups.stream().mapToLong(SharedLogBudgetTest::keptValues).sum())
                  .isLessThan(most);
              assertThat(groups).allMatch(group -> cachedBytes(group) == 0);
            });
      }
    }
  }

  private static long keptValues(KvGroup group) {
    return group.statistics().disk().log() / VALUE_BYTES;
  }

  private static long cachedBytes(KvGroup group) {
    return CachedEntries.bytesOf(group.replica().server());
  }

  private static KvNode start(ThreeNodes nodes, int number) {
    return nodes.start(
        nodes
            .described(number)
            .group(nodes.members(2))
            .electionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2))
            .checkpointBytes((long) SCHEDULE_VALUES * VALUE_BYTES));
  }
}
