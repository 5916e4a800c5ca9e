// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

import io.kvorum.bench.driver.Median;
import io.kvorum.raft.KvNode;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kv bench start}. */
@Command(
    name = "start",
    mixinStandardHelpOptions = true,
    description =
        "Compares the clean starts of a replica with those of one with ten times the data.")
public final class StartCommand extends AgeCommand {

  private static final int TIMES = 10;
  private static final int VALUE_BYTES = 1_024;

  @Option(
      names = "--mib",
      paramLabel = "N",
      defaultValue = "5120",
      description = "MiB of data in the larger replica. Default: ${DEFAULT-VALUE}.")
  private int mib;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      defaultValue = "5",
      description = "Starts of each replica, in turns. Default: ${DEFAULT-VALUE}.")
  private int rounds;

  /** The medians of the times from the call of {@code start} to the answer of a first read. */
  record Result(int mib, double smallMillis, double largeMillis) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "a start takes %.0f ms with %d MiB, and %.0f ms with %d MiB: %.2f times as long",
          smallMillis,
          mib / TIMES,
          largeMillis,
          mib,
          largeMillis / smallMillis);
    }
  }

  @Override
  void checkOptions() {
    check("--mib", mib, TIMES, 1 << 20);
    check("--rounds", rounds, 1, 100);
  }

  @Override
  void measure(Path stores, Path results, Map<String, Object> report) {
    Path small = filled(stores.resolve("small"), mib / TIMES);
    Path large = filled(stores.resolve("large"), mib);
    double[] smallMillis = new double[rounds];
    double[] largeMillis = new double[rounds];
    for (int i = 0; i < rounds; i++) {
      smallMillis[i] = startMillis(small);
      largeMillis[i] = startMillis(large);
    }
    tell(report, "start", new Result(mib, Median.of(smallMillis), Median.of(largeMillis)));
  }

  private static Path filled(Path dir, int mib) {
    try (KvNode node = KvNode.open(dir)) {
      fill(node.kv(), "data/", ((long) mib << 20) / VALUE_BYTES, VALUE_BYTES);
      node.checkpoint(PATIENCE);
    }
    return dir;
  }

  private static double startMillis(Path dir) {
    long begun = System.nanoTime();
    try (KvNode node = KvNode.open(dir)) {
      byte[] unused = node.kv().withTimeout(PATIENCE).get(bytes("data/"));
      return (System.nanoTime() - begun) / 1e6;
    }
  }
}
