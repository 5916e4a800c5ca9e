// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.powerloss;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.Mutation;
import io.kvorum.api.OutcomeUnknownException;
import io.kvorum.api.UnavailableException;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import io.kvorum.testkit.process.ReplicaProgram;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlowDiskHostsTest {

  private static final List<Mutation> WRITE = List.of(Mutation.put(new byte[1], new byte[1]));

  @TempDir Path folder;

  @Test
  @Tag("slow")
  void noWriteIsAcknowledgedWhileFsyncHangs() {
    Recording.assumeAvailable(); // it needs the same
    String program = ReplicaProgram.class.getName();
    // javadoc: SlowDiskHosts
    SlowDiskHosts hosts = SlowDiskHosts.create(folder, Hosts.loopback(1));
    try (ProcessCluster cluster = ProcessCluster.start(folder, hosts, 1, program, List.of())) {
      writes(cluster);
      hosts.hang("n1");
      cannotWrite(cluster);
      hosts.slow("n1", 20); // ms for each fsync
      writes(cluster);
    }
    // javadoc ends
  }

  private static void writes(ProcessCluster cluster) {
    assertThat(cluster.kv("n1", Duration.ofMinutes(2)).write(WRITE).timestamp()).isPositive();
  }

  private static void cannotWrite(ProcessCluster cluster) {
    assertThatThrownBy(() -> cluster.kv("n1", Duration.ofMillis(500)).write(WRITE))
        .isInstanceOfAny(OutcomeUnknownException.class, UnavailableException.class);
  }
}
