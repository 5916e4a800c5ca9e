// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.text.Shown;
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
 *   other programs              any         yes      no            an empty cell without quotes
 * </pre>
 *
 * <p>The word of {@code --null} takes the place of the last column.
 */
final class DatabaseCells implements CsvCells {

  private static final String NULL = "\\N";
  private static final String WORD_NULL = "NULL";

  private final Origin from;
  private final Source source;
  private final Notices notices;
  private final CsvRows.Limit limit;
  private final CsvRows.Syntax syntax;
  private final CsvRows rows;
  private final CsvHeader.Line header;

  // What the cells of the whole file show of its form; found out when it first matters.
  private boolean isSurveyed;
  private boolean marksNulls;
  private boolean provesQuoting;

  DatabaseCells(
      Origin from,
      Source source,
      CsvHeader.Line header,
      BufferedReader text,
      CsvRows.Limit limit,
      Notices notices)
      throws IOException {
    this.from = from;
    this.source = source;
    this.notices = notices;
    this.limit = limit;
    char separator = separator(header);
    boolean hasQuotes = hasQuotes(header, separator);
    boolean hasEscapes = from == Origin.MYSQL || (from == Origin.POSTGRES && !hasQuotes);
    // Only these write the CR of a text as it is, outside of quotes.
    boolean hasBareReturns = from != Origin.POSTGRES && !hasQuotes;
    syntax =
        new CsvRows.Syntax(
            separator, true, hasQuotes, hasEscapes, hasBareReturns && !endsLinesWithReturn());
    rows = new CsvRows(text, syntax, header.below(), limit);
    this.header = header;
  }

  /* A header of one column shows no separator. */
  private char separator(CsvHeader.Line header) {
    if (header.names().size() > 1 || source.format() == FileFormat.CSV) {
      return header.separator();
    }
    boolean hasTabs =
        source.format() == FileFormat.TSV
            || source.name().toLowerCase(Locale.ROOT).endsWith(".tsv")
            || (from == Origin.MYSQL && !header.isQuoted());
    return hasTabs ? '\t' : ',';
  }

  private boolean hasQuotes(CsvHeader.Line header, char separator) {
    if (header.isQuoted() || from == Origin.MYSQL) {
      return header.isQuoted();
    } else if (source.format() != null) {
      return source.format() == FileFormat.CSV;
    }
    return from == Origin.OTHER
        || (separator != '\t' && (separator != '|' || from == Origin.POSTGRES));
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

  /* A database writes nothing but rows, each with all its cells and a line end. */
  @Override
  public CsvRows.@Nullable Row next() throws IOException {
    int columns = header.names().size();
    for (CsvRows.Row row = rows.next(); row != null; row = rows.next()) {
      int cells = row.cells().size();
      if (cells == columns && rows.hasLineEnd()) {
        return row;
      } else if (cells == columns) {
        throw row.place()
            .refused("the last line has no line end; if the file is complete, add one");
      } else if (cells > 1 || !row.cells().get(0).text().isEmpty()) {
        throw row.place()
            .refused(
                "the line has "
                    + Shown.count(cells, "cell")
                    + ", but the header has "
                    + columns
                    + "; check that the file is complete, and that it has a"
                    + " form that keeps separators and line breaks within texts");
      }
    }
    return null;
  }

  @Override
  public @Nullable String text(Place place, boolean isText, CsvRows.Cell cell) throws IOException {
    String text = cell.text();
    if (!cell.isQuoted() && isNull(place, isText, text)) {
      return null;
    } else if (from == Origin.OTHER
        && source.nullWord() == null
        && NullWords.isInDoubt(header, isText, cell)) {
      throw new IllegalArgumentException("can be " + NullWords.readings(text));
    } else if (!syntax.hasQuotes() && isText && looksEnclosed(text)) {
      checkFormat("a text with or without the double quotes around it");
    }
    return syntax.hasEscapes() && text.indexOf('\\') >= 0 ? unescaped(text) : text;
  }

  private static boolean looksEnclosed(String text) {
    return text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
  }

  /* The separator only suggests the form, except that MySQL's client never encloses a cell. */
  private void checkFormat(String readings) throws IOException {
    survey();
    if (source.format() == null
        && !(from == Origin.MYSQL && syntax.separator() == '\t')
        && !provesQuoting) {
      throw new IllegalArgumentException(
          "can be "
              + readings
              + "; add --format tsv if the file encloses no cell in quotes, and otherwise "
              + (from == Origin.MYSQL ? "quote its header too" : "--format csv"));
    }
  }

  private boolean isNull(Place place, boolean isText, String cell) throws IOException {
    if (source.nullWord() != null) {
      return cell.equals(source.nullWord()) || (cell.isEmpty() && !isText);
    } else if (syntax.hasEscapes()) {
      return cell.equals(NULL)
          || (from == Origin.MYSQL && cell.equals(WORD_NULL) && isWordNull(place, isText));
    } else if (cell.isEmpty() && !syntax.hasQuotes() && isText && from == Origin.SQLITE) {
      notices.add(
          place, "took an empty cell for null; sqlite3 -json tells null from the empty text");
    } else if (cell.equals(NULL) && from == Origin.POSTGRES) {
      checkFormat("null or a text");
    }
    return cell.isEmpty();
  }

  /* The client writes NULL both for null and for that text. INTO OUTFILE writes \N for null. */
  private boolean isWordNull(Place place, boolean isText) throws IOException {
    if (syntax.hasQuotes() || !isText) {
      return true;
    }
    survey();
    if (syntax.separator() != '\t' || marksNulls) {
      return false;
    }
    notices.add(
        place, "took NULL for null; INTO OUTFILE with ENCLOSED BY '\"' tells null from that text");
    return true;
  }

  private void survey() throws IOException {
    if (isSurveyed) {
      return;
    }
    isSurveyed = true;
    try (BufferedReader text = source.text()) {
      CsvRows all = new CsvRows(text, syntax, new Place(source.name(), 1), limit);
      for (CsvRows.Row row = all.next(); row != null; row = all.next()) {
        for (CsvRows.Cell cell : row.cells()) {
          marksNulls |= cell.text().equals(NULL);
          boolean hasStrayQuote = cell.text().startsWith("\"") && !looksEnclosed(cell.text());
          provesQuoting |= cell.isQuoted() || hasStrayQuote;
        }
      }
    }
  }

  /* An escape that the database never writes shows a file of another form. */
  private String unescaped(String cell) {
    String letters = from == Origin.POSTGRES ? "\\tnrbfv" : "\\tnr0\"\n\r";
    String meanings = from == Origin.POSTGRES ? "\\\t\n\r\b\f\013" : "\\\t\n\r\0\"\n\r";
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
                  + (from == Origin.POSTGRES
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
