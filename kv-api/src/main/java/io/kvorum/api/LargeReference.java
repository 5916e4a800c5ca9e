// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * Stands in for a large value in the store; the bytes are in state records. Only a state machine
 * uses it. A user's value is never mistaken for a reference.
 *
 * <p>Example: {@link RaftBatch}.
 *
 * @param length of the value, in bytes, 1 or more
 * @param id names the value for the state machine, 0 or more
 * @hidden
 */
public record LargeReference(long length, long id) {

  public LargeReference {
    if (length < 1 || id < 0) {
      throw new InvalidArgumentException(
          "a large value has length "
              + length
              + " and id "
              + id
              + ", allowed are lengths from 1 and ids from 0");
    }
  }
}
