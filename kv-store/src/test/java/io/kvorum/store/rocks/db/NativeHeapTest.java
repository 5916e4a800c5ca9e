// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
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
import org.slf4j.LoggerFactory;

/** When the process is trimmed. */
final class NativeHeapTest {
  private final List<Runnable> trims = new ArrayList<>();
  private long resident;
  private long trimMillis = 1;
  private final NativeHeap heap = new NativeHeap(() -> resident, () -> trimMillis, trims::add);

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
    trimMillis = -1;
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
            () -> 1,
            trim -> {
              trims.add(trim);
              throw new OutOfMemoryError("unable to create native thread");
            });
    assertThatNoException()
        .isThrownBy(() -> IntStream.range(0, 3).forEach(look -> atLimit.trimIfGrownBy(100)));
    assertThat(trims).hasSize(2);
  }

  @Test
  void theFirstSlowTrimNamesTheSetting() {
    Logger log = (Logger) LoggerFactory.getLogger(NativeHeap.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      look(0);
      for (long millis : new long[] {49, 86, 538}) {
        trimMillis = millis;
        look(resident + 200);
        trims.remove(0).run();
      }
    } finally {
      log.detachAppender(lines);
    }
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .singleElement(STRING)
        .contains("took 86 ms", "MALLOC_ARENA_MAX=1");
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
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: glibc's arenas")
  void aRuntimeNeedsTheModulesThatTheManualLists(@TempDir Path dir) throws Exception {
    String modules = "java.se,jdk.unsupported,jdk.management";
    assertThat(outputOfGrowing(dir, modules + ",jdk.jfr", "8")).doesNotContain("cannot return");
    assertThat(outputOfGrowing(dir, modules, "8")).contains("it lacks the module jdk.jfr");
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "Linux: glibc's arenas")
  void withOneArenaNoTrimRuns(@TempDir Path dir) throws Exception {
    assertThat(outputOfGrowing(dir, "java.se,jdk.management,jdk.jfr", "2")).contains("trimmed");
    assertThat(outputOfGrowing(dir, "java.se,jdk.management,jdk.jfr", "1")).contains("left alone");
  }

  private static String outputOfGrowing(Path dir, String modules, String arenas) throws Exception {
    Path output = dir.resolve("output");
    ProcessBuilder java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--limit-modules=" + modules,
                "-Xint", // starts no compiler thread
                "-cp",
                System.getProperty("java.class.path"),
                Growing.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    java.environment().put("MALLOC_ARENA_MAX", arenas);
    Process child = java.start();
    try {
      assertThat(child.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(child.exitValue()).as(Files.readString(output)).isZero();
      return Files.readString(output);
    } finally {
      child.destroyForcibly();
    }
  }

  /** Grows between two looks, and waits for a trim if one has begun. */
  static final class Growing {
    private Growing() {}

    public static void main(String[] arguments) throws InterruptedException {
      ThreadMXBean threads = ManagementFactory.getThreadMXBean();
      long started = threads.getTotalStartedThreadCount();
      NativeHeap.OF_PROCESS.trimIfGrownBy(1 << 20);
      var _ = ByteBuffer.allocateDirect(16 << 20);
      NativeHeap.OF_PROCESS.trimIfGrownBy(1 << 20);
      boolean hasBegun = threads.getTotalStartedThreadCount() > started;
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (thread.getName().equals("kvorum-trim")) {
          thread.join();
        }
      }
      System.out.println(hasBegun ? "trimmed" : "left alone");
    }
  }

  private void look(long... sizes) {
    for (long size : sizes) {
      resident = size;
      heap.trimIfGrownBy(100);
    }
  }
}
