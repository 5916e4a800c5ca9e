// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.text.KeyText;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The keys {@code start <= key < end} in unsigned lexicographic order.
 *
 * <pre>{@code
 * KeyRange users = KeyRange.prefix("user/".getBytes(UTF_8)); // "user/", "user/1", not "user0"
 * KeyRange week = KeyRange.of(first, afterLast); // without afterLast itself
 * KeyRange rest = KeyRange.from(first);
 * List<KeyValue> newestDays = kv.reverseScan(week, 2, ReadOptions.linearizable());
 * }</pre>
 *
 * <p>A range never changes: arrays are copied when it is created and when they are returned.
 *
 * @param start null: from the first key
 * @param end null: to the last key
 */
public record KeyRange(byte @Nullable [] start, byte @Nullable [] end) {

  private static final KeyRange ALL = new KeyRange(null, null);

  /* Not a compact one: in those the compiler loses the annotations. */
  public KeyRange(byte @Nullable [] start, byte @Nullable [] end) {
    this.start = copy(start);
    this.end = copy(end);
  }

  /** Returns the range of all keys. */
  public static KeyRange all() {
    return ALL;
  }

  /**
   * Returns the range from {@code start}, inclusive, to {@code end}, exclusive; null means
   * unbounded.
   */
  public static KeyRange of(byte @Nullable [] start, byte @Nullable [] end) {
    return new KeyRange(start, end);
  }

  /** Returns the range from {@code start}, inclusive, to the last key; null is the first key. */
  public static KeyRange from(byte @Nullable [] start) {
    return new KeyRange(start, null);
  }

  /** Returns the range that contains only this key. */
  public static KeyRange only(byte[] key) {
    Preconditions.notNull(key, "key");
    return new KeyRange(key, Arrays.copyOf(key, key.length + 1));
  }

  /**
   * Returns the range of all keys that begin with {@code prefix}, the key {@code prefix} itself
   * included.
   */
  public static KeyRange prefix(byte[] prefix) {
    Preconditions.notNull(prefix, "prefix");
    return new KeyRange(prefix, endOfPrefix(prefix));
  }

  @Override
  public byte @Nullable [] start() {
    return copy(start);
  }

  @Override
  public byte @Nullable [] end() {
    return copy(end);
  }

  /** Returns whether the key lies in the range. */
  public boolean contains(byte[] key) {
    Preconditions.notNull(key, "key");
    return (start == null || Arrays.compareUnsigned(start, key) <= 0)
        && (end == null || Arrays.compareUnsigned(key, end) < 0);
  }

  /** Returns whether no key can lie in the range. */
  public boolean isEmpty() {
    return end != null
        && (end.length == 0 || (start != null && Arrays.compareUnsigned(start, end) >= 0));
  }

  /** Returns the keys that lie in both ranges. */
  public KeyRange intersection(KeyRange other) {
    Preconditions.notNull(other, "other");
    return new KeyRange(
        start == null || (other.start != null && Arrays.compareUnsigned(start, other.start) < 0)
            ? other.start
            : start,
        end == null || (other.end != null && Arrays.compareUnsigned(end, other.end) > 0)
            ? other.end
            : end);
  }

  /**
   * The first key after all keys that begin with the prefix; null when there is none (FF FF ...).
   */
  private static byte @Nullable [] endOfPrefix(byte[] prefix) {
    for (int i = prefix.length - 1; i >= 0; i--) {
      if (prefix[i] != (byte) 0xFF) {
        byte[] end = Arrays.copyOf(prefix, i + 1);
        end[i]++;
        return end;
      }
    }
    return null;
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof KeyRange other
        && Arrays.equals(start, other.start)
        && Arrays.equals(end, other.end);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(start) + Arrays.hashCode(end);
  }

  @Override
  public String toString() {
    return "KeyRange[" + hex(start) + ", " + hex(end) + ")";
  }

  private static byte @Nullable [] copy(byte @Nullable [] bytes) {
    return bytes == null ? null : bytes.clone();
  }

  private static String hex(byte @Nullable [] bytes) {
    return bytes == null ? "unbounded" : KeyText.hex(bytes);
  }
}
