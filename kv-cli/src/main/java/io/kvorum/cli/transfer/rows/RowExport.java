// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.MvccCursor;
import io.kvorum.api.internal.call.Blocking;
import io.kvorum.api.internal.call.Daemons;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.transfer.format.ExpiryOptions;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/** Writes the rows of one table, with the columns of expiries and bases that the user wants. */
record RowExport(Rows table, Expiries expiries, boolean withBase) {

  private static final int BATCH_BYTES = 256 << 10;
  private static final int ROW_OVERHEAD = 64;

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
   * Returns the number of rows. The caller finishes the output. A second thread parses and hashes
   * one batch, while this thread writes the batch before it and reads the next one.
   */
  long write(MvccCursor cursor, RowOutput output, Progress progress) throws IOException {
    ExecutorService parser = Daemons.pool("kv-export", 1);
    try {
      long rows = 0;
      CompletableFuture<List<Line>> parsed = parseNext(cursor, parser);
      while (parsed != null) {
        CompletableFuture<List<Line>> next = parseNext(cursor, parser);
        for (Line line : join(parsed)) {
          output.add(line.row(), line.extra());
          progress.reached(++rows);
        }
        parsed = next;
      }
      return rows;
    } finally {
      parser.shutdownNow();
    }
  }

  /** Null at the end of the cursor. */
  private @Nullable CompletableFuture<List<Line>> parseNext(MvccCursor cursor, Executor parser) {
    List<Stored> batch = new ArrayList<>();
    for (long bytes = 0; bytes < BATCH_BYTES && cursor.next(); ) {
      batch.add(new Stored(table.row(cursor.entry()), cursor.expireAt()));
      bytes += ROW_OVERHEAD + cursor.valueLength();
    }
    return batch.isEmpty()
        ? null
        : CompletableFuture.supplyAsync(() -> batch.stream().map(this::line).toList(), parser);
  }

  private Line line(Stored stored) {
    Rows.Row row = stored.row();
    long expireAt = stored.expireAt();
    if (expireAt > 0 && expiries == Expiries.REFUSED) {
      throw new InvalidInputException(
          "row "
              + Place.quoted(row.keyText())
              + " expires, but rows of PostgreSQL do not; add --with-expiries for a last column"
              + " with the times, or --without-expiries to drop them");
    }
    var _ = row.fields(); // the row keeps them for the output
    return new Line(
        row,
        extra(
            Objects.toString(ExpiryOptions.timeOf(expireAt), ""),
            withBase ? Baseline.of(table, row, expireAt).cell() : ""));
  }

  private static List<Line> join(CompletableFuture<List<Line>> parsed) {
    try {
      return Blocking.join(parsed);
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private record Stored(Rows.Row row, long expireAt) {}

  private record Line(Rows.Row row, List<String> extra) {}
}
