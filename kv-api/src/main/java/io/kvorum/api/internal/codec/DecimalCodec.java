// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/*
 * Implementation notes. A number other than zero is 0.DIGITS times ten to the exponent, where the
 * first and the last digit are not 0.
 *
 *   decimal  := negative | 80 | positive | scaled
 *   positive := 81  int32 exponent  ASCII digits  2E
 *   negative := the bytes of its absolute value, with all bits inverted
 *   scaled   := 82  int32 scale  the unscaled value in two's complement
 *
 * The last byte is lower than any digit, so that inverting the bits also inverts the order. A value
 * is scaled only if it would decode with another scale otherwise. Releases before 0.12 refuse it.
 */

/** See {@link Codec#decimal}. */
public enum DecimalCodec implements Codec<BigDecimal> {
  /** Writes equal numbers alike, and in their order. It reads the bytes of both codecs. */
  PLAIN,
  /** For the values of a map. */
  WITH_SCALE;

  private static final byte ZERO = (byte) 0x80;
  private static final byte POSITIVE = (byte) 0x81;
  private static final byte SCALED = (byte) 0x82;
  private static final byte END = '.';
  private static final int HEAD = 1 + Integer.BYTES;

  /** 100 decodes as 100 rather than 1E+2, but a huge exponent must not become as many digits. */
  private static final int MAX_RESTORED_ZEROS = 64;

  @Override
  public byte[] encode(BigDecimal value) {
    byte[] plain = plain(value);
    return this == PLAIN || ofPlain(plain).scale() == value.scale() ? plain : scaled(value);
  }

  private static byte[] scaled(BigDecimal value) {
    byte[] unscaled = value.unscaledValue().toByteArray();
    ByteBuffer out = ByteBuffer.allocate(HEAD + unscaled.length);
    return out.put(SCALED).putInt(value.scale()).put(unscaled).array();
  }

  private static byte[] plain(BigDecimal value) {
    if (value.signum() == 0) {
      return new byte[] {ZERO};
    }
    long exponent = (long) value.precision() - value.scale();
    if (exponent > Integer.MAX_VALUE) {
      throw new InvalidArgumentException(
          "cannot decode the decimal number: the exponent " + exponent + " does not fit an int");
    }
    byte[] digits = value.unscaledValue().abs().toString().getBytes(StandardCharsets.US_ASCII);
    int length = digits.length;
    while (digits[length - 1] == '0') {
      length--;
    }
    ByteBuffer out = ByteBuffer.allocate(HEAD + length + 1);
    out.put(POSITIVE).putInt((int) exponent ^ Integer.MIN_VALUE).put(digits, 0, length).put(END);
    return value.signum() > 0 ? out.array() : inverted(out.array());
  }

  @Override
  public BigDecimal decode(byte[] bytes) {
    if (bytes.length <= HEAD || bytes[0] != SCALED) {
      return ofPlain(bytes);
    }
    BigInteger unscaled = new BigInteger(bytes, HEAD, bytes.length - HEAD);
    BigDecimal value = new BigDecimal(unscaled, ByteBuffer.wrap(bytes).getInt(1));
    if (!Arrays.equals(WITH_SCALE.encode(value), bytes)) {
      throw notADecimal();
    }
    return value;
  }

  private static BigDecimal ofPlain(byte[] bytes) {
    BigDecimal value = BigDecimal.ZERO;
    if (bytes.length > HEAD + 1) {
      value = bytes[0] == POSITIVE ? positive(bytes) : positive(inverted(bytes)).negate();
    }
    if (!Arrays.equals(plain(value), bytes)) {
      throw notADecimal();
    }
    return value.scale() < 0 && value.scale() >= -MAX_RESTORED_ZEROS ? value.setScale(0) : value;
  }

  private static BigDecimal positive(byte[] bytes) {
    int exponent = ByteBuffer.wrap(bytes).getInt(1) ^ Integer.MIN_VALUE;
    String digits = new String(bytes, HEAD, bytes.length - HEAD - 1, StandardCharsets.US_ASCII);
    try {
      return new BigDecimal(new BigInteger(digits), Math.subtractExact(digits.length(), exponent));
    } catch (NumberFormatException | ArithmeticException e) {
      throw notADecimal();
    }
  }

  private static byte[] inverted(byte[] bytes) {
    byte[] inverted = new byte[bytes.length];
    for (int i = 0; i < bytes.length; i++) {
      inverted[i] = (byte) ~bytes[i];
    }
    return inverted;
  }

  private static InvalidArgumentException notADecimal() {
    return new InvalidArgumentException(
        "cannot decode the value: the bytes are not a decimal number");
  }
}
