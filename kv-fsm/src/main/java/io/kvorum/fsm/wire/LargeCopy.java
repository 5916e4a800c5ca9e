// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.wire;

import io.kvorum.api.LargeReference;
import java.util.Arrays;

/**
 * A large value that a transaction gives to one more key.
 *
 * @param key gets the value; a put of the transaction names this key, with no bytes and the expiry
 * @param value as another key has it, which the transaction has read
 */
public record LargeCopy(byte[] key, LargeReference value) {

  @Override
  public boolean equals(Object o) {
    return o instanceof LargeCopy other
        && Arrays.equals(key, other.key)
        && value.equals(other.value);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(key) + value.hashCode();
  }
}
