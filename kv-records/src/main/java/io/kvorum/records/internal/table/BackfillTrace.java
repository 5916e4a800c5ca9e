// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What the actions in one step of a backfill have done to the rows of a migration. An action may
 * write any row through any {@code Table}, so the writes find the trace by their thread.
 */
final class BackfillTrace {
  private static final ScopedValue<BackfillTrace> CURRENT = ScopedValue.newInstance();

  private final String table;
  boolean changesOldRows;
  boolean fillsNewFields;

  /** For a backfill of the old table. The other two are for one of the new table. */
  boolean fillsNewTable;

  BackfillTrace(String table) {
    this.table = table;
  }

  /** The trace of the action that this thread runs for a table; null if there is none. */
  static @Nullable BackfillTrace of(String table) {
    return CURRENT.isBound() && CURRENT.get().table.equals(table) ? CURRENT.get() : null;
  }

  void run(Runnable action) {
    ScopedValue.where(CURRENT, this).run(action);
  }

  /** The marks that hold after these actions. */
  Set<BackfillState.Mark> marksAfter(Set<BackfillState.Mark> marks) {
    Set<BackfillState.Mark> left = new HashSet<>(marks);
    if (changesOldRows) {
      left.remove(BackfillState.Mark.SPARES_OLD_ROWS);
    }
    if (fillsNewFields) {
      left.remove(BackfillState.Mark.SPARES_NEW_FIELDS);
    }
    if (fillsNewTable) {
      left.add(BackfillState.Mark.FILLS_NEW_TABLE);
    }
    return left;
  }
}
