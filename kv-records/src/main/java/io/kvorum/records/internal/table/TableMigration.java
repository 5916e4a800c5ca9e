// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import static java.util.Objects.requireNonNull;

import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.records.Migration;
import io.kvorum.records.MigrationException;
import io.kvorum.records.internal.MigrationState;
import io.kvorum.records.internal.schema.Index;
import java.util.ArrayList;
import java.util.List;

/**
 * The calls of a migration. {@link MigrationPhases} stores its phase, and {@link TwinRows} keeps
 * its two tables current.
 */
public final class TableMigration implements Migration {
  static final int MAX_PROBLEMS = 10_000;
  private static final int STEP_ROWS = 250;
  private static final int STEP_BYTES = 1 << 20;

  private final RowMapping<?, ?> mapping;
  private final TwinRows<?, ?> ofOldRows;
  private final TwinRows<?, ?> ofNewRows;
  private final RowStore source;
  private final RowStore target;
  private final MigrationPhases phases;
  private final ReplicatedKv kv;

  /** Lets both tables write each other. */
  public TableMigration(RowMapping<?, ?> mapping) {
    this.mapping = mapping;
    ofOldRows = new TwinRows<>(mapping);
    ofNewRows = new TwinRows<>(mapping.reversed());
    source = ofOldRows.table();
    target = ofNewRows.table();
    phases = new MigrationPhases(source, target);
    kv = target.kv;
    source.links.twins.put(target.name, ofOldRows);
    target.links.twins.put(source.name, ofNewRows);
  }

  @Override
  public Phase phase() {
    return phases.state().phase();
  }

  @Override
  public List<String> dryRun() {
    return phases.state().allowsUseOf(source.name) ? new DryRun<>(mapping).problems() : List.of();
  }

  @Override
  public void start() {
    MigrationState state = phases.state();
    if (state.phase() == Phase.COPYING) {
      discardOutdated();
      state = phases.state();
    } else {
      state = kv.transact(this::begin);
    }
    while (state.phase() == Phase.COPYING) { // again, if another call has begun a new run
      copy(state);
      verify(state);
      state = phases.advance(state, Phase.READY);
    }
    if (!state.allowsUseOf(target.name)) {
      throw phases.refusal(
          state, "a rollback has overtaken the start; call rollBack(), and start again");
    }
  }

  private MigrationState begin(Transaction tx) {
    MigrationState state = phases.stateIn(tx);
    if (state.phase() != Phase.DECLARED) {
      return state;
    }
    MigrationState other = source.schema.read(tx).bindingMigration();
    if (other != null) {
      throw other.to().equals(target.name)
          ? MigrationPhases.parted(other)
          : phases.refusal(other, "a table can be in only one migration at a time");
    }
    return phases.store(tx, state.inNewRun(Phase.COPYING), true);
  }

  /*
   * An earlier call may have had another mapping. Its rows go first, because they may hold the keys
   * and the unique values that the right rows need.
   */
  private void discardOutdated() {
    String work = "the check of the rows that were copied to table \"" + target.name + "\"";
    StepLoop loop = new StepLoop(kv, work, STEP_ROWS, STEP_BYTES);
    RowScan scan = new RowScan(target);
    scan.check(
        work,
        scan.presentRows(),
        (tx, _) -> isCopying(tx),
        page -> {
          for (List<byte[]> rest = ofNewRows.suspects(page, true); !rest.isEmpty(); ) {
            List<byte[]> waiting = rest;
            int done =
                loop.commit((tx, step) -> discard(tx, step.admit(waiting, key -> key.length)));
            rest = rest.subList(done, rest.size());
          }
        });
    loop.finished();
  }

  /* A call that has begun to copy may have passed these rows, so it must not reach READY. */
  private int discard(Transaction tx, List<byte[]> rowKeys) {
    boolean hasDiscarded = false;
    for (byte[] key : isCopying(tx) ? rowKeys : List.<byte[]>of()) {
      hasDiscarded |= ofNewRows.discardIfOutdated(tx, key);
    }
    MigrationState state = phases.stateIn(tx);
    if (hasDiscarded && tx.get(phases.progressOfCopy(state)) != null) {
      phases.store(tx, state.inNewRun(Phase.COPYING), true);
    }
    return rowKeys.size();
  }

  private boolean isCopying(Transaction tx) {
    MigrationState state = phases.stateIn(tx);
    if (state.phase() == Phase.COPYING && !phases.isShared(tx, state)) {
      throw MigrationPhases.parted(state);
    }
    return state.phase() == Phase.COPYING;
  }

  /* Leaves out the rows that cannot be copied. The verification finds them, also after a crash. */
  private void copy(MigrationState state) {
    try {
      new Backfill(
              source,
              MovedBackfills.nameOfCopy(state),
              (tx, row) -> {
                if (!phases.isCurrent(tx, state)) {
                  throw MigrationPhases.parted(state);
                }
                var _ = ofOldRows.reconcile(tx, row.key(), true);
              })
          .run();
    } catch (KvException e) {
      if (phases.state().equals(state)) {
        throw e;
      }
      kv.transact(tx -> {
        tx.delete(phases.progressOfCopy(state)); // the backfill may have begun after its run ended
        return null;
      });
    }
  }

  @Override
  public void complete() {
    MigrationState state = phases.state();
    if (state.phase() == Phase.READY) {
      MigrationState ready = state;
      kv.transact(tx -> { // before the long comparison
        if (phases.isCurrent(tx, ready)) {
          phases.checkNothingEnds(tx, ready);
        }
        return null;
      });
      verify(state);
      state = phases.advance(state, Phase.COMPLETING);
    }
    if (state.phase() == Phase.COMPLETING) {
      if (phases.handOver(state)) {
        new KeySweep(source).deleteAll(source.rowPrefix);
      }
      state = phases.advance(state, Phase.COMPLETE);
    }
    if (state.phase() != Phase.COMPLETE) {
      throw phases.refusal(state, "complete() needs a start() that has succeeded");
    }
    if (phases.handOver(state)) {
      // A deletion in several groups may have missed a new twin, and 0.11 has left its markers.
      new KeySweep(source).deleteAll(source.rowPrefix);
      new KeySweep(source).deleteAll(requireNonNull(Index.allEntries(source.name).start()));
    }
  }

  /** Throws if rows are not in order. Ends early if the state has changed. */
  private void verify(MigrationState state) {
    List<String> problems = new ArrayList<>();
    for (TwinRows<?, ?> rows : List.of(ofOldRows, ofNewRows)) {
      boolean recopies = state.phase() == Phase.COPYING && rows.equals(ofOldRows);
      RowScan scan = new RowScan(rows.table());
      scan.check(
          "the check of table \"" + rows.table().name + "\" for its migration",
          scan.presentRows(),
          (tx, _) -> problems.size() < MAX_PROBLEMS && phases.isCurrent(tx, state),
          page -> {
            for (byte[] key : rows.suspects(page, recopies)) {
              String problem =
                  kv.transact(
                      tx -> phases.isCurrent(tx, state) ? rows.reconcile(tx, key, recopies) : null);
              if (problem != null && problems.size() < MAX_PROBLEMS) {
                problems.add(problem);
              }
            }
          });
    }
    if (!problems.isEmpty() && kv.transact(tx -> phases.isCurrent(tx, state))) {
      throw new MigrationException(target.name, problems);
    }
  }

  @Override
  public void rollBack() {
    phases.rollBack();
  }
}
