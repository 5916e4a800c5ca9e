// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.internal.text.KeyText;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Field;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.JsonEntry;
import io.kvorum.fsm.interpret.LogTime;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Where an entry stands in a file, for messages. */
public record Place(String file, long line) {

  /** Its offset may be Z, +02, +0200 or +02:00. */
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
          .parseLenient()
          .appendOffset("+HH", "Z")
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  public static final String UNDECODED =
      "has bytes that are not UTF-8; save the file as UTF-8, or say how it is encoded:"
          + " --charset windows-1252, for example";

  public InvalidInputException refused(String why) {
    return new InvalidInputException(describe(why));
  }

  public String describe(String what) {
    return file + ", line " + line + ": " + what;
  }

  /** A value for a message: short, and without control characters. */
  public static String quoted(@Nullable Object value) {
    return KeyText.of(String.valueOf(value).getBytes(UTF_8));
  }

  /** The bytes that a text stands for. */
  public byte[] bytes(Field field, String text) {
    if (InputText.isUndecoded(text)) {
      throw refused("the " + field.name() + " " + UNDECODED);
    }
    try {
      return field.form().read(text);
    } catch (IllegalArgumentException e) {
      throw refused("the " + field.name() + " cannot be used: " + e.getMessage());
    }
  }

  /** The timestamp that a time stands for; 0, for never, if the text is blank. */
  public long expiry(String text) {
    if (text.isBlank()) {
      return 0;
    }
    try {
      String iso = text.strip().replace(' ', 'T');
      // At least 1, for a time that is long over must not become "never".
      return LogTime.ofMillis(
          Math.max(1, OffsetDateTime.parse(iso, TIME).toInstant().toEpochMilli()));
    } catch (DateTimeParseException | ArithmeticException e) {
      throw refused(
          "the "
              + JsonEntry.EXPIRY
              + " is not a time with a zone, such as 2030-01-31T12:00:00Z; leave it empty for"
              + " an entry that never expires");
    }
  }
}
