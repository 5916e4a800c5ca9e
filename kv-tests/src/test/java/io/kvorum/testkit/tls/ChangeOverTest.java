// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A group changes from plain text to TLS while it runs, in two rounds of restarts. */
@Timeout(120)
@Tag("slow")
class ChangeOverTest {

  @TempDir Path folder;

  @Test
  void eachReplicaIsRestartedTwice() {
    TestAuthority authority = new TestAuthority("ours");
    TlsOptions options =
        authority.files(folder.resolve("tls"), authority.certify("127.0.0.1")).options();
    AtomicReference<Consumer<KvNode.Builder>> settings = new AtomicReference<>(builder -> {});
    try (LocalCluster cluster =
        LocalCluster.start(folder, 3, builder -> settings.get().accept(builder))) {
      cluster.awaitKv().put(bytes("k"), bytes("0"));
      int restarts = 0;
      for (TlsOptions round : new TlsOptions[] {options.optional(), options}) {
        for (String id : cluster.ids()) {
          settings.set(builder -> builder.tls(round));
          cluster.restart(id);
          cluster.awaitLeader();
          restarts++;
          // Through each replica: it has to reach the leader, and the leader a majority.
          for (KvNode node : cluster.running()) {
            node.kv().put(bytes("k"), bytes("" + restarts));
            assertThat(node.kv().get(bytes("k"))).isEqualTo(bytes("" + restarts));
          }
          cluster.awaitConverged();
        }
      }
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
