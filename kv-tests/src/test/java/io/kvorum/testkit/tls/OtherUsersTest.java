// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.internal.tools.AdminClient;
import io.kvorum.raft.internal.tools.Connector;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Which users of the host a node without TLS admits. A relay makes the calls as another user. */
@Timeout(120)
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: the user of a socket")
class OtherUsersTest {

  private static final int ROOT = 0;
  private static final int NOBODY = 65_534;

  /** Prints its port, and passes each connection on to the address in its argument. */
  private static final String RELAY =
      """
      use IO::Socket::INET; $| = 1;
      $port = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 9);
      print $port->sockport, "\\n";
      while ($caller = $port->accept) {
        $node = IO::Socket::INET->new($ARGV[0]);
        for $way ([$caller, $node], [$node, $caller]) {
          next if fork;
          syswrite $$way[1], $bytes while sysread $$way[0], $bytes, 65536;
          shutdown $$way[1], 2;
          exit;
        }
      }
      """;

  @TempDir Path folder;

  @Test
  void anotherUserIsRefusedAndToldTheWaysIn() throws IOException {
    try (KvNode node = KvNode.open(folder)) {
      assertThat(membersAs(ROOT, node)).containsExactly("n1");
      assertThatThrownBy(() -> membersAs(NOBODY, node))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContainingAll("not user " + NOBODY, "tls(...)", "insecureTransport()")
          .hasMessageNotContaining("--tls-cert");
    }
  }

  @Test
  void aTrustedNetworkAdmitsEveryUser() throws IOException {
    try (KvNode node = KvNode.builder().dataDir(folder).insecureTransport().start()) {
      assertThat(membersAs(NOBODY, node)).containsExactly("n1");
    }
  }

  private static Set<String> membersAs(int user, KvNode node) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root")
            && Files.isExecutable(Path.of("/usr/bin/setpriv"))
            && Files.isExecutable(Path.of("/usr/bin/perl")),
        "needs root, setpriv and perl");
    String address = Objects.requireNonNull(node.members().get(node.id())).address();
    Process relay =
        new ProcessBuilder("setpriv", "--reuid=" + user, "perl", "-e", RELAY, address).start();
    try (BufferedReader output = relay.inputReader(StandardCharsets.US_ASCII);
        AdminClient admin =
            Connector.PLAIN.admin(
                List.of("127.0.0.1:" + output.readLine()), Duration.ofSeconds(30), null)) {
      return admin.members().keySet();
    } finally {
      relay.descendants().forEach(ProcessHandle::destroyForcibly);
      relay.destroyForcibly();
    }
  }
}
