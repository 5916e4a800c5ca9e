// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;

/** The result of a command for another program: a JSON object on one line. */
public final class JsonObject {

  private static final JsonFactory JSON = new JsonFactory();

  private final Map<String, Object> fields = new LinkedHashMap<>();

  /** Adds a text. */
  public JsonObject put(String name, String text) {
    fields.put(name, text);
    return this;
  }

  /** Adds a number. */
  public JsonObject put(String name, long number) {
    fields.put(name, number);
    return this;
  }

  /** Adds true or false. */
  public JsonObject put(String name, boolean truth) {
    fields.put(name, truth);
    return this;
  }

  @Override
  public String toString() {
    StringWriter line = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(line)) {
      json.writeStartObject();
      for (Map.Entry<String, Object> field : fields.entrySet()) {
        json.writeFieldName(field.getKey());
        if (field.getValue() instanceof Long number) {
          json.writeNumber(number);
        } else if (field.getValue() instanceof Boolean truth) {
          json.writeBoolean(truth);
        } else {
          json.writeString(field.getValue().toString());
        }
      }
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException("internal error: cannot write JSON to a string", e);
    }
    return Shown.json(line.toString());
  }
}
