// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DelayedHostsTest {

  private static final Delays DISK = new Delays(0, 20);

  @Test
  void withoutDelaysTheHostsAreLoopbackAndNeedNoProgram() throws Exception {
    try (DelayProgram program = new DelayProgram();
        DelayedHosts hosts = DelayedHosts.create(program, Delays.NONE, 2)) {
      assertThat(hosts.addresses()).containsExactly("127.0.0.1", "127.0.0.1");
      assertThat(hosts.commandPrefix(1)).isEmpty();
      assertThat(hosts.fsyncs()).isEqualTo(Held.NOTHING);
    }
  }

  @Test
  void eachSyncOfADescendantIsHeldThoughItDropsItsEnvironment(@TempDir Path folder)
      throws Exception {
    try (DelayProgram program = new DelayProgram()) {
      assumeThat(program.unavailable(DISK)).isEmpty();
      try (DelayedHosts hosts = DelayedHosts.create(program, DISK, 1)) {
        String script = "echo a > f && env -i sync f && env -i sync --data f && exit 7";

        assertThat(exitCode(hosts, folder, script)).isEqualTo(7);
        assertThat(hosts.fsyncs().count()).isEqualTo(2);
        assertThat(hosts.fsyncs().meanMillis()).isGreaterThanOrEqualTo(20);
      }
    }
  }

  @Test
  void onlyPacketsToAnotherHostAreHeld(@TempDir Path folder) throws Exception {
    Delays network = new Delays(20, 0);
    try (DelayProgram program = new DelayProgram()) {
      assumeThat(program.unavailable(network)).isEmpty();
      try (DelayedHosts hosts = DelayedHosts.create(program, network, 2)) {
        // Nothing listens on these new hosts: a connection is one packet and its refusal.
        String connect = "echo > /dev/tcp/";

        assertThat(exitCode(hosts, folder, connect + hosts.addresses().get(0) + "/7101")).isOne();
        assertThat(hosts.packets()).isEqualTo(Held.NOTHING);
        assertThat(exitCode(hosts, folder, connect + hosts.addresses().get(1) + "/7101")).isOne();
        assertThat(hosts.packets().count()).isGreaterThanOrEqualTo(2);
        assertThat(hosts.packets().meanMillis()).isGreaterThanOrEqualTo(10);
      }
    }
  }

  private static int exitCode(DelayedHosts hosts, Path folder, String script) throws Exception {
    List<String> command = new ArrayList<>(hosts.commandPrefix(0));
    command.addAll(List.of("bash", "-c", script));
    Process process = new ProcessBuilder(command).directory(folder.toFile()).start();
    try {
      assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }
}
