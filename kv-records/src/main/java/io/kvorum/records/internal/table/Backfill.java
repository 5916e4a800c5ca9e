// SPDX-License-Identifier: Apache-2.0
package io.kvorum.records.internal.table;

import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.KvException;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.Transaction;
import io.kvorum.api.TryLaterException;
import io.kvorum.api.UnavailableException;
import io.kvorum.api.internal.Aside;
import io.kvorum.api.internal.KeyPages;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.records.SchemaException;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.schema.Schema;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** One call of {@code Table.backfill}. One thread. */
public final class Backfill {

  /*
   * A step lists keys outside its transaction, so rows that are inserted meanwhile cause no
   * conflict. The transaction reads each of these rows again, and replaces the progress from which
   * they were listed. Of several runners only one can do that, so each row's writes commit once.
   *
   * The keys come from one snapshot. At the newest state, a slow action would follow the inserts
   * under one parent key for ever. Commit timestamps cannot tell those inserts from edited old rows.
   *
   * Leading rows that are about to expire are postponed to the end, when they are gone or renewed.
   *
   * The action runs in the caller's thread. Another thread meanwhile reads the rows of the next step.
   */

  private static final int STEP_ROWS = 500;
  private static final int STEP_BYTES = 1 << 20;

  /** Bounds the stored progress. Beyond it, a step takes expiring rows like any others. */
  private static final int MAX_POSTPONED_RANGES = 16;

  /**
   * The rows of a step, from the start of the first range of {@code from}.
   *
   * @param next the first key that is not listed; null at the end of the range
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Listed(BackfillState from, List<byte[]> keys, byte @Nullable [] next) {}

  private record Fetched(KeyRange range, RowScan.Page page) {}

  private record Outcome(BackfillState state, long rows) {}

  private final RowStore table;
  private final BiConsumer<Transaction, KeyValue> action;
  private final String name;
  private final String subject;
  private final byte[] stateKey;
  private final RowScan scan;
  private final StepLoop loop;

  /** Taken after the backfill has begun, so it has each row that exists throughout. */
  private @Nullable ReadOptions snapshot;

  private @Nullable Fetched ahead; // at that snapshot

  /** The action gets each row with its key in the store. */
  public Backfill(RowStore table, String name, BiConsumer<Transaction, KeyValue> action) {
    this.table = table;
    this.name = name;
    this.action = action;
    subject = "backfill \"" + name + "\" of table \"" + table.name + "\"";
    stateKey = Description.backfillKey(table.name, name);
    scan = new RowScan(table);
    loop = new StepLoop(table.kv, subject, STEP_ROWS, STEP_BYTES).resumable();
  }

  /** Returns the number of rows that this call has handled. */
  public long run() {
    long rows = 0;
    for (BackfillState state = begin(); !state.isComplete(); ) {
      BackfillState expected = state;
      Listed listed = loop.read(() -> list(expected));
      Outcome outcome;
      try (Aside<@Nullable Fetched> next = fetchBehind(listed)) {
        outcome = commit(expected, listed);
        ahead = next == null ? null : next.end();
      }
      state = outcome.state();
      rows += outcome.rows();
      if (!state.follows(expected)) {
        snapshot = null; // the backfill has begun again, perhaps on other rows
        ahead = null;
      }
    }
    loop.finished();
    return rows;
  }

  private BackfillState begin() {
    KeyRange present = loop.read(scan::presentRows);
    List<KeyRange> rest = present.isEmpty() ? List.of() : List.of(present);
    return loop.commit((tx, step) -> {
      BackfillState state = stateIn(tx);
      Schema schema = table.schema.read(tx);
      state = state != null ? state : MovedBackfills.inOtherTable(tx, schema, name);
      if (state == null) {
        state = new BackfillState(0, rest, MovedBackfills.firstMarks(schema));
        tx.put(stateKey, state.bytes());
      }
      return checkWhole(state);
    });
  }

  private BackfillState checkWhole(BackfillState state) {
    if (state.marks().contains(BackfillState.Mark.PARTLY_LOST)) {
      throw new SchemaException(
          table.name,
          "a migration has kept only a part of the work of backfill \""
              + name
              + "\", so it can be neither repeated nor skipped. Remove this call, and do the"
              + " missing work in a backfill with a new name");
    }
    return state;
  }

  /** Refuses a table that is closed or deleted, or that lacks rows. */
  private @Nullable BackfillState stateIn(Transaction tx) {
    var _ = tx.getAll(List.of(stateKey, table.schemaKey)); // in one request
    table.schema.read(tx).checkHasAllRows();
    byte[] stored = tx.get(stateKey);
    return stored == null ? null : BackfillState.parse(stateKey, stored);
  }

  private Listed list(BackfillState state) {
    boolean mayPostpone = state.rest().size() <= MAX_POSTPONED_RANGES;
    byte[] lasting = mayPostpone ? scan.afterExpiring(state.rest().get(0)) : null;
    BackfillState from = lasting == null ? state : state.postponedBefore(lasting);
    RowScan.Page page = firstPage(from.rest().get(0));
    return new Listed(from, page.rows().stream().map(KeyValue::key).toList(), page.next());
  }

  private @Nullable Aside<@Nullable Fetched> fetchBehind(Listed listed) {
    ReadOptions at = snapshot;
    if (at == null || listed.next() == null || !Aside.isPossibleOn(table.kv)) {
      return null;
    }
    KeyRange range = KeyRange.of(listed.next(), listed.from().rest().getFirst().end());
    return Aside.<@Nullable Fetched>begin(table.kv, () -> fetch(range, at));
  }

  /* At a node, the step then finds its rows in the store's cache. */
  private @Nullable Fetched fetch(KeyRange range, ReadOptions at) {
    try {
      RowScan.Page page = scan.page(range, loop.size(), at);
      List<byte[]> keys = page.rows().stream().map(KeyValue::key).toList();
      return table.kv.transact(tx -> {
        if (!keys.isEmpty() && !tx.internals().needsRequest(keys.getFirst())) {
          var _ = KeyPages.first(tx, keys, true);
        }
        return new Fetched(range, page);
      });
    } catch (KvException e) {
      return null; // the next step reads for itself, and reports that
    }
  }

  private RowScan.Page firstPage(KeyRange range) {
    if (ahead != null && ahead.range().equals(range)) {
      return ahead.page();
    }
    if (snapshot != null) {
      try {
        return scan.page(range, loop.size(), snapshot);
      } catch (ReadTimestampCompactedException e) {
        // The snapshot has left the retention.
      }
    }
    snapshot = scan.snapshot();
    return scan.page(range, loop.size());
  }

  private Outcome commit(BackfillState expected, Listed listed) {
    try {
      return loop.commit((tx, step) -> step(tx, step, expected, listed));
    } catch (InvalidArgumentException e) { // the loop has halved the step down to its first row
      throw listed.keys().isEmpty() ? e : failedAt(listed.keys().get(0), e);
    } catch (UnavailableException e) {
      throw loop.wasItemTooSlow() ? timedOutAt(listed.keys().get(0), e) : e;
    } catch (RowFailure failure) {
      byte[] key = listed.keys().get(failure.index);
      if (failure.index > 0) {
        commit(expected, new Listed(listed.from(), listed.keys().subList(0, failure.index), key));
      }
      throw failedAt(key, failure.reason);
    }
  }

  private Outcome step(Transaction tx, Step step, BackfillState expected, Listed listed) {
    BackfillState state = stateIn(tx);
    if (state == null) {
      throw new SchemaException(table.name, subject + " was undone or deleted while it ran");
    } else if (!state.equals(expected)) {
      return new Outcome(checkWhole(state), 0); // another runner has made this step
    }
    List<byte[]> all = listed.keys();
    table.prefetch.rows(tx, () -> all.stream().limit(step.maxItems()).map(table::primaryKey));
    int done = 0;
    long rows = 0;
    BackfillTrace trace = new BackfillTrace(table.name);
    for (; done < all.size() && step.admit(); done++) {
      rows += handle(tx, step, trace, all.get(done), done) ? 1 : 0;
    }
    state = listed.from().advanced(rows, done < all.size() ? all.get(done) : listed.next());
    state = state.with(trace.marksAfter(state.marks()));
    tx.put(stateKey, state.bytes());
    return new Outcome(state, rows);
  }

  /** Returns false if the row is gone. */
  private boolean handle(Transaction tx, Step step, BackfillTrace trace, byte[] key, int index) {
    try {
      byte[] stored = tx.get(key);
      if (stored != null) {
        step.addBytes(stored.length); // it may have grown since the snapshot
        trace.run(() -> action.accept(tx, new KeyValue(key, stored)));
      }
      return stored != null;
    } catch (TryLaterException
        | ConflictException
        | ReadTimestampCompactedException
        | StoreFailedException
        | InvalidArgumentException ofTheStep) {
      throw ofTheStep;
    } catch (Exception e) { // Kotlin throws checked exceptions undeclared
      throw new RowFailure(index, e);
    }
  }

  private KvException failedAt(byte[] key, Exception reason) {
    return new KvException(atRow(key) + reason, reason);
  }

  private UnavailableException timedOutAt(byte[] key, UnavailableException cause) {
    return new UnavailableException(
        atRow(key)
            + "its action took longer than the timeout of a transaction, "
            + loop.timeout().toMillis()
            + " ms. Make the action faster, or open the table on kv.withTimeout(...)",
        cause);
  }

  private String atRow(byte[] key) {
    return subject + " failed at row " + table.show(table.primaryKey(key)) + ": ";
  }

  /** Carries the failure of a listed row out of its transaction. */
  private static final class RowFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final int index;
    final Exception reason;

    RowFailure(int index, Exception reason) {
      super(reason);
      this.index = index;
      this.reason = reason;
    }
  }
}
