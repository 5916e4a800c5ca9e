// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Commands on the files of a store whose keys lie in two groups. */
@Tag("slow")
@Timeout(300)
final class SpreadDirectoryTest {

  @Test
  void noReadIsSilentlyPartial(@TempDir Path folder) {
    Duration patience = Duration.ofMinutes(1);
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    Path node = folder.resolve("node");
    try (KvNode running =
        KvNode.builder()
            .dataDir(node)
            .peer("n1", address)
            .seeds(address)
            .replicas(1)
            .requestTimeout(patience)
            .start()) {
      running.kv().put("a".getBytes(UTF_8), "stays".getBytes(UTF_8));
      running.kv().put("b".getBytes(UTF_8), "moves".getBytes(UTF_8));
      running.groups().route(Routes.all(KvGroups.FIRST));
      running.cluster().createGroup("second", patience);
      running.groups().move(KeyRange.prefix("b".getBytes(UTF_8)), "second", patience);
      assertThat(Run.of("export", "--at", address, folder + "/all").err()).contains("exported 2");
    }
    String dir = node.toString();
    Run refused = Run.of("export", "--dir", dir, folder + "/short");
    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.err()).contains("spread over several groups");
    assertThat(folder.resolve("short")).doesNotExist();
    assertThat(Run.of("get", "b", "--dir", dir).code()).isEqualTo(2);
    assertThat(Run.of("export", "--dir", dir, "--prefix", "a", folder + "/a").err())
        .contains("exported 1");
    assertThat(Run.of("export", "--dir", dir + "/groups/second", folder + "/b").err())
        .contains("exported 1", "other groups hold");
  }
}
