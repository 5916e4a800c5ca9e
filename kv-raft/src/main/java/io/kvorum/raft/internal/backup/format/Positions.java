// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.LogPosition;
import java.util.Comparator;

/**
 * Compares the log positions of a folder. A folder may hold several histories. A later history has
 * higher terms, and may have lower indexes.
 */
public final class Positions {

  /** By history, and within each along its log. */
  public static final Comparator<LogPosition> ORDER =
      Comparator.comparingLong(LogPosition::term).thenComparingLong(LogPosition::index);

  private Positions() {}

  /** Whether both are the same, or one log can go from the first to the second. */
  public static boolean leadsTo(LogPosition from, LogPosition to) {
    return from.equals(to) || isBehind(from, to);
  }

  /** Whether one log can go on from the first to the second. */
  public static boolean isBehind(LogPosition from, LogPosition to) {
    return from.index() < to.index() && from.term() <= to.term();
  }
}
