// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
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

/** Records whose bytes sort by the first component, then by the second, and so on. */
final class RecordCodec<R extends Record> implements Codec<R> {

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
          Map.entry(BigDecimal.class, DecimalCodec.INSTANCE),
          Map.entry(LocalDate.class, OrderedCodec.DATE),
          Map.entry(Duration.class, OrderedCodec.DURATION),
          Map.entry(UUID.class, OrderedCodec.UUIDS),
          Map.entry(Instant.class, OrderedCodec.INSTANT));

  /** One component: how it is read from a record, and how it is written. */
  private record Part(String name, Method accessor, Codec<Object> codec) {

    int length() {
      return codec instanceof OrderedCodec<Object> ordered ? ordered.length() : -1;
    }

    /** The bytes in the place of a null. */
    byte[] lowest() {
      return new byte[Math.max(0, length())];
    }

    @Nullable Object of(Object record) {
      return call(() -> accessor.invoke(record));
    }

    byte[] encode(@Nullable Object component) {
      return component == null ? lowest() : codec.encode(component);
    }

    /** Checks the type of a component that does not come from a record. */
    @Nullable Object checked(@Nullable Object given) {
      Class<?> type = accessor.getReturnType();
      Object component = given == null ? null : OrderedCodec.widen(given, codec);
      Class<?> boxed = MethodType.methodType(type).wrap().returnType();
      if (component == null ? type.isPrimitive() : !boxed.isInstance(component)) {
        throw new InvalidArgumentException(
            "component "
                + name
                + " of the key has the type "
                + type.getTypeName()
                + ", but the argument is "
                + (given == null ? "null" : given.getClass().getTypeName()));
      }
      return component;
    }

    void write(byte[] bytes, ByteArrayOutputStream out) {
      if (length() >= 0) {
        out.writeBytes(bytes);
        return;
      }
      for (byte b : bytes) {
        out.write(b);
        if (b == 0) {
          out.write(ESCAPED);
        }
      }
      out.write(0);
      out.write(END);
    }

    boolean isNull(byte[] bytes) {
      return !accessor.getReturnType().isPrimitive() && Arrays.equals(bytes, lowest());
    }
  }

  private final Constructor<R> constructor;
  private final List<Part> parts;

  private RecordCodec(Constructor<R> constructor, List<Part> parts) {
    this.constructor = constructor;
    this.parts = parts;
  }

  static <R extends Record> RecordCodec<R> of(Class<R> type) {
    return of(type, List.of());
  }

  private static <R extends Record> RecordCodec<R> of(Class<R> type, List<Class<?>> enclosing) {
    if (enclosing.contains(type)) {
      throw new InvalidArgumentException(
          "cannot create a codec: the record "
              + type.getName()
              + " contains itself; use Codec.of for a recursive record");
    }
    List<Class<?>> path = new ArrayList<>(enclosing);
    path.add(type);
    List<Part> parts = new ArrayList<>();
    RecordComponent[] components = type.getRecordComponents();
    try {
      for (RecordComponent component : components) {
        component.getAccessor().setAccessible(true);
        parts.add(new Part(component.getName(), component.getAccessor(), codec(component, path)));
      }
      Constructor<R> constructor =
          type.getDeclaredConstructor(
              Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      return new RecordCodec<>(constructor, parts);
    } catch (InaccessibleObjectException e) {
      throw new InvalidArgumentException(
          type.getName()
              + " is not accessible; open its package to io.kvorum.api, or use Codec.of");
    } catch (NoSuchMethodException e) {
      throw new AssertionError("internal error: the record has no canonical constructor", e);
    }
  }

  @SuppressWarnings("unchecked") // the codec of a component is that of its type
  private static Codec<Object> codec(RecordComponent component, List<Class<?>> path) {
    Class<?> part = component.getType();
    Codec<?> codec =
        part.isRecord()
            ? of(part.asSubclass(Record.class), path)
            : part.isEnum() ? byName(part) : CODECS.get(part);
    if (codec == null) {
      throw new InvalidArgumentException(
          "component "
              + component.getName()
              + " of "
              + component.getDeclaringRecord().getName()
              + " is a "
              + part.getName()
              + "; the supported types are String, byte[], boolean, int, long, double,"
              + " BigDecimal, UUID, Instant, LocalDate, Duration, enums, and records of them");
    }
    return (Codec<Object>) codec;
  }

  private static Codec<Enum<?>> byName(Class<?> type) {
    Map<String, Enum<?>> constants = new HashMap<>();
    for (Object constant : type.getEnumConstants()) {
      constants.put(((Enum<?>) constant).name(), (Enum<?>) constant);
    }
    return OrderedCodec.UTF_8.as(
        name -> {
          Enum<?> constant = constants.get(name);
          if (constant == null) {
            throw new InvalidArgumentException(
                "cannot decode the record: the enum "
                    + type.getName()
                    + " has no constant "
                    + name);
          }
          return constant;
        },
        Enum::name);
  }

  @Override
  public byte[] encode(R value) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    R record = constructor.getDeclaringClass().cast(value);
    BitSet nulls = new BitSet();
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      Object component = part.of(record);
      nulls.set(i, component == null);
      part.write(part.encode(component), out);
    }
    out.writeBytes(nulls.toByteArray());
    return out.toByteArray();
  }

  /**
   * A record as the bound of a range: without its set of nulls, so that it does not sort after the
   * record with the lowest values. The same holds for a nested record that only nulls follow.
   */
  byte[] encodeBound(Object value) {
    R record = constructor.getDeclaringClass().cast(value);
    return encodeComponents(0, parts.stream().map(part -> part.of(record)).toArray(), true);
  }

  /** Whether the last component is null, or is a record that ends with null. */
  boolean endsWithNull(Object record) {
    if (parts.isEmpty()) {
      return false;
    }
    Part last = parts.get(parts.size() - 1);
    Object component = last.of(constructor.getDeclaringClass().cast(record));
    Codec<?> codec = last.codec();
    return component == null
        || (codec instanceof RecordCodec<?> nested && nested.endsWithNull(component));
  }

  /** The bytes of consecutive components, of which the first has the index {@code first}. */
  byte[] encodeComponents(int first, @Nullable Object[] components, boolean isBound) {
    if (first + components.length > parts.size()) {
      throw new InvalidArgumentException(
          "too many key components: the key has "
              + parts.size()
              + " components, but "
              + (first + components.length)
              + " were given");
    }
    int last = components.length - 1;
    while (last > 0 && components[last] == null) {
      last--;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int i = 0; i < components.length; i++) {
      Part part = parts.get(first + i);
      Object component = part.checked(components[i]);
      Codec<?> codec = part.codec();
      if (isBound && i == last && component != null && codec instanceof RecordCodec<?> nested) {
        part.write(nested.encodeBound(component), out);
      } else {
        part.write(part.encode(component), out);
      }
    }
    return out.toByteArray();
  }

  boolean isInstance(@Nullable Object value) {
    return constructor.getDeclaringClass().isInstance(value);
  }

  /** Whether each of the leading components is null exactly if {@code expected} says so. */
  boolean hasLeadingNulls(byte[] bytes, List<Boolean> expected) {
    try {
      BitSet nulls = split(bytes).nulls();
      return IntStream.range(0, expected.size()).allMatch(i -> nulls.get(i) == expected.get(i));
    } catch (InvalidArgumentException e) {
      return true; // the listing reports this key as unreadable
    }
  }

  @Override
  public R decode(byte[] bytes) {
    Split split = split(bytes);
    @Nullable Object[] components = new Object[parts.size()];
    for (int i = 0; i < components.length; i++) {
      components[i] =
          split.nulls().get(i) ? null : parts.get(i).codec().decode(split.encoded().get(i));
    }
    return call(() -> constructor.newInstance(components));
  }

  private record Split(List<byte[]> encoded, BitSet nulls) {}

  private Split split(byte[] bytes) {
    List<byte[]> encoded = new ArrayList<>(parts.size());
    int at = 0;
    for (Part part : parts) {
      int end = part.length() >= 0 ? at + part.length() : end(bytes, at);
      if (end > bytes.length) {
        throw new InvalidArgumentException(
            "cannot decode the record: the data is truncated in component " + part.name());
      }
      byte[] own = Arrays.copyOfRange(bytes, at, end);
      encoded.add(part.length() >= 0 ? own : plain(own));
      at = part.length() >= 0 ? end : end + 2;
    }
    return new Split(encoded, nulls(Arrays.copyOfRange(bytes, at, bytes.length), encoded));
  }

  /** Reads the bytes behind the last component, which must be exactly what encode writes. */
  private BitSet nulls(byte[] rest, List<byte[]> encoded) {
    BitSet nulls = BitSet.valueOf(rest);
    if (nulls.toByteArray().length != rest.length
        || nulls.length() > parts.size()
        || !nulls.stream().allMatch(i -> parts.get(i).isNull(encoded.get(i)))) {
      throw new InvalidArgumentException(
          "cannot decode the record: the bytes hold more components than the record"
              + " type declares");
    }
    return nulls;
  }

  /**
   * Where the component that begins at {@code from} ends; beyond the last byte if it has no end
   * mark.
   */
  private static int end(byte[] bytes, int from) {
    int at = from;
    while (at + 1 < bytes.length && !(bytes[at] == 0 && bytes[at + 1] == END)) {
      at += bytes[at] == 0 ? 2 : 1;
    }
    return at + 1 < bytes.length ? at : bytes.length + 1;
  }

  /** The bytes of a component without its escapes and end mark. */
  private static byte[] plain(byte[] bytes) {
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

  /** A call by reflection. */
  private interface Call<T> {
    T run() throws ReflectiveOperationException;
  }

  private static <T> T call(Call<T> call) {
    try {
      return call.run();
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
