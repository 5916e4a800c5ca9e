// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.Step;
import io.kvorum.api.internal.StepLoop;
import io.kvorum.api.internal.StepQueue;
import io.kvorum.cli.data.Expiries;
import io.kvorum.cli.data.ImportJournal;
import io.kvorum.cli.data.RunningMember;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.internal.Expiry;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Writes rows in their order, many in each transaction. One thread. */
final class RowLoading implements AutoCloseable {

  // Other writers wait for the apply of a step, and the next step takes the second core meanwhile.
  private static final int BATCH_ROWS = 300;
  private static final int BATCH_BYTES = 256 << 10;

  // Below the limits of a transaction in any store.
  private static final int MAX_OPERATIONS = 20_000;
  private static final int MAX_BYTES = 1 << 20;

  private final RunningMember to;
  private final StepLoop loop;
  private final StepQueue steps;
  private final Rows table;
  private final String file;
  private final ImportJournal journal;
  private final Progress progress;
  private final List<List<RowSpool.Change>> unwritten = new ArrayList<>();
  private int underWay; // so many of them
  private int added; // since the last flush
  private long addedBytes;
  private long written;

  RowLoading(RunningMember to, Rows table, String file, ImportJournal journal, Progress progress) {
    this.to = to;
    this.loop =
        new StepLoop(to.kv(), "the import into " + table.description(), BATCH_ROWS, BATCH_BYTES)
            .halvingAfter(e ->
                e instanceof ConflictException
                    || e instanceof DuplicateKeyException
                    || e instanceof FieldException);
    this.steps = new StepQueue(loop);
    this.table = table;
    this.file = file;
    this.journal = journal;
    this.progress = progress;
  }

  /** A row reads and writes itself, and its old and new index entries. */
  static int operationsOf(RowDrafts.Draft draft) {
    Rows.Row stored = draft.stored();
    return 2 * (1 + draft.row().maxEntries() + (stored == null ? 0 : stored.maxEntries()));
  }

  static boolean fitsTransaction(long operations, long bytes) {
    return operations <= MAX_OPERATIONS && bytes <= MAX_BYTES;
  }

  /** Adds rows that are written together. */
  void add(List<RowSpool.Change> group) {
    unwritten.add(group);
    addedBytes += bytesOf(group);
    if (++added == BATCH_ROWS || addedBytes > BATCH_BYTES) {
      flush(false);
    }
  }

  /** Follows the last row. */
  void finish() {
    flush(true);
    loop.finished();
  }

  @Override
  public void close() {
    steps.close();
  }

  /* The loop halves a step that one of its rows has failed, which finds the line at fault. */
  private void flush(boolean isLast) {
    added = 0;
    addedBytes = 0;
    try {
      while (unwritten.size() > underWay || (isLast && underWay > 0)) {
        List<List<RowSpool.Change>> next =
            List.copyOf(unwritten.subList(underWay, unwritten.size()));
        long now = to.millis();
        underWay = 0;
        if (next.isEmpty()) {
          boolean _ = steps.finish();
        } else if (steps.add(
            (tx, step) -> write(tx, step, next, now), done -> drop(done) == next.size())) {
          underWay = next.size();
        }
      }
    } catch (ConflictException
        | InvalidArgumentException
        | DuplicateKeyException
        | FieldException e) {
      throw new KvException(
          Shown.sentence(
              new Place(file, unwritten.getFirst().getFirst().line())
                  .describe(String.valueOf(e.getMessage()))),
          e);
    }
  }

  /* Returns the groups that had room. */
  private List<List<RowSpool.Change>> write(
      Transaction tx, Step step, List<List<RowSpool.Change>> groups, long now) {
    List<List<RowSpool.Change>> part = step.admit(groups, RowLoading::bytesOf);
    List<RowSpool.Change> rows = part.stream().flatMap(List::stream).toList();
    checkUnchanged(tx, rows.stream().filter(row -> row.expected() != 0).toList());
    var fields = rows.stream().map(RowSpool.Change::fields).toList();
    journal.record(
        tx,
        step,
        fields.stream().map(table::storeKeyOf).toList(),
        () -> table.putAll(tx, fields, i -> expiry(rows.get(i).expireAt(), now)));
    return part;
  }

  private int drop(List<List<RowSpool.Change>> done) {
    unwritten.subList(0, done.size()).clear();
    written += done.stream().mapToInt(List::size).sum();
    progress.reached(written);
    return done.size();
  }

  /* The service may have written since the check. */
  private void checkUnchanged(Transaction tx, List<RowSpool.Change> rows) {
    List<byte[]> keys = rows.stream().map(row -> table.keyOf(row.fields())).toList();
    for (int done = 0; done < rows.size(); ) {
      for (Rows.Row stored : table.leading(tx, keys.subList(done, keys.size()))) {
        RowSpool.Change row = rows.get(done++);
        if (Baseline.digest(stored) != row.expected()) {
          throw new KvException(
              new Place(file, row.line()).describe("the stored row has changed during the import"));
        }
      }
    }
  }

  /* A replica refuses a timestamp that is long over, or very far ahead. */
  private static Expiry expiry(long expireAt, long now) {
    if (expireAt == RowSpool.Change.KEPT) {
      return Expiry.KEPT;
    }
    return Expiries.isOver(expireAt, now) || Expiries.isFar(expireAt, now)
        ? Expiry.after(Duration.ofMillis(Math.max(1, LogTime.millisOf(expireAt) - now)))
        : new Expiry(false, null, null, expireAt);
  }

  private static long bytesOf(List<RowSpool.Change> group) {
    return group.stream().mapToLong(RowSpool.Change::bytes).sum();
  }

  /** How many rows are known to be durable. */
  long written() {
    return written;
  }
}
