// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeGroups.BOUND;
import static io.kvorum.raft.ThreeGroups.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.observe.NodeListener;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which of its own threads a node keeps while it has nothing to do. */
@Tag("slow")
@Tag("gate")
final class IdleThreadsTest {

  private static final int GROUPS = 4;

  private final Set<Thread> ofEarlierTests = Thread.getAllStackTraces().keySet();

  @Test
  void idleGroupsShareTheTimerAndOneThread(@TempDir Path dir) {
    try (KvNode node = KvNode.builder().dataDir(dir).listener(new NodeListener() {}).start()) {
      String self = node.id() + "=" + node.members().values().iterator().next().address();
      for (int i = 0; i < GROUPS; i++) {
        KvGroup group = node.groups().add("g" + i, self);
        var _ = group.awaitLeader(BOUND);
        var _ = group.kv().putAsync(bytes("key"), bytes("value")).join();
      }
      await()
          .atMost(BOUND)
          .untilAsserted(() ->
              assertThat(threadsOf(node)).containsExactly("timer", "timer", "upkeep", "watchdog"));
    }
  }

  /* Without the threads of Raft and of the stores. */
  private List<String> threadsOf(KvNode node) {
    String prefix = "kvorum-" + node.id() + "-";
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !ofEarlierTests.contains(thread) && thread.getName().startsWith(prefix))
        .map(thread -> thread.getName().substring(prefix.length()))
        .filter(name -> !name.equals("heartbeats"))
        .sorted()
        .toList();
  }
}
