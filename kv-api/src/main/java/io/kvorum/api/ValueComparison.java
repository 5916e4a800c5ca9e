// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Values are compared by their encodings: equals may compare identity, or an
 * id alone. Stored bytes need not be what the codec writes today, so they are decoded and encoded
 * again first. That hides fields which the codec skips. They must not fail a comparison by
 * themselves: a field that was removed from the class looks the same as one that a newer version
 * has added, and a loop of get and replace would never end on its row.
 */

/** Compares the stored values of a map with those of a caller. Thread-safe. */
final class ValueComparison<V> {

  private final MapFormat<?, V> format;

  ValueComparison(MapFormat<?, V> format) {
    this.format = format;
  }

  /** Whether {@code encoded} is the stored value, as far as the codec reads it. */
  boolean isUnchanged(byte[] key, byte[] stored, byte[] encoded) {
    return Arrays.equals(stored, encoded) || Arrays.equals(normalized(key, stored), encoded);
  }

  /** As {@link #isUnchanged}, for a value that the caller may have built itself. */
  boolean isSame(byte[] key, byte[] stored, byte[] encoded) {
    if (Arrays.equals(stored, encoded)) {
      return true;
    }
    byte[] known = withoutScale(key, stored); // a value of an earlier release has lost its scale
    if (Arrays.equals(known, withoutScale(key, encoded))) {
      return true;
    }
    // Bytes cannot decide for unordered elements, or for a codec that encrypts with a nonce.
    V value = format.toValue(key, stored.clone());
    V given = format.toValue(key, encoded.clone());
    if (Contents.areEqual(value, given)) {
      return true;
    }
    boolean isReordered =
        (value instanceof Set || value instanceof Map)
            && Arrays.equals(sorted(known), sorted(encoded));
    return (isReordered || !Arrays.equals(known, withoutScale(key, stored)))
        && Objects.deepEquals(value, given);
  }

  /** The condition of {@link KvMap#replace(Object, Object, Object)}. */
  Predicate<byte @Nullable []> expecting(byte[] key, V expected) {
    byte[] encoded = format.value(expected).clone();
    LastRead read = LastRead.of(key, expected);
    return stored ->
        stored != null
            && isSame(key, stored, encoded)
            && !(read != null && hasChangedSince(read, key, stored, encoded));
  }

  /*
   * For bytes that stand for the expected value, in another order or with fields that the codec
   * skips. Another nonce is no change, and neither is a rewrite in the codec's own format.
   */
  private boolean hasChangedSince(LastRead read, byte[] key, byte[] stored, byte[] encoded) {
    if (Arrays.equals(stored, encoded) || read.saw(stored)) {
      return false;
    }
    if (Arrays.equals(normalized(key, stored), normalized(key, stored))) { // no nonce
      return true;
    }
    V value = format.toValue(key, stored.clone());
    V given = format.toValue(key, encoded.clone());
    return Contents.areEqual(value, given) && !Contents.areEqualInOrder(value, given);
  }

  /** The bytes that the codec writes today for a stored value. */
  byte[] normalized(byte[] key, byte[] stored) {
    return encodedAgain(key, stored, format::value);
  }

  /** As {@link #normalized}, with decimals that are equal if their numbers are. */
  byte[] withoutScale(byte[] key, byte[] stored) {
    return encodedAgain(key, stored, format::valueWithoutScale);
  }

  private byte[] encodedAgain(byte[] key, byte[] stored, Function<V, byte[]> encode) {
    V value = format.toValue(key, stored.clone());
    try {
      return encode.apply(value);
    } catch (RuntimeException e) {
      return stored; // a codec may read old values that it refuses to write
    }
  }

  private static byte[] sorted(byte[] bytes) {
    byte[] sorted = bytes.clone();
    Arrays.sort(sorted);
    return sorted;
  }
}
