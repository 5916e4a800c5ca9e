// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/**
 * Where and when a run was made.
 *
 * @param date begin of the run, UTC
 * @param memoryGib of the machine
 * @param fsyncMicros median time that the disk takes to make a small append durable
 */
public record Machine(
    String date, int cores, long memoryGib, String system, String java, double fsyncMicros) {

  /** This machine, now. */
  public static Machine here(double fsyncMicros) {
    long bytes =
        ManagementFactory.getOperatingSystemMXBean()
                instanceof com.sun.management.OperatingSystemMXBean machine
            ? machine.getTotalMemorySize()
            : 0;
    return new Machine(
        Instant.now().truncatedTo(ChronoUnit.SECONDS).toString(),
        Runtime.getRuntime().availableProcessors(),
        Math.round(bytes / (double) (1 << 30)),
        System.getProperty("os.name")
            + " "
            + System.getProperty("os.arch")
            + processor().map(name -> " on " + name).orElse(""),
        System.getProperty("java.vm.name") + " " + System.getProperty("java.version"),
        fsyncMicros);
  }

  /** Empty where the system does not name it. */
  private static Optional<String> processor() {
    try {
      return Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
          .filter(line -> line.startsWith("model name"))
          .map(line -> line.substring(line.indexOf(':') + 1).strip())
          .findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** In one line. */
  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%s, %s, fsync of the disk %.0f us at the median",
        date,
        platform(),
        fsyncMicros);
  }

  /** The facts that stay the same from run to run. */
  public String platform() {
    return cores + " cores, " + memoryGib + " GiB, " + system + ", " + java;
  }
}
