// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.text.KeyText;
import java.util.Arrays;

/**
 * A key and its value. For a large value it holds the length only, and {@link
 * ReplicatedKv#openStream} reads the bytes. Two entries are equal when they hold the same bytes.
 * The arrays are not copied: an entry that a call returns, with its arrays, belongs to the caller.
 *
 * <pre>{@code
 * for (KeyValue entry : kv.scan(KeyRange.prefix(prefix), 100)) {
 *   String key = new String(entry.key(), UTF_8);
 *   String content = entry.isLarge() ? "not loaded" : new String(entry.value(), UTF_8);
 *   lines.add(key + ": " + entry.valueLength() + " bytes, " + content);
 * }
 * }</pre>
 *
 * @param largeLength the length of a large value; -1 if the value is not large
 */
public record KeyValue(byte[] key, byte[] value, long largeLength) {

  private static final byte[] NOT_HERE = {};

  public KeyValue {
    Preconditions.notNull(key, "key");
    Preconditions.notNull(value, "value");
    if (largeLength < -1 || (largeLength >= 0 && value.length > 0)) {
      throw new InvalidArgumentException(
          "invalid KeyValue: largeLength is "
              + largeLength
              + " and value has "
              + value.length
              + " bytes; either largeLength must be -1, or value must be empty");
    }
  }

  /** A key with a value that is not large. */
  public KeyValue(byte[] key, byte[] value) {
    this(key, value, -1);
  }

  /** Returns a key with a large value of this length. */
  public static KeyValue large(byte[] key, long length) {
    return new KeyValue(key, NOT_HERE, length);
  }

  /** Returns whether the value is large, so that this entry does not hold its bytes. */
  public boolean isLarge() {
    return largeLength >= 0;
  }

  /** Returns the length of the value in bytes, also for a large value. */
  public long valueLength() {
    return isLarge() ? largeLength : value.length;
  }

  /**
   * Returns the value.
   *
   * @throws LargeValueException if it {@link #isLarge}: a large value must not be mistaken for an
   *     empty value
   */
  @Override
  public byte[] value() {
    if (isLarge()) {
      throw new LargeValueException(key, largeLength);
    }
    return value;
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof KeyValue other
        && Arrays.equals(key, other.key)
        && Arrays.equals(value, other.value)
        && largeLength == other.largeLength;
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(key) + Arrays.hashCode(value) + Long.hashCode(largeLength);
  }

  /** Returns the key in hex and the length of the value: values stay out of logs. */
  @Override
  public String toString() {
    return "KeyValue[key="
        + KeyText.hex(key)
        + ", value="
        + valueLength()
        + " bytes"
        + (isLarge() ? ", large" : "")
        + "]";
  }
}
