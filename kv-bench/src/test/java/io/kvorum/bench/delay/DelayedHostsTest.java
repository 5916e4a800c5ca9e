// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.delay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  /* A read of each block of 8 KiB with the given number. */
  private static String reading(String file, String blocks) {
    String program =
        "int main(int n, char **a) { static char b[8192]; while (n > 1) pread(0, b, 8192, 8192L * atoi(a[--n])); }";
    return "echo '"
        + program
        + "' | cc -include unistd.h -include stdlib.h -xc -o read - && mkdir -p base/5 && truncate -s 8M "
        + file
        + " && ./read "
        + blocks
        + " < "
        + file;
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "000007.sst, 900 5 300, false, 3",
    "base/5/16384, 900 5 300, true, 3",
    "000007.sst, 3 2 1, false, 1",
    "000007.log, 900 5 300, false, 0"
  })
  void scatteredReadsOfDataFilesAreHeld(
      String file, String blocksFromLast, boolean withoutPageCache, int held, @TempDir Path folder)
      throws Exception {
    Delays reads = new Delays(0, 0, 20, withoutPageCache);
    try (DelayProgram program = new DelayProgram()) {
      assumeThat(program.unavailable(reads)).isEmpty();
      try (DelayedHosts hosts = DelayedHosts.create(program, reads, 1)) {
        assertThat(exitCode(hosts, folder, reading(file, blocksFromLast) + " && sync read"))
            .isZero();

        assertThat(hosts.reads().count()).isEqualTo(held);
        assertThat(hosts.reads().nanos()).isGreaterThanOrEqualTo(held * 20_000_000L);
        assertThat(hosts.fsyncs()).isEqualTo(Held.NOTHING);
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
