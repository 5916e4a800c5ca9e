// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

/**
 * Iterates over the visible keys of a range at one point in time. Read it from one thread at a
 * time, and close it. Any thread may close it, also during a step. When its store closes or the
 * content of the store is replaced, the cursor is closed too, and every call except {@link
 * #close()} throws {@link IllegalStateException}.
 *
 * <pre>{@code
 * try (MvccCursor cursor = kv.openCursor(range)) {
 *   while (cursor.next()) {
 *     bytes += cursor.key().length + cursor.valueLength();
 *   }
 * }
 * }</pre>
 */
public interface MvccCursor extends AutoCloseable {

  /**
   * Moves to the next visible key; false when there is none. Call it before you read the first key.
   */
  boolean next();

  /**
   * Returns the read timestamp: the cursor shows all commits up to it and none above. A {@link
   * ReplicatedKv#watch(KeyRange, long) watch} after this timestamp continues without a gap.
   */
  long readTimestamp();

  /** Returns the current key, in a fresh array. */
  byte[] key();

  /**
   * Returns the current value, in a fresh array.
   *
   * @throws LargeValueException if it {@link #isLarge}
   */
  byte[] value();

  /** Returns whether the current value is large. A large value is not loaded into an array. */
  boolean isLarge();

  /** Returns the length of the current value, in bytes. */
  long valueLength();

  /** Returns the current key and value; for a large value, without its bytes. */
  default KeyValue entry() {
    return isLarge() ? KeyValue.large(key(), valueLength()) : new KeyValue(key(), value());
  }

  /** Returns the commit timestamp of the current version. */
  long commitTs();

  /** Returns the timestamp at which the current value expires; 0 for never. */
  long expireAt();

  /** Closes the cursor. Idempotent. */
  @Override
  void close();
}
