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
    String name, boolean isUnique, List<List<String>> paths, List<Binding.OfScalar> types) {

  public static DeclaredIndex of(
      String name, boolean isUnique, List<String> fields, Binding.OfRecord row) {
    List<List<String>> paths = new ArrayList<>();
    List<Binding.OfScalar> types = new ArrayList<>();
    for (String field : fields) {
      List<String> path = new ArrayList<>();
      Binding binding = row;
      for (String step : field.split("\\.", -1)) {
        if (!(binding instanceof Binding.OfRecord record)) {
          throw unsuitable(name, field);
        }
        path.add(record.field(step).storedName());
        binding = record.field(step).binding().unwrapped();
      }
      if (!(binding instanceof Binding.OfScalar type) || type.scalar().order() == null) {
        throw unsuitable(name, field);
      }
      paths.add(path);
      types.add(type);
    }
    return new DeclaredIndex(name, isUnique, paths, types);
  }

  private static InvalidArgumentException unsuitable(String index, String field) {
    return new InvalidArgumentException(
        "index \""
            + index
            + "\" cannot use field "
            + field
            + "; an indexed field must have exactly one sortable value in each row");
  }

  /** Adds this index to the schema, unless it is there. */
  public void register(Schema schema) {
    checkAgainst(schema);
    schema.indexes.computeIfAbsent(
        name, any -> new Index(schema.name, name, schema.nextIndexId(), paths, isUnique, false));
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
    return stored.isUnique() == isUnique && stored.paths().equals(paths);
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
        Index.append(key, type.scalar(), type.encodeArgument(values.get(i)));
      } catch (ClassCastException | IllegalArgumentException e) {
        throw new InvalidArgumentException(
            "value "
                + (first + i + 1)
                + " for index \""
                + name
                + "\" must be a valid "
                + type.scalar().type().getName());
      }
    }
    return key.toByteArray();
  }
}
