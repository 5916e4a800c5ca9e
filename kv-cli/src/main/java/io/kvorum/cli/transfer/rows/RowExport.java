// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.api.MvccCursor;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.transfer.format.ExpiryOptions;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.records.internal.tools.Rows;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** Writes the rows of one table, with the columns of expiries and bases that the user wants. */
record RowExport(Rows table, Expiries expiries, boolean withBase) {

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

  /** Returns the number of rows. The caller finishes the output. */
  long write(MvccCursor cursor, RowOutput output, Progress progress) throws IOException {
    long rows = 0;
    while (cursor.next()) {
      Rows.Row row = table.row(cursor.entry());
      long expireAt = cursor.expireAt();
      if (expireAt > 0 && expiries == Expiries.REFUSED) {
        throw new InvalidInputException(
            "row "
                + Place.quoted(row.keyText())
                + " expires, but rows of PostgreSQL do not; add --with-expiries for a last column"
                + " with the times, or --without-expiries to drop them");
      }
      output.add(
          row,
          extra(
              Objects.toString(ExpiryOptions.timeOf(expireAt), ""),
              withBase ? Baseline.of(table, row, expireAt).cell() : ""));
      progress.reached(++rows);
    }
    return rows;
  }
}
