// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Mutation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A follower that has lost its directory gets the log over a link on which heartbeats pass appends.
 */
@Tag("slow")
@Timeout(900)
class SlowRefillTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int VALUES = 3;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  void theLeaderGoesBackBeforeWhatTheFollowerHadAcknowledged() throws IOException {
    RelayedHosts hosts = RelayedHosts.create(folder, 3);
    String program = ReplicaProgram.class.getName();
    try (ProcessCluster cluster =
        ProcessCluster.start(folder, hosts, 3, program, List.of("election=800-1600"))) {
      cluster.awaitEveryLog();
      String leader = cluster.awaitLeader();
      String follower = cluster.others(leader).get(0);
      awaitApplied(cluster, follower, write(cluster, leader, 1));
      cluster.kill(follower);
      Files.move(cluster.directory(follower), folder.resolve("lost"));
      long last = 0;
      for (int i = 0; i < VALUES; i++) {
        last = write(cluster, leader, 1 << 20);
      }
      hosts.slow(follower, 20); // for each 64 KiB
      cluster.restart(follower);
      awaitApplied(cluster, follower, last);
    }
  }

  private static long write(ProcessCluster cluster, String id, int bytes) {
    byte[] value = "v".repeat(bytes).getBytes(UTF_8);
    return cluster
        .kv(id, TIMEOUT)
        .write(List.of(Mutation.put(new byte[1], value)))
        .position()
        .index();
  }

  private static void awaitApplied(ProcessCluster cluster, String id, long index) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(5))
        .ignoreException(ReplicaProcessException.class)
        .until(() -> cluster.process(id).status().applied().index() >= index);
  }
}
