// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.KeyValue;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.internal.Aside;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.transfer.format.CellOutput;
import io.kvorum.cli.transfer.format.ExpiryOptions;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;

/** Writes the rows of one table, with the columns of expiries and bases that the user wants. */
record RowExport(Rows table, Expiries expiries, boolean withBase) {

  private static final int BATCH_BYTES = 256 << 10;
  private static final int ROW_OVERHEAD = 64;

  /** So many are laid out while the next is read. */
  private static final int BATCHES_ASIDE = 2;

  /** Nothing is read beside such a batch, because the heap may not hold two. */
  private static final int LONG_BATCH_BYTES = 2 << 20;

  enum Expiries {
    WRITTEN,
    DROPPED,
    /** The file has no column for them, so an expiring row fails the export. */
    REFUSED
  }

  /** The columns that follow the fields. */
  List<String> extraColumns() {
    return extra(Baseline.EXPIRY_COLUMN, Baseline.COLUMN);
  }

  private List<String> extra(String expiry, String base) {
    return List.of(expiry, base).subList(expiries == Expiries.WRITTEN ? 0 : 1, withBase ? 2 : 1);
  }

  /**
   * Returns the number of rows. The caller finishes the output. One thread lays out a whole batch,
   * because a parsed row is costly to hand from one core to the other.
   */
  long write(ReplicatedKv kv, MvccCursor cursor, RowOutput output, Progress progress)
      throws IOException {
    Queue<Aside<CellOutput.Part>> underWay = new ArrayDeque<>();
    try {
      long rows = 0;
      for (boolean hasMore = true; hasMore; progress.reached(rows)) {
        List<Stored> batch = new ArrayList<>();
        long bytes = fill(batch, cursor);
        rows += batch.size();
        hasMore = bytes >= BATCH_BYTES;
        underWay.add(Aside.begin(kv, () -> layOut(batch, output)));
        while (underWay.size() > (hasMore && bytes < LONG_BATCH_BYTES ? BATCHES_ASIDE : 0)) {
          underWay.remove().end().add();
        }
      }
      return rows;
    } finally {
      underWay.forEach(Aside::close);
    }
  }

  /* Returns the bytes of the batch. */
  private static long fill(List<Stored> batch, MvccCursor cursor) {
    long bytes = 0;
    while (bytes < BATCH_BYTES && cursor.next()) {
      batch.add(new Stored(cursor.entry(), cursor.expireAt()));
      bytes += ROW_OVERHEAD + cursor.valueLength();
    }
    return bytes;
  }

  private CellOutput.Part layOut(List<Stored> batch, RowOutput output) {
    try {
      return output.layOut(batch.stream().map(this::line));
    } catch (IOException e) {
      return () -> {
        throw e;
      };
    }
  }

  private RowOutput.Line line(Stored stored) {
    Rows.Row row = table.row(stored.entry());
    long expireAt = stored.expireAt();
    if (expireAt > 0 && expiries == Expiries.REFUSED) {
      throw new InvalidInputException(
          "row "
              + Place.quoted(row.keyText())
              + " expires, but rows of PostgreSQL do not; add --with-expiries for a last column"
              + " with the times, or --without-expiries to drop them");
    }
    var _ = row.fields(); // the row keeps them for the output
    return new RowOutput.Line(
        row,
        extra(
            Objects.toString(ExpiryOptions.timeOf(expireAt), ""),
            withBase ? Baseline.of(table, row, expireAt).cell() : ""));
  }

  private record Stored(KeyValue entry, long expireAt) {}
}
