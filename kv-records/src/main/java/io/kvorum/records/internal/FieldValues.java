// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.io.SerializedString;

/**
 * A JSON object whose field names are known in advance, so that its values fit into an array.
 * Unmodifiable.
 */
public final class FieldValues extends AbstractMap<String, Object> {

  /** The field names of a record type, in their order. All its objects share them. */
  public static final class Names {
    private final SerializedString[] quoted;
    private final Map<String, Integer> positions = new HashMap<>();

    public Names(List<String> names) {
      quoted = names.stream().map(SerializedString::new).toArray(SerializedString[]::new);
      names.forEach(name -> positions.put(name, positions.size()));
    }

    /** Reads the next token, and returns whether it is the name at this position. */
    public boolean isNext(JsonParser in, int position) {
      return in.nextName(quoted[position]);
    }
  }

  private final Names names;
  private final @Nullable Object[] values;

  /** Takes the array, which has a value for each name. */
  public FieldValues(Names names, @Nullable Object[] values) {
    this.names = names;
    this.values = values;
  }

  @Override
  public @Nullable Object get(Object name) {
    Integer position = names.positions.get(name);
    return position == null ? null : values[position];
  }

  @Override
  public boolean containsKey(Object name) {
    return names.positions.containsKey(name);
  }

  @Override
  public int size() {
    return values.length;
  }

  @Override
  public Collection<Object> values() {
    return Collections.unmodifiableList(Arrays.asList(values));
  }

  @Override
  public Set<Entry<String, Object>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public int size() {
        return values.length;
      }

      @Override
      public Iterator<Entry<String, Object>> iterator() {
        return IntStream.range(0, values.length)
            .<Entry<String, Object>>mapToObj(
                i -> new SimpleImmutableEntry<>(names.quoted[i].getValue(), values[i]))
            .iterator();
      }
    };
  }

  void writeTo(JsonGenerator out) {
    out.writeStartObject();
    for (int i = 0; i < values.length; i++) {
      out.writeName(names.quoted[i]);
      Json.write(out, values[i]);
    }
    out.writeEndObject();
  }
}
