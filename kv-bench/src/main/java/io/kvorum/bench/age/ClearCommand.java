// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kv bench clear}. */
@Command(
    name = "clear",
    mixinStandardHelpOptions = true,
    description = "Measures other puts while a large map is cleared, and whether a lock is kept.")
public final class ClearCommand extends AgeCommand {

  private static final int CALLERS = 4;
  private static final int VALUE_BYTES = 100;
  private static final Duration LEASE = Duration.ofSeconds(10);
  private static final long POLL_MILLIS = 100;

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "3000000",
      description = "Entries of the map. Default: ${DEFAULT-VALUE}.")
  private int keys;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "20",
      description = "How long the usual puts are measured. Default: ${DEFAULT-VALUE}.")
  private int seconds;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      defaultValue = "3",
      description = "How many replicas. Default: ${DEFAULT-VALUE}.")
  private int replicas;

  /**
   * @param seconds until all replicas had written all tombstones
   */
  record Result(int keys, double seconds, Calls usual, Calls meanwhile, boolean isLockKept) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT,
          "usual puts: %s%nwhile %d keys were cleared, in %.1f s: %s%n"
              + "the 99th percentile is %.2f times the usual one; the lock was %s",
          usual,
          keys,
          seconds,
          meanwhile,
          meanwhile.micros().p99() / usual.micros().p99(),
          isLockKept ? "kept" : "LOST");
    }
  }

  @Override
  void checkOptions() {
    check("--keys", keys, 1, 100_000_000);
    check("--seconds", seconds, 1, 3_600);
    check("--replicas", replicas, 1, 5);
  }

  @Override
  void measure(Path stores, Path results, Map<String, Object> report) throws InterruptedException {
    try (LocalCluster cluster = LocalCluster.start(stores, replicas)) {
      ReplicatedKv kv = cluster.awaitKv();
      fill(kv, "map/", keys, VALUE_BYTES);
      IntConsumer put = caller -> kv.put(bytes("other/" + caller), noise(VALUE_BYTES));
      Calls.Phase rest = () -> TimeUnit.SECONDS.sleep(seconds);
      Calls unusedWarmUp = Calls.during(rest, CALLERS, put);
      try (Lease lease = Lease.open(kv, LEASE);
          HeldLock lock = lease.lock("job", PATIENCE)) {
        Calls usual = Calls.during(rest, CALLERS, put);
        long begun = System.nanoTime();
        Calls meanwhile = Calls.during(() -> clear(kv), CALLERS, put);
        double took = (System.nanoTime() - begun) / 1e9;
        tell(report, "clear", new Result(keys, took, usual, meanwhile, lock.isHeld()));
      }
    }
  }

  /* A store has a thread of this name for as long as it writes tombstones. */
  private static void clear(ReplicatedKv kv) throws InterruptedException {
    kv.deletePrefix(bytes("map/"));
    Thread[] threads = new Thread[4_096];
    do {
      Thread.sleep(POLL_MILLIS);
    } while (Stream.of(threads)
        .limit(Thread.enumerate(threads))
        .anyMatch(thread -> thread.getName().startsWith("kvorum-tombstones-")));
  }
}
