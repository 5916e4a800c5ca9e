// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.listing;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.TransactionInternals;
import io.kvorum.api.internal.codec.KeyFormat;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How much a listing takes at once from a transaction that an application has wrapped. */
class RangeReaderTest {

  private static final KeyFormat<Integer> FORMAT = new KeyFormat<>(new byte[] {'m'}, Codec.int32());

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
              if (method.getName().equals("internals")) {
                return proxy(TransactionInternals.class, (own, count, query) -> null);
              }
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
    ListingScan scan =
        new ListingScan(
            KeySelection.of(FORMAT, FORMAT.range()),
            false,
            new RangeReader.OfTransaction(tx, false),
            ReadDeadline.unlimited());
    assertThat(CountPlan.count(scan, null)).isEqualTo(entries);
    return batches;
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }
}
