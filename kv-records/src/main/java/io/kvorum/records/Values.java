// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records;

import io.kvorum.api.KeyValue;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of a {@code getAll}, by key. One call for many keys saves a client round trips. */
final class Values {

  private final Map<ByteBuffer, byte[]> byKey = new HashMap<>();

  Values(List<KeyValue> found) {
    found.forEach(entry -> put(entry.key(), entry.value()));
  }

  byte @Nullable [] get(byte[] key) {
    return byKey.get(ByteBuffer.wrap(key));
  }

  void put(byte[] key, byte[] value) {
    byKey.put(ByteBuffer.wrap(key), value);
  }
}
