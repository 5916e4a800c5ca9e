// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.shard.moves;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.cluster.shard.moves.RangeSizes.Slice;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** So few keys are read here that each of them has a slice. */
final class RangeSampleTest {

  private static final int STRATA = 12;
  private static final int ENTRY_BYTES = 1_000;

  @TempDir Path dir;
  private long ts;

  @Test
  void aSmallRangeIsExact() {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      fill(store, "a/", 500, ENTRY_BYTES);
      store.rewriteFiles(true);
      fill(store, "b/", 10, ENTRY_BYTES);

      assertThat(slices(store, KeyRange.all()))
          .hasSize(510)
          .allMatch(slice -> slice.bytes() == ENTRY_BYTES);
      assertThat(slices(store, KeyRange.prefix(bytes("c/")))).isEmpty();
    }
  }

  @Test
  void tenTimesTheKeysTakeNoMoreReads() {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      String deep = "b/" + "x".repeat(200);
      fill(store, "a/", 2_000, ENTRY_BYTES);
      fill(store, deep, 20_000, ENTRY_BYTES);
      store.rewriteFiles(true);

      List<Slice> few = slices(store, KeyRange.prefix(bytes("a/")));
      List<Slice> many = slices(store, KeyRange.prefix(bytes(deep)));

      assertThat(many.size()).isLessThan(few.size() * 3 / 2);
      assertThat(sum(few, "")).isCloseTo(2_000L * ENTRY_BYTES, withinPercentage(10));
      assertThat(sum(many, "")).isCloseTo(20_000L * ENTRY_BYTES, withinPercentage(10));
      assertThat(sum(many, deep + 110_000)).isCloseTo(sum(many, "") / 2, withinPercentage(20));
    }
  }

  @Test
  void compressedKeysAndThoseInMemoryWeighWhatTheyHold() {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      fill(store, "a/", 8_000, ENTRY_BYTES);
      fill(store, "b/", 16_000, ENTRY_BYTES / 2);
      store.rewriteFiles(true);
      fill(store, "c/", 1_000, ENTRY_BYTES);

      List<Slice> slices = slices(store, KeyRange.all());

      assertThat(sum(slices, "")).isCloseTo(25_000L * ENTRY_BYTES, withinPercentage(10));
      assertThat(sum(slices, "c/")).isEqualTo(1_000L * ENTRY_BYTES);
    }
  }

  private List<Slice> slices(RocksMvccStore store, KeyRange range) {
    return new RangeSample(store, StoreFiles.of(store)::bytesOf, STRATA, 96 << 10)
        .measure(range, ts, Scheduler.SYSTEM.deadline(Duration.ofMinutes(1)))
        .slices();
  }

  private static long sum(List<Slice> slices, String from) {
    return slices.stream()
        .filter(slice -> Arrays.compareUnsigned(slice.start(), bytes(from)) >= 0)
        .mapToLong(Slice::bytes)
        .sum();
  }

  /* The rest of each value is zeros. */
  private void fill(RocksMvccStore store, String prefix, int keys, int randomBytes) {
    Random random = new Random(1);
    List<Mutation> puts = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      byte[] key = bytes(prefix + (100_000 + i));
      byte[] noise = new byte[randomBytes];
      random.nextBytes(noise);
      puts.add(Mutation.put(key, Arrays.copyOf(noise, ENTRY_BYTES - key.length)));
      if (puts.size() == 2_000 || i == keys - 1) {
        store.applyMutations(puts, List.of(), ts, ++ts);
        puts.clear();
      }
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
