// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** The zone of a node needs only a property. */
@Timeout(180)
class ZoneSettingTest {

  @TempDir Path dir;

  private AnnotationConfigApplicationContext start(Map<String, String> settings) {
    return PlainContext.start(dir.resolve("n1"), "kvorum.", settings);
  }

  @Test
  @Tag("slow")
  void aServiceStartsWithoutALeaderAndStoresItsZoneLater() {
    List<String> at = FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();
    String group = "n1=" + at.get(0) + ",n2=" + at.get(1);
    KvNode.Builder other =
        KvNode.builder().dataDir(dir.resolve("n2")).peer("n2").group(group).replicas(2);
    try (var context =
        start(
            Map.of(
                "id", "n1",
                "group", group,
                "replicas", "2",
                "zone", "west",
                "request-timeout", "1s"))) {
      KvNode node = context.getBean(KvNode.class);
      for (int i = 0; i < 2; i++) { // outlasts the first attempt, which has the same timeout
        assertThatThrownBy(node.cluster()::resume).isInstanceOf(UnavailableException.class);
      }
      try (KvNode second = other.start()) {
        await()
            .atMost(Duration.ofMinutes(2))
            .untilAsserted(() ->
                assertThat(second.cluster().status().toString())
                    .contains(at.get(0) + ", up, zone west"));
      }
    }
  }

  @Test
  void aBlankZoneIsNotSet() {
    try (var context = start(Map.of("zone", ""))) {
      assertThat(context.getBean(KvNode.class).live().isYes()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"west, , needs kvorum.replicas", "far west, 3, 1 to 64 letters"})
  void aBadZoneIsRefusedBeforeTheStart(String zone, String replicas, String reason) {
    Map<String, String> settings =
        replicas == null ? Map.of("zone", zone) : Map.of("zone", zone, "replicas", replicas);
    assertThatThrownBy(() -> start(settings).close())
        .rootCause()
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContainingAll("kvorum.zone", reason);
    assertThat(dir.resolve("n1")).doesNotExist();
  }
}
