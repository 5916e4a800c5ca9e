// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.lang.constant.Constable;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.Map;
import java.util.Map.Entry;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The object that {@link KvMap#get} has returned last in a thread, and a checksum of its stored
 * bytes. With these, the following {@code replace} notices a new order, or a change in fields that
 * the codec skips.
 */
final class LastRead {

  /* Object, key and checksum. A class of ours would keep the application's class loader alive. */
  private static final ThreadLocal<@Nullable Entry<WeakReference<Object>, Entry<byte[], Long>>>
      OF_THREAD = new ThreadLocal<>();

  private final long checksum;

  private LastRead(long checksum) {
    this.checksum = checksum;
  }

  /** Decodes a value, and remembers it. */
  static <V> V decode(MapFormat<?, V> format, byte[] key, byte[] stored) {
    long checksum = checksum(stored); // first, because a codec may decode in place
    V value = format.toValue(key, stored);
    if (!(value instanceof Constable)) { // numbers, strings and enums are shared between reads
      OF_THREAD.set(Map.entry(new WeakReference<>(value), Map.entry(key, checksum)));
    }
    return value;
  }

  /** This thread's last read if it returned this very object for this key; otherwise null. */
  static @Nullable LastRead of(byte[] key, Object value) {
    var last = OF_THREAD.get();
    return last != null
            && last.getKey().refersTo(value)
            && Arrays.equals(last.getValue().getKey(), key)
        ? new LastRead(last.getValue().getValue())
        : null;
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
