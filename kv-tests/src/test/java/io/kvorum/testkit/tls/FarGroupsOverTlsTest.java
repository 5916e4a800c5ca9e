// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each node has an address and a certificate of its own. */
@Timeout(120)
@Tag("slow")
final class FarGroupsOverTlsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final byte[] A = "a".getBytes(UTF_8);
  private static final byte[] Z = "z".getBytes(UTF_8);

  @TempDir Path folder;

  @Test
  void aNodeUsesTheGroupsOfOthersAndAStrangerDoesNot() throws IOException {
    TestAuthority authority = new TestAuthority("ours");
    List<Integer> ports = FreePorts.choose(2);
    List<String> members = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      members.add("n" + (i + 1) + "=127.0.0." + (i + 1) + ":" + ports.get(i));
    }
    try (KvNode n1 = start(authority, members, 0);
        KvNode n2 = start(authority, members, 1)) {
      for (KvNode node : List.of(n1, n2)) {
        var _ = node.awaitLeader(PATIENCE);
      }
      var _ = n1.groups().add("a", members.get(0)).awaitLeader(PATIENCE);
      var _ = n2.groups().add("b", members.get(1)).awaitLeader(PATIENCE);
      n1.groups().route(Routes.all("a").from("m".getBytes(UTF_8), "b"));
      for (KvNode node : List.of(n1, n2)) {
        ReplicatedKv kv = node.groups().sharded();
        kv.write(List.of(Mutation.put(A, A), Mutation.put(Z, Z)));
        assertThat(kv.scan(KeyRange.all(), 9)).hasSize(2);
      }

      String address = members.get(0).substring("n1=".length());
      assertThat(routes(authority, "127.0.0.2", address).ranges()).hasSize(2);
      assertThatThrownBy(() -> routes(authority, "127.0.0.9", address))
          .isInstanceOf(KvException.class)
          .hasMessageContaining("is not a member");
    }
  }

  private KvNode start(TestAuthority authority, List<String> members, int place) {
    String[] member = members.get(place).split("=", 2);
    return KvNode.builder()
        .dataDir(folder.resolve(member[0]))
        .peer(member[0], member[1])
        .group(String.join(",", members))
        .tls(options(authority, "127.0.0." + (place + 1)))
        .start();
  }

  private TlsOptions options(TestAuthority authority, String host) {
    return authority.files(folder.resolve("tls-" + host), authority.certify(host)).options();
  }

  private AdminClient.Ranges routes(TestAuthority authority, String host, String address) {
    try (AdminClient nodes =
        new AdminClient(
            List.of(address),
            PATIENCE,
            options(authority, host).transport().dialling(),
            null,
            Scheduler.SYSTEM)) {
      return nodes.ranges();
    }
  }
}
