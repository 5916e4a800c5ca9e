// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.CsvHeader;
import io.kvorum.cli.transfer.format.CsvRows;
import io.kvorum.cli.transfer.format.FileFormat;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.Source;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The quotes, escapes and nulls in a database's file of separated values. The header tells the
 * forms of one database apart. One thread.
 *
 * <pre>
 *   written by                  separator   quotes   backslashes   null
 *   COPY, format csv            any but tab yes      no            an empty cell without quotes
 *   COPY, format text           tab         no       yes           \N
 *   mysql --batch               tab         no       yes           NULL
 *   SELECT INTO OUTFILE         any         if the   yes           \N
 *                                           header
 *                                           has them
 *   sqlite3 -csv                , or ;      yes      no            an empty cell without quotes
 *   sqlite3 -tabs or -list      tab or |    no       no            an empty cell
 * </pre>
 */
final class DatabaseCells {

  private static final String NULL = "\\N";
  private static final String WORD_NULL = "NULL";

  private final Database from;
  private final Source source;
  private final Notices notices;
  private final CsvRows.Limit limit;
  private final CsvRows.Syntax syntax;

  /** Whether any cell is {@link #NULL}; found out when it first matters. */
  private @Nullable Boolean marksNulls;

  DatabaseCells(
      Database from, Source source, CsvHeader.Line header, CsvRows.Limit limit, Notices notices)
      throws IOException {
    this.from = from;
    this.source = source;
    this.notices = notices;
    this.limit = limit;
    char separator = separator(header);
    boolean hasQuotes = hasQuotes(header, separator);
    boolean hasEscapes = from == Database.MYSQL || (from == Database.POSTGRES && !hasQuotes);
    // Only these write the CR of a text as it is, outside of quotes.
    boolean hasBareReturns = from != Database.POSTGRES && !hasQuotes;
    syntax =
        new CsvRows.Syntax(
            separator, true, hasQuotes, hasEscapes, hasBareReturns && !endsLinesWithReturn());
  }

  /* A header of one column shows no separator. */
  private char separator(CsvHeader.Line header) {
    if (header.names().size() > 1 || source.format() == FileFormat.CSV) {
      return header.separator();
    }
    boolean hasTabs =
        source.format() == FileFormat.TSV
            || source.name().toLowerCase(Locale.ROOT).endsWith(".tsv")
            || (from == Database.MYSQL && !header.isQuoted());
    return hasTabs ? '\t' : ',';
  }

  private boolean hasQuotes(CsvHeader.Line header, char separator) {
    if (header.isQuoted() || from == Database.MYSQL) {
      return header.isQuoted();
    } else if (source.format() != null) {
      return source.format() == FileFormat.CSV;
    }
    return separator != '\t' && (separator != '|' || from == Database.POSTGRES);
  }

  private boolean endsLinesWithReturn() throws IOException {
    try (BufferedReader text = source.text()) {
      int next = text.read();
      while (next >= 0 && next != '\r' && next != '\n') {
        next = text.read();
      }
      return next == '\r';
    }
  }

  /** Splits a text that begins at this place. */
  CsvRows rows(BufferedReader text, Place first) {
    return new CsvRows(text, syntax, first, limit);
  }

  /**
   * The text that a cell stands for, or null.
   *
   * @throws IllegalArgumentException with the reason, if the database cannot have written it
   */
  @Nullable String text(Place place, Column column, CsvRows.Cell cell) throws IOException {
    String text = cell.text();
    if (!cell.isQuoted() && isNull(place, column, text)) {
      return null;
    } else if (!syntax.hasQuotes() && text.startsWith("\"") && column.isText()) {
      notices.add(
          place,
          "kept the double quotes of a cell as text; if they enclose it, "
              + (from == Database.MYSQL ? "quote the header too" : "add --format csv"));
    }
    return syntax.hasEscapes() && text.indexOf('\\') >= 0 ? unescaped(text) : text;
  }

  private boolean isNull(Place place, Column column, String cell) throws IOException {
    if (syntax.hasEscapes()) {
      return cell.equals(NULL)
          || (from == Database.MYSQL && cell.equals(WORD_NULL) && isWordNull(place, column));
    } else if (cell.isEmpty() && !syntax.hasQuotes() && column.isText()) {
      notices.add(
          place, "took an empty cell for null; sqlite3 -json tells null from the empty text");
    } else if (cell.equals(NULL) && from == Database.POSTGRES) {
      notices.add(place, "kept \\N as text; for the text format of COPY, add --format tsv");
    }
    return cell.isEmpty();
  }

  /* The client writes NULL both for null and for that text. INTO OUTFILE writes \N for null. */
  private boolean isWordNull(Place place, Column column) throws IOException {
    if (syntax.hasQuotes()
        || (!column.isText() && !column.field().constants().contains(WORD_NULL))) {
      return true;
    } else if (marksNulls()) {
      return false;
    }
    boolean isOfClient = syntax.separator() == '\t';
    notices.add(
        place,
        (isOfClient ? "took NULL for null" : "kept NULL as text")
            + "; INTO OUTFILE with ENCLOSED BY '\"' tells null from the text NULL");
    return isOfClient;
  }

  private boolean marksNulls() throws IOException {
    if (marksNulls == null) {
      try (BufferedReader text = source.text()) {
        CsvRows rows = rows(text, new Place(source.name(), 1));
        CsvRows.Row row = rows.next();
        while (row != null
            && row.cells().stream().map(CsvRows.Cell::text).noneMatch(NULL::equals)) {
          row = rows.next();
        }
        marksNulls = row != null;
      }
    }
    return marksNulls;
  }

  /* An escape that the database never writes shows a file of another form. */
  private String unescaped(String cell) {
    String letters = from == Database.POSTGRES ? "\\tnrbfv" : "\\tnr0\"\n\r";
    String meanings = from == Database.POSTGRES ? "\\\t\n\r\b\f\013" : "\\\t\n\r\0\"\n\r";
    StringBuilder text = new StringBuilder(cell.length());
    for (int at = 0; at < cell.length(); at++) {
      char next = cell.charAt(at);
      if (next == '\\') {
        next = ++at < cell.length() ? cell.charAt(at) : '\0';
        int known = letters.indexOf(next);
        if (known < 0 && next != syntax.separator()) {
          throw new IllegalArgumentException(
              "has a backslash that begins no escape of "
                  + from
                  + (from == Database.POSTGRES
                      ? "; if the file is CSV, add --format csv"
                      : "; export it without --raw and without ESCAPED BY"));
        }
        next = known < 0 ? next : meanings.charAt(known);
      }
      text.append(next);
    }
    return text.toString();
  }
}
