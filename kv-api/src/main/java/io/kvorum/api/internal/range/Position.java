// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.range;

import io.kvorum.api.InvalidArgumentException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A place in a listing that is not in the order of its keys.
 *
 * @param suffix the bytes of a key behind its prefix, by which the listing is sorted
 * @param tie decides between equal suffixes
 */
public record Position(byte[] suffix, byte[] tie) implements Comparable<Position> {

  /**
   * Parses the result of {@link #bytes}.
   *
   * @throws InvalidArgumentException if these are other bytes
   */
  public static Position of(byte[] bytes) {
    int length = bytes.length < Integer.BYTES ? -1 : ByteBuffer.wrap(bytes).getInt();
    if (length < 0 || length > bytes.length - Integer.BYTES) {
      throw new InvalidArgumentException("the page token is damaged; start again without a token");
    }
    int end = Integer.BYTES + length;
    return new Position(
        Arrays.copyOfRange(bytes, Integer.BYTES, end),
        Arrays.copyOfRange(bytes, end, bytes.length));
  }

  /** The length of the suffix as u32, the suffix and the tie. */
  public byte[] bytes() {
    return ByteBuffer.allocate(Integer.BYTES + suffix.length + tie.length)
        .putInt(suffix.length)
        .put(suffix)
        .put(tie)
        .array();
  }

  /** Whether a walk comes here after another position. Null is its start. */
  public boolean follows(@Nullable Position other, boolean reverse) {
    return other == null || (reverse ? compareTo(other) < 0 : compareTo(other) > 0);
  }

  @Override
  public int compareTo(Position other) {
    int order = Arrays.compareUnsigned(suffix, other.suffix);
    return order != 0 ? order : Arrays.compareUnsigned(tie, other.tie);
  }
}
