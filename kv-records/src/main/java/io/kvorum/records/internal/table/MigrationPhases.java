// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.Transaction;
import io.kvorum.records.Migration.Phase;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.WrongPhase;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The stored phase of a migration, and the steps that need no mapping. Thread-safe. */
public record MigrationPhases(RowStore source, RowStore target) {
  /*
   * Both schemas store the same state, and each write reads both, so a change of phase needs no
   * waiting period. Each transaction of a call checks the state that the call has begun with. No
   * state comes twice, so a call that was overtaken changes nothing.
   *
   * A table is emptied in a phase of its own, in which no write leaves a stale twin. So a row that a
   * read finds is right in any phase, and only a read that finds nothing needs the schema.
   */

  /** For a migration whose other table no longer has its state. */
  public static SchemaException parted(MigrationState state) {
    return WrongPhase.refusal(
        state.to(),
        state
            + ", but one of its tables was deleted or undone. To keep only the new table, call"
            + " complete(). To keep only the old one, delete the new one with deletePrefix, open"
            + " it again, and call rollBack()");
  }

  MigrationState state() {
    return target.kv.transact(this::stateIn);
  }

  MigrationState stateIn(Transaction tx) {
    return requireNonNull(target.schema.read(tx).incoming);
  }

  boolean isShared(Transaction tx, MigrationState state) {
    return state.equals(source.schema.read(tx).outgoing);
  }

  boolean isCurrent(Transaction tx, MigrationState state) {
    return stateIn(tx).equals(state) && isShared(tx, state);
  }

  /** Returns the stored state, which is the next one unless another call has come first. */
  MigrationState advance(MigrationState expected, Phase next) {
    return target.kv.transact(tx -> {
      MigrationState state = stateIn(tx);
      boolean isShared = isShared(tx, state);
      if (!state.equals(expected)) {
        return state;
      } else if (next == Phase.READY && !isShared) {
        throw parted(state);
      } else if (next == Phase.COMPLETING && isShared) {
        checkNothingEnds(tx, state);
        MovedBackfills.move(tx, state, source.name);
      }
      return store(tx, state.in(next), isShared);
    });
  }

  MigrationState store(Transaction tx, MigrationState state, boolean alsoInSource) {
    MigrationState before = stateIn(tx);
    target.schema.change(tx, schema -> schema.incoming = state);
    if (alsoInSource) {
      @Nullable MigrationState outgoing = state.phase() == Phase.DECLARED ? null : state;
      source.schema.change(tx, schema -> schema.outgoing = outgoing);
      tx.delete(progressOfCopy(before));
    }
    return state;
  }

  byte[] progressOfCopy(MigrationState state) {
    return Description.backfillKey(source.name, MovedBackfills.nameOfCopy(state));
  }

  /** Refuses to give up the old table while it has a backfill or a uniqueness of its own. */
  void checkNothingEnds(Transaction tx, MigrationState state) {
    MovedBackfills.checkEnded(tx, state, source.name);
    Description next = target.schema.read(tx).describe();
    for (Description.Index old : source.schema.read(tx).describe().indexes()) {
      if (old.isUnique()
          && old.isReady()
          && !old.fields().contains(next.keyField())
          && next.indexes().stream().noneMatch(index -> succeeds(index, old))) {
        throw refusal(
            state,
            "complete() would end the unique index \""
                + old.name()
                + "\" of the old table. Give the new table a unique index with that name, or on"
                + " the fields "
                + old.fields()
                + ". If it needs none, call dropIndex on the old table");
      }
    }
  }

  private static boolean succeeds(Description.Index index, Description.Index old) {
    return index.isUnique()
        && index.isReady()
        && (index.name().equals(old.name())
            || index.fields().stream()
                .allMatch(field ->
                    old.fields().stream()
                        .anyMatch(own -> field.equals(own) || field.equals("lower(" + own + ")"))));
  }

  /** Moves the last backfills of a replaced table. Returns false if it was dropped or undone. */
  public boolean handOver(MigrationState state) {
    return source.kv.transact(tx -> {
      Schema old = Schema.ofTable(tx, source.name);
      if (old == null || !state.equals(old.checkOpen().outgoing)) {
        return false;
      }
      MovedBackfills.move(tx, state, source.name); // release 0.11 has left them behind
      // The progress of a stopped index build names a row.
      old.indexes.values().stream()
          .filter(index -> !index.isReady())
          .forEach(index -> tx.delete(index.progressKey()));
      return true;
    });
  }

  /** See {@link Migration#rollBack}. Returns the number of keys that it has deleted. */
  public long rollBack() {
    MigrationState state = target.kv.transact(this::beginRollback);
    if (state.phase() != Phase.ROLLING_BACK) {
      return 0;
    }
    long deleted = 0;
    // A deletion of the prefix could arrive late, after another call has filled the table again.
    for (KeyRange keys :
        List.of(
            KeyRange.prefix(target.rowPrefix),
            Index.allEntries(target.name),
            KeyRange.prefix(Description.backfillKey(target.name, "")))) {
      deleted += new KeySweep(target).deleteInSteps(keys, tx -> stateIn(tx).equals(state));
    }
    var _ = advance(state, Phase.DECLARED);
    return deleted;
  }

  private MigrationState beginRollback(Transaction tx) {
    MigrationState state = stateIn(tx);
    if (state.phase() == Phase.DECLARED) {
      MigrationState left = source.schema.read(tx).outgoing;
      // The source is still marked if the target was deleted meanwhile.
      return store(
          tx,
          state,
          left != null && left.to().equals(target.name) && left.allowsUseOf(source.name));
    }
    checkRollback(tx, state);
    MovedBackfills.loseFillings(tx, state);
    MovedBackfills.move(tx, state, target.name);
    Phase next = Phase.ROLLING_BACK;
    return store(tx, state.isUncalled() ? state.inNewRun(next) : state.in(next), true);
  }

  /** Throws what a rollback of a migration that has started would throw now. */
  public void checkRollback(Transaction tx, MigrationState state) {
    if (!state.allowsUseOf(source.name)) {
      throw refusal(state, "the old rows are deleted, so it cannot be rolled back");
    } else if (!isShared(tx, state)) {
      throw parted(state);
    } else if (state.phase() == Phase.READY) {
      MovedBackfills.checkEnded(tx, state, target.name);
    }
  }

  SchemaException refusal(MigrationState state, String problem) {
    return new SchemaException(target.name, state + "; " + problem);
  }
}
