// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.api.StoreOptions;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** When the process is trimmed. */
final class NativeHeapTest {
  private final List<Runnable> trims = new ArrayList<>();
  private long resident;
  private boolean canTrim = true;
  private final NativeHeap heap = new NativeHeap(() -> resident, () -> canTrim, trims::add);

  @Test
  void aProcessThatDoesNotGrowIsLeftAlone() {
    look(1_000, 1_100, 1_000, 1_090, -1, 1_100);
    assertThat(trims).isEmpty();
  }

  @Test
  void growthCountsFromTheLowestSize() {
    look(1_000, 500, 601);
    assertThat(trims).hasSize(1);
  }

  @Test
  void oneTrimRunsAtATimeAndWhatItCannotFreeCausesNoOther() {
    look(1_000, 1_200, 1_400);
    assertThat(trims).hasSize(1);

    trims.remove(0).run();
    look(1_400, 1_500);
    assertThat(trims).isEmpty();
    look(1_501);
    assertThat(trims).hasSize(1);
  }

  @Test
  void aJvmThatCannotTrimIsAskedOnce() {
    canTrim = false;
    look(1_000, 1_200);
    trims.remove(0).run();
    look(2_000, 3_000);
    assertThat(trims).isEmpty();
  }

  @Test
  void aSystemThatTellsNoSizeIsNotTrimmed() {
    look(-1, -1);
    assertThat(trims).isEmpty();
  }

  @Test
  void aTrimThatGetsNoThreadFailsNoReadAndIsTriedAgain() {
    NativeHeap atLimit =
        new NativeHeap(
            () -> resident += 200,
            () -> true,
            trim -> {
              trims.add(trim);
              throw new OutOfMemoryError("unable to create native thread");
            });
    assertThatNoException()
        .isThrownBy(() -> IntStream.range(0, 3).forEach(look -> atLimit.trimIfGrownBy(100)));
    assertThat(trims).hasSize(2);
  }

  @Test
  void theSizeIsReadFromLinuxAndFromGvisor() {
    assertThat(NativeHeap.residentBytes("VmRSS:\t  900 kB\nRssAnon:\t  700 kB\n"))
        .isEqualTo(700 << 10);
    assertThat(NativeHeap.residentBytes("VmSize:\t5000 kB\nVmRSS:\t900 kB\nVmData:\t800 kB\n"))
        .isEqualTo(900 << 10);
    assertThat(NativeHeap.residentBytes("Name:\tjava\n")).isNegative();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: glibc's arenas")
  void aTrimReturnsMemoryAndAddsNoWarningToThatOfRocksDb(@TempDir Path dir) throws Exception {
    assertThat(outputOfGrowing(dir, "2"))
        .containsOnlyOnce("WARNING: A restricted method")
        .doesNotContain("Linker")
        .contains("returned");
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: glibc's arenas")
  void withOneArenaNoTrimRuns(@TempDir Path dir) throws Exception {
    assertThat(outputOfGrowing(dir, "1")).contains("kept");
  }

  private static String outputOfGrowing(Path dir, String arenas) throws Exception {
    assumeTrue(Files.readString(Path.of("/proc/self/maps")).contains("/libc.so.6"), "needs glibc");
    Path output = dir.resolve("output");
    ProcessBuilder java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--limit-modules=java.se,jdk.unsupported,jdk.management", // as the manual lists
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Growing.class.getName(),
                dir.resolve("store").toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    java.environment().put("MALLOC_ARENA_MAX", arenas);
    java.environment().keySet().removeAll(List.of("JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS"));
    Process child = java.start();
    try {
      assertThat(child.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(child.exitValue()).as(Files.readString(output)).isZero();
      return Files.readString(output);
    } finally {
      child.destroyForcibly();
    }
  }

  /** Frees 128 MiB in blocks that malloc keeps, and waits for a trim if one has begun. */
  static final class Growing {
    private Growing() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
      RocksMvccStore.open(Path.of(arguments[0]), StoreOptions.defaults()).close();
      NativeHeap.OF_PROCESS.trimIfGrownBy(1 << 20);
      try (Arena blocks = Arena.ofConfined()) {
        for (int i = 0; i < 2_048; i++) {
          blocks.allocate(64 << 10).fill((byte) 1);
          var _ = Arena.global().allocate(2 << 10); // keeps the holes apart
        }
      }
      long before = resident();
      NativeHeap.OF_PROCESS.trimIfGrownBy(1 << 20);
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (thread.getName().equals("kvorum-trim")) {
          thread.join();
        }
      }
      System.out.println(before - resident() > 64 << 20 ? "returned" : "kept");
    }

    private static long resident() throws IOException {
      return NativeHeap.residentBytes(Files.readString(Path.of("/proc/self/status")));
    }
  }

  private void look(long... sizes) {
    for (long size : sizes) {
      resident = size;
      heap.trimIfGrownBy(100);
    }
  }
}
