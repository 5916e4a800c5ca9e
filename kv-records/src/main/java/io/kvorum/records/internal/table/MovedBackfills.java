// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Transaction;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.table.BackfillState.Mark;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lets the name of a backfill follow the rows through a migration, and back. */
final class MovedBackfills {
  /*
   * While both tables exist, a backfill is stored in the table on which it has begun, and the other
   * one looks it up there. Its progress is a range of that table's keys, so it can go on only there.
   * The transaction that gives one table up moves its backfills to the other.
   */

  /** Those of the copy belong to the migration itself. */
  private static final Pattern OF_COPY = Pattern.compile("migration-[-0-9a-f]{36}");

  private static final int MAX_BACKFILLS = 10_000;

  private MovedBackfills() {}

  static String nameOfCopy(MigrationState state) {
    return "migration-" + state.run();
  }

  static Set<Mark> firstMarks(Schema table) {
    return table.incoming != null && table.incoming.phase() == Phase.READY
        ? Set.of(Mark.SPARES_OLD_ROWS, Mark.SPARES_NEW_FIELDS)
        : Set.of();
  }

  /** The ended backfill that the other table of a migration has; null if there is none. */
  static @Nullable BackfillState inOtherTable(Transaction tx, Schema table, String name) {
    for (MigrationState migration : Arrays.asList(table.incoming, table.outgoing)) {
      if (migration == null) {
        continue;
      }
      String other = migration.otherThan(table.name);
      byte[] key = Description.backfillKey(other, name);
      byte[] stored = tx.get(key);
      Schema schema = stored == null ? null : Schema.ofTable(tx, other);
      if (stored == null
          || schema == null
          || !(migration.equals(schema.incoming) || migration.equals(schema.outgoing))) {
        continue;
      }
      BackfillState state = BackfillState.parse(key, stored);
      if (!state.isComplete() && migration.allowsUseOf(other)) {
        throw new SchemaException(
            table.name,
            "backfill \"" + name + "\" has begun on table \"" + other + "\"; finish it there");
      } else if (state.isComplete() || state.rows() > 0) {
        return state.moved(true);
      }
    }
    return null;
  }

  /** Refuses to give up a table on which a backfill has done a part of some lasting work. */
  static void checkEnded(Transaction tx, MigrationState migration, String table) {
    stored(tx, table)
        .forEach((name, state) -> {
          if (!state.isComplete() && hasLastingWork(migration, table, state)) {
            throw new SchemaException(
                table,
                "backfill \""
                    + name
                    + "\" is not complete, and the other table of the migration could not continue"
                    + " it. Finish it first; to give it up, call it with an action that does nothing");
          }
        });
  }

  /** Moves the backfills of the table that is given up to the other one. */
  static void move(Transaction tx, MigrationState migration, String table) {
    stored(tx, table)
        .forEach((name, state) -> {
          tx.delete(Description.backfillKey(table, name));
          byte[] key = Description.backfillKey(migration.otherThan(table), name);
          if (hasLastingWork(migration, table, state) && tx.get(key) == null) {
            boolean isWhole =
                table.equals(migration.from()) || state.marks().contains(Mark.SPARES_NEW_FIELDS);
            tx.put(key, state.moved(isWhole).bytes());
          }
        });
  }

  /**
   * For a rollback: ends the backfills of the old table that have filled the new one, also those
   * that are not complete. Each later call with their names is refused.
   */
  static void loseFillings(Transaction tx, MigrationState migration) {
    stored(tx, migration.from())
        .forEach((name, state) -> {
          if (state.marks().contains(Mark.FILLS_NEW_TABLE)) {
            tx.put(Description.backfillKey(migration.from(), name), state.moved(false).bytes());
          }
        });
  }

  /* A rollback discards all the work of one that has only filled new fields, so it must run again. */
  private static boolean hasLastingWork(
      MigrationState migration, String table, BackfillState state) {
    return (state.isComplete() || state.rows() > 0)
        && (table.equals(migration.from()) || !state.marks().equals(Set.of(Mark.SPARES_OLD_ROWS)));
  }

  private static Map<String, BackfillState> stored(Transaction tx, String table) {
    byte[] prefix = Description.backfillKey(table, "");
    Map<String, BackfillState> found = new LinkedHashMap<>();
    for (KeyValue entry : tx.scan(KeyRange.prefix(prefix), MAX_BACKFILLS)) {
      String name = new String(entry.key(), UTF_8).substring(prefix.length);
      if (!OF_COPY.matcher(name).matches()) {
        BackfillState.of(entry).ifPresent(state -> found.put(name, state));
      }
    }
    return found;
  }
}
