// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How much a listing takes at once from a transaction that an application has wrapped. */
class RangeReaderTest {

  private static final MapFormat<Integer, byte[]> FORMAT =
      new MapFormat<>("m", Codec.int32(), Codec.bytes());

  @Test
  void aCountHoldsOneBatch() {
    assertThat(batchesOfACount(900, 1)).endsWith(128, 256, 256, 133);
    assertThat(batchesOfACount(511, 1)).endsWith(256, 0);
    assertThat(batchesOfACount(9, 400_000)).containsExactly(1, 2, 3, 3, 0);
  }

  private static List<Integer> batchesOfACount(int entries, int valueBytes) {
    List<Integer> batches = new ArrayList<>();
    Transaction tx =
        proxy(
            Transaction.class,
            (self, method, arguments) -> {
              List<KeyValue> found =
                  IntStream.range(0, entries)
                      .mapToObj(FORMAT::key)
                      .filter(((KeyRange) arguments[0])::contains)
                      .limit((int) arguments[1])
                      .map(key -> new KeyValue(key, new byte[valueBytes]))
                      .toList();
              batches.add(found.size());
              return found;
            });
    ListingWalk walk =
        new ListingWalk(
            KeySelection.of(FORMAT, FORMAT.range()),
            false,
            new RangeReader.OfTransaction(tx, false),
            ListingTime.unlimited());
    assertThat(ListingPlan.count(walk, null)).isEqualTo(entries);
    return batches;
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
