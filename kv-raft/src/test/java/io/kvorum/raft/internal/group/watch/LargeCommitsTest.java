// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.CommitEvent;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.StoreReader;
import io.kvorum.api.internal.RecordPage;
import io.kvorum.fsm.wire.Request;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A watch holds a bounded number of bytes, however many keys the commits have (W3). */
final class LargeCommitsTest {

  private static final int KEY_BYTES = 1_000;

  @ParameterizedTest
  @ValueSource(ints = {50, 200})
  void aPageIsBoundedWhenLargeCommitsFollowSmallOnes(int keys) {
    try (WatchedStore store = new WatchedStore()) {
      List<Long> committed = new ArrayList<>(List.of(store.put("small", "1")));
      Random random = new Random(1);
      for (int i = 0; i < 20; i++) {
        List<Mutation> puts = new ArrayList<>();
        while (puts.size() < keys) {
          byte[] key = new byte[KEY_BYTES];
          random.nextBytes(key);
          key[0] = 'k';
          puts.add(Mutation.put(key, new byte[1]));
        }
        committed.add(store.apply(new Request.Write(puts)));
      }
      List<Integer> pageBytes = new ArrayList<>();
      EventReader reader =
          new EventReader(
              WatchedStore.commitsOf(measured(store, pageBytes)),
              store.waiters::lastCommitTs,
              new WatchedRange(KeyRange.all()),
              0,
              0);

      List<Long> delivered = new ArrayList<>();
      while (!reader.isAtEnd()) {
        CommitEvent event = reader.next(Long.MAX_VALUE);
        if (event != null) {
          delivered.add(event.commitTs());
        }
      }

      assertThat(delivered).isEqualTo(committed);
      assertThat(pageBytes.stream().mapToInt(bytes -> bytes).max().orElseThrow())
          .isBetween(keys * KEY_BYTES / 2, 256 << 10);
    }
  }

  private static StoreReader measured(WatchedStore store, List<Integer> pageBytes) {
    return (StoreReader)
        Proxy.newProxyInstance(
            StoreReader.class.getClassLoader(),
            new Class<?>[] {StoreReader.class},
            (proxy, method, arguments) -> {
              Object result = method.invoke(store.store, arguments);
              if ((result instanceof RecordPage page ? page.records() : result)
                  instanceof List<?> records) {
                pageBytes.add(
                    records.stream().mapToInt(one -> ((KeyValue) one).value().length).sum());
              }
              return result;
            });
  }
}
