// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.records.Migration;
import io.kvorum.records.MigrationException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Index;
import io.kvorum.records.internal.schema.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The phases of a migration. {@link TwinRows} keeps its two tables current. */
public final class TableMigration implements Migration {

  /*
   * Both schemas store the same state, and each write reads both, so a change of phase needs no
   * waiting period. Each transaction of a call checks the state that the call has begun with. No
   * state comes twice, so a call that was overtaken changes nothing.
   *
   * A table is emptied in a phase of its own, in which writes discard their twins. So a row that a
   * read finds is right in any phase, and only a read that finds nothing needs the schema.
   */

  private static final int MAX_PROBLEMS = 10_000;

  private final TwinRows<?, ?> ofOldRows;
  private final TwinRows<?, ?> ofNewRows;
  private final RowStore source;
  private final RowStore target;
  private final ReplicatedKv kv;

  /** Lets both tables write each other. */
  public TableMigration(RowMapping<?, ?> mapping) {
    ofOldRows = new TwinRows<>(mapping);
    ofNewRows = new TwinRows<>(mapping.reversed());
    source = ofOldRows.table();
    target = ofNewRows.table();
    kv = target.kv;
    source.twins.put(target.name, () -> ofOldRows);
    target.twins.put(source.name, () -> ofNewRows);
  }

  /** Only a new table becomes a target. So all its users know that it may lack rows. */
  public static void declare(Schema target, String source) {
    MigrationState state = target.incoming;
    if (target.isNew()) {
      target.incoming = new MigrationState(source, target.name, Phase.DECLARED, "");
    } else if (state == null || !state.from().equals(source)) {
      throw new SchemaException(
          target.name,
          "a migration from \"" + source + "\" needs a new table; choose another name");
    }
  }

  /** For a migration whose other table no longer has its state. */
  static SchemaException parted(MigrationState state) {
    return new SchemaException(
        state.to(),
        state
            + ", but one of its tables was deleted or undone. To keep only the new table, call"
            + " complete(). To keep only the old one, delete the new one with deletePrefix, open"
            + " it again, and call rollBack()");
  }

  @Override
  public Phase phase() {
    return kv.transact(this::stateIn).phase();
  }

  @Override
  public void start() {
    MigrationState state = kv.transact(this::begin);
    if (state.phase() == Phase.COPYING) {
      copy(state);
      verify(state);
      state = advance(state, Phase.READY);
    }
    if (!state.allowsUseOf(target.name)) {
      throw refusal(state, "a rollback has overtaken the start; call rollBack(), and start again");
    }
  }

  private MigrationState begin(Transaction tx) {
    MigrationState state = stateIn(tx);
    if (state.phase() == Phase.COPYING && !isShared(tx, state)) {
      throw parted(state);
    } else if (state.phase() != Phase.DECLARED) {
      return state;
    }
    MigrationState other = source.schema.read(tx).bindingMigration();
    if (other != null) {
      throw other.to().equals(target.name)
          ? parted(other)
          : refusal(other, "a table can be in only one migration at a time");
    }
    String run = UUID.randomUUID().toString();
    return store(tx, new MigrationState(source.name, target.name, Phase.COPYING, run), true);
  }

  /* Leaves out the rows that cannot be copied. The verification finds them, also after a crash. */
  private void copy(MigrationState state) {
    try {
      new Backfill(
              source,
              backfillOf(state),
              (tx, row) -> {
                require(tx, state);
                var _ = ofOldRows.reconcile(tx, row.key());
              })
          .run();
    } catch (KvException e) {
      if (kv.transact(this::stateIn).equals(state)) {
        throw e;
      }
    }
  }

  @Override
  public void complete() {
    MigrationState state = kv.transact(this::stateIn);
    if (state.phase() == Phase.READY) {
      verify(state);
      state = advance(state, Phase.COMPLETING);
    }
    if (state.phase() == Phase.COMPLETING) {
      MigrationState completing = state;
      if (kv.transact(tx -> isShared(tx, completing))) {
        KeySweep sweep = new KeySweep(source);
        sweep.inSteps(
            new RowScan(source).presentRows(),
            tx -> isCurrent(tx, completing),
            TwinRows::markMoved);
        sweep.deleteAll(requireNonNull(Index.allEntries(source.name).start()));
      }
      state = advance(state, Phase.COMPLETE);
    }
    if (state.phase() != Phase.COMPLETE) {
      throw refusal(state, "complete() needs a start() that has succeeded");
    }
  }

  @Override
  public void rollBack() {
    MigrationState state = kv.transact(this::beginRollback);
    if (state.phase() != Phase.ROLLING_BACK) {
      return;
    }
    // A deletion of the prefix could arrive late, after another call has filled the table again.
    for (KeyRange keys :
        List.of(
            KeyRange.prefix(target.rowPrefix),
            Index.allEntries(target.name),
            KeyRange.prefix(Description.backfillKey(target.name, "")))) {
      new KeySweep(target).inSteps(keys, tx -> stateIn(tx).equals(state), Transaction::delete);
    }
    var _ = advance(state, Phase.DECLARED);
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
    } else if (!state.allowsUseOf(source.name)) {
      throw refusal(state, "the old rows are deleted, so it cannot be rolled back");
    } else if (!isShared(tx, state)) {
      throw parted(state);
    }
    return store(tx, state.in(Phase.ROLLING_BACK), true);
  }

  /** Throws if rows are not in order. Ends early if the state has changed. */
  private void verify(MigrationState state) {
    List<String> problems = new ArrayList<>();
    for (TwinRows<?, ?> rows : List.of(ofOldRows, ofNewRows)) {
      RowScan scan = new RowScan(rows.table());
      scan.check(
          "the check of table \"" + rows.table().name + "\" for its migration",
          scan.presentRows(),
          (tx, isHeartbeatDue) -> problems.size() < MAX_PROBLEMS && isCurrent(tx, state),
          page -> {
            for (byte[] key : rows.suspects(page)) {
              String problem =
                  kv.transact(tx -> isCurrent(tx, state) ? rows.reconcile(tx, key) : null);
              if (problem != null && problems.size() < MAX_PROBLEMS) {
                problems.add(problem);
              }
            }
          });
    }
    if (!problems.isEmpty() && kv.transact(tx -> isCurrent(tx, state))) {
      throw new MigrationException(target.name, problems);
    }
  }

  /** Returns the stored state, which is the next one unless another call has come first. */
  private MigrationState advance(MigrationState expected, Phase next) {
    return kv.transact(tx -> {
      MigrationState state = stateIn(tx);
      boolean isShared = isShared(tx, state);
      if (!state.equals(expected)) {
        return state;
      } else if (next == Phase.READY && !isShared) {
        throw parted(state);
      }
      return store(tx, state.in(next), isShared);
    });
  }

  private MigrationState store(Transaction tx, MigrationState state, boolean alsoInSource) {
    target.schema.change(tx, schema -> schema.incoming = state);
    if (alsoInSource) {
      @Nullable MigrationState outgoing = state.phase() == Phase.DECLARED ? null : state;
      source.schema.change(tx, schema -> schema.outgoing = outgoing);
      tx.delete(Description.backfillKey(source.name, backfillOf(state)));
    }
    return state;
  }

  private MigrationState stateIn(Transaction tx) {
    return requireNonNull(target.schema.read(tx).incoming);
  }

  private boolean isShared(Transaction tx, MigrationState state) {
    return state.equals(source.schema.read(tx).outgoing);
  }

  private boolean isCurrent(Transaction tx, MigrationState state) {
    return stateIn(tx).equals(state) && isShared(tx, state);
  }

  private void require(Transaction tx, MigrationState state) {
    if (!isCurrent(tx, state)) {
      throw parted(state);
    }
  }

  private static String backfillOf(MigrationState state) {
    return "migration-" + state.run();
  }

  private SchemaException refusal(MigrationState state, String problem) {
    return new SchemaException(target.name, state + "; " + problem);
  }
}
