// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import java.io.BufferedReader;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The rows below a header, and the text that each cell stands for. Both imports read cells through
 * it. A cell with two readings causes an {@link IllegalArgumentException}, whose message follows
 * the word "which", and names the option that decides. One thread.
 */
public interface CsvCells {

  /**
   * Chooses the rules for a file.
   *
   * @param text follows the header
   * @param hasBases whether a column shows that the file stems from an export
   */
  static CsvCells of(
      Source source,
      CsvHeader.Line header,
      boolean hasBases,
      BufferedReader text,
      CsvRows.Limit limit,
      Notices notices)
      throws IOException {
    Origin database = source.database();
    if (database == Origin.OTHER && hasBases) { // it would take the export's escapes for text
      throw header
          .place()
          .refused(
              "the column kv:base shows that this is an edited export; leave out --from other");
    }
    return database != null
        ? new DatabaseCells(database, source, header, text, limit, notices)
        : new TypedCells(
            source, header, hasBases, new CsvRows(text, header.separator(), header.below(), limit));
  }

  /** The error for a cell that a database and a spreadsheet write with different meanings. */
  static IllegalArgumentException twoReadings(String readings) {
    return new IllegalArgumentException(
        "can be "
            + readings
            + "; add --from postgres, mysql or sqlite if that database wrote the file, --from"
            + " kvorum for an export of an earlier release, --from spreadsheet for an export that a"
            + " spreadsheet has saved, and otherwise --from other");
  }

  /** Null at the end. */
  CsvRows.@Nullable Row next() throws IOException;

  /** The text, or null for the file's null. A column that takes any text has more readings. */
  default @Nullable String text(Place place, boolean isText, CsvRows.Cell cell) throws IOException {
    return cell.text();
  }

  /** Refuses a cell with these readings, unless an option or the header shows the file's origin. */
  default void checkOrigin(String readings) {}
}
