// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.format;

import io.kvorum.cli.entries.InvalidInputException;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits text into rows and cells, as RFC 4180 says. A line may end with CR, LF or both. Spaces
 * around a cell do not count, unless tabs are the separators. The file of a database has its own
 * {@link Syntax}. One thread.
 */
public final class CsvRows {

  /* Commons CSV, which writes our files, cannot bound a cell, nor tell what it has trimmed. */

  private static final int MAX_CELLS = 100_000;
  private static final int END = -1;
  private static final char QUOTE = '"';

  /**
   * One cell.
   *
   * @param isTrimmed whether it has lost spaces that no quotes set apart from it
   */
  public record Cell(String text, boolean isQuoted, boolean isTrimmed) {}

  /**
   * One row.
   *
   * @param place where it begins
   */
  public record Row(Place place, List<Cell> cells) {}

  /**
   * The longest row that is accepted.
   *
   * @param characters of all cells of a row together
   * @param why for the message
   */
  public record Limit(int characters, String why) {}

  /**
   * How a file sets its cells apart.
   *
   * @param isExact whether spaces count, only LF ends a line, and an empty line is a row
   * @param hasQuotes false if a quote is a character like any other
   * @param hasEscapes whether a backslash disarms the next character; both stay in the cell
   * @param keepsReturn whether a CR before the end of a line belongs to the last cell
   */
  public record Syntax(
      char separator,
      boolean isExact,
      boolean hasQuotes,
      boolean hasEscapes,
      boolean keepsReturn) {}

  private final Reader in;
  private final Syntax syntax;
  private final char separator;
  private final Limit limit;
  private final char[] buffer = new char[1 << 13];
  private int at;
  private int filled;
  private long line;
  private boolean followsReturn;
  private boolean hasLineEnd = true;
  private Place row;
  private int room; // characters that the row may still have

  /**
   * Reads rows from a text.
   *
   * @param first the line with which the text begins
   */
  public CsvRows(Reader in, char separator, Place first, Limit limit) {
    this(in, new Syntax(separator, false, true, false, false), first, limit);
  }

  public CsvRows(Reader in, Syntax syntax, Place first, Limit limit) {
    this.in = in;
    this.syntax = syntax;
    this.separator = syntax.separator();
    this.limit = limit;
    this.row = first;
    this.line = first.line();
  }

  /**
   * The next row; null at the end.
   *
   * @throws InvalidInputException naming the line where the row begins
   */
  public @Nullable Row next() throws IOException {
    while (!syntax.isExact() && isLineEnd(peek())) {
      skip();
    }
    if (peek() == END) {
      return null;
    }
    row = new Place(row.file(), line);
    room = limit.characters();
    List<Cell> cells = new ArrayList<>();
    cells.add(cell());
    while (peek() == separator) {
      if (cells.size() == MAX_CELLS) {
        throw row.refused("the row has more than " + MAX_CELLS + " cells");
      }
      skip();
      cells.add(cell());
    }
    hasLineEnd = peek() != END;
    if (hasLineEnd) {
      skip();
    }
    return new Row(row, cells);
  }

  /** False if the text has ended within the last row's line. */
  public boolean hasLineEnd() {
    return hasLineEnd;
  }

  private Cell cell() throws IOException {
    boolean trims = separator != '\t' && !syntax.isExact();
    boolean indented = trims && skipSpaces();
    if (syntax.hasQuotes() && peek() == QUOTE) {
      return quoted();
    }
    StringBuilder text = new StringBuilder();
    while (!isCellEnd(peek())) {
      take(text, "");
    }
    if (followsReturn && !text.isEmpty() && peek() != separator && !syntax.keepsReturn()) {
      text.setLength(text.length() - 1);
    }
    String kept = trims ? text.toString().stripTrailing() : text.toString();
    return new Cell(kept, false, indented || kept.length() < text.length());
  }

  private Cell quoted() throws IOException {
    skip();
    StringBuilder text = new StringBuilder();
    while (peek() != END) {
      if (peek() == QUOTE) {
        skip();
        if (peek() == '\\' && syntax.isExact() && !syntax.hasEscapes()) {
          if (takesEndMarker(text)) {
            continue;
          }
          break;
        } else if (peek() != QUOTE) {
          var _ = skipSpaces();
          if (isCellEnd(peek())) {
            return new Cell(text.toString(), true, false);
          }
          break;
        }
      }
      take(text, "; or does a quoted cell lack its closing quote?");
    }
    throw row.refused(
        "a quoted cell is malformed: it must end with a quote, and each quote inside"
            + " it must be doubled");
  }

  /* A file for psql interrupts the quotes of a cell around a line that is only \. */
  private boolean takesEndMarker(StringBuilder text) throws IOException {
    take(text, "");
    if (peek() != '.') {
      return false;
    }
    take(text, "");
    if (peek() != QUOTE) {
      return false;
    }
    skip();
    return true;
  }

  private boolean skipSpaces() throws IOException {
    boolean any = false;
    while (!isCellEnd(peek()) && Character.isWhitespace(peek())) {
      skip();
      any = true;
    }
    return any;
  }

  private boolean isCellEnd(int next) {
    return next == separator || next == END || isLineEnd(next);
  }

  private boolean isLineEnd(int next) {
    return next == '\n' || (next == '\r' && !syntax.isExact());
  }

  private int peek() throws IOException {
    if (at == filled) {
      at = 0;
      filled = Math.max(0, in.read(buffer));
    }
    return at == filled ? END : buffer[at];
  }

  /* Like skip, it follows a peek that has found a character. */
  private void take(StringBuilder text, String hint) throws IOException {
    boolean isEscape = buffer[at] == '\\' && syntax.hasEscapes();
    takeOne(text, hint);
    if (isEscape && peek() != END) {
      takeOne(text, hint);
    }
  }

  private void takeOne(StringBuilder text, String hint) {
    if (room-- == 0) {
      throw row.refused("the row is too long: " + limit.why() + hint);
    }
    text.append(buffer[at]);
    skip();
  }

  private void skip() {
    char passed = buffer[at++];
    if (isLineEnd(passed) && !(passed == '\n' && followsReturn && !syntax.isExact())) {
      line++;
    }
    followsReturn = passed == '\r';
  }
}
