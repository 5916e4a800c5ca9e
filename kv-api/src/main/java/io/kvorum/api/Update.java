// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An atomic change of one key that depends on its value. An update is applied to the value that the
 * key has at the commit, so it needs no prior read, and concurrent updates do not conflict. Pass an
 * update to {@link ReplicatedKv#update}, {@link ReplicatedKv#write(java.util.List, java.util.List)}
 * or {@link Transaction#update}. Immutable.
 *
 * <pre>{@code
 * long highest = kv.update(Update.max(record, 42)).numbers().get(0);
 * UpdateResult claim = kv.update(Update.putIfAbsent(name, id));
 * byte[] owner = claim.isApplied() ? id : claim.found();
 * }</pre>
 *
 * <p><b>Numbers</b> have the bytes of {@link Codec#int64}. An update of a number refuses any other
 * value, and a sum beyond the range of a long, with {@link InvalidArgumentException}.
 *
 * <p><b>Expiry.</b> An update keeps the expiry of the value that it changes. A value that it
 * creates never expires. {@link #withTimeToLive} and {@link #withTimeToLiveIfAbsent} change that.
 *
 * <p><b>Large values</b> cannot be updated. The call ends with {@link LargeValueException}, or with
 * {@link InvalidArgumentException} if the commit of a transaction finds a large value.
 */
public final class Update {

  private static final byte[] NONE = {};

  /** The operation of an update. Later versions may add kinds. */
  public enum Kind {
    ADD,
    MIN,
    MAX,
    PUT_IF_ABSENT,
    COMPARE_AND_SET,
    COMPARE_AND_DELETE,
    EXPIRE;

    /**
     * Returns whether this kind changes a number. The other kinds have a condition, which may not
     * hold.
     */
    public boolean isNumeric() {
      return this == ADD || this == MIN || this == MAX;
    }
  }

  private final Kind kind;
  private final byte[] key;
  private final byte[] expected;
  private final byte[] value;
  private final long timeToLiveMillis;
  private final boolean keepsExpiry;

  private Update(
      Kind kind,
      byte[] key,
      byte[] expected,
      byte[] value,
      long timeToLiveMillis,
      boolean keepsExpiry) {
    this.kind = kind;
    this.key = key;
    this.expected = expected;
    this.value = value;
    this.timeToLiveMillis = timeToLiveMillis;
    this.keepsExpiry = keepsExpiry;
  }

  private static Update of(Kind kind, byte[] key, byte[] expected, byte[] value) {
    Preconditions.notNull(key, "key");
    Preconditions.notNull(expected, "expected");
    Preconditions.notNull(value, "value");
    if (key.length == 0 || key.length > MvccStore.MAX_KEY_BYTES) {
      throw new InvalidArgumentException(
          "key has "
              + key.length
              + " bytes; it must have between 1 and "
              + MvccStore.MAX_KEY_BYTES
              + " bytes");
    }
    return new Update(kind, key.clone(), expected.clone(), value.clone(), 0, true);
  }

  /** Adds to a number. An absent key counts as 0. */
  public static Update add(byte[] key, long delta) {
    return of(Kind.ADD, key, NONE, Codec.int64().encode(delta));
  }

  /** Writes the number if the key is absent or has a higher number. */
  public static Update min(byte[] key, long number) {
    return of(Kind.MIN, key, NONE, Codec.int64().encode(number));
  }

  /** Writes the number if the key is absent or has a lower number. */
  public static Update max(byte[] key, long number) {
    return of(Kind.MAX, key, NONE, Codec.int64().encode(number));
  }

  /** Writes a value, on the condition that the key has none. */
  public static Update putIfAbsent(byte[] key, byte[] value) {
    return of(Kind.PUT_IF_ABSENT, key, NONE, value);
  }

  /** Writes a value, on the condition that the key has the expected bytes. */
  public static Update compareAndSet(byte[] key, byte[] expected, byte[] value) {
    return of(Kind.COMPARE_AND_SET, key, expected, value);
  }

  /** Deletes a key, on the condition that it has the expected bytes. */
  public static Update compareAndDelete(byte[] key, byte[] expected) {
    return of(Kind.COMPARE_AND_DELETE, key, expected, NONE);
  }

  /**
   * Gives a value a new time to live, on the condition that the key has a value.
   *
   * @param timeToLive as in {@link Mutation#put(byte[], byte[], Duration)}
   */
  public static Update expireAfter(byte[] key, Duration timeToLive) {
    return of(Kind.EXPIRE, key, NONE, NONE).withTimeToLive(timeToLive);
  }

  /**
   * Returns the same update, after which the value expires {@code timeToLive} after the commit.
   *
   * @param timeToLive as in {@link Mutation#put(byte[], byte[], Duration)}
   * @throws InvalidArgumentException if this update deletes
   */
  public Update withTimeToLive(Duration timeToLive) {
    if (kind == Kind.COMPARE_AND_DELETE) {
      throw new InvalidArgumentException(
          "compareAndDelete cannot have a time to live, because it leaves no value");
    }
    return new Update(kind, key, expected, value, millis(timeToLive), false);
  }

  /**
   * Returns the same update, with a time to live for a value that it creates. A present value keeps
   * its expiry, so adds count within a fixed window.
   *
   * @param timeToLive as in {@link Mutation#put(byte[], byte[], Duration)}
   * @throws InvalidArgumentException if this update never creates a value
   */
  public Update withTimeToLiveIfAbsent(Duration timeToLive) {
    if (!kind.isNumeric() && kind != Kind.PUT_IF_ABSENT) {
      throw new InvalidArgumentException(
          "cannot use withTimeToLiveIfAbsent, because "
              + kind
              + " never creates a value; use withTimeToLive");
    }
    return new Update(kind, key, expected, value, millis(timeToLive), true);
  }

  private static long millis(Duration timeToLive) {
    return ((Mutation.Put) Mutation.put(NONE, NONE, timeToLive)).timeToLiveMillis();
  }

  public Kind kind() {
    return kind;
  }

  public byte[] key() {
    return key.clone();
  }

  /** Returns the bytes to compare with; empty if this update compares nothing. */
  public byte[] expected() {
    return expected.clone();
  }

  /** Returns the value to write, or the bytes of the number; empty if this update has neither. */
  public byte[] value() {
    return value.clone();
  }

  /** Returns the time to live in milliseconds; 0 for none. */
  public long timeToLiveMillis() {
    return timeToLiveMillis;
  }

  /** Returns whether a present value keeps its expiry. If not, it gets the time to live. */
  public boolean keepsExpiry() {
    return keepsExpiry;
  }

  /**
   * For implementations of the store: the effect of this update. This method writes nothing.
   *
   * @param current the value of the key and its expiry, or a delete if the key has no value
   * @return the mutation to write, which is {@code current} itself if nothing changes; null if the
   *     condition does not hold
   * @throws InvalidArgumentException if the value is not a number, or the sum overflows
   * @hidden
   */
  public @Nullable Mutation applyTo(Mutation current) {
    Preconditions.notNull(current, "current");
    Mutation.Put found = current instanceof Mutation.Put put ? put : null;
    return switch (kind) {
      case ADD, MIN, MAX -> found == null ? put(value(), null) : combine(found);
      case PUT_IF_ABSENT -> found == null ? put(value(), null) : null;
      case COMPARE_AND_SET -> isExpected(found) ? put(value(), found) : null;
      case COMPARE_AND_DELETE -> isExpected(found) ? Mutation.delete(key) : null;
      case EXPIRE -> found == null ? null : put(found.value(), found);
    };
  }

  private boolean isExpected(Mutation.@Nullable Put found) {
    return found != null && Arrays.equals(found.value(), expected);
  }

  private Mutation combine(Mutation.Put found) {
    if (found.value().length != Long.BYTES) {
      throw refusal("has " + found.value().length + " bytes, so it is no number of Codec.int64()");
    }
    long before = Codec.int64().decode(found.value());
    long operand = Codec.int64().decode(value);
    long after;
    if (kind == Kind.ADD) {
      try {
        after = Math.addExact(before, operand);
      } catch (ArithmeticException e) {
        throw refusal("is " + before + ", and adding " + operand + " would overflow a long");
      }
    } else {
      after = kind == Kind.MIN ? Math.min(before, operand) : Math.max(before, operand);
    }
    return after == before && keepsExpiry ? found : put(Codec.int64().encode(after), found);
  }

  private Mutation put(byte[] bytes, Mutation.@Nullable Put found) {
    return found != null && keepsExpiry
        ? new Mutation.Put(key(), bytes, found.expireAt(), found.timeToLiveMillis())
        : new Mutation.Put(key(), bytes, 0, timeToLiveMillis);
  }

  private InvalidArgumentException refusal(String why) {
    return new InvalidArgumentException(
        "the value of key " + shownKey() + " " + why + "; nothing was written");
  }

  /* A key may have 64 KiB, and the message of a refusal is stored. */
  private String shownKey() {
    int shown = Math.min(key.length, 64);
    return HexFormat.of().formatHex(key, 0, shown) + (shown < key.length ? "..." : "");
  }

  @Override
  public boolean equals(@Nullable Object o) {
    return o instanceof Update other
        && kind == other.kind
        && Arrays.equals(key, other.key)
        && Arrays.equals(expected, other.expected)
        && Arrays.equals(value, other.value)
        && timeToLiveMillis == other.timeToLiveMillis
        && keepsExpiry == other.keepsExpiry;
  }

  @Override
  public int hashCode() {
    return Objects.hash(kind, Arrays.hashCode(key), Arrays.hashCode(value), timeToLiveMillis);
  }

  /** Returns the kind and the key in hex: values stay out of logs. */
  @Override
  public String toString() {
    return "Update[" + kind + ", key=" + shownKey() + "]";
  }
}
