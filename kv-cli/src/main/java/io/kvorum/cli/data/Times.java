// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.cli.entries.InvalidInputException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A time or an age as an argument. */
public final class Times {

  private static final Pattern AGE = Pattern.compile("(\\d{1,6}) ?(d|h|min|s)");

  private Times() {}

  /** Days, hours or minutes. A bare "m" is refused: it may be meant as months. */
  public static Duration age(String text) {
    Matcher age = AGE.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!age.matches()) {
      throw new InvalidInputException(
          "\"" + text + "\" is not a length of time; write it as 30d, 12h, 90min or 15s");
    }
    long count = Long.parseLong(age.group(1));
    return switch (age.group(2)) {
      case "d" -> Duration.ofDays(count);
      case "h" -> Duration.ofHours(count);
      case "s" -> Duration.ofSeconds(count);
      default -> Duration.ofMinutes(count);
    };
  }

  /**
   * ISO 8601 with its zone, or as the console shows it. Without a zone the text would mean another
   * time on another host.
   */
  public static Instant parse(String text) {
    try {
      return OffsetDateTime.parse(text.strip().replaceFirst(" UTC$", "Z").replace(' ', 'T'))
          .toInstant();
    } catch (DateTimeException e) {
      throw new InvalidInputException(
          "\""
              + text
              + "\" is not a time with a zone; write it as 2026-05-31T18:30:00Z or"
              + " 2026-05-31T20:30:00+02:00");
    }
  }
}
