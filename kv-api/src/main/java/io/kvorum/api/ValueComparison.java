// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. Values are compared by their encodings: equals may compare identity, or an
 * id alone. Stored bytes need not be what the codec writes today, so they are decoded and encoded
 * again first. That hides fields which the codec skips. A codec cannot be asked for those; the only
 * sign of them is that the value has become shorter.
 */

/** Compares the stored values of a map with those of a caller. Thread-safe. */
final class ValueComparison<V> {

  private final MapFormat<?, V> format;

  /** The version of the last entry that did not match only because of unknown fields. */
  private final AtomicReference<String> lastRefused = new AtomicReference<>("");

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
    byte[] known = normalized(key, stored);
    if (Arrays.equals(known, normalized(key, encoded))) {
      return true;
    }
    // Bytes cannot decide for unordered elements, or for a codec that encrypts with a nonce.
    V value = format.toValue(key, stored);
    boolean isReordered =
        (value instanceof Set || value instanceof Map)
            && Arrays.equals(sorted(known), sorted(encoded));
    return (isReordered || !Arrays.equals(known, normalized(key, stored)))
        && Objects.deepEquals(value, format.toValue(key, encoded));
  }

  /** The condition of {@link KvMap#replace(Object, Object, Object)}. */
  boolean isExpected(byte[] key, byte @Nullable [] stored, byte[] expected) {
    if (stored == null || !isSame(key, stored, expected)) {
      return false;
    } else if (Arrays.equals(stored, expected)
        || contentLength(stored) <= contentLength(expected)
        || isScalar(format.toValue(key, stored))) {
      return true;
    }
    String version = MapFormat.version(key, stored);
    if (lastRefused.getAndSet(version).equals(version)) { // a retry loop would never end
      throw new CodecException(
          "value",
          key,
          new IllegalArgumentException(
              "it has fields that this codec drops, so no expected value matches it;"
                  + " replaceIfVersion and removeIfVersion overwrite them"));
    }
    return false;
  }

  /** The bytes that the codec writes today for a stored value. */
  byte[] normalized(byte[] key, byte[] stored) {
    V value = format.toValue(key, stored);
    try {
      return format.value(value);
    } catch (RuntimeException e) {
      return stored; // a codec may read old values that it refuses to write
    }
  }

  /* Numbers, texts, times and constants have no fields, but may have longer spellings. */
  private static boolean isScalar(Object value) {
    return value instanceof Enum
        || (value instanceof Comparable && value.getClass().getName().startsWith("java."));
  }

  private static long contentLength(byte[] bytes) {
    return IntStream.range(0, bytes.length).filter(i -> " \t\r\n".indexOf(bytes[i]) < 0).count();
  }

  private static byte[] sorted(byte[] bytes) {
    byte[] sorted = bytes.clone();
    Arrays.sort(sorted);
    return sorted;
  }
}
