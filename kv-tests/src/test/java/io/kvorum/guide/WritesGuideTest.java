// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page about writes shows, done. */
class WritesGuideTest {

  @TempDir Path folder;

  @Test
  void thePageDoesWhatItSays() {
    try (LocalCluster cluster = LocalCluster.start(folder, 1)) {
      ReplicatedKv kv = cluster.awaitKv();
      WritesGuide guide = new WritesGuide(kv);
      assertThat(guide.save(bytes("a"), bytes("value"))).isTrue();
      var unused = guide.rename(bytes("a"), bytes("b"), bytes("value"));
      assertThat(kv.get(bytes("a"))).isNull();
      assertThat(guide.size(bytes("b"), Runnable::run).join()).isEqualTo(5);
      unused = guide.login(bytes("session"), bytes("ann"));
      assertThat(kv.get(bytes("session"))).isEqualTo(bytes("ann"));
      assertThat(guide.register(bytes("ann"), bytes("1"), bytes("names"))).isTrue();
      assertThat(guide.register(bytes("ann"), bytes("2"), bytes("names"))).isFalse();
      assertThat(kv.counter("names").get()).isEqualTo(1);

      cluster.stop("n1");
      assertThat(guide.save(bytes("a"), bytes("value"))).isFalse();
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
