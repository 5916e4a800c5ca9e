// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads for how long the host of a virtual machine has given its processors to others. */
final class StealMeter {

  private static final int STEAL_FIELD = 8;
  private static final double TICKS_A_SECOND = 100;

  private StealMeter() {}

  /** Since the machine was started, the mean of its processors; 0 where it is not reported. */
  static double seconds() throws IOException {
    Path stat = Path.of("/proc/stat");
    return Files.isReadable(stat) ? seconds(Files.readAllLines(stat)) : 0;
  }

  /** From the lines that {@code man proc_stat} describes. */
  static double seconds(List<String> lines) {
    return lines.stream()
        .filter(line -> line.matches("cpu[0-9]+ .*"))
        .mapToDouble(line -> Long.parseLong(line.split(" +", -1)[STEAL_FIELD]) / TICKS_A_SECOND)
        .average()
        .orElse(0);
  }
}
