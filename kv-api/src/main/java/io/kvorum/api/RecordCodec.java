// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api;

import java.io.ByteArrayOutputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/*
 * Implementation notes. The bytes are those of the components, one after the other. Fixed lengths
 * need no mark of their end. In a part of another length each byte 00 becomes 00 FF, and 00 01 ends
 * the part. So a shorter text sorts before all that continue it, as it does by itself.
 */

/** Records whose bytes sort by the first component, then by the second, and so on. */
final class RecordCodec<R extends Record> implements Codec<R> {

  private static final byte ESCAPED = (byte) 0xFF;
  private static final byte END = 1;

  private static final Map<Class<?>, Codec<?>> CODECS =
      Map.of(
          String.class, OrderedCodec.UTF_8,
          byte[].class, OrderedCodec.BYTES,
          int.class, OrderedCodec.INT32,
          Integer.class, OrderedCodec.INT32,
          long.class, OrderedCodec.INT64,
          Long.class, OrderedCodec.INT64,
          double.class, OrderedCodec.FLOAT64,
          Double.class, OrderedCodec.FLOAT64,
          UUID.class, OrderedCodec.UUIDS,
          Instant.class, OrderedCodec.INSTANT);

  /** One component: how it is read from a record, and how it is written. */
  private record Part(String name, Method accessor, Codec<Object> codec) {

    int length() {
      return codec instanceof OrderedCodec<Object> ordered ? ordered.length() : -1;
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
          type.getName() + " contains itself; use Codec.of for a recursive record");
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
              + " cannot be reached; let its module open its package to io.kvorum.api, or use"
              + " Codec.of");
    } catch (NoSuchMethodException e) {
      throw new AssertionError("a record without its constructor", e);
    }
  }

  @SuppressWarnings("unchecked") // the codec of a component is that of its type
  private static Codec<Object> codec(RecordComponent component, List<Class<?>> path) {
    Class<?> part = component.getType();
    Codec<?> codec = part.isRecord() ? of(part.asSubclass(Record.class), path) : CODECS.get(part);
    if (codec == null) {
      throw new InvalidArgumentException(
          "component "
              + component.getName()
              + " of "
              + component.getDeclaringRecord().getName()
              + " is a "
              + part.getName()
              + "; allowed are String, byte[], int, long, double, UUID, Instant, and records of"
              + " them");
    }
    return (Codec<Object>) codec;
  }

  @Override
  public byte[] encode(R value) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Part part : parts) {
      Object component = call(() -> part.accessor().invoke(value));
      Given.notNull(component, part.name());
      byte[] bytes = part.codec().encode(component);
      if (part.length() >= 0) {
        out.writeBytes(bytes);
      } else {
        for (byte b : bytes) {
          out.write(b);
          if (b == 0) {
            out.write(ESCAPED);
          }
        }
        out.write(0);
        out.write(END);
      }
    }
    return out.toByteArray();
  }

  @Override
  public R decode(byte[] bytes) {
    Object[] components = new Object[parts.size()];
    int at = 0;
    for (int i = 0; i < components.length; i++) {
      Part part = parts.get(i);
      int end = part.length() >= 0 ? at + part.length() : end(bytes, at);
      if (end > bytes.length) {
        throw new InvalidArgumentException("the bytes end within component " + part.name());
      }
      byte[] own = Arrays.copyOfRange(bytes, at, end);
      components[i] = part.codec().decode(part.length() >= 0 ? own : plain(own));
      at = part.length() >= 0 ? end : end + 2;
    }
    if (at != bytes.length) {
      throw new InvalidArgumentException("the bytes hold more components than the record");
    }
    return call(() -> constructor.newInstance(components));
  }

  /** Where the part that begins here ends; beyond the last byte if it does not. */
  private static int end(byte[] bytes, int from) {
    int at = from;
    while (at + 1 < bytes.length && !(bytes[at] == 0 && bytes[at + 1] == END)) {
      at += bytes[at] == 0 ? 2 : 1;
    }
    return at + 1 < bytes.length ? at : bytes.length + 1;
  }

  /** The part without its marks. */
  private static byte[] plain(byte[] bytes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(bytes.length);
    for (int i = 0; i < bytes.length; i++) {
      out.write(bytes[i]);
      if (bytes[i] == 0) {
        i++;
        if (i == bytes.length || bytes[i] != ESCAPED) {
          throw new InvalidArgumentException(
              "a byte 0 is followed by a byte that is not allowed there");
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
