// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How much a listing takes from a transaction at once. */
class RangeReaderTest {

  private static final MapFormat<Integer, byte[]> FORMAT =
      new MapFormat<>("m", Codec.int32(), Codec.bytes());

  @Test
  void aTransactionCountsLargeValuesInShortBatches() {
    assertThat(batchesOfACount(300, new byte[10])).hasSizeLessThan(5);
    assertThat(batchesOfACount(40, new byte[1 << 20])).allMatch(size -> size <= 4);
  }

  private static List<Integer> batchesOfACount(int entries, byte[] value) {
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
                      .map(key -> new KeyValue(key, value))
                      .toList();
              batches.add(found.size());
              return found;
            });
    assertThat(new RangeReader.OfTransaction(tx).count(FORMAT.range(), any -> true))
        .isEqualTo(entries);
    return batches;
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
