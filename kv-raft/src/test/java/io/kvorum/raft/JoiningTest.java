// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.rules.ShortTimeout;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
class JoiningTest {

  @TempDir Path folder;

  /** As a host does that is overloaded, or behind a firewall. */
  @Test
  void aMemberThatDoesNotAnswerLeavesTimeToAskTheNext() throws Exception {
    try (KvNode member = KvNode.open(folder.resolve("member"));
        ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      String address = member.members().values().iterator().next().address();
      try (KvNode joined =
          KvNode.builder()
              .dataDir(folder.resolve("joined"))
              .peer("joined", "127.0.0.1:" + ReservedPort.next())
              .requestTimeout(Duration.ofSeconds(16))
              .seeds("127.0.0.1:" + silent.getLocalPort() + "," + address)
              .start()) {
        assertThat(joined.failure()).isEmpty();
      }
    }
  }

  @Test
  void whenNobodyAnswersItSaysWhyOfEach() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      String deaf = "127.0.0.1:" + silent.getLocalPort();
      String closed = "127.0.0.1:" + ReservedPort.next();
      KvNode.Builder joins =
          KvNode.builder()
              .dataDir(folder)
              .peer("joined", "127.0.0.1:" + ReservedPort.next())
              .seeds(deaf + "," + closed);
      assertThat(
              ShortTimeout.failure(
                  timeout -> joins.requestTimeout(timeout).start(),
                  thrown ->
                      Stream.of(deaf + "=no answer", closed + "=")
                          .allMatch(String.valueOf(thrown.getMessage())::contains)))
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining(deaf + "=no answer")
          .hasMessageContaining(closed + "=");
    }
  }

  @Test
  void addMemberRefusesALeaderlessNodeOfAnotherGroupWithTheSameNames() throws Exception {
    try (ThreeNodes ours = new ThreeNodes(folder.resolve("ours"));
        ThreeNodes theirs = new ThreeNodes(folder.resolve("theirs"))) {
      KvNode n1 = ours.found();
      theirs.start(2, 3);
      assertThatThrownBy(() -> n1.addMember("n2", theirs.address(2), Duration.ofSeconds(30)))
          .isInstanceOf(InvalidArgumentException.class)
          .hasMessageContaining("seeds(");
    }
  }
}
