// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.tools;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Schema;
import io.kvorum.records.internal.table.MigrationPhases;
import io.kvorum.records.internal.table.RowStore;
import java.util.Optional;

/** Rolls the migration of a table back, or drops the table, without the application's classes. */
public record TableRemoval(ReplicatedKv kv, String name) {

  /**
   * The migration that {@link #rollBack} would end; empty if none is running.
   *
   * @throws SchemaException if it cannot be rolled back
   */
  public Optional<MigrationState> checkRollback() {
    return kv.transact(tx -> {
      Schema table = schema(tx);
      MigrationState state = table.outgoing != null ? table.outgoing : table.incoming;
      if (state == null || state.phase() == Phase.DECLARED) {
        return Optional.empty();
      } else if (!state.allowsUseOf(state.from())) {
        throw new SchemaException(name, state + ", so it cannot be rolled back");
      } else if (!name.equals(state.from()) || isShared(tx, state)) {
        phases(tx, state).checkRollback(tx, state);
      }
      return Optional.of(state);
    });
  }

  /**
   * As {@link Migration#rollBack}. It also frees an old table whose new one was deleted.
   *
   * @return the number of deleted keys
   */
  public long rollBack(MigrationState state) {
    MigrationPhases phases =
        kv.transact(tx -> {
          Schema table = schema(tx);
          if (state.equals(table.outgoing) && !isShared(tx, state)) {
            table.outgoing = null;
            table.writeIfChanged(tx);
            return null;
          }
          return phases(tx, state);
        });
    return phases == null ? 0 : phases.rollBack();
  }

  /** Refuses a table without which the other table of a running migration could not be used. */
  public void checkDrop() {
    kv.transact(this::droppable);
  }

  private Schema droppable(Transaction tx) {
    Schema table = schema(tx);
    MigrationState state = table.bindingMigration();
    if (state != null && state.phase() != Phase.COMPLETE && isShared(tx, state)) {
      throw new SchemaException(
          name,
          state
              + "; call its complete() first"
              + (state.allowsUseOf(state.from())
                  ? ", or roll it back " + CommandText.about("tables rollback", name)
                  : ""));
    }
    return table;
  }

  /** Deletes all keys of the table. A replaced table first hands its backfills over. */
  public void drop() {
    MigrationState state = kv.transact(this::droppable).outgoing;
    if (state != null && kv.transact(tx -> isShared(tx, state))) {
      kv.transact(tx -> phases(tx, state)).handOver(state);
    }
    kv.deletePrefix(requireNonNull(Schema.allKeys(name).start()));
  }

  private Schema schema(Transaction tx) {
    Schema schema = Schema.ofTable(tx, name);
    if (schema == null) {
      throw new InvalidArgumentException("there is no table " + name);
    }
    return schema.checkOpen();
  }

  private static boolean isShared(Transaction tx, MigrationState state) {
    Schema source = Schema.ofTable(tx, state.from());
    Schema target = Schema.ofTable(tx, state.to());
    return source != null
        && target != null
        && state.equals(source.outgoing)
        && state.equals(target.incoming);
  }

  private MigrationPhases phases(Transaction tx, MigrationState state) {
    Schema source = Schema.ofTable(tx, state.from());
    Schema target = Schema.ofTable(tx, state.to());
    if (source == null || target == null) {
      throw MigrationPhases.parted(state);
    }
    return new MigrationPhases(storeOf(source), storeOf(target));
  }

  private RowStore storeOf(Schema schema) {
    return new Rows(kv, ReadOptions.linearizable(), schema).store;
  }
}
