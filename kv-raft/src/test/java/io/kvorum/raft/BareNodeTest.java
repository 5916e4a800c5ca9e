// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.node.NodeExtension;
import io.kvorum.raft.internal.node.NodeLifecycle;
import io.kvorum.raft.internal.node.replica.Replica;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node without an extension. */
@Timeout(240)
@Tag("slow")
class BareNodeTest {

  @TempDir Path folder;

  @Test
  void servesOneGroupAndLoadsNoClassOfShardingPlacementOrBackups() throws Exception {
    OwnJvm.run(
        folder,
        Duration.ofMinutes(4),
        "-XX:TieredStopAtLevel=1",
        "-Xlog:class+load:file=classes:none:filecount=0",
        "-cp",
        OwnJvm.CLASS_PATH,
        Life.class.getName());

    assertThat(Files.readAllLines(folder.resolve("classes")))
        .map(line -> line.replaceFirst(" .*", ""))
        .contains(Replica.class.getName())
        .as("nor does a write start the flight recorder's machinery")
        .doesNotContain("jdk.jfr.internal.MetadataRepository")
        .filteredOn(
            name -> name.matches("io\\.kvorum\\..*\\.(shard|placement|cluster|backup|groups)\\..*"))
        .isEmpty();
  }

  /** Founds a group, writes, and reads the value after a restart. */
  static final class Life {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    public static void main(String[] arguments) {
      Path directory = Path.of("data");
      byte[] key = "key".getBytes(UTF_8);
      Replica closed;
      try (NodeLifecycle<NodeExtension> running = start(directory)) {
        running.node().kv().put(key, key);
        closed = running.node().replicas().first();
        assertThat(closed.health().live().isYes()).isTrue();
        assertThat(closed.server().voters().current()).containsExactly(closed.server().self());
      }
      assertThat(closed.health().live().reason()).isEqualTo("the replica is closed");
      try (NodeLifecycle<NodeExtension> running = start(directory)) {
        assertThat(running.node().kv().get(key)).isEqualTo(key);
      }
    }

    private static NodeLifecycle<NodeExtension> start(Path directory) {
      NodeBuilder builder = new NodeBuilder();
      var _ = builder.dataDir(directory).requestTimeout(PATIENCE);
      return NodeLifecycle.start(builder.settings(), (host, replicas) -> new NodeExtension() {});
    }
  }
}
