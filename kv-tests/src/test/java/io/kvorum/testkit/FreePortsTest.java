// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.powerloss.ChildJvm;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FreePortsTest {

  private static final int OUTGOING = 32_768;

  @Test
  void portsDifferAreFreeAndNotThoseOfOutgoingConnections() throws Exception {
    Set<Integer> chosen = new HashSet<>(FreePorts.choose(5));
    chosen.addAll(FreePorts.choose(5));
    assertThat(chosen).hasSize(10).allMatch(port -> port < OUTGOING);
    for (int port : chosen) {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
    }
  }

  @Test
  void aPortThatIsTakenIsLeftOut() throws Exception {
    int next = FreePorts.choose(1).get(0) + 1;
    try (ServerSocket taken = new ServerSocket(next, 1, InetAddress.getLoopbackAddress())) {
      assertThat(FreePorts.choose(3)).hasSize(3).doesNotContain(taken.getLocalPort());
    }
  }

  /** Each has a block of its own, even while it listens on none of the ports. */
  @Test
  void anotherProcessChoosesOthers() throws Exception {
    List<Integer> ours = FreePorts.choose(200);
    try (ChildJvm child = ChildJvm.start(Child.class, List.of())) {
      child.awaitSuccess(Duration.ofMinutes(1));
      List<Integer> theirs = child.output().lines().map(Integer::valueOf).toList();
      assertThat(theirs).hasSize(200).doesNotContainAnyElementsOf(ours);
    }
  }

  static final class Child {

    private Child() {}

    public static void main(String[] args) {
      FreePorts.choose(200).forEach(System.out::println);
    }
  }
}
