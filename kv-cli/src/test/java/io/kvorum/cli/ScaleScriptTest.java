// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.ClusterStatus;
import io.kvorum.raft.KvNode;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sample's scale.sh with the real kv and real nodes. Only kubectl is played. */
@DisabledOnOs(OS.WINDOWS)
@Timeout(600)
final class ScaleScriptTest {

  private static final Path SCRIPT = Path.of("../samples/kubernetes/scale.sh").toAbsolutePath();

  /* kv-1 is the only seed that runs. */
  private static final String KUBECTL =
      """
      #!/bin/sh
      case $1 in
        get) echo "$PODS" ;;
        exec) [ "$2" = kv-1 ] && shift 5 && exec COMMAND "$@" --at ADDRESS ;;
        scale) echo "$*" >scaled ;;
      esac
      """;

  @TempDir Path folder;

  private final List<String> at =
      FreePorts.choose(2).stream().map(port -> "127.0.0.1:" + port).toList();

  private KvNode.Builder builder(String id, String address) {
    return KvNode.builder()
        .dataDir(folder.resolve(id))
        .peer(id, address)
        .seeds(at.get(0))
        .replicas(1)
        .requestTimeout(Duration.ofMinutes(1));
  }

  @Test
  @Tag("slow")
  void podsAreDrainedBeforeTheyGoAndGetReplicasAgainWhenTheyComeBack() throws Exception {
    builder("kv-3", at.get(0)).init();
    try (KvNode leaving = builder("kv-3", at.get(0)).start()) {
      leaving.cluster().createGroup("a", Duration.ofMinutes(1));
      try (KvNode staying = builder("kv-1", at.get(1)).start()) {
        String unused = staying.awaitLeader(Duration.ofMinutes(1));
        assertThat(scale(5, "3")).as(output()).isZero(); // kv-4 is pending
        assertThat(folder.resolve("scaled"))
            .hasContent("scale statefulset kv --current-replicas=5 --replicas=3");
        assertThat(staying.cluster().status().groups())
            .extracting(ClusterStatus.Group::voters)
            .containsExactly(List.of("kv-1"), List.of("kv-1"));

        for (int pods : List.of(3, 0)) {
          staying.cluster().drain("kv-3", Duration.ofMinutes(1));
          assertThat(scale(pods, "4")).as(output()).isZero();
          assertThat(folder.resolve("scaled")).content().contains("=" + pods + " --replicas=4");
          assertThat(staying.cluster().status().nodes()).noneMatch(ClusterStatus.Node::isDrained);
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void aFailedDrainScalesNothing() throws Exception {
    try (KvNode unplaced =
        KvNode.builder().dataDir(folder.resolve("kv-1")).peer("kv-1", at.get(1)).start()) {
      assertThat(scale(5, "4")).isOne();
      assertThat(output()).contains(unplaced.id() + " places no replicas");
      assertThat(folder.resolve("scaled")).doesNotExist();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0", "2", "03", "-4", "many"})
  void aBadNumberIsRefused(String pods) throws Exception {
    assertThat(scale(5, pods)).isEqualTo(2);
    assertThat(folder.resolve("scaled")).doesNotExist();
  }

  /* The path holds nothing but this folder, so a real kubectl is never found. */
  private int scale(int now, String wanted) throws IOException, InterruptedException {
    String kv =
        Run.process(folder).command().stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    Path kubectl =
        Files.writeString(
            folder.resolve("kubectl"),
            KUBECTL.replace("ADDRESS", at.get(1)).replace("COMMAND", kv));
    assertThat(kubectl.toFile().setExecutable(true)).isTrue();
    ProcessBuilder script = new ProcessBuilder("/bin/sh", SCRIPT.toString(), wanted);
    script.environment().clear();
    script.environment().putAll(Map.of("PATH", folder.toString(), "PODS", Integer.toString(now)));
    Process process =
        script
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    try {
      return process.waitFor();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  private String output() throws IOException {
    return Files.readString(folder.resolve("output"));
  }
}
