// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.lock;

import io.kvorum.api.Guard;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvMap;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a {@link KvMap} in its encoded form. A map shows neither its codecs nor its guards to
 * users, so this record calls two package-private methods by name.
 *
 * @param guard checks all guards of the map; null if it has none
 */
record MapEntryBytes(byte[] key, byte[] value, @Nullable Guard guard) {

  private static final MethodHandle BYTES =
      method("bytes", MethodType.methodType(KeyValue.class, Object.class, Object.class));
  private static final MethodHandle GUARD = method("guard", MethodType.methodType(Guard.class));

  static <K, V> MapEntryBytes of(KvMap<K, V> map, K key, V value) {
    try {
      KeyValue entry = (KeyValue) BYTES.invoke(map, key, value);
      return new MapEntryBytes(entry.key(), entry.value(), (Guard) GUARD.invoke(map));
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) { // a checked exception that a codec has hidden from the compiler
      throw new IllegalStateException(e);
    }
  }

  private static MethodHandle method(String name, MethodType type) {
    try {
      return MethodHandles.privateLookupIn(KvMap.class, MethodHandles.lookup())
          .findVirtual(KvMap.class, name, type);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("internal error: KvMap has no method " + name, e);
    }
  }
}
