// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Mutation;
import io.kvorum.store.DurableFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The settings of a replica name the members that the group had at first. */
@Timeout(900)
@Tag("slow")
class OldSettingsTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  @Test
  void aLostDirectoryIsFilledAgainAfterAnotherMemberWasReplaced() throws Exception {
    List<String> settings = List.of("election=1500-3000");
    try (ProcessCluster cluster =
        ProcessCluster.start(
            folder, Hosts.loopback(4), 3, ReplicaProgram.class.getName(), settings)) {
      cluster.awaitEveryLog();
      cluster.join("n4");
      await().atMost(TIMEOUT).until(() -> members(cluster).contains("n4"));
      cluster.remove("n2", TIMEOUT);
      cluster.kill("n3");
      DurableFiles.deleteTree(cluster.directory("n3"));
      cluster.restart("n3");
      String leader = cluster.awaitLeader();
      byte[] key = "key".getBytes(UTF_8);
      var _ = cluster.kv(leader, TIMEOUT).write(List.of(Mutation.put(key, key)));
      await().atMost(TIMEOUT).until(() -> cluster.localGet("n3", key).isPresent());
      Path identity = cluster.directory("n3").resolve("IDENTITY");
      await("n3 may vote")
          .atMost(TIMEOUT)
          .until(() -> Files.readString(identity).contains("remembers=true"));
      cluster.kill("n1");
      assertThat(cluster.awaitLeaderAmong(List.of("n3", "n4"))).as("n3 votes").isNotEmpty();
    }
  }

  private static List<String> members(ProcessCluster cluster) {
    String leader = cluster.awaitLeader();
    return List.of(cluster.process(leader).ask("MEMBERS", TIMEOUT).split(" ", -1));
  }
}
