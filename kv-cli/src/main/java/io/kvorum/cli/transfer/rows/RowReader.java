// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.CsvFile;
import io.kvorum.cli.transfer.format.CsvHeader;
import io.kvorum.cli.transfer.format.CsvRows;
import io.kvorum.cli.transfer.format.JsonLines;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.Reading;
import io.kvorum.cli.transfer.format.SheetBody;
import io.kvorum.cli.transfer.format.SheetRows;
import io.kvorum.cli.transfer.format.Source;
import io.kvorum.cli.transfer.format.SpreadsheetCell;
import io.kvorum.cli.transfer.format.XlsxArchive;
import io.kvorum.records.internal.Description;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.FieldException;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of a table from a file. An error in a cell is noted in its row; an error in the
 * structure of the file causes an {@link InvalidInputException}. One thread.
 */
final class RowReader implements Source.Content {

  /** Characters of a row beside its fields, such as those of ignored columns. */
  private static final int ROOM_BESIDE = 1 << 20;

  private final Description table;
  private final KeyColumns key;
  private final Source source;
  private final String file;
  private final RowOptions options;
  private final int maxValueBytes;
  private final Notices notices;
  private final Consumer<InputRow> visitor;

  // Of the header, or of the last JSON object.
  private List<String> names = List.of();
  private final Map<Integer, Column> columns = new TreeMap<>();
  private List<Column> splitRecords = List.of();

  RowReader(
      Description table,
      Source source,
      RowOptions options,
      int maxValueBytes,
      Notices notices,
      Consumer<InputRow> visitor) {
    this.table = table;
    this.key = new KeyColumns(table);
    this.source = source;
    this.file = source.name();
    this.options = options;
    this.maxValueBytes = maxValueBytes;
    this.notices = notices;
    this.visitor = visitor;
  }

  @Override
  public void readCsv(BufferedReader text) throws IOException {
    Predicate<List<String>> isHeader =
        headerTest(test -> CsvHeader.locate(source.text(), file, new Notices(), test).isPresent());
    CsvHeader.Line header =
        CsvHeader.locate(text, file, notices, isHeader).orElseThrow(this::noHeader);
    useHeader(header.place(), header.names());
    Place first = new Place(file, header.place().line() + 1);
    CsvRows.Limit limit =
        new CsvRows.Limit(2 * maxValueBytes + ROOM_BESIDE, Reading.limit(maxValueBytes));
    Database from = options.from;
    if (from == null) {
      readTyped(header, new CsvRows(text, header.separator(), first, limit));
    } else {
      DatabaseCells cells = new DatabaseCells(from, source, header, limit, notices);
      readExported(cells.rows(text, first), cells, values(from));
    }
  }

  /* A database writes nothing but rows, each with all its cells. */
  private void readExported(CsvRows rows, DatabaseCells spelling, DatabaseValues values)
      throws IOException {
    IntStream.range(0, names.size())
        .filter(i -> names.get(i).isBlank())
        .forEach(i -> notices.drop("column " + (i + 1)));
    for (CsvRows.Row line = rows.next(); line != null; line = rows.next()) {
      List<CsvRows.Cell> cells = line.cells();
      Place place = line.place();
      if (cells.size() != names.size()) {
        if (cells.size() == 1 && cells.get(0).text().isEmpty()) {
          continue;
        }
        throw place.refused(
            "the line has "
                + Shown.count(cells.size(), "cell")
                + ", but the header has "
                + names.size()
                + "; check that the file is complete, and that "
                + options.from
                + " wrote it in a form that keeps separators and line breaks within texts");
      } else if (!rows.hasLineEnd()) {
        notices.add(place, "the last line has no line end; check that the file is complete");
      }
      if (cells.get(0).text().equals(names.get(0)) && CsvFile.names(line).equals(names)) {
        notices.add(place, "looks like the header, and is taken as a row");
      }
      InputRow row = new InputRow(place, columns.values());
      for (Map.Entry<Integer, Column> each : columns.entrySet()) {
        Column column = each.getValue();
        CsvRows.Cell cell = cells.get(each.getKey());
        try {
          String text = spelling.text(place, column, cell);
          set(row, column, text, () -> values.read(place, column, text));
        } catch (IllegalArgumentException e) {
          row.refuse(column, cell.text(), e.getMessage());
        }
      }
      end(row);
    }
  }

  private void readTyped(CsvHeader.Line header, CsvRows rows) throws IOException {
    OtherReadings others = new OtherReadings(header, notices);
    CellValues values =
        values(header.separator() == ',' || (header.separator() == '\t' && header.isQuoted()));
    int needed = Collections.max(columns.keySet()) + 1;
    for (CsvRows.Row line = rows.next(); line != null; line = rows.next()) {
      List<CsvRows.Cell> cells = line.cells();
      InputRow row = begin(line.place(), CsvFile.names(line));
      if (row == null) {
        continue;
      }
      if (cells.size() < needed
          || cells.stream().skip(names.size()).anyMatch(cell -> !cell.text().isEmpty())) {
        throw row.place.refused(
            "the line has "
                + cells.size()
                + " cells, but the header has "
                + names.size()
                + (cells.size() < needed
                    ? "; complete or delete the line"
                    : "; put a cell that contains the separator in double quotes"));
      }
      for (int i = 0; i < cells.size(); i++) {
        Column column = columns.get(i);
        others.check(row.place, column, cells.get(i));
        if (column != null) {
          setText(row, column, cells.get(i), others, values);
        }
      }
      end(row);
    }
  }

  private void setText(
      InputRow row, Column column, CsvRows.Cell cell, OtherReadings others, CellValues values) {
    if (cell.isTrimmed() && column.isText()) {
      notices.add(row.place, "trimmed the spaces around a cell; between double quotes they stay");
    }
    String text = SpreadsheetCell.unguarded(cell.text());
    boolean isGuarded = text.length() < cell.text().length();
    row.cells.put(
        column,
        new InputRow.Cell(
            text, cell.isQuoted(), isGuarded, confirmation(cell, others.header().separator())));
    set(row, column, text, () -> values.ofText(column, text));
    if (text.startsWith("\"") && column.isText() && !text.equals(column.get(row.fields))) {
      others.unquoted(row.place);
    }
  }

  /* A spreadsheet also quotes the number 1,25 if commas separate the cells. */
  private static @Nullable String confirmation(CsvRows.Cell cell, char separator) {
    if (cell.text().indexOf(separator) >= 0) {
      return "import this row as JSON";
    }
    return cell.isQuoted() ? null : "put it in double quotes with a text editor";
  }

  @Override
  public void readWorkbook(XlsxArchive archive, Progress progress) throws IOException {
    if (options.from != null) {
      throw new InvalidInputException(
          file + " is a workbook, which " + options.from + " does not write; leave out --from");
    }
    String wanted = "the column " + table.keyField();
    if (!SheetBody.find(
        archive,
        notices,
        headerTest(test -> SheetBody.find(archive, new Notices(), test, wanted, body -> {})),
        wanted,
        body -> readSheet(body, archive.epoch(), progress))) {
      throw noHeader();
    }
  }

  private void readSheet(SheetBody body, LocalDate epoch, Progress progress) throws IOException {
    useHeader(body.header(), body.names());
    CellValues values = values(true);
    for (SheetRows.Row line = body.next(columns::containsKey);
        line != null;
        line = body.next(columns::containsKey)) {
      progress.reached(line.number());
      InputRow row = begin(new Place(file, line.number()), line.texts(names.size()));
      if (row == null) {
        continue;
      }
      body.noteIfHidden(line);
      columns.values().forEach(column -> column.set(row.fields, null));
      for (SheetRows.Cell cell : line.cells()) {
        Column column = columns.get(cell.column());
        if (column != null) {
          String confirmation =
              cell.kind() == SheetRows.Kind.TEXT ? null : "type it into a cell formatted as Text";
          row.cells.put(column, new InputRow.Cell(cell.text(), false, false, confirmation));
          set(row, column, cell.text(), () -> values.ofSheet(column, cell, epoch));
        }
      }
      end(row);
    }
  }

  @Override
  public void readJson(Source.Text text) throws IOException {
    JsonLines.parse(
        text.open(),
        file,
        maxValueBytes,
        parser -> {
          parser.enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION);
          JsonValues values = jsonValues();
          for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
            Place place = JsonLines.place(file, parser);
            if (token == JsonToken.START_OBJECT) {
              readObject(place, Json.object(Json.read(parser)), values);
            } else if (token.isScalarValue()) {
              throw place.refused("a row must be a JSON object with the field " + table.keyField());
            }
          }
        });
  }

  /** Spells a value of JSON as its field expects it. */
  private interface JsonValues {
    @Nullable Object read(Place place, Column column, @Nullable Object value);
  }

  private JsonValues jsonValues() {
    if (options.from != null) {
      return values(options.from)::read;
    }
    CellValues values = values(true);
    return (place, column, value) -> {
      if (column.isBytes() && value instanceof String text) {
        OtherReadings.checkBytes(place, text, notices);
      }
      return values.ofJson(column, value);
    };
  }

  private void readObject(Place place, Map<String, Object> object, JsonValues values) {
    List<String> given = List.copyOf(object.keySet());
    if (!given.equals(names)) {
      useNames(place, given);
    }
    InputRow row = new InputRow(place, List.of());
    columns.forEach(
        (index, column) -> {
          Object value = object.get(given.get(index));
          set(row, column, String.valueOf(value), () -> values.read(place, column, value));
        });
    end(row);
  }

  private DatabaseValues values(Database from) {
    return new DatabaseValues(from, new TimeText(options.dateOrder, options.zone), notices);
  }

  private CellValues values(boolean expectsPoint) {
    return new CellValues(
        requireNonNull(table.keyField()),
        new NumberText(options.decimal, expectsPoint),
        new TimeText(options.dateOrder, options.zone));
  }

  /** Tells whether the file has a line that passes a test. */
  private interface Search {
    boolean finds(Predicate<List<String>> test) throws IOException;
  }

  /* Labels above the header, or on another sheet, may look like the short names of a key. */
  private Predicate<List<String>> headerTest(Search search) throws IOException {
    return !key.isComposite() || hasFullNames(search)
        ? this::namesKey
        : cells -> namesKey(cells) || (isWide(cells) && !key.byShortName(cells, false).isEmpty());
  }

  /* A title may be the name of the key, so one column alone is no header of a wider table. */
  private boolean namesKey(List<String> cells) {
    return isWide(cells) && columnsOf(cells).anyMatch(key::contains);
  }

  private boolean isWide(List<String> cells) {
    return cells.stream().filter(cell -> !cell.isBlank()).count()
        >= Math.min(2, table.fields().size());
  }

  /*
   * The values of a database's row may be names of fields, too. So in its file, a line that names
   * only the whole key counts as a header only if the file has keys in JSON.
   */
  private boolean hasFullNames(Search search) throws IOException {
    Predicate<List<String>> names =
        cells -> namesKey(cells) && columnsOf(cells).distinct().count() > 1;
    return search.finds(names)
        && (options.from == null
            || search.finds(names.and(cells -> columnsOf(cells).anyMatch(c -> c.path().size() > 1)))
            || search.finds(cells -> cells.stream().anyMatch(cell -> cell.startsWith("{"))));
  }

  private Stream<Column> columnsOf(List<String> cells) {
    return cells.stream().flatMap(cell -> Stream.ofNullable(Column.named(cell, table)));
  }

  private InvalidInputException noHeader() {
    return new InvalidInputException(
        Shown.sentence(
            file
                + (key.isComposite()
                    ? ": no header names all parts of the primary key; "
                    : ": the header is missing: add a first line that names the primary key "
                        + table.keyField()
                        + " and the other columns; ")
                + fieldList()));
  }

  private String fieldList() {
    return "the fields of "
        + table
        + " are "
        + table.fields().stream().map(Description.Field::name).collect(Collectors.joining(", "))
        + (key.isComposite() ? "; the columns of its key are " + key.partNames() : "");
  }

  private void useHeader(Place place, List<String> header) {
    useNames(place, header);
    List<Description.Field> missing = new ArrayList<>(table.fields());
    columns.values().forEach(column -> missing.remove(column.path().get(0)));
    if (!missing.isEmpty()) {
      notices.add(
          place,
          "there is no column for "
              + missing.stream().map(Description.Field::name).collect(Collectors.joining(", "))
              + "; stored rows keep their values, and new rows get the default or null");
    }
  }

  private void useNames(Place place, List<String> given) {
    names = given;
    columns.clear();
    Map<String, Column> parts = key.byShortName(given, options.ignoresUnknown);
    for (int i = 0; i < given.size(); i++) {
      String name = given.get(i);
      Column column = parts.containsKey(name) ? parts.get(name) : Column.named(name, table);
      if (column != null) {
        if (columns.values().stream().anyMatch(column::overlaps)) {
          throw place.refused(Shown.sentence("field " + column + " is given twice; keep one"));
        }
        columns.put(i, column);
      } else if (!name.isBlank()) {
        if (!options.ignoresUnknown) {
          throw place.refused(
              Shown.sentence(
                  "there is no field "
                      + InputRow.quoted(name)
                      + "; "
                      + fieldList()
                      + ". Correct the name, or add --ignore-unknown"));
        }
        notices.drop(name);
      }
    }
    splitRecords =
        columns.values().stream()
            .flatMap(
                column ->
                    IntStream.range(1, column.path().size())
                        .mapToObj(depth -> new Column(column.path().subList(0, depth))))
            .distinct()
            // A database writes no blank rows, so its nulls in a key are values.
            .filter(
                outer -> options.from == null || outer.path().size() > 1 || !key.contains(outer))
            .sorted(Comparator.comparingInt(outer -> -outer.path().size()))
            .toList();
  }

  /* Null for a line that holds no row. */
  private @Nullable InputRow begin(Place place, List<String> cells) {
    if (cells.stream().allMatch(String::isBlank)) {
      return null;
    } else if (cells.equals(names)) {
      notices.add(place, "skipped, because it repeats the header");
      return null;
    } else if (cells.containsAll(names)) {
      throw place.refused(
          "this line is a second header that differs from the first; if you joined several files,"
              + " import the files one by one");
    }
    for (int i = 0; i < cells.size(); i++) {
      if ((i >= names.size() || names.get(i).isBlank()) && !cells.get(i).isBlank()) {
        notices.drop("column " + (i + 1));
      } else if (columns.containsKey(i)
          && columns.get(i).isText()
          && !cells.get(i).strip().equals(cells.get(i))) {
        notices.add(place, "kept the spaces around the text of field " + columns.get(i));
      }
    }
    return new InputRow(place, columns.values());
  }

  private void set(
      InputRow row, Column column, @Nullable String cell, Supplier<@Nullable Object> value) {
    // A database's raw bytes get the advice to export hex.
    if (cell != null
        && InputText.isUndecoded(cell)
        && !((column.isBytes() || column.field().type().equals("UUID")) && options.from != null)) {
      row.refuse(new FieldException(column.toString(), Place.UNDECODED));
    }
    try {
      column.set(row.fields, value.get());
    } catch (IllegalArgumentException e) {
      row.refuse(column, String.valueOf(cell), e.getMessage());
    }
  }

  private void end(InputRow row) {
    for (Column outer : splitRecords) {
      if (columns.values().stream()
          .filter(outer::overlaps)
          .allMatch(column -> column.get(row.fields) == null)) {
        row.blankRecords.add(outer);
      }
    }
    visitor.accept(row);
  }
}
