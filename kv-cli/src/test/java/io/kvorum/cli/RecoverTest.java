// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.testkit.LocalCluster;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
final class RecoverTest {

  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void a_replica_that_is_left_begins_a_new_group() {
    String address;
    try (LocalCluster cluster = LocalCluster.start(folder, 3)) {
      var unused = cluster.awaitKv().put(KEY, KEY);
      cluster.awaitConverged();
      address = cluster.address("n2");
    }
    String dir = folder.resolve("n2").toString();

    Run refused = answering("no\n", "recover", dir);
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.out())
        .contains("holds replica n2 of cluster kvorum.")
        .contains("Its log ends at entry")
        .endsWith("Type yes to go on: Nothing was changed.\n");

    assertThat(Run.of("recover", dir, "--members", "n1=h:1", "--yes").err())
        .contains("is the directory of replica n2");

    Run done = answering("yes\n", "recover", dir, "--members", "n2=" + address + ",n9=h:1");
    assertThat(done.err()).isEmpty();
    assertThat(done.out())
        .contains("cluster(\"kvorum-2\"), without group(...)")
        .contains("Then start n9 on an empty directory")
        .contains("join(\"" + address + "\")");
    assertThat(done.code()).isZero();
    try (KvNode n2 =
        KvNode.builder()
            .dataDir(folder.resolve("n2"))
            .peer("n2", address)
            .cluster("kvorum-2")
            .start()) {
      assertThat(n2.kv().withTimeout(Duration.ofSeconds(60)).get(KEY)).isEqualTo(KEY);
    }
  }

  private static Run answering(String answer, String... arguments) {
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream(answer.getBytes(UTF_8)));
    try {
      return Run.of(arguments);
    } finally {
      System.setIn(before);
    }
  }
}
