// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal;

import io.kvorum.api.Codec;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;

/**
 * Reads and writes JSON as a tree of maps, lists, strings, booleans, {@link Numeral}s and nulls.
 * Malformed text and a node of an unexpected type cause an {@link IllegalArgumentException}.
 */
public final class Json {

  /** A number in its stored spelling, so that copying it loses neither digits nor scale. */
  public record Numeral(String text) {
    @Override
    public String toString() {
      return text;
    }
  }

  /** Stored rows may be nested this deeply; Jackson's default is less. */
  public static final int MAX_DEPTH = 1_000;

  private static final int NODE_BYTES = 64;

  /* The store limits the size of a value, and everything that could be written must be readable. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES) // map keys are user input
          .recyclerPool(JsonRecyclerPools.threadLocalPool()) // the default is one queue for all
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .maxNestingDepth(MAX_DEPTH)
                  .build())
          .streamWriteConstraints(
              StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  private Json() {}

  /** About how many bytes of heap a tree takes. */
  public static long heapOf(@Nullable Object node) {
    long bytes = NODE_BYTES;
    if (node instanceof Map<?, ?> map) {
      bytes += heapOf(map.values());
    } else if (node instanceof Collection<?> items) {
      for (Object item : items) {
        bytes += heapOf(item);
      }
    } else if (node != null) {
      bytes += node.toString().length();
    }
    return bytes;
  }

  public static Map<String, Object> parse(byte[] bytes) {
    return object(parse(Codec.utf8().decode(bytes)));
  }

  /** Parses any JSON value. */
  public static @Nullable Object parse(String text) {
    try (JsonParser in = parser(text)) {
      if (in.nextToken() == null) {
        throw new IllegalArgumentException("expected JSON, but the text is empty");
      }
      Object tree = read(in);
      if (in.nextToken() != null) {
        throw new IllegalArgumentException("unexpected text after the JSON value");
      }
      return tree;
    } catch (JacksonException e) {
      throw new IllegalArgumentException("malformed JSON", e);
    }
  }

  /** A parser for text that is read token by token. */
  public static JsonParser parser(String text) {
    return FACTORY.createParser(ObjectReadContext.empty(), text);
  }

  /** The tree of the value that begins at the parser's current token. */
  public static @Nullable Object read(JsonParser in) {
    return switch (in.currentToken()) {
      case START_OBJECT -> {
        Map<String, Object> object = new LinkedHashMap<>();
        for (String name = in.nextName(); name != null; name = in.nextName()) {
          in.nextToken();
          object.put(name, read(in));
        }
        yield object;
      }
      case START_ARRAY -> {
        List<Object> array = new ArrayList<>();
        while (in.nextToken() != JsonToken.END_ARRAY) {
          array.add(read(in));
        }
        yield array;
      }
      case VALUE_STRING -> in.getString();
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> new Numeral(in.getString());
      case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
      default -> null;
    };
  }

  public static byte[] bytes(Map<String, Object> tree) {
    return Codec.utf8().encode(text(tree));
  }

  /** Writes a tree on one line. It may also hold {@code Long} and {@code Integer} values. */
  public static String text(@Nullable Object tree) {
    StringWriter text = new StringWriter(0); // the generator buffers, and mostly writes once
    try (JsonGenerator out = FACTORY.createGenerator(ObjectWriteContext.empty(), text)) {
      write(out, tree);
    } catch (JacksonException e) {
      throw new IllegalArgumentException("cannot be written as JSON: " + e.getOriginalMessage(), e);
    }
    return text.toString();
  }

  static void write(JsonGenerator out, @Nullable Object node) {
    switch (node) {
      case null -> out.writeNull();
      case String text -> out.writeString(text);
      case Numeral _, Long _, Integer _ -> out.writeNumber(node.toString());
      case Boolean flag -> out.writeBoolean(flag);
      case FieldValues record -> record.writeTo(out);
      case List<?> array -> {
        out.writeStartArray();
        for (Object element : array) {
          write(out, element);
        }
        out.writeEndArray();
      }
      default -> {
        out.writeStartObject();
        for (Map.Entry<String, Object> field : object(node).entrySet()) {
          out.writeName(field.getKey());
          write(out, field.getValue());
        }
        out.writeEndObject();
      }
    }
  }

  @SuppressWarnings("unchecked")
  public static Map<String, Object> object(@Nullable Object node) {
    return as(Map.class, node, "an object");
  }

  public static List<?> array(@Nullable Object node) {
    return as(List.class, node, "an array");
  }

  public static String string(@Nullable Object node) {
    return as(String.class, node, "a string");
  }

  public static List<String> strings(@Nullable Object node) {
    return array(node).stream().map(Json::string).toList();
  }

  private static <T> T as(Class<T> type, @Nullable Object node, String expected) {
    if (!type.isInstance(node)) {
      throw new IllegalArgumentException("expected " + expected);
    }
    return type.cast(node);
  }
}
