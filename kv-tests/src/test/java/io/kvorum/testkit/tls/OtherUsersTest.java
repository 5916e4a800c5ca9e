// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.KvorumClient;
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
import java.util.function.Function;
import java.util.stream.Stream;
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
  void aRefusedClientIsToldAtOnce() throws IOException {
    try (KvNode node = KvNode.open(folder)) {
      assertThat(as(ROOT, addressOf(node), OtherUsersTest::write)).isPositive();
      assertThatThrownBy(() -> as(NOBODY, addressOf(node), OtherUsersTest::write))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContainingAll("not user " + NOBODY, "insecureTransport()");
    }
  }

  /* The client would outwait the test. */
  private static long write(String address) {
    try (KvorumClient client =
        KvorumClient.builder().seeds(address).requestTimeout(Duration.ofHours(1)).start()) {
      return client.kv().put(new byte[] {1}, new byte[] {1}).timestamp();
    }
  }

  @Test
  void aTrustedNetworkAdmitsEveryUser() throws IOException {
    try (KvNode node = KvNode.builder().dataDir(folder).insecureTransport().start()) {
      assertThat(membersAs(NOBODY, node)).containsExactly("n1");
    }
  }

  /* There the kernel lists the node's own user and all users of the host as nobody. */
  @Test
  void aNodeThatIsNobodyInItsUserNamespaceAdmitsOnlyItsOwn() throws Exception {
    List<String> unshare = List.of("unshare", "--user", "--map-user=" + NOBODY);
    assumeTrue(start(unshare, "true").waitFor() == 0, "needs user namespaces");
    Process node =
        start(
            unshare,
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            OtherUsersTest.class.getName(),
            folder.toString());
    try (BufferedReader output = node.inputReader(StandardCharsets.UTF_8)) {
      String admitted =
          output.lines().filter(line -> line.startsWith("[n1] ")).findFirst().orElseThrow();
      String address = admitted.substring("[n1] ".length());
      assertThatThrownBy(() -> as(1_234, address, OtherUsersTest::members))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining("outside its user namespace");
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  /** Starts a node, calls it, and prints the answer and the address. */
  public static void main(String[] arguments) throws IOException {
    try (KvNode node = KvNode.open(Path.of(arguments[0]))) {
      System.out.println(members(addressOf(node)) + " " + addressOf(node));
      var _ = System.in.read();
    }
  }

  private static Process start(List<String> prefix, String... command) throws IOException {
    return new ProcessBuilder(Stream.concat(prefix.stream(), Stream.of(command)).toList())
        .redirectErrorStream(true)
        .start();
  }

  private static String addressOf(KvNode node) {
    return Objects.requireNonNull(node.members().get(node.id())).address();
  }

  private static Set<String> members(String address) {
    try (AdminClient admin =
        Connector.PLAIN.admin(List.of(address), Duration.ofSeconds(30), null)) {
      return admin.members().keySet();
    }
  }

  private static Set<String> membersAs(int user, KvNode node) throws IOException {
    return as(user, addressOf(node), OtherUsersTest::members);
  }

  private static <T> T as(int user, String address, Function<String, T> call) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root")
            && Files.isExecutable(Path.of("/usr/bin/setpriv"))
            && Files.isExecutable(Path.of("/usr/bin/perl")),
        "needs root, setpriv and perl");
    Process relay =
        new ProcessBuilder("setpriv", "--reuid=" + user, "perl", "-e", RELAY, address).start();
    try (BufferedReader output = relay.inputReader(StandardCharsets.US_ASCII)) {
      return call.apply("127.0.0.1:" + output.readLine());
    } finally {
      relay.descendants().forEach(ProcessHandle::destroyForcibly);
      relay.destroyForcibly();
    }
  }
}
