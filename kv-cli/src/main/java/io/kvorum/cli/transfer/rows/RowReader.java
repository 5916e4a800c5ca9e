// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.transfer.rows;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.cli.text.InputText;
import io.kvorum.cli.text.Progress;
import io.kvorum.cli.text.Shown;
import io.kvorum.cli.transfer.format.Column;
import io.kvorum.cli.transfer.format.CsvCells;
import io.kvorum.cli.transfer.format.CsvFile;
import io.kvorum.cli.transfer.format.CsvHeader;
import io.kvorum.cli.transfer.format.CsvRows;
import io.kvorum.cli.transfer.format.JsonLines;
import io.kvorum.cli.transfer.format.Notices;
import io.kvorum.cli.transfer.format.NullWords;
import io.kvorum.cli.transfer.format.Origin;
import io.kvorum.cli.transfer.format.Place;
import io.kvorum.cli.transfer.format.Reading;
import io.kvorum.cli.transfer.format.SheetBody;
import io.kvorum.cli.transfer.format.SheetRows;
import io.kvorum.cli.transfer.format.Source;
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
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Reads the rows of a table from a file. An error in a cell is noted in its row; an error in the
 * structure of the file causes an {@link InvalidInputException}. One thread.
 */
final class RowReader implements Source.Content {

  /** Characters that any row may have, such as in ignored columns. */
  private static final int MIN_ROW_CHARS = 1 << 20;

  /** Characters by which a file may spell a row longer than it is stored. */
  private static final int SPELLING_CHARS = 1 << 12;

  /** Bare, or as MySQL, PostgreSQL and SQLite mark it. */
  private static final Pattern HEX =
      Pattern.compile("(?=.)(0x|\\\\x)?(\\p{XDigit}{2})*+|X'\\p{XDigit}*+'");

  private static final String HEX_OR_BASE64 = "bytes in hex or in Base64";

  private final Description table;
  private final KeyColumns key;
  private final Source source;
  private final String file;
  private final RowOptions options;
  private final int maxValueBytes;
  private final Notices notices;
  private final @Nullable Origin database;
  private final int maxRowChars;
  private final Consumer<InputRow> visitor;
  private Convention<NumberText.Mark> marks;
  private Convention<TimeText.Order> orders;
  private boolean isSurveyed;
  private @Nullable InvalidInputException unknownColumn;

  // Of the header, or of the last JSON object.
  private List<String> names = List.of();
  private final Map<Integer, Column> columns = new TreeMap<>();
  private List<Column> splitRecords = List.of();
  private int baseAt = -1;
  private int expiryAt = -1;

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
    database = source.database();
    // A database writes bytes in hex, and escapes.
    maxRowChars =
        Math.max(MIN_ROW_CHARS, (database == null ? 1 : 2) * maxValueBytes + SPELLING_CHARS);
    marks = new Convention<>(options.decimal, this::survey);
    orders = new Convention<>(options.dateOrder, this::survey);
  }

  /** Follows the last row. An unknown column waits until then, so that one run shows all errors. */
  void finish() {
    if (unknownColumn != null) {
      throw unknownColumn;
    }
  }

  /* A later row may settle a number or a date, so the file is read ahead once. */
  private void survey() {
    if (!isSurveyed) {
      isSurveyed = true;
      RowReader ahead =
          new RowReader(table, source, options, maxValueBytes, new Notices(), row -> {});
      ahead.marks = marks;
      ahead.orders = orders;
      source.read("reading ahead", ahead);
    }
  }

  @Override
  public void readCsv(Source source, BufferedReader text) throws IOException {
    Optional<CsvHeader.Line> found = CsvHeader.locate(text, file, notices, this::isHeader);
    if (found.isEmpty() && source.from() != null) {
      found = CsvHeader.locate(text, file, notices, this::namesKey);
    }
    CsvHeader.Line header =
        found.orElseThrow(() -> noHeader(". For a file with no other column, add --from"));
    useHeader(header.place(), header.names());
    CsvRows.Limit limit = new CsvRows.Limit(maxRowChars, Reading.limit(maxValueBytes));
    CsvCells cells = CsvCells.of(source, header, baseAt >= 0, text, limit, notices);
    if (database == null) {
      readTyped(header, cells);
    } else {
      readExported(cells, values(database));
    }
  }

  private void readExported(CsvCells cells, DatabaseValues values) throws IOException {
    CellValues spelled = values(false);
    IntStream.range(0, names.size())
        .filter(i -> names.get(i).isBlank())
        .forEach(i -> notices.drop("column " + (i + 1)));
    for (CsvRows.Row line = cells.next(); line != null; line = cells.next()) {
      Place place = line.place();
      if (line.cells().get(0).text().equals(names.get(0)) && CsvFile.names(line).equals(names)) {
        notices.add(place, "looks like the header, and is taken as a row");
      }
      InputRow row = new InputRow(place);
      readCells(
          row,
          line,
          cells,
          (column, cell, text) -> {
            if (text != null && !column.isVerbatim() && !column.elementType().equals("byte[]")) {
              checkLength(place, 2L * text.length() - SPELLING_CHARS); // before it becomes a tree
            }
            // Other programs spell numbers, times and truth values in as many ways as people.
            return database == Origin.OTHER && text != null && !column.isVerbatim()
                ? spelled.ofText(column, text)
                : values.read(place, column, text);
          });
    }
  }

  private void readTyped(CsvHeader.Line header, CsvCells cells) throws IOException {
    char separator = header.separator();
    CellValues values =
        values(
            header.isMarked()
                || source.from() == Origin.KVORUM
                || (baseAt >= 0 && separator != ';'));
    boolean mayBeEmptyText =
        separator == '\t' || !requireNonNullElse(source.nullWord(), "").isEmpty();
    int needed = Collections.max(columns.keySet()) + 1;
    for (CsvRows.Row line = cells.next(); line != null; line = cells.next()) {
      int count = line.cells().size();
      InputRow row = begin(line.place(), CsvFile.names(line));
      if (row == null) {
        continue;
      }
      if (count < needed) {
        throw row.place.refused(
            ("the line has " + count + " cells, but the header has " + names.size())
                + "; complete or delete the line");
      }
      readCells(
          row,
          line,
          cells,
          (column, cell, text) -> {
            if (text == null) {
              return null;
            }
            boolean isGuarded = text.length() < cell.text().length();
            String confirmation = isGuarded ? null : confirmation(cell, separator);
            row.cells.put(column, new InputRow.Cell(text, cell.isQuoted(), confirmation));
            String value = values.ofText(column, text);
            if (text.isEmpty()
                && (cell.isQuoted() ? column.isVerbatim() : column.isText() && mayBeEmptyText)) {
              cells.checkOrigin("null or the empty text");
            } else if (column.isText() && value != null && !value.equals(text)) {
              cells.checkOrigin("a text with quotes, or a string of JSON");
            } else if (column.isBytes() && isHex(text)) {
              cells.checkOrigin(HEX_OR_BASE64);
            } else if (column.isCollection() && text.startsWith("{")) {
              cells.checkOrigin("an array of PostgreSQL, but not a list of JSON");
            }
            return value;
          });
    }
  }

  /** Spells the text of a cell as its field expects it. */
  private interface CsvValues {
    @Nullable Object read(Column column, CsvRows.Cell cell, @Nullable String text);
  }

  private void readCells(InputRow row, CsvRows.Row line, CsvCells cells, CsvValues values)
      throws IOException {
    String[] texts = new String[names.size()];
    for (int i = 0; i < Math.min(texts.length, line.cells().size()); i++) {
      Column column = columns.get(i);
      CsvRows.Cell cell = line.cells().get(i);
      try {
        if (column != null) {
          boolean isText =
              column.isText()
                  || (NullWords.isUsual(cell.text())
                      && column.field().constants().stream()
                          .anyMatch(cell.text()::equalsIgnoreCase));
          String text = cells.text(row.place, isText, cell);
          set(row, column, text, () -> values.read(column, cell, text));
        } else if (i == baseAt || i == expiryAt) {
          texts[i] = cells.text(row.place, false, cell);
        }
      } catch (IllegalArgumentException e) {
        row.refuse(column == null ? names.get(i) : column, cell.text(), e.getMessage());
      }
    }
    setExtras(row, i -> texts[i]);
    if (expiryAt >= line.cells().size()) { // a typed line may end after its fields
      row.expireAt = null;
    }
    end(row);
  }

  private static boolean isHex(String text) {
    return HEX.matcher(text).matches();
  }

  /* Takes the cells of the columns that are no fields. */
  private void setExtras(InputRow row, IntFunction<@Nullable Object> cells) {
    if (expiryAt >= 0) {
      row.expireAt = row.place.expiry(Objects.toString(cells.apply(expiryAt), ""));
    }
    String base = baseAt < 0 ? "" : Objects.toString(cells.apply(baseAt), "").strip();
    row.base = Baseline.parse(base);
    if (row.base == null && !base.isEmpty()) {
      row.refuse(Baseline.COLUMN, base, "no export has written; restore it, or leave it empty");
    }
  }

  private void checkLength(Place place, long characters) {
    if (characters > maxRowChars) {
      throw place.refused("the row is too long: " + Reading.limit(maxValueBytes));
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
    String wanted = "the column " + table.keyField();
    if (!SheetBody.find(
        archive,
        notices,
        this::isHeader,
        wanted,
        body -> readSheet(body, archive.epoch(), progress))) {
      throw noHeader("");
    }
  }

  private void readSheet(SheetBody body, LocalDate epoch, Progress progress) throws IOException {
    useHeader(body.header(), body.names());
    CellValues values = values(true);
    for (SheetRows.Row line = body.next(columns::containsKey);
        line != null;
        line = body.next(columns::containsKey)) {
      progress.reached(line.number());
      List<String> texts = line.texts(names.size());
      InputRow row = begin(new Place(file, line.number()), texts);
      if (row == null) {
        continue;
      }
      body.noteIfHidden(line);
      columns.values().forEach(column -> column.set(row.fields, null));
      setExtras(row, i -> texts.get(i).equals(source.nullWord()) ? null : texts.get(i));
      for (SheetRows.Cell cell : line.cells()) {
        Column column = columns.get(cell.column());
        if (column != null && !cell.text().equals(source.nullWord())) {
          String confirmation =
              cell.kind() == SheetRows.Kind.TEXT ? null : "type it into a cell formatted as Text";
          row.cells.put(column, new InputRow.Cell(cell.text(), false, confirmation));
          set(row, column, cell.text(), () -> values.ofSheet(column, cell, epoch));
        }
      }
      end(row);
    }
  }

  @Override
  public void readJson(Source.Text text) throws IOException {
    JsonLines.parse(text.open(), file, maxValueBytes, false, this::checkLengths);
    JsonLines.parse(
        text.open(),
        file,
        maxValueBytes,
        true,
        parser -> {
          CellValues values = values(true);
          for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
            Place place = JsonLines.place(file, parser);
            if (token == JsonToken.START_OBJECT) {
              Map<String, Object> object = Json.object(Json.read(parser));
              // An export writes lines, and SQLite an array.
              boolean mayHaveHex = source.from() == null && parser.streamReadContext().inArray();
              readObject(place, object, values, mayHaveHex);
            } else if (token.isScalarValue()) {
              throw place.refused("a row must be a JSON object with the field " + table.keyField());
            }
          }
        });
  }

  /* The tree of a row takes many times its length, so all rows are measured first. */
  private void checkLengths(JsonParser parser) {
    Place place = JsonLines.place(file, parser);
    long characters = 0;
    int depth = 0; // of objects
    for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
      if (depth == 0) {
        place = JsonLines.place(file, parser);
        characters = 0;
      }
      depth += token == JsonToken.START_OBJECT ? 1 : token == JsonToken.END_OBJECT ? -1 : 0;
      boolean isQuoted = token == JsonToken.VALUE_STRING || token == JsonToken.PROPERTY_NAME;
      characters += parser.getStringLength() + (isQuoted ? 3 : token.isStructEnd() ? 0 : 1);
      checkLength(place, characters);
    }
  }

  private void readObject(
      Place place, Map<String, Object> object, CellValues values, boolean mayHaveHex) {
    List<String> given = List.copyOf(object.keySet());
    if (!given.equals(names)) {
      useNames(place, given);
    }
    InputRow row = new InputRow(place);
    setExtras(row, i -> object.get(given.get(i)));
    columns.forEach((index, column) -> {
      Object value = object.get(given.get(index));
      if (mayHaveHex && column.isBytes() && value instanceof String text && isHex(text)) {
        row.refuse(column, text, CsvCells.twoReadings(HEX_OR_BASE64).getMessage());
      }
      set(
          row,
          column,
          String.valueOf(value),
          () ->
              database == null
                  ? values.ofJson(column, value)
                  : values(database).read(place, column, value));
    });
    end(row);
  }

  private DatabaseValues values(Origin from) {
    return new DatabaseValues(from, new TimeText(orders, options.zone), notices);
  }

  private CellValues values(boolean expectsPoint) {
    return new CellValues(
        requireNonNull(table.keyField()),
        new NumberText(marks, expectsPoint),
        new TimeText(orders, options.zone));
  }

  /* A title may be the name of the key, so one column alone is no header of a wider table. */
  private boolean isHeader(List<String> cells) {
    long filled = cells.stream().filter(cell -> !cell.isBlank()).count();
    return filled >= Math.min(2, table.fields().size()) && namesKey(cells);
  }

  private boolean namesKey(List<String> cells) {
    List<String> given = key.uncut(cells);
    Stream<Column> named =
        given.stream().flatMap(name -> Stream.ofNullable(Column.named(name, table)));
    return named.anyMatch(key::contains) || !key.byShortName(given, false).isEmpty();
  }

  private InvalidInputException noHeader(String advice) {
    return new InvalidInputException(
        Shown.sentence(
            file
                + (key.isComposite()
                    ? ": no header names all parts of the primary key; "
                    : ": the header is missing: add a first line that names the primary key "
                        + table.keyField()
                        + " and the other columns; ")
                + fieldList()
                + (source.from() == null ? advice : "")));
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

  private void useNames(Place place, List<String> header) {
    names = header;
    List<String> given = key.uncut(header);
    columns.clear();
    baseAt = -1;
    expiryAt = -1;
    Map<String, Column> parts = key.byShortName(given, options.ignoresUnknown);
    for (int i = 0; i < given.size(); i++) {
      String name = given.get(i);
      Column column = parts.containsKey(name) ? parts.get(name) : Column.named(name, table);
      if (column != null) {
        if (columns.values().stream().anyMatch(column::overlaps)) {
          throw place.refused(Shown.sentence("field " + column + " is given twice; keep one"));
        }
        columns.put(i, column);
      } else if (name.strip().equalsIgnoreCase(Baseline.COLUMN)) {
        baseAt = i;
      } else if (name.strip().equalsIgnoreCase(Baseline.EXPIRY_COLUMN)) {
        expiryAt = i;
      } else if (InputText.isUndecoded(name)) {
        throw place.refused("the name of a field " + Place.UNDECODED);
      } else if (!name.isBlank()) {
        if (!options.ignoresUnknown && unknownColumn == null) {
          unknownColumn =
              place.refused(
                  Shown.sentence(
                      "there is no field "
                          + Place.quoted(name)
                          + "; "
                          + fieldList()
                          + ". Correct the name, or add --ignore-unknown"));
        }
        notices.drop(name);
      }
    }
    splitRecords =
        columns.values().stream()
            .flatMap(column ->
                IntStream.range(1, column.path().size())
                    .mapToObj(depth -> new Column(column.path().subList(0, depth))))
            .distinct()
            // A database writes no blank rows, so its nulls in a key are values.
            .filter(outer -> database == null || outer.path().size() > 1 || !key.contains(outer))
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
      }
    }
    return new InputRow(place);
  }

  private void set(
      InputRow row, Column column, @Nullable String cell, Supplier<@Nullable Object> value) {
    // A database's raw bytes get the advice to export hex.
    if (cell != null
        && InputText.isUndecoded(cell)
        && !((column.isBytes() || column.field().type().equals("UUID")) && database != null)) {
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
