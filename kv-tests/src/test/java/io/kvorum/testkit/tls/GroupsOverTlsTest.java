// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvGroup;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.StableLeader;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An additional group shares the port of its nodes, and with it their certificates. */
@Timeout(120)
@Tag("slow")
final class GroupsOverTlsTest {

  private static final byte[] KEY = "key".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void aGroupBesideTheFirstIsEncryptedToo() {
    TestAuthority authority = new TestAuthority("ours");
    TlsOptions options =
        authority.files(folder.resolve("tls"), authority.certify("127.0.0.1")).options();
    try (LocalCluster cluster =
        LocalCluster.start(folder, 3, builder -> StableLeader.patient(builder.tls(options)))) {
      for (KvNode node : cluster.running()) {
        var _ = node.groups().add("orders", cluster.group());
      }
      KvGroup group = cluster.node("n1").groups().get("orders");
      var _ = group.awaitLeader(Duration.ofSeconds(30));
      group.kv().put(KEY, KEY);
      for (KvNode node : cluster.running()) {
        assertThat(node.groups().get("orders").kv().get(KEY)).isEqualTo(KEY);
      }
    }
  }
}
