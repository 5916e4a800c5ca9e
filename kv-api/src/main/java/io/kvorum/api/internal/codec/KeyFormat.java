// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.internal.call.Preconditions;
import java.util.Arrays;

/**
 * The keys of a map in the store: the map's prefix, and then the encoded key.
 *
 * @param prefix is shared, and must not be changed
 */
public record KeyFormat<K>(byte[] prefix, Codec<K> codec) {

  public byte[] key(K key) {
    Preconditions.notNull(key, "key");
    return concat(prefix, codec.encode(key));
  }

  /** A key as the bound of a listing: each null component stands for the lowest value. */
  public byte[] bound(K key) {
    Codec<?> keys = codec;
    return keys instanceof RecordCodec<?> records
        ? concat(prefix, records.encodeBound(key))
        : key(key);
  }

  public byte[] withoutPrefix(byte[] key) {
    return Arrays.copyOfRange(key, prefix.length, key.length);
  }

  /** All keys of the map. */
  public KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  public static byte[] concat(byte[] head, byte[] tail) {
    byte[] whole = Arrays.copyOf(head, head.length + tail.length);
    System.arraycopy(tail, 0, whole, head.length, tail.length);
    return whole;
  }
}
