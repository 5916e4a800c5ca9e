// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A replica that was alone at its start takes part in elections like any other. */
@Timeout(240)
@Tag("slow")
class GrownGroupElectionTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void theFounderStandsAgainAfterItHasLostItsMajority() {
    List<String> at = FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();
    KvNode.Builder second = replica("n2", at.get(1)).seeds(at.get(0));
    KvNode.Builder founder = replica("n1", at.get(0));
    founder.init();
    try (KvNode n1 = founder.start()) {
      n1.kv().put(KEY, KEY);
      try (KvNode n2 = second.start()) {
        await().atMost(PATIENCE).until(() -> n2.ready().isYes());
      }
      // Its log is the longer one now, so no other replica can win.
      var _ = n1.kv().putAsync(KEY, KEY);
      await().atMost(PATIENCE).until(() -> n1.leader().isEmpty());

      try (KvNode n2 = second.start()) {
        assertThat(n2.kv().get(KEY)).isEqualTo(KEY);
      }
    }
  }

  private KvNode.Builder replica(String id, String address) {
    return KvNode.builder().dataDir(folder.resolve(id)).peer(id, address).requestTimeout(PATIENCE);
  }
}
