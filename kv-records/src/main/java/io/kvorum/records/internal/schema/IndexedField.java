// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.internal.codec.RecordEncoder;
import io.kvorum.records.internal.Json;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One component of an index, such as {@code address.city} or {@code lower(lines[].sku)}.
 *
 * @param path the stored names that lead to it, and {@link Shape#ELEMENTS} behind a list or set
 * @param isLower whether its text is indexed in {@link LowerCase}
 */
public record IndexedField(List<String> path, boolean isLower) {

  private static final String LOWER = "lower(";

  /** Splits a declaration. The path has the names as they were given, not the stored ones. */
  public static IndexedField parse(String text) {
    boolean isLower = text.startsWith(LOWER) && text.endsWith(")");
    String path = isLower ? text.substring(LOWER.length(), text.length() - 1) : text;
    return new IndexedField(List.of(path.split("\\.(?!\\[)|(?=\\[])", -1)), isLower);
  }

  /** The declaration, with the newest names. */
  public String describe(Shape row) {
    return isLower ? LOWER + row.newestName(path) + ")" : row.newestName(path);
  }

  boolean hasElements() {
    return path.contains(Shape.ELEMENTS);
  }

  /** Whether a schema of format 1 can name this field. */
  public boolean isPlain() {
    return !isLower && !hasElements();
  }

  /** Whether a schema below format 4 can index the type of this field. */
  boolean hasEarlyType(Shape row) {
    return !String.valueOf(row.at(path).type).matches("Currency|URI|" + Shape.SEALED);
  }

  /** Why this field cannot follow the earlier fields of an index; empty if it can. */
  public Optional<String> flaw(Shape row, List<IndexedField> earlier) {
    Shape shape = row.at(path).indexed();
    Scalar<?> type = Scalar.named(String.valueOf(shape.type));
    int allowed = earlier.stream().anyMatch(IndexedField::hasElements) ? 0 : 1;
    if (Collections.frequency(path, Shape.ELEMENTS) > allowed) {
      return Optional.of("an index can have only one []");
    } else if (type == null || type.order() == null) {
      return Optional.of(
          "it is not a single sortable value"
              + (shape.child(Shape.ELEMENTS) == null ? "" : "; append [] to index its elements"));
    } else if (isLower && !"String".equals(shape.type)) {
      return Optional.of("lower() needs a String");
    }
    return Optional.empty();
  }

  /** The elements of this field's list or set in a row, each reduced to its indexed value. */
  List<@Nullable Object> elementsIn(Shape rowShape, Object row) {
    int at = path.indexOf(Shape.ELEMENTS);
    Object collection = follow(rowShape, row, 0, at);
    Shape element = rowShape.at(path.subList(0, at + 1));
    List<@Nullable Object> values = new ArrayList<>();
    for (Object each : collection == null ? List.of() : Json.array(collection)) {
      values.add(follow(element, each, at + 1, path.size()));
    }
    return values;
  }

  /** The value in a row, for a field without elements. */
  @Nullable Object valueIn(Shape rowShape, Object row) {
    return follow(rowShape, row, 0, path.size());
  }

  private @Nullable Object follow(Shape start, @Nullable Object record, int from, int to) {
    Shape shape = start;
    Object node = record;
    for (int i = from; i < to && node != null; i++) {
      node = shape.valueOf(path.get(i), Json.object(node));
      shape = shape.field(path.get(i));
    }
    return node != null && shape.isSealed() ? Shape.caseOf(node) : node;
  }

  /** The type of the indexed values. */
  public Scalar<?> typeIn(Shape row) {
    return requireNonNull(Scalar.named(requireNonNull(row.at(path).indexed().type)));
  }

  /** Appends one value to the key of an entry. No value's bytes begin with those of another. */
  public void append(ByteArrayOutputStream key, Scalar<?> type, @Nullable Object node) {
    key.write(node == null ? 0 : 1);
    if (node != null) {
      RecordEncoder.appendEscaped(key, sortKey(type, node));
    }
  }

  private byte[] sortKey(Scalar<?> type, Object node) {
    return type.sortKey(isLower ? LowerCase.of(Json.string(node)) : node);
  }

  /** The value for which {@link #append} has written these bytes. */
  public static @Nullable Object decode(byte[] bytes, Scalar<?> type) {
    return bytes[0] == 0
        ? null
        : requireNonNull(type.order())
            .decode(RecordEncoder.unescape(Arrays.copyOfRange(bytes, 1, bytes.length - 2)));
  }
}
