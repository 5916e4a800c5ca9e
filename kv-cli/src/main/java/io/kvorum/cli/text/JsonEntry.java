// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.text;

import io.kvorum.api.KeyValue;
import java.io.StringWriter;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/** An entry as a JSON object on one line. */
public final class JsonEntry {

  private static final JsonFactory JSON = new JsonFactory();

  /** The field, or the column, that tells when an entry expires. */
  public static final String EXPIRY = "expire_at";

  /** The text that follows the value in a line that {@link #opening} has begun. */
  public static final String CLOSING = "\"}";

  private JsonEntry() {}

  /**
   * Formats an entry, without a line feed. Bytes that are not text are written as Base64, and the
   * name of the field says so. For a large value only the length is written.
   */
  public static String line(KeyValue entry, ByteForm keys, ByteForm values) {
    return line(entry, keys, values, null);
  }

  /** Formats an entry with its expiry; null for never. */
  public static String line(
      KeyValue entry, ByteForm keys, ByteForm values, @Nullable Instant expiry) {
    StringWriter line = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), line)) {
      json.writeStartObject();
      write(json, true, keys, entry.key());
      if (entry.isLarge()) {
        json.writeNumberProperty("value_length", entry.valueLength());
      } else {
        write(json, false, values, entry.value());
      }
      if (expiry != null) {
        json.writeStringProperty(EXPIRY, expiry.toString());
      }
      json.writeEndObject();
    }
    return Shown.json(line.toString());
  }

  /** The beginning of a line, up to the quotation mark that begins a value of this form. */
  public static String opening(byte[] key, ByteForm keys, ByteForm values) {
    String empty = line(new KeyValue(key, new byte[0]), keys, values);
    return empty.substring(0, empty.length() - CLOSING.length());
  }

  private static void write(JsonGenerator json, boolean isKey, ByteForm form, byte[] bytes) {
    String text = form.write(bytes);
    ByteForm used = text == null ? ByteForm.BASE64 : form;
    json.writeStringProperty(
        new Field(isKey, used).name(), text == null ? ByteForm.BASE64.write(bytes) : text);
  }
}
