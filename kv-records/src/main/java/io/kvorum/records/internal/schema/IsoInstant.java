// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.schema;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;

/**
 * {@link Instant#parse} with a shortcut for the form that {@link Instant#toString} writes. The
 * JDK's formatter takes most of the time of decoding a row with a timestamp.
 */
final class IsoInstant {

  /** A zero stands for a digit. The fraction may be shorter, or absent with its point. */
  private static final String FORM = "0000-00-00T00:00:00.000000000";

  private static final int POINT = FORM.indexOf('.');

  private IsoInstant() {}

  /** As {@link Instant#toString}. */
  static String print(Instant time) {
    if (time.getEpochSecond() < 0 || time.getEpochSecond() > Integer.MAX_VALUE * 100L) {
      return time.toString(); // the year may need a sign
    }
    LocalDateTime local =
        LocalDateTime.ofEpochSecond(time.getEpochSecond(), time.getNano(), ZoneOffset.UTC);
    return local + (local.getSecond() == 0 && local.getNano() == 0 ? ":00Z" : "Z");
  }

  static Instant parse(String text) {
    int end = text.length() - 1;
    if (end < POINT || end == POINT + 1 || end > FORM.length() || text.charAt(end) != 'Z') {
      return Instant.parse(text);
    }
    int[] parts = new int[7];
    for (int i = 0, part = 0; i < FORM.length(); i++) {
      char expected = FORM.charAt(i);
      char given = i < end ? text.charAt(i) : expected;
      if (expected == '0' && given >= '0' && given <= '9') {
        parts[part] = parts[part] * 10 + given - '0';
      } else if (expected == given) {
        part++;
      } else {
        return Instant.parse(text);
      }
    }
    try {
      return LocalDateTime.of(parts[0], parts[1], parts[2], parts[3], parts[4], parts[5], parts[6])
          .toInstant(ZoneOffset.UTC);
    } catch (DateTimeException outOfRange) {
      return Instant.parse(text); // which accepts 24:00 and a leap second
    }
  }
}
