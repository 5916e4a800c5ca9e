// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.internal.KeyText;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Scalar;
import io.kvorum.records.internal.schema.Shape;
import io.kvorum.records.internal.table.PrimaryKey;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes primary keys from their JSON, to the same bytes as {@link PrimaryKey} does from Java. */
final class StoredKey {

  /** The lengths of those components of {@link Codec#ofRecord} that need no end mark. */
  private static final Map<Class<?>, Integer> FIXED_LENGTHS =
      Map.of(
          Boolean.class,
          1,
          Integer.class,
          4,
          Long.class,
          8,
          Double.class,
          8,
          LocalDate.class,
          8,
          Duration.class,
          12,
          Instant.class,
          12,
          UUID.class,
          16);

  private final Shape shape;
  private final @Nullable Scalar<?> scalar;

  StoredKey(Shape shape) {
    this.shape = shape;
    scalar = Scalar.named(requireNonNull(shape.type));
  }

  byte[] encode(Object node) {
    if (scalar == null) {
      return encodeRecord(shape, node);
    }
    Object key = scalar.fromJson(node);
    return key instanceof Number
        ? PrimaryKey.NUMBER.encode(key)
        : Codec.utf8().encode(key.toString());
  }

  /** The text of a simple key; empty for a record, and for bytes that are not a key. */
  Optional<String> decode(byte[] key) {
    if (scalar == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          Number.class.isAssignableFrom(scalar.type())
              ? PrimaryKey.NUMBER.decode(key).toString()
              : Codec.utf8().decode(key));
    } catch (IllegalArgumentException damaged) {
      return Optional.empty();
    }
  }

  /** An encoded key for a message: short, and without control characters. */
  String show(byte[] key) {
    return KeyText.of(decode(key).map(Codec.utf8()::encode).orElse(key));
  }

  /* The components of a key never change, so the shape has them in their declared order. */
  private static byte[] encodeRecord(Shape record, Object node) {
    ByteArrayOutputStream key = new ByteArrayOutputStream();
    BitSet nulls = new BitSet();
    int position = 0;
    for (String name : record.typedFields()) {
      Shape field = record.field(name);
      Scalar<?> type = Scalar.named(requireNonNull(field.type));
      Object value = Json.object(node).get(name);
      int length = type == null ? 0 : FIXED_LENGTHS.getOrDefault(type.type(), 0);
      nulls.set(position++, value == null);
      byte[] bytes =
          value == null
              ? new byte[length]
              : type == null ? encodeRecord(field, value) : encodeComponent(type, value);
      if (length == 0) {
        Index.appendEscaped(key, bytes);
      } else {
        key.writeBytes(bytes);
      }
    }
    key.writeBytes(nulls.toByteArray());
    return key.toByteArray();
  }

  private static byte[] encodeComponent(Scalar<?> type, Object node) {
    Object value = type.fromJson(node);
    if (value instanceof Boolean flag) {
      return new byte[] {(byte) (flag ? 1 : 0)};
    }
    return value instanceof Integer number ? Codec.int32().encode(number) : type.sortKey(node);
  }
}
