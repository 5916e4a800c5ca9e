// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.age;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Commit;
import io.kvorum.api.KvException;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.bench.driver.FsyncProbe;
import io.kvorum.bench.driver.Json;
import io.kvorum.bench.driver.Machine;
import io.kvorum.bench.jmh.BenchCommand;
import io.kvorum.bench.jmh.BenchmarkFailedException;
import io.kvorum.bench.jmh.RunFolders;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Mixin;

/** A benchmark that works in a folder of its own, and leaves its report as JSON. */
abstract class AgeCommand extends BenchCommand implements Callable<Integer> {

  static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final int BYTES_PER_WRITE = 500_000;
  private static final int KEYS_PER_WRITE = 4_000;
  private static final int WRITES_IN_FLIGHT = 4;

  @Mixin private RunFolders folders = new RunFolders();

  abstract void checkOptions();

  /**
   * @param stores an empty folder, which is deleted afterwards
   */
  abstract void measure(Path stores, Path results, Map<String, Object> report)
      throws IOException, InterruptedException;

  @Override
  public final Integer call() throws InterruptedException {
    checkOptions();
    RunFolders.Places places = folders.prepare();
    Map<String, Object> report = new LinkedHashMap<>();
    try {
      tell(report, "machine", Machine.here(FsyncProbe.medianMicros(places.stores())));
      Path stores = Files.createTempDirectory(places.stores(), spec().name() + "-");
      try {
        measure(stores, places.results(), report);
      } finally {
        DurableFiles.deleteTree(stores);
      }
      Json.write(places.results().resolve(spec().name() + ".json"), report);
    } catch (IOException | KvException e) {
      throw new BenchmarkFailedException("a measurement failed: " + e.getMessage(), e);
    }
    return 0;
  }

  /** Writes keys with random values, many in each commit. */
  static void fill(ReplicatedKv kv, String prefix, long keys, int valueBytes) {
    int step = Math.min(KEYS_PER_WRITE, BYTES_PER_WRITE / valueBytes);
    Deque<CompletableFuture<Commit>> open = new ArrayDeque<>();
    for (long first = 0; first < keys; first += step) {
      List<Mutation> puts = new ArrayList<>();
      for (long i = first; i < Math.min(keys, first + step); i++) {
        puts.add(Mutation.put(bytes(prefix + (1_000_000_000_000L + i)), noise(valueBytes)));
      }
      open.add(kv.withTimeout(PATIENCE).writeAsync(puts));
      if (open.size() == WRITES_IN_FLIGHT) {
        open.remove().join();
      }
    }
    open.forEach(CompletableFuture::join);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static byte[] noise(int length) {
    byte[] value = new byte[length];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }
}
