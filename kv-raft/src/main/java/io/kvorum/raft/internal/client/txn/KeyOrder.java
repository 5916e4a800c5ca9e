// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import io.kvorum.api.KeyValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Restores the order of a list of keys whose entries were read in several parts. */
public final class KeyOrder {

  private KeyOrder() {}

  /**
   * The entry of each key that has one. A key that is repeated gets arrays of its own each time.
   */
  public static List<KeyValue> of(Collection<byte[]> keys, List<KeyValue> entries) {
    Map<ByteBuffer, KeyValue> byKey = new HashMap<>();
    entries.forEach(entry -> byKey.put(ByteBuffer.wrap(entry.key()), entry));
    Set<ByteBuffer> seen = new HashSet<>();
    List<KeyValue> ordered = new ArrayList<>(entries.size());
    for (byte[] key : keys) {
      KeyValue entry = byKey.get(ByteBuffer.wrap(key));
      if (entry != null) {
        ordered.add(seen.add(ByteBuffer.wrap(key)) ? entry : copy(entry));
      }
    }
    return ordered;
  }

  static KeyValue copy(KeyValue entry) {
    return entry.isLarge()
        ? KeyValue.large(entry.key().clone(), entry.valueLength())
        : new KeyValue(entry.key().clone(), entry.value().clone());
  }
}
