// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A write or removal of one key, as a {@link FeedHandler} receives it. Decoded on first use. */
public final class MapChange<K, V> {

  private final MapFormat<K, V> format;
  private final byte[] key;
  private final @Nullable KvEntry<K, V> written;
  private final long expireAt;

  private MapChange(
      MapFormat<K, V> format, byte[] key, @Nullable KvEntry<K, V> written, long expireAt) {
    this.format = format;
    this.key = key;
    this.written = written;
    this.expireAt = expireAt;
  }

  static <K, V> MapChange<K, V> write(MapFormat<K, V> format, KeyValue entry, long expireAt) {
    return new MapChange<>(format, entry.key(), format.toEntry(entry), expireAt);
  }

  static <K, V> MapChange<K, V> removal(MapFormat<K, V> format, byte[] key) {
    return new MapChange<>(format, key, null, 0);
  }

  /** Returns the key. Throws as {@link KvEntry#getKey} does. */
  public K key() {
    return format.toKey(key);
  }

  /** Returns the new value; null for a removal. Throws as {@link KvEntry#getValue} does. */
  public @Nullable V value() {
    return written == null ? null : written.getValue();
  }

  /** Returns whether the key was removed or has expired. It may have been absent before. */
  public boolean isRemoval() {
    return written == null;
  }

  /**
   * Returns whether {@link #key} and {@link #value} return normally. A handler that lets their
   * exception escape is retried, so its feed stays at this commit.
   */
  public boolean isReadable() {
    try {
      Object _ = key();
      return written == null || written.isReadable();
    } catch (CodecException e) {
      return false;
    }
  }

  /** Returns the time at which the value expires, if it does. A removal follows then. */
  public Optional<Instant> expiry() {
    return MapFormat.expiry(expireAt);
  }

  byte[] storedKey() {
    return key;
  }

  long expireAt() {
    return expireAt;
  }

  @Override
  public String toString() {
    return written != null
        ? written.toString()
        : (isReadable() ? key() : "unreadable key") + " removed";
  }
}
