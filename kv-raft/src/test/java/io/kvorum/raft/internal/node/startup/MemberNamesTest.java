// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemberNamesTest {

  @Test
  void twoNamesOfOneAddressAreRefused() {
    assertThatThrownBy(() -> check("n1=localhost:7201,n2=127.0.0.1:7201,n3=127.0.0.1:7203"))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("n1 at localhost:7201", "n2 at 127.0.0.1:7201", "same address");
    assertThatThrownBy(() -> check("n1=a:7201,n2=b:7202,n3=c:7202"))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("n2 at b:7202", "n3 at c:7202", "10.0.0.2:7202");
  }

  @Test
  void aStaleRecordIsWaitedOut() {
    AtomicInteger lookups = new AtomicInteger();
    MemberNames.check(
        "n1",
        List.copyOf(PeerAddress.group("n1=a:7201,n2=b:7201").values()),
        host -> {
          boolean hasChanged = host.equals("b") && lookups.incrementAndGet() > 1;
          byte[] address = {10, 0, 0, (byte) (hasChanged ? 2 : 1)};
          return new InetAddress[] {InetAddress.getByAddress(address)};
        },
        Scheduler.SYSTEM.deadline(Duration.ofMinutes(2)),
        Scheduler.SYSTEM);

    assertThat(lookups).hasValue(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "n1=a:7201,n2=b:7201,n3=unknown:7201",
        "n1=b:7201,n2=c:7202",
        "n1=unknown:7201,n2=unheard:7201"
      })
  void othersAreNot(String group) {
    assertThatCode(() -> check(group)).doesNotThrowAnyException();
  }

  @Test
  void aHostNameThatLeadsToLoopbackIsTold() throws UnknownHostException {
    InetAddress ofDebian = InetAddress.getByAddress(new byte[] {127, 0, 1, 1});
    PeerAddress named = PeerAddress.of("n1", "kv-1:7101");

    assertThat(MemberNames.loopbackByName(named, ofDebian).orElseThrow())
        .contains("kv-1 resolves to 127.0.1.1", "bind to 0.0.0.0:7101");
    assertThat(
            MemberNames.loopbackByName(named, InetAddress.getByAddress(new byte[] {10, 0, 0, 1})))
        .isEmpty();
    for (String meant : List.of("localhost:7101", "127.0.1.1:7101")) {
      assertThat(MemberNames.loopbackByName(PeerAddress.of("n1", meant), ofDebian)).isEmpty();
    }
  }

  private static void check(String group) {
    Map<String, byte[]> known =
        Map.of(
            "localhost", new byte[] {127, 0, 0, 1},
            "127.0.0.1", new byte[] {127, 0, 0, 1},
            "a", new byte[] {10, 0, 0, 1},
            "b", new byte[] {10, 0, 0, 2},
            "c", new byte[] {10, 0, 0, 2});
    MemberNames.check(
        "n1",
        List.copyOf(PeerAddress.group(group).values()),
        host -> {
          byte[] address = known.get(host);
          if (address == null) {
            throw new UnknownHostException(host);
          }
          return new InetAddress[] {InetAddress.getByAddress(address)};
        },
        Scheduler.SYSTEM.passed(),
        Scheduler.SYSTEM);
  }
}
