// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.Transaction;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.WrongPhase;
import io.kvorum.records.internal.schema.Schema;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Fits what a table declares of its former tables to what the store has. Runs in the transaction
 * that opens the table.
 *
 * @param schema of the table that is opened; the caller writes it
 */
public record Succession(Transaction tx, Schema schema) {

  /**
   * Declares the migration from another table. Only a new table becomes a target, so all its users
   * know that it may lack rows.
   *
   * @param inNewStore the phase that the migration gets if the store has never had the old table
   */
  public void migrateFrom(RowStore source, Phase inNewStore) {
    Schema old = source.schema.read(tx);
    MigrationState declared = MigrationState.declared(old.name, schema.name);
    MigrationState state = schema.isNew() ? declared : schema.incoming;
    if (state == null && wasNeverUsed(source, old)) {
      replace(source, declared.in(Phase.COMPLETE)); // the store has begun with a later release
    } else if (state == null || !state.from().equals(old.name)) {
      throw new SchemaException(
          schema.name,
          "a migration from \""
              + old.name
              + "\" needs a new table. If a later release has created this one too early, save"
              + " its rows and drop it "
              + CommandText.about("tables drop", schema.name)
              + "; otherwise choose another name");
    } else if (state.equals(declared)
        && inNewStore != Phase.DECLARED
        && wasNeverUsed(source, old)) {
      replace(source, declared.in(inNewStore));
    } else {
      schema.incoming = state;
      if (state.allowsUseOf(schema.name) && old.outgoing == null) {
        closeAgain(source, old, state, inNewStore != Phase.COMPLETE);
      }
    }
  }

  private boolean wasNeverUsed(RowStore source, Schema old) {
    return source.links.isUnused(old)
        && old.outgoing == null
        && (old.incoming == null || old.incoming.hasNeededNoCall())
        && !source.hasRows(tx);
  }

  private void replace(RowStore source, MigrationState state) {
    schema.incoming = state;
    mark(source, state);
  }

  /* The old table was deleted, and an open has created it again. No write may stay in it. */
  private void closeAgain(RowStore source, Schema old, MigrationState state, boolean mayBeUsed) {
    if ((old.incoming == null || old.incoming.isUncalled()) && !source.hasRows(tx)) {
      mark(source, state.in(Phase.COMPLETE));
    } else if (state.phase() == Phase.COMPLETE && mayBeUsed) {
      throw WrongPhase.refusal(
          schema.name,
          state
              + ", but the old table was created again and is in use. Deploy a release that uses"
              + " the new table. Then copy the rows that you need, and drop the old table "
              + CommandText.about("tables drop", old.name));
    }
  }

  /* A table is in one migration at a time, so that of a new store before this one ends here. */
  private void mark(RowStore source, MigrationState state) {
    MigrationState earlier = source.schema.read(tx).incoming;
    Schema first =
        earlier != null && earlier.phase() == Phase.READY
            ? Schema.ofTable(tx, earlier.from())
            : null;
    source.schema.change(
        tx,
        old -> {
          old.outgoing = state;
          if (earlier != null && first != null && earlier.equals(first.checkOpen().outgoing)) {
            old.incoming = earlier.in(Phase.COMPLETE);
            first.outgoing = old.incoming;
            first.writeIfChanged(tx);
          }
        });
  }

  /**
   * Refuses a store in which a former table has not handed its rows over.
   *
   * @param isMigrating whether the table declares its migration, so that this release can run it
   */
  public void checkReplaced(Collection<String> former, boolean isMigrating) {
    Set<String> declared = isMigrating ? sources() : Set.of();
    MigrationState own = schema.incoming;
    for (String name : former) {
      if (declared.contains(name)) {
        continue;
      }
      if (own == null || !own.from().equals(name)) {
        Schema old = Schema.ofTable(tx, name);
        if (old != null && (old.outgoing == null || old.outgoing.phase() != Phase.COMPLETE)) {
          throw missed(name, old.outgoing);
        }
      } else if (own.phase() == Phase.DECLARED && Schema.ofTable(tx, name) == null) {
        schema.incoming = own.inNewRun(Phase.COMPLETE); // the old rows were given up
      } else if (own.phase() != Phase.COMPLETE) {
        throw missed(name, own);
      }
    }
  }

  /** The tables from which the stored migrations lead to this one. */
  private Set<String> sources() {
    Set<String> names = new HashSet<>();
    Schema table = schema;
    while (table != null && table.incoming != null && names.add(table.incoming.from())) {
      table = Schema.ofTable(tx, table.incoming.from());
    }
    return names;
  }

  private SchemaException missed(String former, @Nullable MigrationState state) {
    return WrongPhase.refusal(
        schema.name,
        "it replaces table \""
            + former
            + "\", but "
            + (state == null ? "this store has missed that migration" : state)
            + ". Run a release that declares the migration with migratedFrom, and call start() and"
            + " complete(). To begin without the old rows, drop their table "
            + CommandText.about("tables drop", former));
  }
}
