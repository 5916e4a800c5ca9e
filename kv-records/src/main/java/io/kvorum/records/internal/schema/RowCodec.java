// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.Codec;
import io.kvorum.records.internal.FieldValues;
import io.kvorum.records.internal.Json;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/** The JSON of a table's rows or a queue's payloads, for one version of their record type. */
public record RowCodec<R>(
    String name, Class<R> type, Binding binding, Shape shape, ParsedRows parsed)
    implements Codec<R> {

  public RowCodec(String name, Class<R> type, Binding binding, Shape shape) {
    this(name, type, binding, shape, new ParsedRows());
  }

  @Override
  public byte[] encode(R row) {
    return bytes(rewrite(tree(row), shape, null));
  }

  public byte[] bytes(Map<String, Object> tree) {
    return StoredText.bytes(name, shape, tree);
  }

  @Override
  public R decode(byte[] bytes) {
    return decode(parse(bytes));
  }

  /**
   * The tree of a stored row; a {@link FieldValues} if the row has just the fields of this version.
   * It must not be changed.
   */
  public Map<String, Object> parse(byte[] bytes) {
    return parsed.get(bytes, this::read);
  }

  private Map<String, Object> read(byte[] bytes) {
    try (JsonParser in = Json.parser(Codec.utf8().decode(bytes))) {
      in.nextToken();
      return binding.read(in) instanceof FieldValues row && in.nextToken() == null
          ? row
          : Json.parse(bytes);
    } catch (JacksonException e) {
      throw new IllegalArgumentException("malformed JSON", e);
    }
  }

  /** The fields of a row that this version knows. */
  public Map<String, Object> tree(R row) {
    return Json.object(binding.encode(row));
  }

  public R decode(Map<String, Object> tree) {
    return requireNonNull(type.cast(binding.decode(tree)));
  }

  /** The tree to store for an encoded row that replaces a stored row, see {@link Rewrite}. */
  public Map<String, Object> rewrite(
      @Nullable Object encoded, Shape current, @Nullable Map<String, Object> stored) {
    boolean knowsAllFields =
        (stored == null || stored instanceof FieldValues) && binding.covers(current);
    return Json.object(
        knowsAllFields ? encoded : Rewrite.of(name, binding, current, encoded, stored));
  }
}
