// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
final class RaiseLevelCommandTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path dir;

  @Test
  void a_hold_below_five_counts_as_five_until_the_level_is_raised() {
    String at = "127.0.0.1:" + FreePorts.choose(1).get(0);
    KvNode.Builder builder = KvNode.builder().dataDir(dir).peer("n1", at).holdFeatureLevel(2);
    builder.init();

    try (KvNode node = builder.start()) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() == 5);
      assertThat(Run.of("status", "--at", at).out())
          .contains("feature_level: 5", "feature_level_waits_for: n1 holds level 5");

      Run unknown = Run.of("raise-level", "7", "--at", at);
      assertThat(unknown.code()).isOne();
      assertThat(unknown.err()).contains("this release knows 1 to 6");

      assertThat(Run.of("raise-level", "6", "--at", at).code()).isZero();
      assertThat(Run.of("status", "--at", at).out())
          .contains("feature_level: 6", "feature_level_waits_for: nothing");
    }
  }

  @Test
  @Tag("slow")
  void only_a_write_raises_a_stopped_directory_and_says_so() throws Exception {
    Path archive = Path.of("../kv-tests/src/test/resources/stored/0.4.tar.xz").toAbsolutePath();
    ProcessBuilder tar = new ProcessBuilder("tar", "-xJmf", archive.toString(), "./held");
    assertThat(tar.directory(dir.toFile()).start().waitFor()).isZero();
    String held = dir.resolve("held").toString(); // at level 2

    assertThat(Run.of("get", "moment", "--dir", held).out()).startsWith("lost");
    assertThat(Run.of("put", "moment", "new", "--dir", held).err())
        .contains("raising the feature level to 5");
    assertThat(Run.of("put", "moment", "newer", "--dir", held).err()).doesNotContain("level");
    assertThat(Run.of("get", "moment", "--dir", held).out()).startsWith("newer");
  }
}
