// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.internal.group.raft.CommitLimit;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.node.replica.Replica;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node ends a group that it leads, while the holder of a read lease lacks an entry. */
@Timeout(240)
@Tag("slow")
class ClosingLeaderTest {

  private static final byte[] KEY = {'k'};

  @TempDir Path folder;

  @Test
  void itCommitsNothingAboveItsLimit() throws Exception {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      List<KvGroup> both =
          List.of(nodes.start(1, 2), nodes.start(2, 2)).stream()
              .map(node -> node.groups().add("g", nodes.members(2)))
              .toList();
      both.get(0).kv().put(KEY, KEY);
      KvGroup leader = both.get(both.get(0).isLeader() ? 0 : 1);
      String follower = leader.equals(both.get(0)) ? "n2" : "n1";
      Replica replica = leader.replica();
      RaftGroup server = replica.server();
      server.limitCommits(CommitLimit.ALL);
      long limit = server.lastIndex();
      server.limitCommits(new CommitLimit.Fixed(limit)); // what is under way may commit
      var _ = leader.kv().withTimeout(Duration.ofSeconds(2)).putAsync(KEY, KEY);
      await()
          .atMost(PATIENCE)
          .until(() -> server.progress(follower).orElseThrow().matchIndex() > limit);
      FutureTask<Boolean> removal =
          new FutureTask<>(() -> {
            replica.handle().port().remove(server.group());
            return true;
          });

      synchronized (field(field(server, "server"), "impls")) { // Ratis's first step of a removal
        Thread remover = new Thread(removal);
        remover.start();
        await().until(() -> remover.getState() == Thread.State.BLOCKED);
        server.commitLimitRose(); // counts the match indexes, as each answer of a follower does
        await().during(Duration.ofMillis(500)).until(() -> server.commitIndex() <= limit);
      }

      assertThat(removal.get()).isTrue();
      assertThat(server.commitIndex()).isLessThanOrEqualTo(limit);
    }
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
