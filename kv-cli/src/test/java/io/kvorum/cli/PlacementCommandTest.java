// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
final class PlacementCommandTest {

  @TempDir Path folder;

  private final List<String> at =
      FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();

  private KvNode.Builder builder(int number) {
    return KvNode.builder()
        .dataDir(folder.resolve("kv-" + number))
        .peer("kv-" + number, at.get(number))
        .seeds(at.get(0))
        .replicas(1)
        .requestTimeout(Duration.ofMinutes(1));
  }

  @Test
  void each_control_has_its_effect_and_a_restore_keeps_only_the_delay() {
    builder(0).init();
    Path backups = folder.resolve("backups");
    try (KvNode node = builder(0).start()) {
      node.cluster().createGroup("cache", Duration.ofMinutes(1));
      assertThat(placement("pause").code()).isZero();
      assertThat(node.cluster().status().isPaused()).isTrue();
      assertThat(placement("resume").code()).isZero();
      assertThat(node.cluster().status().isPaused()).isFalse();

      assertThat(placement("zone", "kv-0", "east").code()).isZero();
      assertThat(placement("zone", "kv-9", "east").err()).contains("has no node kv-9");
      assertThat(placement("zone", "kv-0", "far east").err()).contains("is invalid");
      assertThat(node.cluster().status().toString()).contains("zone east");

      assertThat(placement("repair-delay", "0").err()).contains("allowed are PT1S");
      assertThat(placement("repair-delay", "777").code()).isZero();
      assertThat(placement("pause").code()).isZero();
      assertThat(Run.of("drain", "kv-0", "--timeout", "1", "--at", at.get(0)).code()).isOne();
      var _ = node.backup(backups);
    }

    KvNode.Builder restored = builder(0).dataDir(folder.resolve("restored")).cluster("second");
    var _ = restored.restore(backups);
    try (KvNode node = restored.start()) {
      ClusterStatus status = node.cluster().status();
      assertThat(status.isPaused()).isFalse();
      assertThat(status.groups())
          .extracting(ClusterStatus.Group::name)
          .containsExactly("", "cache");
      assertThat(status.toString()).doesNotContain("drained", "zone");
      try (KvNode learner = builder(1).cluster("second").start()) {
        await().atMost(Duration.ofMinutes(2)).until(() -> learner.ready().isYes());
      }
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> node.cluster().status().activity().equals("waiting up to 777 s for kv-1"));
    }
  }

  private Run placement(String... arguments) {
    return Run.of(
        Stream.of(List.of("placement"), List.of(arguments), List.of("--at", at.get(0)))
            .flatMap(List::stream)
            .toArray(String[]::new));
  }
}
