// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.attribute.PosixFilePermissions.fromString;
import static java.util.Comparator.nullsFirst;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Codec;
import io.kvorum.api.KvEntry;
import io.kvorum.api.KvMap;
import io.kvorum.records.Table;
import io.kvorum.testkit.process.JavaCommand;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.dhatim.fastexcel.Workbook;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An export comes back whole, and an import depends only on what its file holds. */
@Tag("slow")
@Timeout(600)
@SuppressWarnings("NullAway.Init")
final class RoundTripTest extends OneNodeFixture {

  record Item(
      long id,
      @Nullable Integer stock,
      @Nullable BigDecimal price,
      @Nullable LocalDate day,
      @Nullable Double rate,
      @Nullable String note,
      @Nullable Duration pause,
      @Nullable List<String> tags) {}

  private static final int EFFORT = Integer.getInteger("kvorum.effort", 1);

  private final Random random = new Random();
  private Path dir;
  private Table<Long, Item> items;

  @BeforeEach
  void open(@TempDir Path files) {
    System.out.println("RoundTripTest: -Dkvorum.seed=" + DatabaseRowsTest.SEED);
    random.setSeed(DatabaseRowsTest.SEED);
    dir = files;
    kv.deletePrefix("items/".getBytes(UTF_8));
    items = Table.builder("items", Item.class, "id", Long.class).open(kv);
  }

  private Run load(String text) throws IOException {
    return run("tables import items " + Files.writeString(dir.resolve("items"), text));
  }

  private static <K, R extends Record> List<R> rows(Table<K, R> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "tsv", "jsonl", "xlsx"})
  void randomRowsOfEveryTypeComeBackEqual(String format) {
    List<EveryType> rows = EveryType.rows(random, 100 * EFFORT, 1);
    Table.builder(format, EveryType.class, "id", EveryType.Key.class).open(kv).insertAll(rows);
    for (String options : List.of("", " --without-base --without-expiries")) {
      String back = format + options.length();
      Path file = dir.resolve(back + "." + format);
      var copy = Table.builder(back, EveryType.class, "id", EveryType.Key.class).open(kv);
      run(0, "tables export " + format + " " + file + options);
      run(0, "tables import " + back + " " + file);
      assertThat(rows(copy))
          .usingRecursiveComparison()
          .withComparatorForType(nullsFirst(Double::compare), Double.class)
          .withComparatorForType(nullsFirst(Float::compare), Float.class)
          .isEqualTo(rows);
      assertThat(run(0, "tables import " + format + " " + file).err())
          .contains(rows.size() + " unchanged");
    }
  }

  @Test
  void theOrderOfTheRowsChangesNothing() throws IOException {
    List<List<String>> choices =
        List.of(
            List.of("", "7", "7", "2.000", "1,200", "1.234.567", "5.0"),
            List.of("", "3", "15.000", "1,250", "2,5", "4.5", "1,234.125"),
            List.of("", "2030-01-02", "01/02/2030", "13/02/2030", "02/13/2030", "03.04.2030"));
    Set<Integer> codes = new HashSet<>();
    for (int round = 0; round < 40 * EFFORT; round++) {
      String header =
          random.nextBoolean() ? "id;stock;price;day\n" : "\"id\";\"stock\";\"price\";\"day\"\n";
      List<String> lines = new ArrayList<>();
      for (int id = 0; id < 3; id++) {
        lines.add(
            choices.stream()
                .map(cells -> random.nextInt(3) == 0 ? "" : cells.get(random.nextInt(cells.size())))
                .collect(joining(";", id + ";", "\n")));
      }
      Set<List<Object>> results = new HashSet<>();
      for (int order = 0; order < 3; order++) {
        int code = load(header + String.join("", lines)).code();
        codes.add(code);
        results.add(List.of(code, rows(items)));
        items.entries().removeAll();
        Collections.shuffle(lines, random);
      }
      assertThat(results).as("%s", lines).hasSize(1);
    }
    assertThat(codes).containsExactlyInAnyOrder(0, 2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          id,price,stock/1,1.200,1.234.567       | 1 1234567 1200
          id;price/1;1,250/2;2,5                 | 1 1.250/2 2.5
          id;stock;price/1;1,200;/2;35,000;12.99 | 1 1200/2 35000 12.99
          id,day/1,01-05-2024/2,25-12-2023       | 1 2024-05-01/2 2023-12-25
          id,rate/1,inf/2,-inf/3,nan             | 1 Infinity/2 -Infinity/3 NaN
          id,pause/1,36:00:00                    | 1 PT36H
          id, note/1, Ann                        | 1 Ann
          """)
  void theWholeFileDecides(String file, String values) throws IOException {
    Run run = load(file.replace('/', '\n'));
    assertThat(shown()).as(run.err()).isEqualTo(values);
  }

  private String shown() {
    return rows(items).stream()
        .map(row ->
            Stream.of(
                    row.id(),
                    row.stock(),
                    row.price(),
                    row.day(),
                    row.rate(),
                    row.note(),
                    row.pause())
                .filter(Objects::nonNull)
                .map(String::valueOf)
                .collect(joining(" ")))
        .collect(joining("/"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          id,price,stock/1,15.000,2.000         | line 2: field stock | --decimal
          "id","price","stock"/1,15.000,2.000   | line 2: field stock | --decimal
          id,price/1,1.250                      | line 2: field price | --decimal
          id;price/1;2,5/2;2.5                  | line 3: field price | decimal mark
          "id";price/1;1.250/2;2,5              | line 3: field price | decimal mark
          id,day/1,1-May-24                     | two digits          | 2030-01-31
          id,price/1,nan                        | line 2: field price | not a valid
          """)
  void whatTheFileLeavesOpenIsRefused(String file, String place, String cause) throws IOException {
    Run run = load(file.replace('/', '\n'));
    assertThat(run.err()).contains(place, cause);
    assertThat(run.code()).isEqualTo(2);
    assertThat(rows(items)).isEmpty();
  }

  @Test
  void formulasPlainNumbersAndDurationsOfAWorkbookAreRead() throws IOException {
    Path file = dir.resolve("items.xlsx");
    try (Workbook book = new Workbook(Files.newOutputStream(file), "test", null)) {
      Worksheet sheet = book.newWorksheet("rows");
      List<String> header = List.of("id", "stock", "note", "pause");
      header.forEach(name -> sheet.value(0, header.indexOf(name), name));
      sheet.value(1, 0, 1);
      sheet.formula(1, 1, "A2*9");
      sheet.value(1, 2, 4711);
      sheet.style(1, 2).format("0").set();
      sheet.value(1, 3, 1.5);
      sheet.style(1, 3).format("[h]:mm").set();
    }
    assertThat(run(2, "tables import items " + file).err()).contains("without a stored result");
    replace(file, "xl/worksheets/sheet1.xml", "</f>", "</f><v>0</v>");
    replace(file, "xl/workbook.xml", "</workbook>", "<calcPr fullCalcOnLoad=\"1\"/></workbook>");
    assertThat(run(2, "tables import items " + file).err()).contains("without a stored result");
    replace(file, "xl/worksheets/sheet1.xml", "</f><v>0</v>", "</f><v>9</v>");
    run(0, "tables import items " + file);
    assertThat(shown()).isEqualTo("1 9 4711 PT36H");
  }

  private static void replace(Path workbook, String part, String old, String text)
      throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(workbook)) {
      Files.writeString(zip.getPath(part), Files.readString(zip.getPath(part)).replace(old, text));
    }
  }

  @Test
  void aDecimalOfManyDigitsComesBackFromJson() {
    Item item = new Item(1, null, new BigDecimal("7".repeat(1_001)), null, null, null, null, null);
    items.insert(item);
    run(0, "tables export items " + dir.resolve("items.jsonl"));
    items.remove(1L);
    run(0, "tables import items " + dir.resolve("items.jsonl"));
    assertThat(items.get(1L)).isEqualTo(item);
  }

  @Test
  void aRepeatedKeyMustRepeatItsValue() throws IOException {
    Path file = Files.writeString(dir.resolve("entries"), "key,value\nb,1\na,1\nb,2\n");
    assertThat(run(2, "import " + file).err()).contains("line 4: an earlier line has the key b");
    assertThat(kv.get("a".getBytes(UTF_8))).isNull();
    run(0, "import " + Files.writeString(file, "key,value\nb,1\na,1\nb,1\n"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "tsv", "jsonl", "xlsx"})
  void anExportOfEntriesKeepsExpiriesAndIsPrivate(String format) throws IOException {
    KvMap<String, String> tokens = kv.map("tokens/", Codec.utf8(), Codec.utf8());
    tokens.put("t", "ann", Duration.ofHours(1));
    Instant expiry = tokens.expiryOf("t").orElseThrow();
    Path file = dir.resolve("tokens." + format);
    Files.writeString(dir.resolve("tokens." + format + ".unfinished"), "of a killed export");
    run(0, "export --prefix tokens/ " + file);
    tokens.remove("t");
    run(0, "import " + file);
    assertThat(tokens.expiryOf("t")).contains(expiry);
    if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      assertThat(Files.getPosixFilePermissions(file)).isEqualTo(fromString("rw-------"));
    }
    run(2, "export --prefix tokens/ " + dir.resolve("tokens.ods"));
  }

  static Stream<Arguments> aRowPastTheLimitIsRefusedInASmallHeap() {
    return Stream.of(
        Arguments.of("{\"id\":1,\"tags\":[", "\"a\",", 20, "\"a\"]}", "spreadsheet"),
        Arguments.of("{\"id\":1,\"rate\":", "1", 60, "}", "spreadsheet"),
        Arguments.of("id,tags\n1,\"[", "\"\"a\"\",", 30, "\"\"a\"\"]\"", "spreadsheet"),
        Arguments.of("id,note\n1,", "\u6771", 60, "", "spreadsheet"),
        Arguments.of("id,tags\n1,\"{", "a,", 30, "a}\"", "postgres"),
        Arguments.of("id,note\n1,", "x", 30, "", "postgres"));
  }

  @ParameterizedTest
  @MethodSource
  void aRowPastTheLimitIsRefusedInASmallHeap(
      String head, String part, int millions, String tail, String from) throws Exception {
    Path file = dir.resolve("huge");
    Files.writeString(file, head + part.repeat(millions * 1_000_000 / part.length()) + tail + "\n");
    List<String> words =
        List.of("tables", "import", "items", file.toString(), "--from", from, "--at", address);
    List<String> jvm = List.of("-Xmx256m", "-XX:TieredStopAtLevel=1");
    Process process =
        new ProcessBuilder(JavaCommand.of(dir, jvm, Kv.class.getName(), words))
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
          .contains(", line ", "16777216 bytes");
      assertThat(process.waitFor()).isEqualTo(2);
    } finally {
      process.destroyForcibly();
    }
  }
}
