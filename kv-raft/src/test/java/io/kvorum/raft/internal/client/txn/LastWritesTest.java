// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Mutation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LastWritesTest {

  private final NavigableMap<byte[], Mutation> own = new TreeMap<>(Arrays::compareUnsigned);
  private final NavigableMap<byte[], Mutation> pending = new TreeMap<>(Arrays::compareUnsigned);

  /* A pending delete stands for an update that the log will refuse, and that changes nothing. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void returnsWhatTheOwnWritesOnTopOfThePendingOnesLeave(boolean reverse) {
    Random random = new Random(1);
    for (int round = 0; round < 500; round++) {
      own.clear();
      pending.clear();
      for (int i = random.nextInt(12); i > 0; i--) {
        byte[] key = {(byte) (124 + random.nextInt(8))};
        switch (random.nextInt(3)) {
          case 0 -> own.put(key, Mutation.put(key, new byte[] {1}));
          case 1 -> pending.put(key, Mutation.put(key, new byte[] {2}));
          default -> pending.put(key, Mutation.delete(key));
        }
      }
      NavigableMap<byte[], Mutation> all = new TreeMap<>(pending);
      all.values().removeIf(Mutation.Delete.class::isInstance);
      all.putAll(own);

      LastWrites writes =
          new LastWrites(
              own,
              (reverse ? pending.descendingMap() : pending).keySet().iterator(),
              key -> pending.get(key) instanceof Mutation.Put put ? put : null,
              reverse);

      assertThat(writes.rest())
          .containsExactlyElementsOf((reverse ? all.descendingMap() : all).values());
      assertThat(writes.next()).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void looksOnlyAtThePendingWritesThatItPasses(boolean reverse) {
    for (byte i = 1; i <= 100; i++) {
      pending.put(new byte[] {i}, Mutation.delete(new byte[] {i}));
    }
    List<byte[]> asked = new ArrayList<>();
    LastWrites writes =
        new LastWrites(
            own,
            (reverse ? pending.descendingMap() : pending).keySet().iterator(),
            key -> {
              asked.add(key);
              return pending.get(key);
            },
            reverse);

    byte[] first = {(byte) (reverse ? 100 : 1)};
    assertThat(writes.next()).isEqualTo(Mutation.delete(first));
    assertThat(asked).containsExactly(first);
  }
}
