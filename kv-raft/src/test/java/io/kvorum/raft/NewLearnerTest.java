// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.group.raft.RaftGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class NewLearnerTest {

  /** The learner never answers, so its copy never ends. */
  @Test
  void itsCopyHoldsUpNoChangeOfTheMembers(@TempDir Path dir) throws IOException {
    try (KvNode node = KvNode.open(dir)) {
      var _ = node.awaitLeader(Duration.ofMinutes(1));
      RaftGroup leader = node.groups().first().server();
      SortedMap<String, String> learners = new TreeMap<>();
      for (String id : List.of("n2", "n3")) {
        learners.put(id, "127.0.0.1:" + ReservedPort.next());
        RaftGroup.Configuration before = leader.configuration();
        leader.change(before, before.voters(), learners).join();
        assertThat(leader.configuration().learners()).isEqualTo(learners);
      }
    }
  }
}
