// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.Transaction;
import io.kvorum.api.internal.StepLoop;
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
final class RowLoading {

  private static final int BATCH_ROWS = 500;
  private static final int BATCH_BYTES = 256 << 10;

  // Below the limits of a transaction in any store.
  private static final int MAX_OPERATIONS = 20_000;
  private static final int MAX_BYTES = 1 << 20;

  private final RunningMember to;
  private final StepLoop loop;
  private final Rows table;
  private final String file;
  private final ImportJournal journal;
  private final Progress progress;
  private final List<List<RowSpool.Change>> batch = new ArrayList<>();
  private long batchBytes;
  private long written;

  RowLoading(RunningMember to, Rows table, String file, ImportJournal journal, Progress progress) {
    this.to = to;
    this.loop =
        new StepLoop(to.kv(), "the import into " + table.description(), BATCH_ROWS, BATCH_BYTES)
            .halvingAfter(e ->
                e instanceof ConflictException
                    || e instanceof DuplicateKeyException
                    || e instanceof FieldException);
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
    batch.add(group);
    batchBytes += bytesOf(group);
    if (batch.size() == BATCH_ROWS || batchBytes > BATCH_BYTES) {
      flush();
    }
  }

  /** Follows the last row. */
  void finish() {
    flush();
    loop.finished();
  }

  private void flush() {
    for (int done = 0; done < batch.size(); ) {
      done += write(batch.subList(done, batch.size()));
    }
    batch.clear();
    batchBytes = 0;
  }

  /* The loop halves a step that one of its rows has failed, which finds the line at fault. */
  private int write(List<List<RowSpool.Change>> groups) {
    try {
      long now = to.millis();
      List<List<RowSpool.Change>> done =
          loop.commit((tx, step) -> {
            journal.begin(tx);
            List<List<RowSpool.Change>> part = step.admit(groups, RowLoading::bytesOf);
            List<RowSpool.Change> rows = part.stream().flatMap(List::stream).toList();
            checkUnchanged(tx, rows.stream().filter(row -> row.expected() != 0).toList());
            var fields = rows.stream().map(RowSpool.Change::fields).toList();
            journal.add(
                tx,
                fields.stream().map(table::storeKeyOf).toList(),
                () -> table.putAll(tx, fields, i -> expiry(rows.get(i).expireAt(), now)));
            return part;
          });
      written += done.stream().mapToInt(List::size).sum();
      progress.reached(written);
      return done.size();
    } catch (ConflictException
        | InvalidArgumentException
        | DuplicateKeyException
        | FieldException e) {
      throw new KvException(
          Shown.sentence(
              new Place(file, groups.get(0).get(0).line())
                  .describe(String.valueOf(e.getMessage()))),
          e);
    }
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
