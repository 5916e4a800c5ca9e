// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.Prefetching;
import io.kvorum.store.rocks.RelaxedStores;
import io.kvorum.testkit.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real node with a cold store gets more reads and scans than its prefetcher admits. */
@Tag("slow")
@Tag("gate")
@Timeout(120)
final class BusyPrefetcherTest {

  private static final int ROUNDS = 100;

  /** Each round reads keys of its own, and each value fills a block. So every read misses. */
  private static final int KEYS_OF_ROUND = 8;

  private static final int KEYS = ROUNDS * KEYS_OF_ROUND;

  @Test
  void eachCallEndsWithItsResult(@TempDir Path dir) {
    try (LocalCluster cluster = LocalCluster.start(dir, 1)) {
      for (int first = 0; first < 4 * KEYS; first += KEYS) {
        cluster.awaitLeader().kv().write(puts(first));
      }
      KvNode node = cluster.restart("n1");
      Prefetching prefetching = node.first().replica().state().store().prefetching();
      RelaxedStores.makeCold(prefetching);

      CompletableFuture<List<byte[]>> free = new CompletableFuture<>();
      try (KvorumClient client = KvorumClient.builder().seeds(cluster.address("n1")).start()) {
        occupy(prefetching, free);
        readAll(node.kv(), 0);
        readAll(client.kv(), KEYS);

        free.complete(List.of()); // now it admits a part of each burst
        readAll(node.kv(), 2 * KEYS);
        readAll(client.kv(), 3 * KEYS);
      } finally {
        free.complete(List.of());
      }
    }
  }

  /* Takes all of its memory, and all of its threads for scans. */
  private static void occupy(Prefetching prefetching, CompletableFuture<List<byte[]>> free) {
    for (long bytes = 1 << 30; bytes > 0; bytes /= 2) {
      prefetching.begin(free::join, bytes);
    }
    AtomicBoolean isRefused = new AtomicBoolean();
    for (int scans = 0; !isRefused.get(); scans++) {
      assertThat(scans).as("scans that were admitted or dropped").isLessThan(1_000);
      prefetching.readers(scan -> isRefused.set(true)).execute(free::join);
    }
  }

  private static void readAll(ReplicatedKv kv, int first) {
    List<CompletableFuture<?>> calls = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      int at = first + round * KEYS_OF_ROUND;
      calls.add(kv.getAsync(key(at)).thenAccept(got -> assertThat(got).isEqualTo(value(at))));
      calls.add(
          kv.scanAsync(KeyRange.from(key(at + 1)), 2)
              .thenAccept(got -> assertThat(got).containsExactly(entry(at + 1), entry(at + 2))));
      calls.add(
          kv.transactAsync(tx -> tx.getAll(List.of(key(at + 5), key(at + 6), key(at + 7))))
              .thenAccept(got ->
                  assertThat(got).containsExactly(entry(at + 5), entry(at + 6), entry(at + 7))));
    }
    assertThat(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)))
        .succeedsWithin(Duration.ofSeconds(30));
  }

  private static List<Mutation> puts(int first) {
    return IntStream.range(first, first + KEYS)
        .<Mutation>mapToObj(i -> Mutation.put(key(i), value(i)))
        .toList();
  }

  private static KeyValue entry(int number) {
    return new KeyValue(key(number), value(number));
  }

  private static byte[] key(int number) {
    return Codec.int32().encode(number);
  }

  private static byte[] value(int number) {
    return Arrays.copyOf(key(number), 4_096);
  }
}
