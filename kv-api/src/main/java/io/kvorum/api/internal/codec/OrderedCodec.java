// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Function;

/*
 * Implementation notes. The bytes, integers big-endian:
 *
 *   text     := UTF-8
 *   int32    := u32 (value with its sign bit turned over), int64 alike
 *   float64  := u64 (IEEE 754 bits; a positive one with its sign bit turned over, a negative one
 *               with all bits turned over)
 *   uuid     := u64 high u64 low
 *   instant  := int64 seconds since 1970, u32 nanoseconds
 *   duration := int64 seconds, u32 nanoseconds
 *   date     := int64 days since 1970
 */

/**
 * A codec whose bytes sort as its values do.
 *
 * @param length of all encodings; -1 if they differ in length
 */
public record OrderedCodec<T>(
    int length, Function<T, byte[]> encoder, Function<ByteBuffer, T> decoder) implements Codec<T> {

  public static final Codec<byte[]> BYTES =
      new OrderedCodec<>(-1, value -> value, OrderedCodec::rest);

  public static final Codec<String> UTF_8 =
      new OrderedCodec<>(-1, OrderedCodec::toUtf8, OrderedCodec::fromUtf8);

  public static final Codec<Boolean> BOOLEAN =
      new OrderedCodec<>(1, value -> new byte[] {(byte) (value ? 1 : 0)}, OrderedCodec::toBoolean);

  public static final Codec<Integer> INT32 =
      new OrderedCodec<>(
          Integer.BYTES,
          value -> allocate(Integer.BYTES).putInt(value ^ Integer.MIN_VALUE).array(),
          in -> in.getInt() ^ Integer.MIN_VALUE);

  public static final Codec<Long> INT64 =
      new OrderedCodec<>(
          Long.BYTES,
          value -> allocate(Long.BYTES).putLong(value ^ Long.MIN_VALUE).array(),
          in -> in.getLong() ^ Long.MIN_VALUE);

  public static final Codec<Double> FLOAT64 =
      new OrderedCodec<>(
          Long.BYTES,
          value -> allocate(Long.BYTES).putLong(sortable(Double.doubleToLongBits(value))).array(),
          OrderedCodec::toDouble);

  public static final Codec<UUID> UUIDS =
      new OrderedCodec<>(
          2 * Long.BYTES,
          value ->
              allocate(2 * Long.BYTES)
                  .putLong(value.getMostSignificantBits())
                  .putLong(value.getLeastSignificantBits())
                  .array(),
          in -> new UUID(in.getLong(), in.getLong()));

  public static final Codec<Instant> INSTANT =
      new OrderedCodec<>(
          Long.BYTES + Integer.BYTES,
          value ->
              allocate(Long.BYTES + Integer.BYTES)
                  .putLong(value.getEpochSecond() ^ Long.MIN_VALUE)
                  .putInt(value.getNano())
                  .array(),
          in -> Instant.ofEpochSecond(in.getLong() ^ Long.MIN_VALUE, nanos(in)));

  public static final Codec<Duration> DURATION =
      new OrderedCodec<>(
          Long.BYTES + Integer.BYTES,
          value ->
              allocate(Long.BYTES + Integer.BYTES)
                  .putLong(value.getSeconds() ^ Long.MIN_VALUE)
                  .putInt(value.getNano())
                  .array(),
          in -> Duration.ofSeconds(in.getLong() ^ Long.MIN_VALUE, nanos(in)));

  public static final Codec<LocalDate> DATE =
      new OrderedCodec<>(
          Long.BYTES,
          value -> INT64.encode(value.toEpochDay()),
          in -> LocalDate.ofEpochDay(in.getLong() ^ Long.MIN_VALUE));

  /** Converts an int for a codec of longs, as the compiler would for a typed parameter. */
  public static Object widen(Object value, Codec<?> codec) {
    return value instanceof Integer number && codec.equals(INT64)
        ? (Object) number.longValue()
        : value;
  }

  @Override
  public byte[] encode(T value) {
    return encoder.apply(value);
  }

  @Override
  public T decode(byte[] bytes) {
    if (length >= 0 && bytes.length != length) {
      throw new InvalidArgumentException(
          "cannot decode the value: there are " + bytes.length + " bytes instead of " + length);
    }
    return decoder.apply(ByteBuffer.wrap(bytes));
  }

  private static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocate(bytes);
  }

  private static boolean toBoolean(ByteBuffer in) {
    byte value = in.get();
    if (value != 0 && value != 1) {
      throw new InvalidArgumentException(
          "cannot decode the value: the byte " + value + " is not a valid boolean");
    }
    return value == 1;
  }

  private static int nanos(ByteBuffer in) {
    int nanos = in.getInt();
    if (nanos < 0 || nanos > 999_999_999) {
      throw new InvalidArgumentException(
          "cannot decode the value: the nanosecond field is "
              + nanos
              + ", but must be between 0 and 999999999");
    }
    return nanos;
  }

  private static double toDouble(ByteBuffer in) {
    long bits = unsortable(in.getLong());
    double value = Double.longBitsToDouble(bits);
    if (Double.doubleToLongBits(value) != bits) { // a NaN that encode never writes
      throw new InvalidArgumentException("cannot decode the value: the bytes are not a double");
    }
    return value;
  }

  private static long sortable(long bits) {
    return bits < 0 ? ~bits : bits ^ Long.MIN_VALUE;
  }

  private static long unsortable(long bits) {
    return bits < 0 ? bits ^ Long.MIN_VALUE : ~bits;
  }

  private static byte[] rest(ByteBuffer in) {
    byte[] rest = new byte[in.remaining()];
    in.get(rest);
    return rest;
  }

  /* An unpaired surrogate is invalid. String.getBytes would map many such strings to one key. */
  /* String's own conversions are much faster, but replace bad input instead of reporting it. */
  private static byte[] toUtf8(String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (new String(bytes, StandardCharsets.UTF_8).equals(text)) {
      return bytes;
    }
    throw new InvalidArgumentException(
        "cannot encode the text as UTF-8: it contains an incomplete surrogate pair");
  }

  @SuppressWarnings("ByteBufferBackingArray") // decode wraps the whole array
  private static String fromUtf8(ByteBuffer in) {
    byte[] bytes = in.array();
    String text = new String(bytes, StandardCharsets.UTF_8);
    if (text.indexOf(0xFFFD) < 0 || Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes)) {
      return text;
    }
    throw new InvalidArgumentException("cannot decode the text: the bytes are not UTF-8");
  }
}
