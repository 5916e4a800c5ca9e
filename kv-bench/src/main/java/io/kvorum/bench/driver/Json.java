// SPDX-License-Identifier: Apache-2.0
package io.kvorum.bench.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;

/** The records of this package as JSON: the names are those of the components. */
public final class Json {

  private static final ObjectMapper MAPPER =
      JsonMapper.builder()
          .configureForJackson2() // the order of the results, and their optional numbers
          .enable(EnumFeature.WRITE_ENUMS_USING_TO_STRING, EnumFeature.READ_ENUMS_USING_TO_STRING)
          .build();

  private Json() {}

  /** On one line. */
  public static String line(Object value) {
    return MAPPER.writeValueAsString(value);
  }

  /** Parses the output of {@link #line}; throws IOException if it is not of that type. */
  public static <T> T read(String line, Class<T> type) throws IOException {
    try {
      return MAPPER.readValue(line, type);
    } catch (JacksonException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Writes the value to a file, formatted for people. */
  public static void write(Path file, Object value) throws IOException {
    Files.writeString(
        file, MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(value) + "\n");
  }
}
