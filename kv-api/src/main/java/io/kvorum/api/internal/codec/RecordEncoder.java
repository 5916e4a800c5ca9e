// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.BitSet;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/*
 * Implementation notes. The bytes are those of the components, one after the other. Fixed lengths
 * need no mark of their end. In a component of variable length each byte 00 becomes 00 FF, and 00
 * 01 ends the component. So a shorter text sorts before every text that begins with it, as it does
 * outside a record.
 *
 * A boolean is the byte 00 or 01, an enum its name as a text. A null has the lowest bytes of its type:
 * zeros, or an empty component. Only a record with a null ends with a bit set of its null
 * components, the lowest bit first and without trailing zero bytes.
 */

/** Writes the bytes of {@link Codec#ofRecord}, one component after the other. One use. */
public final class RecordEncoder {

  private static final byte ESCAPED = (byte) 0xFF;
  private static final byte END = 1;

  private static final Map<Class<?>, Codec<?>> CODECS =
      Map.ofEntries(
          Map.entry(String.class, OrderedCodec.UTF_8),
          Map.entry(byte[].class, OrderedCodec.BYTES),
          Map.entry(boolean.class, OrderedCodec.BOOLEAN),
          Map.entry(Boolean.class, OrderedCodec.BOOLEAN),
          Map.entry(int.class, OrderedCodec.INT32),
          Map.entry(Integer.class, OrderedCodec.INT32),
          Map.entry(long.class, OrderedCodec.INT64),
          Map.entry(Long.class, OrderedCodec.INT64),
          Map.entry(double.class, OrderedCodec.FLOAT64),
          Map.entry(Double.class, OrderedCodec.FLOAT64),
          Map.entry(BigDecimal.class, Codec.decimal()),
          Map.entry(LocalDate.class, OrderedCodec.DATE),
          Map.entry(Duration.class, OrderedCodec.DURATION),
          Map.entry(UUID.class, OrderedCodec.UUIDS),
          Map.entry(Instant.class, OrderedCodec.INSTANT));

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final BitSet nulls = new BitSet();
  private int count;

  /** The codec for a component that is neither a record nor an enum; null if there is none. */
  @SuppressWarnings("unchecked") // the caller encodes only values of this type
  public static @Nullable Codec<Object> codecOf(Class<?> type) {
    return (Codec<Object>) CODECS.get(type);
  }

  /** The length of all encodings of a component; -1 if they differ in length. */
  public static int lengthOf(Codec<?> codec) {
    return codec instanceof OrderedCodec<?> ordered ? ordered.length() : -1;
  }

  /** The bytes in the place of a null. */
  public static byte[] lowest(Codec<?> codec) {
    return new byte[Math.max(0, lengthOf(codec))];
  }

  public <T> void add(Codec<T> codec, @Nullable T component) {
    nulls.set(count++, component == null);
    byte[] bytes = component == null ? lowest(codec) : codec.encode(component);
    if (lengthOf(codec) >= 0) {
      out.writeBytes(bytes);
    } else {
      appendEscaped(out, bytes);
    }
  }

  /** The components so far, without the set of nulls. */
  public byte[] components() {
    return out.toByteArray();
  }

  /** The whole record. */
  public byte[] finish() {
    out.writeBytes(nulls.toByteArray());
    return out.toByteArray();
  }

  /** Appends bytes of variable length, and marks their end. */
  public static void appendEscaped(ByteArrayOutputStream out, byte[] plain) {
    byte[] escaped = new byte[2 * plain.length + 2];
    int length = 0;
    for (byte b : plain) {
      escaped[length++] = b;
      if (b == 0) {
        escaped[length++] = ESCAPED;
      }
    }
    escaped[length + 1] = END;
    out.write(escaped, 0, length + 2);
  }

  /**
   * Where the component that begins at {@code from} ends; beyond the last byte if it has no end
   * mark.
   */
  public static int endOfEscaped(byte[] bytes, int from) {
    int at = from;
    while (at + 1 < bytes.length && !(bytes[at] == 0 && bytes[at + 1] == END)) {
      at += bytes[at] == 0 ? 2 : 1;
    }
    return at + 1 < bytes.length ? at : bytes.length + 1;
  }

  /** The bytes of a component without its escapes and end mark. */
  public static byte[] unescape(byte[] bytes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(bytes.length);
    for (int i = 0; i < bytes.length; i++) {
      out.write(bytes[i]);
      if (bytes[i] == 0) {
        i++;
        if (i == bytes.length || bytes[i] != ESCAPED) {
          throw new InvalidArgumentException(
              "cannot decode the record: the bytes are damaged, or were written with"
                  + " another codec (invalid escape sequence)");
        }
      }
    }
    return out.toByteArray();
  }
}
