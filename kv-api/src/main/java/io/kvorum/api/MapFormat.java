// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.internal.KeyOwner;
import io.kvorum.api.internal.KeyOwner.Kind;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.codec.DecimalCodec;
import io.kvorum.api.internal.codec.Digest;
import io.kvorum.api.internal.codec.KeyFormat;
import io.kvorum.api.internal.codec.OrderedCodec;
import io.kvorum.api.internal.codec.RecordCodec;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a {@link KvMap} in the store: a key is the prefix and the encoded key, and a
 * value is the encoded value. It also knows who owns these keys.
 */
final class MapFormat<K, V> {

  /** The whole store as a map of bytes. */
  static final MapFormat<byte[], byte[]> RAW =
      new MapFormat<>(new byte[0], Codec.bytes(), Codec.bytes(), Ownership.NONE);

  private static final int VERSION_BYTES = 16;

  private final KeyFormat<K> keys;
  private final Codec<V> values;
  private final Codec<V> scaledValues;
  private final Ownership ownership;
  private final ValueComparison<V> comparison = new ValueComparison<>(this);

  MapFormat(String prefix, Codec<K> keys, Codec<V> values) {
    this(encodePrefix(prefix), keys, values, Ownership.NONE);
  }

  private MapFormat(byte[] prefix, Codec<K> keys, Codec<V> values, Ownership ownership) {
    Preconditions.notNull(keys, "keys");
    Preconditions.notNull(values, "values");
    this.keys = new KeyFormat<>(prefix, keys);
    this.values = values;
    this.scaledValues = AdaptedCodec.withScale(values);
    this.ownership = ownership;
  }

  /** This format for a map of the application, which the register of owners checks. */
  MapFormat<K, V> registeredIn(ReplicatedKv kv, boolean isOverlapping) {
    Map<String, Integer> places = new HashMap<>();
    if (!isOverlapping && AdaptedCodec.baseOf(keys.codec()) instanceof RecordCodec<?> records) {
      records.addPlaces("key", places);
    }
    if (!isOverlapping && AdaptedCodec.baseOf(values) instanceof RecordCodec<?> records) {
      records.addPlaces("value", places);
    }
    Kind apart = mayListCounters() ? Kind.NUMBERS : Kind.MAP;
    String name = Codec.utf8().decode(keys.prefix());
    KeyOwner owner = new KeyOwner(isOverlapping ? Kind.OVERLAPPING : apart, name, places);
    return new MapFormat<>(keys.prefix(), keys.codec(), values, Ownership.of(kv, owner));
  }

  /* The name of a counter is a text of any length, so it is no number and no record. */
  private boolean mayListCounters() {
    Codec<?> names = AdaptedCodec.baseOf(keys.codec());
    return AdaptedCodec.baseOf(values).equals(Codec.int64())
        && !(names instanceof RecordCodec<?> || names instanceof DecimalCodec)
        && !(names instanceof OrderedCodec<?> ordered && ordered.length() >= 0);
  }

  private static byte[] encodePrefix(String prefix) {
    Preconditions.notNull(prefix, "prefix");
    if (prefix.isEmpty()) {
      throw new InvalidArgumentException(
          "prefix is empty, so the map would hold every key of the store; choose one such as"
              + " \"users/\"");
    }
    return Codec.utf8().encode(prefix);
  }

  KeyFormat<K> keys() {
    return keys;
  }

  Ownership ownership() {
    return ownership;
  }

  ValueComparison<V> comparison() {
    return comparison;
  }

  byte[] key(K key) {
    return keys.key(key);
  }

  /** The bytes of a value. For a write, call it after the admission, which finds the level. */
  byte[] value(V value) {
    Preconditions.notNull(value, "value");
    return (hasDecimals() && ownership.keepsScale() ? scaledValues : values).encode(value);
  }

  /** Encodes a value now, for a write that is not admitted yet. */
  Supplier<byte[]> valueOnceAdmitted(V value) {
    return onceAdmitted(value, valueWithoutScale(value));
  }

  /** As {@link #valueOnceAdmitted}, for a caller that may change the value before that. */
  Supplier<byte[]> copyOnceAdmitted(V value) {
    return onceAdmitted(value, valueWithoutScale(value).clone());
  }

  private Supplier<byte[]> onceAdmitted(V value, byte[] plain) {
    byte[] scaled = hasDecimals() ? scaledValues.encode(value) : plain;
    return () -> ownership.keepsScale() ? scaled : plain;
  }

  byte[] valueWithoutScale(V value) {
    Preconditions.notNull(value, "value");
    return values.encode(value);
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean hasDecimals() {
    return scaledValues != values;
  }

  /** Whether a stored value in the format of this one may have members that the codec skips. */
  boolean maySkipMembers(byte[] encoded) {
    return !(values instanceof OrderedCodec<?>) && JsonTree.mayHaveMembers(encoded);
  }

  K toKey(byte[] key) {
    try {
      return keys.codec().decode(keys.withoutPrefix(key));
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

  KvEntry<K, V> toEntry(KeyValue entry) {
    return new KvEntry<>(this, entry);
  }

  /** Reads the entry of one key; null when there is none. */
  @Nullable KvEntry<K, V> getEntry(K key, Function<List<byte[]>, List<KeyValue>> read) {
    List<KeyValue> found = read.apply(List.of(key(key)));
    return found.isEmpty() ? null : toEntry(found.get(0));
  }

  /** See {@link KvEntry#version}. */
  static String version(byte[] key, byte[] value) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Digest.of(VERSION_BYTES, key, value));
  }

  /** The time of an expiry timestamp; empty for 0, which means never. */
  static Optional<Instant> expiry(long expireAt) {
    return expireAt == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(expireAt >>> LOGICAL_BITS));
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

  byte[] prefix() {
    return keys.prefix().clone();
  }

  /** All keys of the map. */
  KeyRange range() {
    return keys.range();
  }

  /** The keys from {@code from}, inclusive, to {@code to}, exclusive; null is no bound. */
  KeyRange range(@Nullable K from, @Nullable K to) {
    KeyRange all = range();
    return new KeyRange(
        from == null ? all.start() : rangeBound(from), to == null ? all.end() : rangeBound(to));
  }

  /* A whole key is an exact bound. A record that ends with null names only its leading components. */
  private byte[] rangeBound(K key) {
    Codec<?> codec = keys.codec();
    return codec instanceof RecordCodec<?> records && records.endsWithNull(key)
        ? keys.bound(key)
        : key(key);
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
    Queue<KeyValue> encoded = new ArrayDeque<>(read.apply(stored)); // freed as they are decoded
    for (KeyValue entry = encoded.poll(); entry != null; entry = encoded.poll()) {
      found.put(asked.get(ByteBuffer.wrap(entry.key())), toValue(entry.key(), entry.value()));
    }
    return found;
  }
}
