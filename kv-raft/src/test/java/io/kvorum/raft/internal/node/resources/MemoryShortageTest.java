// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.ReservedPort;
import io.kvorum.raft.internal.node.NodeLifecycle;
import io.kvorum.store.MemoryBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

final class MemoryShortageTest {

  /* The heap is only reserved. It leaves the node as little room as a small container does. */
  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "580, 0, started with values of 16 MiB",
    "570, 0, started with values of 1 MiB",
    "384, 0, started with values of 1 MiB", // 512 MiB with the JVM's default heap
    "340, 0, started with values of 1 MiB",
    "330, 1, This budget is the default"
  })
  void theDefaultFitsOrIsRefused(long roomMib, int code, String output, @TempDir Path dir)
      throws IOException, InterruptedException {
    String heap = "-Xmx" + ((MemoryBudget.machineBytes() >> 20) - roomMib) + "m";
    assertThat(outputWith(heap, dir, code)).contains(output).doesNotContain("may kill");
  }

  @Test
  @Tag("slow")
  void tooLittleDirectMemoryNamesASizeThatWorks(@TempDir Path dir)
      throws IOException, InterruptedException {
    String advised = "-XX:MaxDirectMemorySize=256m";
    assertThat(outputWith("-XX:MaxDirectMemorySize=10m", dir.resolve("small"), 1))
        .contains(advised)
        .doesNotContain("kv check");
    assertThat(outputWith(advised, dir.resolve("advised"), 0)).contains("started");
  }

  private static String outputWith(String option, Path dir, int code)
      throws IOException, InterruptedException {
    ProcessBuilder java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                option,
                "-XX:+UseG1GC",
                "-XX:G1HeapRegionSize=1m", // or the heap is rounded up by more
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                MemoryShortageTest.class.getName(),
                dir.toString())
            .redirectErrorStream(true);
    java.environment().remove("MALLOC_ARENA_MAX");
    Process child = java.start();
    String output = new String(child.getInputStream().readAllBytes(), UTF_8);
    assertThat(child.waitFor()).as(output).isEqualTo(code);
    return output;
  }

  /** Starts one member of five, which need the most buffers, with default settings. */
  public static void main(String[] arguments) throws IOException {
    StringJoiner group = new StringJoiner(",");
    for (int i = 1; i <= 5; i++) {
      group.add("n" + i + "=127.0.0.1:" + ReservedPort.next());
    }
    try (KvNode node =
        KvNode.builder()
            .dataDir(Path.of(arguments[0]))
            .peer("n1")
            .group(group.toString())
            .start()) {
      int mib = 16;
      while (!takes(node, mib)) {
        mib /= 2;
      }
      System.out.println("started with values of " + mib + " MiB");
    }
  }

  private static boolean takes(KvNode node, int mib) {
    try {
      Mutation put = Mutation.put(new byte[1], new byte[mib << 20]);
      node.localStore().applyMutations(List.of(put), List.of(), 0, 1);
      return true;
    } catch (InvalidArgumentException tooLong) {
      assertThat(tooLong).hasMessageContaining("maxValueBytes");
      return false;
    }
  }

  @Test
  void aNodeSaysItOnceAndStarts(@TempDir Path dir) {
    long machine = MemoryBudget.machineBytes();
    Logger log = (Logger) LoggerFactory.getLogger(NodeLifecycle.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      StoreOptions all = StoreOptions.defaults().withMemoryBudget(machine);
      KvNode.builder().dataDir(dir).storeOptions(all).start().close();
    } finally {
      log.detachAppender(lines);
    }
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("memoryBudget"))
        .singleElement(STRING)
        .contains(
            "machine of " + (machine >> 20) + " MiB", "Budget is " + (machine >> 20) + " MiB");
  }
}
