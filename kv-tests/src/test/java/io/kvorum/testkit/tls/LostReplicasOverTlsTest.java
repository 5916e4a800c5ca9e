// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader is replaced, and one that was away for long gets a copy, over TLS. */
@Timeout(120)
@Tag("slow")
class LostReplicasOverTlsTest {

  private static final int MEBIBYTE = 1 << 20;

  @TempDir Path folder;

  @Test
  void aLeaderIsReplacedAndComesBackByACheckpoint() throws IOException {
    TestAuthority authority = new TestAuthority("ours");
    TlsOptions options =
        authority.files(folder.resolve("tls"), authority.certify("127.0.0.1")).options();
    try (LocalCluster cluster =
        LocalCluster.start(
            folder, 3, builder -> builder.tls(options).checkpointBytes(2 * MEBIBYTE))) {
      KvNode first = cluster.awaitLeader();
      first.kv().put(bytes("k"), bytes("old"));
      long reached = first.appliedPosition().index();
      cluster.stop(first.id());

      KvNode second = cluster.awaitLeader();
      assertThat(second.kv().get(bytes("k"))).isEqualTo(bytes("old"));
      // More than a segment of the log, so that the first ones go with a checkpoint.
      await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptions() // files go while they are listed
          .until(() -> {
            cluster.awaitKv().put(bytes("big"), new byte[MEBIBYTE]);
            for (KvNode node : cluster.running()) {
              if (firstLogIndex(cluster.directory(node.id())) <= reached + 1) {
                return false;
              }
            }
            return true;
          });

      KvNode back = cluster.start(first.id());
      assertThat(back.kv().get(bytes("big"))).hasSize(MEBIBYTE);
      cluster.awaitConverged();
      await()
          .untilAsserted(() ->
              assertThat(back.store().lastCommitTs())
                  .isEqualTo(cluster.awaitLeader().store().lastCommitTs()));
    }
  }

  /* From the names of the log files: log_5-9, log_inprogress_10. */
  private static long firstLogIndex(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("raft"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches("log_.*\\d"))
          .mapToLong(name -> Long.parseLong(name.replaceAll("log_(inprogress_)?(\\d+).*", "$2")))
          .min()
          .orElse(0);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
