// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.mirror;

import io.kvorum.api.Codec;
import io.kvorum.api.Commit;
import io.kvorum.api.KvMap;
import io.kvorum.api.KvMirror;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.testkit.LocalCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** One measurement; the package documentation describes the method. */
final class MirrorRun {

  private static final int PUT_TOGETHER = 10_000;
  private static final int GETS = 1_000_000;
  private static final int ROUNDS = 5;
  private static final int WRITERS = 64;
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  private final KvMap<String, Long> writer;
  private final KvMap<String, Long> reader;
  private final int entries;
  private final int seconds;

  MirrorRun(LocalCluster cluster, int entries, int seconds) {
    this.writer = map(cluster.awaitKv());
    this.reader = map(cluster.running().get(0).kv());
    this.entries = entries;
    this.seconds = seconds;
  }

  private static KvMap<String, Long> map(ReplicatedKv kv) {
    return kv.map("mirrored/", Codec.utf8(), Codec.int64());
  }

  private static String key(int number) {
    return String.format(Locale.ROOT, "user%08d", number);
  }

  MirrorResult run() {
    ConcurrentSkipListMap<String, Long> sorted = new ConcurrentSkipListMap<>();
    Map<String, Long> together = new HashMap<>();
    for (int i = 0; i < entries; i++) {
      sorted.put(key(i), (long) i);
      together.put(key(i), (long) i);
      if (together.size() == PUT_TOGETHER || i == entries - 1) {
        Commit unused = writer.putAll(together);
        together.clear();
      }
    }
    long begun = System.nanoTime();
    try (KvMirror<String, Long> mirror = reader.mirror(entries, PATIENCE)) {
      double loadMillis = millisSince(begun);
      List<Double> own = new ArrayList<>();
      List<Double> other = new ArrayList<>();
      for (int i = 0; i < ROUNDS; i++) {
        own.add(nanosPerGet(mirror::get));
        other.add(nanosPerGet(sorted::get));
      }
      List<Double> delays = new ArrayList<>();
      double changes = change(mirror, delays);
      return new MirrorResult(
          entries,
          loadMillis,
          at(own, 0.5),
          at(other, 0.5),
          changes,
          at(delays, 0.5),
          at(delays, 0.99));
    }
  }

  private double nanosPerGet(Function<String, Long> map) {
    Random random = new Random(1);
    String[] keys = new String[1 << 16];
    for (int i = 0; i < keys.length; i++) {
      keys[i] = key(random.nextInt(entries));
    }
    long sum = 0;
    long begun = System.nanoTime();
    for (int i = 0; i < GETS; i++) {
      sum += map.apply(keys[i & (keys.length - 1)]);
    }
    long nanos = System.nanoTime() - begun;
    if (sum < 0) {
      throw new IllegalStateException(
          "the values that were read differ from those that were written");
    }
    return (double) nanos / GETS;
  }

  /** Writes without a pause; returns the changes in a second. */
  private double change(KvMirror<String, Long> mirror, List<Double> delays) {
    long begun = System.nanoTime();
    long end = begun + TimeUnit.SECONDS.toNanos(seconds);
    AtomicLong count = new AtomicLong();
    List<CompletableFuture<Void>> writers = new ArrayList<>();
    for (int i = 0; i < WRITERS; i++) {
      writers.add(putUntil(end, count));
    }
    do {
      Commit commit = writer.put(key(0), 0L);
      long answered = System.nanoTime();
      mirror.await(commit.timestamp(), PATIENCE);
      delays.add(millisSince(answered));
    } while (System.nanoTime() - end < 0);
    writers.forEach(CompletableFuture::join);
    return (count.get() + delays.size()) * 1_000 / millisSince(begun);
  }

  private CompletableFuture<Void> putUntil(long end, AtomicLong count) {
    if (System.nanoTime() - end >= 0) {
      return CompletableFuture.completedFuture(null);
    }
    int number = ThreadLocalRandom.current().nextInt(entries);
    return writer
        .putAsync(key(number), (long) number)
        .thenCompose(
            commit -> {
              long unused = count.incrementAndGet();
              return putUntil(end, count);
            });
  }

  private static double millisSince(long begun) {
    return (System.nanoTime() - begun) / 1e6;
  }

  private static double at(List<Double> values, double part) {
    List<Double> sorted = values.stream().sorted().toList();
    return sorted.get((int) (part * (sorted.size() - 1)));
  }
}
