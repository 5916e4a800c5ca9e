// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal;

import io.kvorum.api.Guard;
import io.kvorum.api.KvMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a {@link KvMap} as the store gets it. A map does not show its codecs and guards to
 * users, so it hands its encoder to this class.
 *
 * @param guard checks all guards of the map; null if it has none
 */
public record MapEntryBytes(byte[] key, byte[] value, @Nullable Guard guard) {

  /** Encodes the entries of any map. */
  public interface Encoder {
    <K, V> MapEntryBytes encode(KvMap<K, V> map, K key, V value);
  }

  private static volatile @Nullable Encoder encoder;

  /** Called by {@link KvMap} when its class is loaded. */
  public static void use(Encoder ofMaps) {
    encoder = ofMaps;
  }

  public static <K, V> MapEntryBytes of(KvMap<K, V> map, K key, V value) {
    return Objects.requireNonNull(encoder).encode(map, key, value);
  }
}
