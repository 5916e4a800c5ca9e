// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LastKeysTest {

  private final LastKeys keys = new LastKeys(LastKeys.MAX_BYTES);

  @Test
  void aKeyIsAddedOnce() {
    assertThat(keys.add(key(8, 1))).isTrue();
    assertThat(keys.add(key(8, 1))).isFalse();
    keys.clear();
    assertThat(keys.add(key(8, 1))).isTrue();
  }

  /** 64 KiB is the longest key. */
  @ParameterizedTest
  @ValueSource(ints = {8, 1_000, 65_536})
  void theOldestGoWhenTheirBytesAreTooMany(int length) {
    int fit = (int) (LastKeys.MAX_BYTES / length);
    for (int i = 0; i <= fit; i++) {
      assertThat(keys.add(key(length, i))).isTrue();
    }
    assertThat(keys.add(key(length, fit))).isFalse();
    assertThat(keys.add(key(length, 0))).as("the first is gone").isTrue();
  }

  private static byte[] key(int length, int number) {
    return ByteBuffer.allocate(length).putInt(number).array();
  }
}
