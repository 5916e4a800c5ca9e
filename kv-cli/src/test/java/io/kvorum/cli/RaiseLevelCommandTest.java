// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
final class RaiseLevelCommandTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path dir;

  @Test
  void a_held_level_is_shown_and_rises_only_by_the_command() {
    String at = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvNode.Builder builder = KvNode.builder().dataDir(dir).peer("n1", at).holdFeatureLevel(2);
    builder.init();
    assertThat(Run.of("put", "key", "value", "--dir", dir.toString()).code()).isZero();
    try (KvNode node = builder.start()) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() >= 2);
      assertThat(Run.of("status", "--at", at).out())
          .contains(
              "feature_level: 2",
              "feature_level_hold: 2",
              "feature_level_waits_for: n1 holds level 2");

      Run unknown = Run.of("raise-level", "6", "--at", at);
      assertThat(unknown.code()).isOne();
      assertThat(unknown.err()).contains("this release knows 1 to 5");

      assertThat(Run.of("raise-level", "5", "--at", at).code()).isZero();
      assertThat(Run.of("status", "--at", at).out())
          .contains("feature_level: 5", "feature_level_waits_for: nothing")
          .doesNotContain("history: none");
    }
  }
}
