// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.diagnosis;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Times and sizes as people read them. */
public final class Amounts {

  private static final List<String> UNITS = List.of("kB", "MB", "GB", "TB", "PB", "EB");

  private Amounts() {}

  /** In the largest unit of which it has at least two, rounded down. */
  public static String time(Duration time) {
    if (time.toSeconds() < 2) {
      return time.toMillis() + " ms";
    } else if (time.toMinutes() < 2) {
      return time.toSeconds() + " s";
    } else if (time.toHours() < 2) {
      return time.toMinutes() + " minutes";
    }
    return time.toDays() < 2 ? time.toHours() + " hours" : time.toDays() + " days";
  }

  /** In powers of 1,000. */
  public static String bytes(long bytes) {
    if (bytes < 1_000) {
      return bytes + " B";
    }
    int unit = (int) Math.log10((double) bytes) / 3;
    return String.format(
        Locale.ROOT, "%.1f %s", bytes / Math.pow(1_000, unit), UNITS.get(unit - 1));
  }

  /** A number with commas between its thousands. */
  public static String count(long count) {
    return String.format(Locale.ROOT, "%,d", count);
  }
}
