// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.testkit.history.BasicKv;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** A replica that has just become a member counts as one. */
@Timeout(900)
@Tag("slow")
class NewcomerTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int VALUES = 80;
  private static final int VALUE_BYTES = 1_000_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  /*
   * Of three replicas one is dead, and a fourth is taken in to replace it. From then on three of
   * four must agree, the new one among them. So the group goes on without its leader only if the
   * new one votes.
   */
  @Test
  void itVotesWhenTheLeaderIsLostAtOnce() throws Exception {
    List<String> settings = List.of("election=1500-3000", "checkpoint=" + (8 << 20));
    try (ProcessCluster cluster =
        ProcessCluster.start(
            folder, Hosts.loopback(4), 3, ReplicaProgram.class.getName(), settings)) {
      cluster.awaitEveryLog();
      fill(cluster.kv(cluster.awaitLeader(), TIMEOUT));
      String leader = cluster.awaitLeader();
      cluster.kill(cluster.others(leader).get(0));
      cluster.join("n4");
      BasicKv kv = cluster.kv(leader, TIMEOUT);
      while (!members(cluster, leader).contains("n4")) {
        var _ = kv.write(List.of(put(0, new byte[1]))); // so that it always lacks something
      }
      cluster.restart(leader);
      String next = cluster.awaitLeader();
      assertThat(cluster.kv(next, TIMEOUT).write(List.of(put(0, new byte[1]))).timestamp())
          .isPositive();
    }
  }

  private static List<String> members(ProcessCluster cluster, String asked) {
    return List.of(cluster.process(asked).ask("MEMBERS", TIMEOUT).split(" ", -1));
  }

  private static void fill(BasicKv kv) {
    Random random = new Random(1);
    for (int i = 0; i < VALUES; i++) {
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      var _ = kv.write(List.of(put(i, value)));
    }
  }

  private static Mutation put(int key, byte[] value) {
    return Mutation.put(("key" + key).getBytes(UTF_8), value);
  }
}
