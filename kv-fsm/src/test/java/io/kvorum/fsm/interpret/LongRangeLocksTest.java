// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.interpret;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.RaftBatch;
import io.kvorum.fsm.StoreKind;
import io.kvorum.fsm.wire.Request;
import io.kvorum.fsm.wire.TransactionId;
import io.kvorum.fsm.wire.TransactionRequest;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Range locks with long bounds are read in pages, and lock exactly their keys. */
final class LongRangeLocksTest {

  private static final int LOCKS = 100;
  private static final int KEY_BYTES = 60_000;

  @Test
  void theyLockTheirKeysAndNoNeighbour() {
    try (CheckpointableStore store = StoreKind.MEMORY.open(Path.of("unused"));
        RaftBatch batch = store.openRaftBatch()) {
      Locks taker = new Locks(batch);
      for (int i = 0; i < LOCKS; i++) {
        List<KeyRange> read = List.of(KeyRange.of(key(i, 1), key(i, 3)));
        taker.lock(
            new Request.Prepare(id(i), new TransactionRequest(1, List.of(), List.of(), read), 0));
      }
      List<Long> pages = new ArrayList<>();

      for (Locks locks : List.of(taker, new Locks(measured(batch, pages)))) {
        for (int i = 0; i < LOCKS; i++) {
          assertThat(locks.onWrite(key(i, 0))).isNull();
          assertThat(locks.onWrite(key(i, 2))).extracting(Locks.Met::holder).isEqualTo(id(i));
          assertThat(locks.onWrite(key(i, 3))).isNull();
          assertThat(locks.onWriteRange(KeyRange.of(key(i, 3), key(i, 9)))).isNull();
          assertThat(locks.onWriteRange(KeyRange.of(key(i, 0), key(i, 2))))
              .extracting(met -> Arrays.hashCode(met.key()))
              .isEqualTo(Arrays.hashCode(key(i, 1)));
        }
      }

      assertThat(pages).anyMatch(bytes -> bytes > 0).allMatch(bytes -> bytes <= 4 << 20);
    }
  }

  private static RaftBatch measured(RaftBatch batch, List<Long> pages) {
    return (RaftBatch)
        Proxy.newProxyInstance(
            RaftBatch.class.getClassLoader(),
            new Class<?>[] {RaftBatch.class},
            (proxy, method, arguments) -> {
              Object result = method.invoke(batch, arguments);
              if (result instanceof List<?> records) {
                pages.add(records.stream().mapToLong(one -> ((KeyValue) one).valueLength()).sum());
              }
              return result;
            });
  }

  private static TransactionId id(int number) {
    return new TransactionId(1, number + 1L);
  }

  private static byte[] key(int first, int last) {
    byte[] key = new byte[KEY_BYTES];
    key[0] = (byte) (first + 1);
    key[KEY_BYTES - 1] = (byte) last;
    return key;
  }
}
