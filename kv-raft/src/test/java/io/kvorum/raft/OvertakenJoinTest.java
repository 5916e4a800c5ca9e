// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static io.kvorum.raft.ThreeNodes.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KvException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One replica joins a group while another one is about to. */
@Timeout(360)
@Tag("slow")
class OvertakenJoinTest {

  /** A new replica waits for one election timeout before it asks to be added. */
  @Test
  void theSlowerOneJoinsThoughItWasToldOneMemberOnly(@TempDir Path folder) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode n1 = nodes.found();
      assertThat(n1.awaitLeader(PATIENCE)).isEqualTo("n1");
      KvNode slow =
          nodes.start(
              nodes
                  .described(3)
                  .seeds(nodes.address(1))
                  .electionTimeout(Duration.ofSeconds(4), Duration.ofSeconds(8)));
      KvNode quick = nodes.start(nodes.described(2).seeds(nodes.address(1)));

      await().atMost(PATIENCE).until(() -> quick.ready().isYes() && slow.ready().isYes());

      assertThat(slow.members()).containsOnlyKeys("n1", "n2", "n3");
    }
  }

  /** The group gives the first one up after a minute. */
  @Test
  void oneThatHasDiedHoldsUpNoOtherWhileTheGroupIsWritten(@TempDir Path folder) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(folder)) {
      KvNode n1 = nodes.found();
      assertThat(n1.awaitLeader(PATIENCE)).isEqualTo("n1");
      try (KvNode dying =
          nodes.start(
              nodes
                  .described(3)
                  .seeds(nodes.address(1))
                  .electionTimeout(Duration.ofSeconds(30), Duration.ofSeconds(60)))) {
        await()
            .atMost(PATIENCE)
            .untilAsserted(() -> {
              assertThatThrownBy(() -> n1.addMember("n3", nodes.address(3), Duration.ofSeconds(1)))
                  .isInstanceOf(KvException.class);
              assertThat(n1.members()).containsKey(dying.id());
            });
      }
      KvNode next = nodes.start(nodes.described(2).seeds(nodes.address(1)));

      await()
          .atMost(PATIENCE.multipliedBy(3))
          .until(() -> {
            var _ = n1.kv().put(new byte[] {1}, new byte[] {2}); // ten times a second
            return next.ready().isYes();
          });

      assertThat(n1.members()).containsOnlyKeys("n1", "n2");
    }
  }
}
