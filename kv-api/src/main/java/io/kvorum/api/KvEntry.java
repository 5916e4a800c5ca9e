// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An entry of a {@link KvMap} as it was read. Its key and value are decoded on first use, so an
 * entry that cannot be decoded does not end a listing. Thread-safe.
 *
 * <pre>{@code
 * KvEntry<String, String> read = Objects.requireNonNull(articles.getEntry("tea"));
 * String edited = read.getValue() + " Add milk.";
 * boolean saved = articles.replaceIfVersion("tea", read.version(), edited); // false if outdated
 * }</pre>
 */
public final class KvEntry<K, V> implements Map.Entry<K, V> {

  private final MapFormat<K, V> format;
  private final KeyValue stored;
  private final Supplier<V> decoder;

  // Written under this, once. A codec may wait, so it runs outside.
  private volatile @Nullable K key;
  private volatile @Nullable V value;

  KvEntry(MapFormat<K, V> format, KeyValue stored) {
    this(format, stored, () -> format.toValue(stored.key(), stored.value().clone()));
  }

  private KvEntry(MapFormat<K, V> format, KeyValue stored, Supplier<V> decoder) {
    this.format = format;
    this.stored = stored;
    this.decoder = decoder;
  }

  /** An entry of a mirror, which keeps no bytes of values. So it is no source of a version. */
  static <K, V> Map.Entry<K, V> mirrored(MapFormat<K, V> format, byte[] key, Supplier<V> value) {
    return new KvEntry<>(format, new KeyValue(key, new byte[0]), value);
  }

  /**
   * Returns the key.
   *
   * @throws CodecException if it cannot be decoded
   */
  @Override
  public K getKey() {
    if (key == null) {
      K decoded = format.toKey(stored.key());
      synchronized (this) {
        key = key == null ? decoded : key;
      }
    }
    return key;
  }

  /**
   * Returns the value.
   *
   * @throws CodecException if it cannot be decoded
   * @throws LargeValueException if it is a large value
   */
  @Override
  public V getValue() {
    if (value == null) {
      V decoded = decoder.get();
      synchronized (this) {
        value = value == null ? decoded : value;
      }
    }
    return value;
  }

  /** Returns whether {@link #getKey} and {@link #getValue} return normally. */
  public boolean isReadable() {
    return failure() == null;
  }

  /** Why the entry is not readable; null if it is. */
  @Nullable KvException failure() {
    try {
      Object _ = getKey();
      Object _ = getValue();
      return null;
    } catch (CodecException | LargeValueException e) {
      return e;
    }
  }

  /**
   * Returns the version to pass to {@link KvMap#replaceIfVersion} or {@link KvMap#removeIfVersion}:
   * a short, URL-safe text that also serves as an HTTP ETag.
   *
   * <p>It is a hash of the stored key and value. It changes with any byte of the value, including
   * fields that the codec skips, and is the same on every node. It does not count writes: a value
   * that is changed back has its earlier version, and a new expiry leaves the version alone.
   *
   * @throws LargeValueException if the value is a large value
   */
  public String version() {
    return MapFormat.version(stored.key(), stored.value());
  }

  KeyValue stored() {
    return stored;
  }

  /** Throws {@link UnsupportedOperationException}; write through the map. */
  @Override
  public V setValue(V newValue) {
    throw new UnsupportedOperationException(
        "cannot modify the entry, because it is read-only; write to the map instead");
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o == this
        || (o instanceof Map.Entry<?, ?> other
            && getKey().equals(other.getKey())
            && getValue().equals(other.getValue()));
  }

  @Override
  public int hashCode() {
    return getKey().hashCode() ^ getValue().hashCode();
  }

  @Override
  public String toString() {
    return isReadable() ? getKey() + "=" + getValue() : "unreadable " + stored;
  }
}
