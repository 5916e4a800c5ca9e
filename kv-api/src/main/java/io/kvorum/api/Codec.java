// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.codec.DecimalCodec;
import io.kvorum.api.internal.codec.OrderedCodec;
import io.kvorum.api.internal.codec.RecordCodec;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.UUID;
import java.util.function.Function;

/**
 * Turns keys or values of one type into bytes and back, for a {@link KvMap}. No key or value is
 * null. The built-in codecs preserve order: the bytes of a lower key sort before those of a higher
 * one, so a map streams its keys in their own order.
 *
 * <pre>{@code
 * // record Visit(String page, Instant at) {} is sorted by page, then by time
 * KvMap<Visit, String> visits = kv.map("visitors/", Codec.ofRecord(Visit.class), Codec.utf8());
 * Codec<Year> year = Codec.int32().as(Year::of, Year::getValue);
 * KvMap<Year, Long> totals = kv.map("totals/", year, Codec.int64());
 * }</pre>
 *
 * <p>For other values, pass the functions of your serialization library to {@link #of}. Both
 * methods may be called from any thread. Arrays are not copied, so a codec must not keep a
 * reference to them.
 */
public interface Codec<T> {

  /** Turns a value into bytes. */
  byte[] encode(T value);

  /**
   * Turns bytes into a value. Throws any exception for bytes that are not a valid encoding. The
   * built-in codecs store no type, so they accept bytes of another codec that happen to be valid.
   */
  T decode(byte[] bytes);

  /** A function that may throw checked exceptions, as the functions of many libraries do. */
  @FunctionalInterface
  interface Step<A, B> {
    B apply(A given) throws Exception;
  }

  /** Creates a codec from two functions, such as those of a JSON library. */
  static <T> Codec<T> of(Step<T, byte[]> encode, Step<byte[], T> decode) {
    Preconditions.notNull(encode, "encode");
    Preconditions.notNull(decode, "decode");
    return new FunctionCodec<>(encode, decode);
  }

  /** Returns a codec for strings, which sort by code point. */
  static Codec<String> utf8() {
    return OrderedCodec.UTF_8;
  }

  /** Returns a codec that stores arrays unchanged. They sort in unsigned order. */
  static Codec<byte[]> bytes() {
    return OrderedCodec.BYTES;
  }

  /** Returns a codec for integers, which sort in numeric order. */
  static Codec<Integer> int32() {
    return OrderedCodec.INT32;
  }

  /** Returns a codec for longs, which sort in numeric order. */
  static Codec<Long> int64() {
    return OrderedCodec.INT64;
  }

  /** Returns a codec for doubles, which sort in the order of {@link Double#compare}. */
  static Codec<Double> float64() {
    return OrderedCodec.FLOAT64;
  }

  /** Returns a codec for UUIDs, which sort as their string forms do. */
  static Codec<UUID> uuid() {
    return OrderedCodec.UUIDS;
  }

  /** Returns a codec for instants with nanosecond precision, which sort chronologically. */
  static Codec<Instant> instant() {
    return OrderedCodec.INSTANT;
  }

  /** Returns a codec for dates, which sort chronologically. */
  static Codec<LocalDate> date() {
    return OrderedCodec.DATE;
  }

  /** Returns a codec for durations with nanosecond precision, which sort in numeric order. */
  static Codec<Duration> duration() {
    return OrderedCodec.DURATION;
  }

  /**
   * Returns a codec for decimal numbers, which sort in the order of {@link BigDecimal#compareTo}.
   * As keys, 1.5 and 1.50 are the same, and decode as 1.5.
   *
   * <p>As the value of a map, a number keeps its scale from feature level 6 on, also within {@link
   * #ofRecord} and {@link #as}. A condition such as {@link KvMap#replace} ignores the scale. A
   * direct call of {@link #encode} gives the bytes of a key; {@link #decode} reads both forms.
   */
  static Codec<BigDecimal> decimal() {
    return DecimalCodec.PLAIN;
  }

  /**
   * Returns a codec for record keys, which sort by their first component, then by their second, and
   * so on. A component is a String, byte[], boolean, int, long, double, {@linkplain #decimal
   * BigDecimal}, UUID, Instant, LocalDate, Duration, an enum, or another such record. {@link
   * KvListing#under} selects keys by their leading components.
   *
   * <p>The bytes hold neither names nor types. You may rename components, but must not add, remove
   * or reorder them. A map remembers the names with which it was written, and refuses a record that
   * has one of them at another place. For values whose class may change, use a format with field
   * names.
   *
   * <p>An enum is stored and sorted by the name of its constant. A component may be null. Such a
   * key sorts just after the key that has the lowest value of the type in its place. In the bound
   * of a range, null stands for that lowest value.
   *
   * @throws InvalidArgumentException if a component has another type, or the record contains itself
   *     or is not accessible: a named module must open its package to {@code io.kvorum.api}
   */
  static <R extends Record> Codec<R> ofRecord(Class<R> type) {
    Preconditions.notNull(type, "type");
    return RecordCodec.of(type);
  }

  /**
   * Returns a codec for another type, which is turned into the type of this codec. The order of the
   * bytes stays the same.
   */
  default <U> Codec<U> as(
      Function<? super T, ? extends U> from, Function<? super U, ? extends T> to) {
    Preconditions.notNull(from, "from");
    Preconditions.notNull(to, "to");
    return new AdaptedCodec<>(this, from, to);
  }
}
