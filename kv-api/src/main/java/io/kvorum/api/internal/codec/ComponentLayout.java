// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

/**
 * Tells where a component of a key ends.
 *
 * @param length of its bytes; negative if they are escaped and have an end mark
 * @param hasNullMark whether a byte precedes them, which is 0 for a null that has no more bytes
 */
public record ComponentLayout(int length, boolean hasNullMark) {

  /** The end of the component that begins at an offset; beyond the key if that is too short. */
  public int end(byte[] key, int offset) {
    if (hasNullMark && (offset >= key.length || key[offset] == 0)) {
      return offset + 1;
    }
    int from = hasNullMark ? offset + 1 : offset;
    return length >= 0 ? from + length : RecordEncoder.endOfEscaped(key, from) + 2;
  }
}
