// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a {@link KvMap} in the store: a key is the prefix and the encoded key, and a
 * value is the encoded value.
 */
final class MapFormat<K, V> {

  private final byte[] prefix;
  private final Codec<K> keys;
  private final Codec<V> values;

  MapFormat(String prefix, Codec<K> keys, Codec<V> values) {
    Preconditions.notNull(prefix, "prefix");
    Preconditions.notNull(keys, "keys");
    Preconditions.notNull(values, "values");
    if (prefix.isEmpty()) {
      throw new InvalidArgumentException(
          "prefix is empty, so the map would hold every key of the store; choose one such as"
              + " \"users/\"");
    }
    this.prefix = Codec.utf8().encode(prefix);
    this.keys = keys;
    this.values = values;
  }

  byte[] key(K key) {
    Preconditions.notNull(key, "key");
    byte[] own = keys.encode(key);
    byte[] whole = Arrays.copyOf(prefix, prefix.length + own.length);
    System.arraycopy(own, 0, whole, prefix.length, own.length);
    return whole;
  }

  byte[] value(V value) {
    Preconditions.notNull(value, "value");
    return values.encode(value);
  }

  K toKey(byte[] key) {
    try {
      return keys.decode(Arrays.copyOfRange(key, prefix.length, key.length));
    } catch (Exception e) {
      throw new CodecException("key", key, unchecked(e));
    }
  }

  V toValue(byte[] key, byte[] value) {
    try {
      return values.decode(value);
    } catch (Exception e) {
      throw new CodecException("value", key, unchecked(e));
    }
  }

  /* A codec in Kotlin or Scala throws checked exceptions undeclared. */
  private static RuntimeException unchecked(Exception e) {
    return e instanceof RuntimeException unchecked ? unchecked : new IllegalArgumentException(e);
  }

  @Nullable V toValueOrNull(byte[] key, byte @Nullable [] value) {
    return value == null ? null : toValue(key, value);
  }

  Map.Entry<K, V> toEntry(KeyValue entry) {
    return Map.entry(toKey(entry.key()), toValue(entry.key(), entry.value()));
  }

  /**
   * Whether the stored bytes decode to this value, even if the codec has two encodings for one
   * value.
   */
  boolean isValue(byte[] key, byte @Nullable [] stored, V value) {
    return stored != null
        && (Arrays.equals(stored, value(value)) || value.equals(toValue(key, stored)));
  }

  /** As {@link #isValue}, for the value that an update expects. */
  boolean isExpected(Update update, byte @Nullable [] stored) {
    return stored != null
        && (Arrays.equals(stored, update.expected())
            || toValue(update.key(), update.expected()).equals(toValue(update.key(), stored)));
  }

  /**
   * A copy of a key, decoded from its bytes. Returns the key itself if it is a string, which is
   * immutable, or if the codec cannot decode, such as a hash.
   */
  K copyOf(K key, byte[] stored) {
    try {
      return key instanceof String ? key : toKey(stored);
    } catch (CodecException e) {
      return key;
    }
  }

  /**
   * Whether two values are equal, also for types such as arrays, whose {@code equals} compares
   * identity.
   */
  boolean isSame(V one, V other) {
    return one.equals(other) || Arrays.equals(value(one), value(other));
  }

  byte[] prefix() {
    return prefix.clone();
  }

  /** All keys of the map. */
  KeyRange range() {
    return KeyRange.prefix(prefix);
  }

  /** The keys from {@code from}, inclusive, to {@code to}, exclusive; null is no bound. */
  KeyRange range(@Nullable K from, @Nullable K to) {
    KeyRange all = range();
    return new KeyRange(from == null ? all.start() : key(from), to == null ? all.end() : key(to));
  }

  /** Reads the entries of these keys, in their order. */
  Map<K, V> getAll(Collection<? extends K> wanted, Function<List<byte[]>, List<KeyValue>> read) {
    Preconditions.notNull(wanted, "keys");
    List<byte[]> stored = new ArrayList<>(wanted.size());
    Map<ByteBuffer, K> asked = new HashMap<>(); // the caller's own keys: an array equals no copy
    for (K key : wanted) {
      byte[] bytes = key(key);
      stored.add(bytes);
      asked.putIfAbsent(ByteBuffer.wrap(bytes), key);
    }
    Map<K, V> found = new LinkedHashMap<>();
    for (KeyValue entry : read.apply(stored)) {
      found.put(asked.get(ByteBuffer.wrap(entry.key())), toValue(entry.key(), entry.value()));
    }
    return found;
  }
}
