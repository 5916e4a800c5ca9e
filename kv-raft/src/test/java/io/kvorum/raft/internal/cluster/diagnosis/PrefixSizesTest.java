// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.net.protocol.NodeProto.SizeProto;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.store.rocks.StoreFiles;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrefixSizesTest {

  @TempDir Path dir;
  private long ts;
  private long reads;

  @Test
  void eachKeyCountsInExactlyOnePrefix() {
    byte[] alphabet = {0, '/', ':', 'a', 'b', (byte) 0xFF};
    Random random = new Random(1);
    Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    for (int i = 0; i < 600; i++) {
      byte[] key = new byte[1 + random.nextInt(i % 50 == 0 ? 300 : 6)];
      for (int at = 0; at < key.length; at++) {
        key[at] = alphabet[random.nextInt(alphabet.length)];
      }
      keys.add(key);
    }
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      write(store, keys.stream().map(key -> Mutation.put(key, new byte[3])).toList());
      for (byte[] prefix : List.of(new byte[0], bytes("a"), bytes("/"), new byte[] {-1, -1})) {
        List<SizeProto> sizes = below(store, prefix);
        assertThat(sizes).hasSizeLessThanOrEqualTo(1 + alphabet.length * PrefixSizes.MAX_NAMES);
        assertThat(sizes.stream().mapToLong(SizeProto::getKeys).sum())
            .isEqualTo(keys.stream().filter(KeyRange.prefix(prefix)::contains).count());
        for (SizeProto size : sizes) {
          byte[] name = size.getPrefix().toByteArray();
          KeyRange range = size.getIsKey() ? KeyRange.only(name) : KeyRange.prefix(name);
          assertThat(size.getBytes())
              .isEqualTo(
                  keys.stream().filter(range::contains).mapToLong(key -> key.length + 3L).sum());
        }
      }
    }
  }

  @Test
  void largePrefixesAreSampledAndSmallOnesAreExact() {
    try (RocksMvccStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      fill(store, "orders/", 30_000);
      fill(store, "user", 5_000);
      for (int map = 0; map < 20; map++) {
        fill(store, "map" + map + ":", 3);
      }
      store.rewriteFiles(true);
      fill(store, "p/", 50);

      Map<String, SizeProto> sizes = new TreeMap<>();
      below(store, new byte[0]).forEach(size -> sizes.put(size.getPrefix().toStringUtf8(), size));

      assertThat(sizes).hasSize(23);
      assertThat(reads).isLessThan(3_500);
      assertThat(sizes.get("orders/"))
          .matches(SizeProto::getIsEstimate)
          .matches(size -> Math.abs(size.getKeys() - 30_000) < 3_000)
          .matches(size -> Math.abs(size.getBytes() - 30_000_000) < 3_000_000);
      assertThat(sizes.get("user10")).matches(size -> Math.abs(size.getKeys() - 5_000) < 500);
      assertThat(sizes.get("p/")).matches(size -> !size.getIsEstimate() && size.getKeys() == 50);
    }
  }

  /* Each seek and each step of a cursor asks the clock for its deadline. */
  private List<SizeProto> below(RocksMvccStore store, byte[] prefix) {
    Ticker counting =
        (Ticker)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Ticker.class},
                (proxy, method, arguments) ->
                    method.isDefault()
                        ? InvocationHandler.invokeDefault(proxy, method, arguments)
                        : Long.valueOf(++reads));
    Deadline deadline = counting.deadline(Duration.ofMinutes(1));
    return new PrefixSizes(store, StoreFiles.of(store)::bytesOf, ts, deadline)
        .below(prefix, KeyRange.all());
  }

  private void fill(RocksMvccStore store, String prefix, int keys) {
    Random random = new Random(1);
    List<Mutation> puts = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      byte[] key = bytes(prefix + (100_000 + i));
      byte[] value = new byte[1_000 - key.length];
      random.nextBytes(value);
      puts.add(Mutation.put(key, value));
      if (puts.size() == 2_000 || i == keys - 1) {
        write(store, puts);
        puts.clear();
      }
    }
  }

  private void write(RocksMvccStore store, List<Mutation> puts) {
    store.applyMutations(puts, List.of(), ts, ++ts);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
