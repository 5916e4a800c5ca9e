// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.lang.constant.Constable;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The object that {@link KvMap#get} has returned last in a thread, and a checksum of its stored
 * bytes. With these, the following {@code replace} notices a change in fields that the codec skips.
 */
final class LastRead {

  private static final ThreadLocal<@Nullable LastRead> OF_THREAD = new ThreadLocal<>();

  private final byte[] key;
  private final WeakReference<Object> value;
  private final long checksum;

  private LastRead(byte[] key, Object value, long checksum) {
    this.key = key;
    this.value = new WeakReference<>(value);
    this.checksum = checksum;
  }

  /** Decodes a value, and remembers it. */
  static <V> V decode(MapFormat<?, V> format, byte[] key, byte[] stored) {
    long checksum = checksum(stored); // first, because a codec may decode in place
    V value = format.toValue(key, stored);
    if (!(value instanceof Constable)) { // numbers, strings and enums are shared between reads
      OF_THREAD.set(new LastRead(key, value, checksum));
    }
    return value;
  }

  /** This thread's last read if it returned this very object for this key; otherwise null. */
  static @Nullable LastRead of(byte[] key, Object value) {
    LastRead last = OF_THREAD.get();
    return last != null && last.value.refersTo(value) && Arrays.equals(last.key, key) ? last : null;
  }

  boolean saw(byte[] stored) {
    return checksum == checksum(stored);
  }

  private static long checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }
}
