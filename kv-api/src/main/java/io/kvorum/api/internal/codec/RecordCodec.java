// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.codec;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records whose bytes sort by the first component, then by the second, and so on, see {@link
 * RecordEncoder}.
 */
public final class RecordCodec<R extends Record> implements Codec<R> {

  /** One component: how it is read from a record, and how it is written. */
  private record Part(String name, Method accessor, Codec<Object> codec) {

    int length() {
      return RecordEncoder.lengthOf(codec);
    }

    @Nullable Object of(Object record) {
      return call(() -> accessor.invoke(record));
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

    @SuppressWarnings("unchecked") // each codec keeps its type
    Part withScale() {
      Codec<?> plain = codec;
      Codec<?> scaled =
          plain instanceof RecordCodec<?> nested
              ? nested.withScale()
              : plain.equals(DecimalCodec.PLAIN) ? DecimalCodec.WITH_SCALE : plain;
      return new Part(name, accessor, (Codec<Object>) scaled);
    }

    boolean isNull(byte[] bytes) {
      return !accessor.getReturnType().isPrimitive()
          && Arrays.equals(bytes, RecordEncoder.lowest(codec));
    }
  }

  private final Constructor<R> constructor;
  private final List<Part> parts;

  private RecordCodec(Constructor<R> constructor, List<Part> parts) {
    this.constructor = constructor;
    this.parts = parts;
  }

  public static <R extends Record> RecordCodec<R> of(Class<R> type) {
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
            : part.isEnum() ? byName(part) : RecordEncoder.codecOf(part);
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

  /** The codec that also writes the scale of its decimals; this one if it has none. */
  public RecordCodec<R> withScale() {
    List<Part> scaled = parts.stream().map(Part::withScale).toList();
    return scaled.equals(parts) ? this : new RecordCodec<>(constructor, scaled);
  }

  /**
   * Adds the index of each component under its name, such as "value.payer". The components of a
   * nested record go by its index, as in "value.2.street", so that it can be renamed.
   */
  public void addPlaces(String record, Map<String, Integer> places) {
    for (int i = 0; i < parts.size(); i++) {
      places.put(record + "." + parts.get(i).name(), i);
      Codec<?> codec = parts.get(i).codec();
      if (codec instanceof RecordCodec<?> nested) {
        nested.addPlaces(record + "." + i, places);
      }
    }
  }

  @Override
  public byte[] encode(R value) {
    RecordEncoder out = new RecordEncoder();
    R record = constructor.getDeclaringClass().cast(value);
    for (Part part : parts) {
      out.add(part.codec(), part.of(record));
    }
    return out.finish();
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
  public boolean endsWithNull(Object record) {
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
  public byte[] encodeComponents(int first, @Nullable Object[] components, boolean isBound) {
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
    RecordEncoder out = new RecordEncoder();
    for (int i = 0; i < components.length; i++) {
      Part part = parts.get(first + i);
      Object component = part.checked(components[i]);
      Codec<?> codec = part.codec();
      if (isBound && i == last && component != null && codec instanceof RecordCodec<?> nested) {
        out.add(Codec.bytes(), nested.encodeBound(component));
      } else {
        out.add(part.codec(), component);
      }
    }
    return out.components();
  }

  public boolean isInstance(@Nullable Object value) {
    return constructor.getDeclaringClass().isInstance(value);
  }

  public int components() {
    return parts.size();
  }

  public ComponentLayout layoutOf(int component) {
    return new ComponentLayout(parts.get(component).length(), false);
  }

  /** Whether these bytes of a key stand both for null and for the lowest value of a component. */
  public boolean mayBeNull(int component, byte[] encoded) {
    Part part = parts.get(component);
    return !part.accessor().getReturnType().isPrimitive()
        && (part.length() >= 0
            ? part.isNull(encoded)
            : RecordEncoder.endOfEscaped(encoded, 0) == 0);
  }

  /** The value that these bytes of a key stand for, if the component is not null. */
  public Object decodeComponent(int component, byte[] encoded) {
    Part part = parts.get(component);
    return part.codec()
        .decode(
            part.length() >= 0
                ? encoded
                : RecordEncoder.unescape(Arrays.copyOf(encoded, encoded.length - 2)));
  }

  /** Whether the named components, where they {@link #mayBeNull}, are null exactly as expected. */
  public boolean hasNulls(byte[] bytes, Map<Integer, Boolean> expected) {
    try {
      Split split = split(bytes);
      return expected.keySet().stream()
          .filter(i -> parts.get(i).isNull(split.encoded().get(i)))
          .allMatch(i -> Objects.equals(expected.get(i), split.nulls().get(i)));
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
      int end = part.length() >= 0 ? at + part.length() : RecordEncoder.endOfEscaped(bytes, at);
      if (end > bytes.length) {
        throw new InvalidArgumentException(
            "cannot decode the record: the data is truncated in component " + part.name());
      }
      byte[] own = Arrays.copyOfRange(bytes, at, end);
      encoded.add(part.length() >= 0 ? own : RecordEncoder.unescape(own));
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
