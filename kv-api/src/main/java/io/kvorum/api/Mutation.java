// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import static io.kvorum.api.internal.time.Timestamps.LOGICAL_BITS;

import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.text.KeyText;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;

/**
 * One change of one key. {@link #put} and {@link #delete} copy the arrays, so you may use a buffer
 * again for the next mutation. The constructors of the records do not copy: do not change an array
 * before the call that takes the mutation has returned.
 *
 * <pre>{@code
 * Duration anHour = Duration.ofHours(1);
 * kv.write(List.of(Mutation.put(key, value, anHour), Mutation.delete(oldKey)));
 * }</pre>
 */
public sealed interface Mutation permits Mutation.Put, Mutation.Delete {

  /** The longest time to live, in years. */
  int LONGEST_LIFE_YEARS = 1_000;

  /** Returns the key that changes. */
  byte[] key();

  /** Writes a value that never expires. */
  static Mutation put(byte[] key, byte[] value) {
    return put(key, value, 0);
  }

  /**
   * Writes a value that expires.
   *
   * @param expireAt the timestamp from which it is invisible, in the unit of commit timestamps:
   *     milliseconds since 1970 times 65,536. 0 for never. A replicated store refuses a timestamp
   *     that passed ten seconds ago or earlier, and a timestamp that looks like a time in another
   *     unit, such as System.currentTimeMillis()
   */
  static Mutation put(byte[] key, byte[] value, long expireAt) {
    return new Put(copy(key), copy(value), expireAt);
  }

  /**
   * Writes a value that expires some time after its commit. The clock of the log measures the time,
   * so neither the caller's clock nor the duration of the write matters.
   *
   * @param timeToLive from 1 ms to {@value #LONGEST_LIFE_YEARS} years
   * @throws InvalidArgumentException if {@code timeToLive} is outside that range
   */
  static Mutation put(byte[] key, byte[] value, Duration timeToLive) {
    Preconditions.notNull(timeToLive, "timeToLive");
    if (timeToLive.compareTo(Duration.ofMillis(1)) < 0
        || timeToLive.compareTo(Duration.ofDays(LONGEST_LIFE_YEARS * 366L)) > 0) {
      throw new InvalidArgumentException(
          "timeToLive is "
              + timeToLive
              + "; it must be between 1 ms and "
              + LONGEST_LIFE_YEARS
              + " years. Omit it for a value that never expires");
    }
    return new Put(copy(key), copy(value), 0, timeToLive.toMillis());
  }

  /** Writes a tombstone. */
  static Mutation delete(byte[] key) {
    return new Delete(copy(key));
  }

  /**
   * See {@link Mutation#put(byte[], byte[], long)} and {@link Mutation#put(byte[], byte[],
   * Duration)}.
   *
   * @param expireAt 0 if a time to live is given
   * @param timeToLiveMillis counted from the commit; 0 for none
   */
  record Put(byte[] key, byte[] value, long expireAt, long timeToLiveMillis) implements Mutation {

    /** A value without a time to live. */
    public Put(byte[] key, byte[] value, long expireAt) {
      this(key, value, expireAt, 0);
    }

    /**
     * Returns the timestamp from which the value is invisible if it commits at {@code commitTs}; 0
     * for never.
     */
    public long expireAt(long commitTs) {
      if (timeToLiveMillis == 0) {
        return expireAt;
      }
      long span = Math.min(timeToLiveMillis, Long.MAX_VALUE >>> LOGICAL_BITS) << LOGICAL_BITS;
      return commitTs > Long.MAX_VALUE - span ? Long.MAX_VALUE : commitTs + span;
    }

    @Override
    public boolean equals(Object o) {
      return o instanceof Put other
          && Arrays.equals(key, other.key)
          && Arrays.equals(value, other.value)
          && expireAt == other.expireAt
          && timeToLiveMillis == other.timeToLiveMillis;
    }

    @Override
    public int hashCode() {
      return Objects.hash(Arrays.hashCode(key), Arrays.hashCode(value), expireAt, timeToLiveMillis);
    }

    @Override
    public String toString() {
      return "Put[key="
          + hex(key)
          + ", value="
          + length(value)
          + " bytes, expireAt="
          + expireAt
          + (timeToLiveMillis == 0 ? "" : ", timeToLiveMillis=" + timeToLiveMillis)
          + "]";
    }
  }

  /** See {@link Mutation#delete}. */
  record Delete(byte[] key) implements Mutation {

    @Override
    public boolean equals(Object o) {
      return o instanceof Delete other && Arrays.equals(key, other.key);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(key);
    }

    @Override
    public String toString() {
      return "Delete[key=" + hex(key) + "]";
    }
  }

  /* Null is refused by the call that takes the mutation, with the name of the argument. */
  private static byte[] copy(byte[] bytes) {
    return bytes == null ? bytes : bytes.clone();
  }

  private static String hex(byte[] bytes) {
    return bytes == null ? "null" : KeyText.hex(bytes);
  }

  private static int length(byte[] bytes) {
    return bytes == null ? 0 : bytes.length;
  }
}
