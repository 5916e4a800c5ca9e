// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The time of the JVM's compilers, as Linux tells it. */
class UsageMeterTest {

  @TempDir Path threads;

  @Test
  void onlyCompilersCount() throws IOException {
    thread(11, "C2 CompilerThre", 40, 2);
    thread(12, "C1 CompilerThre", 7, 1);
    thread(13, "a (C2) thread", 500, 500);
    thread(14, "kvorum-apply", 900, 100);
    var _ = Files.createDirectory(threads.resolve("15")); // has ended
    assertThat(UsageMeter.compilerMicros(threads)).isEqualTo(500_000);
  }

  @Test
  void whereTheSystemDoesNotTellNothingIsLeftOut() throws IOException {
    assertThat(UsageMeter.compilerMicros(threads.resolve("missing"))).isZero();
  }

  /* The fields that `man proc_pid_stat` lists; the 14th and 15th are times in ticks of 10 ms. */
  private void thread(int id, String name, long user, long system) throws IOException {
    String stat = id + " (" + name + ") S 1 10 10 0 -1 4194368 21 0 0 0 " + user + " " + system;
    Path folder = Files.createDirectory(threads.resolve(Integer.toString(id)));
    Files.write(folder.resolve("stat"), (stat + " 0 0 20 0 30 0\n").getBytes(UTF_8));
  }
}
