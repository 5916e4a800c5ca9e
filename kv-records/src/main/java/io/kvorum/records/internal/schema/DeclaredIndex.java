// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.records.SchemaException;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An index as this version of the application has declared it. */
public record DeclaredIndex(
    String name, boolean isUnique, List<IndexedField> fields, List<Binding.OfScalar> types) {

  public static DeclaredIndex of(
      String name, boolean isUnique, List<String> declarations, Binding.OfRecord row) {
    List<IndexedField> fields = new ArrayList<>();
    List<Binding.OfScalar> types = new ArrayList<>();
    for (String text : declarations) {
      IndexedField given = IndexedField.parse(text);
      List<String> path = new ArrayList<>();
      Binding binding = row;
      for (String step : given.path()) {
        if (step.equals(Shape.ELEMENTS) && binding instanceof Binding.OfCollection collection) {
          path.add(step);
          binding = collection.element().unwrapped();
        } else if (!step.equals(Shape.ELEMENTS) && binding instanceof Binding.OfRecord record) {
          path.add(record.field(step).storedName());
          binding = record.field(step).binding().unwrapped();
        } else if (!step.equals(Shape.ELEMENTS) && binding instanceof Binding.OfSealed sealed) {
          path.add(step);
          binding = sealed.named(step);
        } else {
          throw unsuitable(
              name, text, "a dot must follow a record, and [] a list or set, as in lines[].sku");
        }
      }
      IndexedField field = new IndexedField(path, given.isLower());
      Optional<String> flaw = field.flaw(row.shape(), fields);
      if (flaw.isPresent()) {
        throw unsuitable(name, text, flaw.get());
      }
      fields.add(field);
      types.add(
          binding instanceof Binding.OfSealed sealed
              ? sealed.ofCases()
              : (Binding.OfScalar) binding);
    }
    return new DeclaredIndex(name, isUnique, fields, types);
  }

  private static InvalidArgumentException unsuitable(String index, String field, String reason) {
    return new InvalidArgumentException(
        "index \"" + index + "\" cannot use field " + field + ", because " + reason);
  }

  /** Adds this index to the schema, unless it is there. */
  public void register(Schema schema) {
    checkAgainst(schema);
    schema.indexes.computeIfAbsent(
        name, any -> new Index(schema.name, name, schema.nextIndexId(), fields, isUnique, false));
  }

  public void checkAgainst(Schema schema) {
    Index stored = schema.indexes.get(name);
    if (stored != null && !matches(stored)) {
      throw new SchemaException(
          schema.name,
          "index \"" + name + "\" exists with another definition; give the new index a new name");
    }
  }

  /** The stored index, if it can answer lookups. */
  public Optional<Index> readyIn(Schema schema) {
    return Optional.ofNullable(schema.indexes.get(name))
        .filter(index -> index.isReady() && matches(index));
  }

  private boolean matches(Index stored) {
    return stored.isUnique() == isUnique && stored.fields().equals(fields);
  }

  /** The bytes of these values in an entry, for the fields from number {@code first} on. */
  public byte[] encode(int first, List<@Nullable Object> values) {
    if (first + values.size() > types.size()) {
      throw new InvalidArgumentException(
          "wrong number of values: index \""
              + name
              + "\" has "
              + types.size()
              + " fields, not "
              + (first + values.size()));
    }
    ByteArrayOutputStream key = new ByteArrayOutputStream();
    for (int i = 0; i < values.size(); i++) {
      Binding.OfScalar type = types.get(first + i);
      try {
        fields.get(first + i).append(key, type.scalar(), type.encodeArgument(values.get(i)));
      } catch (ClassCastException | IllegalArgumentException e) {
        throw new InvalidArgumentException(
            "value "
                + (first + i + 1)
                + " for index \""
                + name
                + "\" must be "
                + (type.scalar().type() == Object.class
                    ? "the class of a case"
                    : "a valid " + type.scalar().type().getName()));
      }
    }
    return key.toByteArray();
  }
}
