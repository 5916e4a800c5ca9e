// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProgram;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HangingLeaderTest {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final List<Mutation> WRITE = List.of(Mutation.put(new byte[1], new byte[1]));

  @TempDir Path folder;

  @Test
  @Tag("slow")
  void writesGoOnWhileFsyncHangsAtTheLeader() {
    Recording.assumeAvailable(); // it needs the same
    SlowDiskHosts hosts = SlowDiskHosts.create(folder, Hosts.loopback(3));
    try (ProcessCluster cluster =
        ProcessCluster.start(folder, hosts, 3, ReplicaProgram.class.getName(), List.of())) {
      cluster.awaitEveryLog();
      for (String id : cluster.ids()) { // a replica that has led has its right to vote
        Awaitility.await()
            .atMost(PATIENCE)
            .ignoreExceptions()
            .untilAsserted(
                () -> cluster.process(id).transferLeadership(id, Duration.ofSeconds(10)));
      }
      String leader = cluster.awaitLeader();
      hosts.hang(leader);
      try {
        for (String other : cluster.others(leader)) {
          assertThat(cluster.kv(other, PATIENCE).write(WRITE).timestamp()).isPositive();
        }
      } finally {
        hosts.heal();
      }
      assertThat(cluster.kv(leader, PATIENCE).write(WRITE).timestamp()).isPositive();
    }
  }
}
