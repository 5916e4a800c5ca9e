// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.peer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Measures the resources that this process uses. Used by one thread. */
final class UsageMeter {

  private static final Pattern OWNER = Pattern.compile("pid=([0-9]+)");
  private static final Pattern SENT = Pattern.compile("bytes_sent:([0-9]+)");

  private static final Path OWN_THREADS = Path.of("/proc/self/task");

  /** The name of a thread, cut at 15 characters, and its time in user and system mode. */
  private static final Pattern COMPILER =
      Pattern.compile("[0-9]+ \\(C[12] CompilerThre\\)(?: \\S+){11} ([0-9]+) ([0-9]+) ");

  /** The time of a process's ended children, in user and system mode. */
  private static final Pattern CHILDREN =
      Pattern.compile("[0-9]+ \\(.*\\)(?: \\S+){13} ([0-9]+) ([0-9]+) ");

  private static final long TICK_MICROS = 10_000; // the same on every Linux that a JVM runs on

  Usage read(long runs) throws IOException {
    long compilers = compilerMicros(OWN_THREADS);
    long processor = processorMicros() + endedMicros() - compilers;
    int javaThreads = ManagementFactory.getThreadMXBean().getThreadCount();
    String[] allThreads = OWN_THREADS.toFile().list();
    return new Usage(
        processor,
        compilers,
        allocatedBytes(),
        sentBytes(),
        javaThreads,
        allThreads == null ? 0 : allThreads.length,
        runs);
  }

  private static Stream<ProcessHandle> processes() {
    ProcessHandle self = ProcessHandle.current();
    return Stream.concat(Stream.of(self), self.descendants());
  }

  private static long processorMicros() {
    return processes()
        .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
        .mapToLong(time -> time.toNanos() / 1_000)
        .sum();
  }

  /** The time of the ended processes of a server, such as PostgreSQL's vacuum workers. */
  private static long endedMicros() {
    return ProcessHandle.current()
        .descendants()
        .map(process -> CHILDREN.matcher(stat(Path.of("/proc", Long.toString(process.pid())))))
        .mapToLong(UsageMeter::micros)
        .sum();
  }

  private static long micros(Matcher times) {
    return times.lookingAt()
        ? TICK_MICROS * (Long.parseLong(times.group(1)) + Long.parseLong(times.group(2)))
        : 0;
  }

  /**
   * The time that the JIT compilers of this JVM have used so far, which a long-running replica pays
   * only once. 0 where the system does not report it.
   *
   * @param threads a folder with a folder for each thread, as Linux has it
   */
  static long compilerMicros(Path threads) throws IOException {
    if (!Files.isDirectory(threads)) {
      return 0;
    }
    long micros = 0;
    try (DirectoryStream<Path> all = Files.newDirectoryStream(threads)) {
      for (Path thread : all) {
        micros += micros(COMPILER.matcher(stat(thread)));
      }
    }
    return micros;
  }

  private static String stat(Path thread) {
    try {
      return Files.readString(thread.resolve("stat"), ISO_8859_1);
    } catch (IOException e) {
      return ""; // the thread has ended meanwhile; compiler threads do not end
    }
  }

  private static long allocatedBytes() {
    return ManagementFactory.getPlatformMXBean(com.sun.management.ThreadMXBean.class)
        .getTotalThreadAllocatedBytes();
  }

  /* The system counts for each connection, and ss is the program that reports the counts. */
  private static @Nullable Long sentBytes() throws IOException {
    Set<String> own =
        processes().map(process -> Long.toString(process.pid())).collect(Collectors.toSet());
    Process ss;
    try {
      ss =
          new ProcessBuilder("ss", "-HOtinp")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      return null; // there is no such program
    }
    try (Stream<String> connections = ss.inputReader().lines()) {
      return connections
          .filter(
              line -> OWNER.matcher(line).results().map(r -> r.group(1)).anyMatch(own::contains))
          .flatMap(line -> SENT.matcher(line).results())
          .map(MatchResult::group)
          .mapToLong(sent -> Long.parseLong(sent.substring("bytes_sent:".length())))
          .sum();
    }
  }
}
