// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Nodes that wait for a founding log that reason, and no other. */
@Timeout(240)
@Tag("slow")
class WaitingLogTest {

  /* Longer than a port keeps a silent connection, and than a dozen elections. */
  private static final Duration WAIT = Duration.ofSeconds(35);

  @TempDir Path folder;

  private final List<String> addresses =
      FreePorts.choose(4).stream().map(port -> "127.0.0.1:" + port).toList();

  @Test
  void neitherASeedNorAMemberBlamesItsPeers() {
    Logger log = (Logger) LoggerFactory.getLogger("io.kvorum");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try (KvNode first = member(0);
        KvNode second = member(1)) {
      KvNode.Builder seed = node(3).seeds(addresses.get(3)).replicas(1).founding(false);
      assertThatThrownBy(seed.startTimeout(WAIT)::start).hasMessageContaining("kv init");
    } finally {
      log.detachAppender(lines);
    }

    assertThat(lines.list.stream().map(ILoggingEvent::getFormattedMessage))
        .anyMatch(line -> line.contains("waiting for the cluster"))
        .anyMatch(line -> line.contains("not all initial members have answered"))
        .anyMatch(line -> line.contains("waits until its group is founded"))
        .noneMatch(line -> line.contains("sent no request"))
        .noneMatch(line -> line.contains("no leader is elected"));
  }

  private KvNode member(int number) {
    return node(number)
        .group("n0=" + addresses.get(0) + ",n1=" + addresses.get(1) + ",n2=" + addresses.get(2))
        .electionTimeout(Duration.ofMillis(500), Duration.ofSeconds(1))
        .start();
  }

  private KvNode.Builder node(int number) {
    return KvNode.builder()
        .dataDir(folder.resolve("n" + number))
        .peer("n" + number, addresses.get(number));
  }
}
