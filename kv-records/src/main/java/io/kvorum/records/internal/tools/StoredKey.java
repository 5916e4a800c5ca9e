// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.api.internal.codec.RecordEncoder;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.schema.Scalar;
import io.kvorum.records.internal.schema.Shape;
import io.kvorum.records.internal.table.PrimaryKey;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Encodes primary keys from their JSON, to the same bytes as {@link PrimaryKey} does from Java. */
final class StoredKey {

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
    RecordEncoder key = new RecordEncoder();
    for (String name : record.typedFields()) {
      Shape field = record.field(name);
      Scalar<?> type = Scalar.named(requireNonNull(field.type));
      Object value = Json.object(node).get(name);
      if (type == null) {
        key.add(Codec.bytes(), value == null ? null : encodeRecord(field, value));
      } else {
        Codec<Object> codec = requireNonNull(RecordEncoder.codecOf(type.type()));
        key.add(codec, value == null ? null : type.fromJson(value));
      }
    }
    return key.finish();
  }
}
