// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.ConflictException;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.internal.tools.FieldException;
import io.kvorum.records.internal.tools.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Writes rows in their order, many in each transaction. One thread. */
final class RowLoading {

  private static final int BATCH_ROWS = 500;
  private static final int BATCH_BYTES = 256 << 10;

  // Below the limits of a transaction in any store.
  private static final int MAX_OPERATIONS = 20_000;
  private static final int MAX_BYTES = 1 << 20;

  private final ReplicatedKv kv;
  private final Rows table;
  private final String file;
  private final Progress progress;
  private final List<List<RowSpool.Change>> batch = new ArrayList<>();
  private long batchBytes;
  private long written;

  RowLoading(ReplicatedKv kv, Rows table, String file, Progress progress) {
    this.kv = kv;
    this.table = table;
    this.file = file;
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
    batchBytes += group.stream().mapToLong(RowSpool.Change::bytes).sum();
    if (batch.size() == BATCH_ROWS || batchBytes > BATCH_BYTES) {
      flush();
    }
  }

  void flush() {
    if (!batch.isEmpty()) {
      write(batch);
    }
    batch.clear();
    batchBytes = 0;
  }

  /* Halving gets past the service's writes and the store's limits, or finds the line at fault. */
  private void write(List<List<RowSpool.Change>> groups) {
    List<Map<String, Object>> rows =
        groups.stream().flatMap(List::stream).map(RowSpool.Change::fields).toList();
    try {
      kv.transact(tx -> table.putAll(tx, rows));
      written += rows.size();
      progress.reached(written);
    } catch (ConflictException
        | InvalidArgumentException
        | DuplicateKeyException
        | FieldException e) {
      if (groups.size() == 1) {
        throw new KvException(
            Shown.sentence(
                new Place(file, groups.get(0).get(0).line())
                    .describe(String.valueOf(e.getMessage()))),
            e);
      }
      write(groups.subList(0, groups.size() / 2));
      write(groups.subList(groups.size() / 2, groups.size()));
    }
  }

  /** How many rows are known to be durable. */
  long written() {
    return written;
  }
}
