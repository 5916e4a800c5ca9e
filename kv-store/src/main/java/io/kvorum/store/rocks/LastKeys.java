// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/** The keys that were added last, within a fixed memory. Used by one thread at a time. */
final class LastKeys {

  static final long MAX_BYTES = 2 << 20;

  private static final int OVERHEAD = 100;

  private final Set<ByteBuffer> keys = new LinkedHashSet<>();
  private final long maxBytes;
  private long bytes;

  LastKeys(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a key, whose array must not change any more. The oldest keys may be evicted.
   *
   * @return false if the key is there already
   */
  boolean add(byte[] key) {
    if (!keys.add(ByteBuffer.wrap(key))) {
      return false;
    }
    bytes += OVERHEAD + key.length;
    for (Iterator<ByteBuffer> oldest = keys.iterator(); bytes > maxBytes; oldest.remove()) {
      bytes -= OVERHEAD + oldest.next().capacity();
    }
    return true;
  }

  void clear() {
    keys.clear();
    bytes = 0;
  }
}
