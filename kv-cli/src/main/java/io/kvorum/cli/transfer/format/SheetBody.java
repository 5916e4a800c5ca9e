// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.Shown;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The rows below the header, in the one sheet of a workbook that has a header. One thread. */
public final class SheetBody {

  public interface Visitor {
    void visit(SheetBody body) throws IOException;
  }

  private final SheetRows rows;
  private final Place header;
  private final List<String> names;
  private final Notices notices;

  private SheetBody(SheetRows rows, Place header, List<String> names, Notices notices) {
    this.rows = rows;
    this.header = header;
    this.names = names;
    this.notices = notices;
  }

  /**
   * Visits the sheet with the header, and returns false if there is none.
   *
   * @param columns describes a header, for a message
   */
  public static boolean find(
      XlsxArchive archive,
      Notices notices,
      Predicate<List<String>> isHeader,
      String columns,
      Visitor visitor)
      throws IOException {
    String found = null;
    for (XlsxArchive.Sheet sheet : archive.sheets()) {
      try (SheetRows rows = archive.rows(sheet)) {
        List<Place> titles = new ArrayList<>();
        SheetRows.Row row = rows.next();
        while (row != null && !isHeader.test(row.texts(0))) {
          titles.add(new Place(archive.file(), row.number()));
          row = titles.size() < CsvHeader.MAX_LINES ? rows.next() : null;
        }
        if (row == null) {
          if (!titles.isEmpty()) {
            notices.drop("the sheet " + sheet.name());
          }
        } else if (found != null) {
          throw new InvalidInputException(
              archive.file()
                  + ": cannot choose a sheet to import: the sheets "
                  + Shown.text(found)
                  + " and "
                  + Shown.text(sheet.name())
                  + " both have "
                  + columns
                  + "; add --sheet with the name of one");
        } else {
          found = sheet.name();
          titles.forEach(title -> notices.add(title, CsvHeader.TITLE));
          visitor.visit(
              new SheetBody(rows, new Place(archive.file(), row.number()), row.texts(0), notices));
        }
      }
    }
    return found != null;
  }

  public Place header() {
    return header;
  }

  public List<String> names() {
    return names;
  }

  /**
   * The next row; null at the end.
   *
   * @param isRead the columns in which merged cells are refused
   */
  public SheetRows.@Nullable Row next(IntPredicate isRead) throws IOException {
    SheetRows.Row row = rows.next();
    if (row == null) {
      checkMerged(IntStream.range(0, names.size()).filter(isRead).toArray());
    }
    return row;
  }

  public void noteIfHidden(SheetRows.Row row) {
    if (row.isHidden()) {
      notices.add(
          new Place(header.file(), row.number()), "hidden in the sheet, and imported all the same");
    }
  }

  private void checkMerged(int[] columns) throws IOException {
    for (SheetRows.Merged merged = rows.nextMerged(); merged != null; merged = rows.nextMerged()) {
      int first = merged.firstColumn() + (merged.firstRow() == merged.lastRow() ? 1 : 0);
      for (int column : columns) {
        if (merged.lastRow() > header.line() && first <= column && column <= merged.lastColumn()) {
          throw new Place(header.file(), merged.firstRow())
              .refused(
                  "cells of the column "
                      + SheetRows.letters(column)
                      + " are merged with others; unmerge them, and fill each");
        }
      }
    }
  }
}
