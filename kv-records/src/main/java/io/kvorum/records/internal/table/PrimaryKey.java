// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.Codec;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.internal.call.Preconditions;
import io.kvorum.api.internal.text.KeyText;
import io.kvorum.records.internal.schema.Binding;
import io.kvorum.records.internal.schema.RowCodec;
import io.kvorum.records.internal.schema.Scalar;
import io.kvorum.records.internal.schema.StoredText;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The field that identifies a row. Simple keys are stored as text, so that a person can type them.
 */
public record PrimaryKey<K>(Binding.Field field, Codec<K> codec) {

  public static final Codec<Object> NUMBER = Codec.utf8().as(PrimaryKey::parse, PrimaryKey::print);
  private static final Map<Class<?>, Codec<?>> CODECS =
      Map.of(
          String.class, Codec.utf8(),
          UUID.class, Codec.utf8().as(UUID::fromString, UUID::toString),
          Long.class, NUMBER,
          Integer.class,
              NUMBER.<Integer>as(number -> Math.toIntExact((Long) number), number -> number));

  @SuppressWarnings("unchecked") // the codec is chosen by the class of K
  public static <K> PrimaryKey<K> of(Binding.Field field, Class<K> keyType) {
    Class<?> type = boxed(field.accessor().getReturnType());
    if (type != boxed(keyType)) {
      throw new InvalidArgumentException(
          "wrong key class: the key field "
              + field.name()
              + " is a "
              + type.getName()
              + ", not a "
              + keyType.getName());
    }
    Codec<?> codec =
        type.isRecord() ? Codec.ofRecord(type.asSubclass(Record.class)) : CODECS.get(type);
    if (codec == null) {
      throw new InvalidArgumentException(
          "the key field " + field.name() + " must be a String, UUID, int, long or record");
    }
    return new PrimaryKey<>(field, (Codec<K>) codec);
  }

  @SuppressWarnings("unchecked") // the field is of type K
  public byte[] ofRow(RowCodec<?> rows, Object row) {
    K key = (K) Preconditions.notNull(field.of(Preconditions.notNull(row, "row")), field.name());
    try {
      return encode(key);
    } catch (InvalidArgumentException withoutField) {
      StoredText.check(
          rows.name(),
          field.name(),
          rows.shape().field(field.storedName()),
          field.binding().encode(key));
      throw withoutField;
    }
  }

  public byte[] encode(K key) {
    return codec.encode(Preconditions.notNull(key, "key"));
  }

  /** An encoded key for a message: short, and without control characters. */
  public String show(byte[] primaryKey) {
    K key = codec.decode(primaryKey);
    return key instanceof Number ? key.toString() : KeyText.of(key.toString().getBytes(UTF_8));
  }

  /** Changes if the bytes of a key would. */
  public String signature() {
    return signature(field);
  }

  private static String signature(Binding.Field field) {
    return field.binding() instanceof Binding.OfRecord record
        ? record.fields().stream()
            .map(each -> signature(each))
            .collect(Collectors.joining(",", field.storedName() + "(", ")"))
        : field.storedName();
  }

  private static Class<?> boxed(Class<?> type) {
    Scalar<?> scalar = Scalar.of(type);
    return scalar == null ? type : scalar.type();
  }

  /* The bound of a listing may be an int literal. */
  private static String print(Object key) {
    long number = key instanceof Integer small ? small.longValue() : (Long) key;
    String digits = Long.toString(number & Long.MAX_VALUE);
    return (number < 0 ? "-" : "") + "0".repeat(19 - digits.length()) + digits;
  }

  private static long parse(String text) {
    return text.startsWith("-")
        ? Long.parseLong(text.substring(1)) | Long.MIN_VALUE
        : Long.parseLong(text);
  }
}
