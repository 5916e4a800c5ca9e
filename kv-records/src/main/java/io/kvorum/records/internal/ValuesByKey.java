// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.KeyValue;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of a {@code getAll}, by key. One call for many keys saves a client round trips. */
public final class ValuesByKey {

  private final Map<ByteBuffer, byte[]> byKey = new HashMap<>();

  public ValuesByKey(List<KeyValue> found) {
    found.forEach(entry -> put(entry.key(), entry.value()));
  }

  public byte @Nullable [] get(byte[] key) {
    return byKey.get(ByteBuffer.wrap(key));
  }

  public void put(byte[] key, byte[] value) {
    byKey.put(ByteBuffer.wrap(key), value);
  }
}
