// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import io.kvorum.testkit.process.Hosts;
import io.kvorum.testkit.process.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Commands against a healthy node that gets no processor for a while. */
@Tag("slow")
@Timeout(400)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs signals")
final class SlowNodeTest {

  @Test
  void aCommandWaitsForItsTimeout(@TempDir Path folder) {
    Hosts hosts = Hosts.loopback(1);
    try (ProcessCluster cluster =
        ProcessCluster.start(folder, hosts, Duration.ofSeconds(1), Duration.ofSeconds(2))) {
      String at = " --at=" + requireNonNull(hosts.addresses().get(cluster.awaitLeader()));
      byte[] key = "k".getBytes(UTF_8);
      var _ = cluster.kv("n1", Duration.ofMinutes(1)).write(List.of(Mutation.put(key, key)));
      cluster.pause("n1");
      List<CompletableFuture<Run>> patient =
          Stream.of("get k", "put a b", "status", "sizes", "members", "tables list")
              .map(command ->
                  CompletableFuture.supplyAsync(
                      () -> run(command + at + " --timeout=180"), task -> new Thread(task).start()))
              .toList();

      // It outlasts the few seconds after which a silent connection is given up.
      Run hasty = run("get k --timeout=10" + at);
      assertThat(hasty.code()).isEqualTo(2);
      assertThat(hasty.err()).contains("no answer", "--timeout").doesNotContain("TLS");
      assertThat(patient).noneMatch(CompletableFuture::isDone);

      cluster.resume("n1");
      assertThat(patient)
          .allSatisfy(run -> assertThat(run.join().code()).as("%s", run.join()).isZero());
      assertThat(patient.getFirst().join().out()).isEqualTo("k\n");
    }
  }

  private static Run run(String line) {
    return Run.of(line.split(" ", -1));
  }
}
