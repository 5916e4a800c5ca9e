// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that other programs have written, by the script beside them, and files of their kinds. */
@Tag("slow")
@Tag("gate")
@Timeout(300)
@SuppressWarnings("NullAway.Init")
final class ProgramFilesTest extends OneNodeFixture {

  private static final Path FILES = Path.of("src/test/resources/programs");

  record Part(
      long id,
      @Nullable String name,
      @Nullable String region,
      @Nullable Integer boss,
      @Nullable BigDecimal price,
      @Nullable Boolean sold,
      byte @Nullable [] token,
      @Nullable Instant seen,
      @Nullable Duration lasts) {}

  /** How a program writes null and the empty text. */
  enum Blanks {
    APART,
    AS_NULL,
    AS_EMPTY
  }

  private Path dir;
  private Table<Long, Part> parts;

  @BeforeEach
  void open(@TempDir Path files) {
    dir = files;
    kv.deletePrefix("parts/".getBytes(UTF_8));
    parts = Table.builder("parts", Part.class, "id", Long.class).open(kv);
  }

  private List<Part> rows() {
    return parts.entries().map(KvEntry::getValue).stream().toList();
  }

  private static List<Part> truth(Blanks blanks) {
    byte[] noBytes = blanks == Blanks.AS_EMPTY ? new byte[0] : null;
    return List.of(
        new Part(
            1,
            "\u00c5se, \"the\" first\nline C:\\new",
            "NA",
            null,
            new BigDecimal("1.085"),
            true,
            HexFormat.of().parseHex("0cc175b9"),
            Instant.parse("2030-01-31T12:00:00Z"),
            Duration.ofMinutes(90)),
        new Part(
            2,
            " padded ",
            blanks == Blanks.AS_EMPTY ? "" : null,
            1,
            null,
            null,
            noBytes,
            null,
            null),
        new Part(
            100_000,
            "'+47 555",
            blanks == Blanks.AS_NULL ? null : "",
            2,
            new BigDecimal("2.125"),
            false,
            noBytes,
            Instant.parse("2030-02-01T00:00:30Z"),
            Duration.ofSeconds(5)));
  }

  @Test
  void anExportThatAnotherProgramHasEditedKeepsItsEscapes() throws IOException {
    Part formula = new Part(1, "=1+1", "", null, null, null, null, null, null);
    parts.put(formula);
    Path export = dir.resolve("parts.csv");
    run(0, "tables export parts " + export);
    String edited = Files.readString(export).replaceFirst("\"id\"", "id");

    assertThat(load(2, edited, "--from other").err()).contains("kv:base", "leave out --from other");
    load(0, edited, "");
    assertThat(rows()).containsExactly(formula);
  }

  private Run load(int code, String content, String options) throws IOException {
    Path file = Files.writeString(dir.resolve("rows"), content);
    return run(code, ("tables import parts " + file + " " + options).strip());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          psql.csv               | APART    | --from postgres
          psql.tsv               | APART    | --from postgres
          psql-null.csv          | APART    | --from postgres, --null NULL
          sqlite.csv             | APART    | --from sqlite, --zone UTC
          sqlite.json            | APART    | --from sqlite, --zone UTC
          h2.csv                 | APART    | --from other, --decimal point
          r.csv                  | APART    | --from other, --decimal point, --zone UTC, --null NA
          r-semicolons.csv       | APART    | --from other, --decimal comma, --zone UTC, --null NA
          python.csv             | AS_NULL  | --from other, --decimal point, --zone UTC
          python-quoted.csv      | AS_EMPTY | --from other, --decimal point, --zone UTC
          libreoffice.csv        | AS_NULL  | --from other, --decimal point, --zone UTC
          libreoffice-quoted.csv | AS_NULL  | --from other, --decimal point, --zone UTC
          libreoffice.xlsx       | AS_NULL  | --sheet Final, --zone UTC
          """)
  void oneRunNamesAllOptionsAndEachIsNeeded(String file, Blanks blanks, String needed) {
    String load = "tables import parts " + FILES.resolve("parts-" + file);
    List<String> options = List.of(needed.split(", ", -1));
    String refusal = run(2, load).err();
    for (String option : options) {
      assertThat(refusal).contains(option.replaceFirst("^--from (?=sqlite)|(?<=--sheet) .*", ""));
      List<String> line = new ArrayList<>(options);
      line.remove(option);
      line.addFirst(load);
      run(2, String.join(" ", line));
    }
    assertThat(rows()).isEmpty();

    run(0, load + " " + String.join(" ", options));
    assertThat(rows()).usingRecursiveComparison().isEqualTo(truth(blanks));
  }

  @Test
  void theRawBytesOfH2AreRefused() {
    String load = "tables import parts --decimal point " + FILES.resolve("parts-h2-raw.csv");
    assertThat(run(2, load).err()).contains("line 2: field token");
    assertThat(run(2, load + " --from other").err()).contains("line 2: field token", "in hex");
  }

  @Test
  void oneRunNamesOptionsBehindAnUnknownColumnAndAHundredErrors() throws IOException {
    String file =
        IntStream.range(0, 150)
            .mapToObj(id -> id + ",NULL,,x\n")
            .collect(Collectors.joining("", "id,name,seen,remark\n", "150,a,01/02/2030 12:00,x\n"));
    assertThat(load(2, file, "").err())
        .contains("--null NULL", "--date-order", "--zone", "--ignore-unknown")
        .hasLineCount(102);
    load(0, file, "--null NULL --date-order dmy --zone UTC --ignore-unknown");
    assertThat(rows()).hasSize(151);
  }

  @Test
  void aDatabaseTakesTheDecimalPointThatTheFirstRunAsksFor() throws IOException {
    assertThat(load(2, "id,name,price\n1,\"\",1.250\n", "").err()).contains("--decimal point");
    load(0, "id,name,price\n1,\"\",1.250\n", "--from postgres --decimal point");
    assertThat(rows()).extracting(Part::price).containsExactly(new BigDecimal("1.250"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"ID\",\"TOKEN\"\n\"1\",\"0cc175b9\"\n",
        "\"ID\",\"TOKEN\"\n\"1\",\"\"\n",
        "\"ID\",\"NAME\"\n\"1\",\"\"\n",
        "\"id\",\"name\"\n1,\"'+47 555\"\n",
        "\"id\",\"name\"\n1,\"a\\\\b\"\n",
        "\"id\",\"name\"\n1,missing\n",
        "\"id\",name,\"region\"\n1,\"\",a\n",
        "\"i d\",name\n1,\"\"\n"
      })
  void quotesInAHeaderMakeNoExport(String file) throws IOException {
    assertThat(load(2, file, "").err()).contains("line 2", "--from kvorum", "--from other");
    assertThat(rows()).isEmpty();
  }

  @Test
  void quotesInAHeaderDecideNoDecimalMark() throws IOException {
    String file = "\"id\";\"price\"\n1;1.250\n";
    assertThat(load(2, file, "--from spreadsheet").err()).contains("--decimal");
    load(0, file + "2;79,90\n", "");
    assertThat(rows())
        .extracting(Part::price)
        .containsExactly(new BigDecimal("1250"), new BigDecimal("79.90"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "tsv"})
  void anExportHasItsMarkAndAnEarlierOneItsOption(String format) throws IOException {
    parts.insertAll(truth(Blanks.APART));
    Path file = dir.resolve("export." + format);
    run(0, "tables export --without-base --without-expiries parts " + file);
    String[] export = Files.readString(file).split("\n", 2);
    assertThat(export[0].replace('\t', ','))
        .isEqualTo("\"id\",name,region,boss,price,sold,token,seen,lasts");
    String earlier = export[0].replaceAll("(?<=[,\t])\\w+", "\"$0\"") + "\n" + export[1];

    parts.entries().removeAll();
    assertThat(load(2, earlier, "").err()).contains("--from kvorum");
    load(0, earlier, "--from kvorum");
    assertThat(rows()).usingRecursiveComparison().isEqualTo(truth(Blanks.APART));

    parts.entries().removeAll();
    run(0, "tables import parts " + file);
    assertThat(rows()).usingRecursiveComparison().isEqualTo(truth(Blanks.APART));
  }

  @Test
  void theNamedWordIsNullOnlyWithoutQuotes() throws IOException {
    String file = "id,region,boss\n1,\"NULL\",2\n2,NULL,NULL\n";
    assertThat(load(2, file, "").err()).contains("line 3: field region", "--null NULL");
    load(0, file, "--null NULL");
    assertThat(rows()).extracting(Part::region).containsExactly("NULL", null);
    assertThat(rows()).extracting(Part::boss).containsExactly(2, null);

    assertThat(load(2, file + "3,,\n", "--null NULL").err()).contains("null or the empty text");
    assertThat(load(2, "id,boss\n1,NA\n", "").err()).contains("--null NA");
    assertThat(load(2, "{\"id\":1}", "--null NULL").err()).contains("leave out --null");
  }

  @Test
  void aWordIsATextIfNothingSaysOtherwise() throws IOException {
    load(0, "id,region\n1,NA\n", "");
    load(0, "\"id\",\"region\"\n2,NA\n", "--from other --null=");
    load(0, "\"id\",\"region\",\"sold\"\n3,7,TRUE\n", "");
    assertThat(rows()).extracting(Part::region).containsExactly("NA", "NA", "7");
  }

  @Test
  void aSheetIsChosenByItsNameAndMayHaveAWordForNull() throws IOException {
    String load = "tables import parts --zone UTC " + FILES.resolve("parts-libreoffice.xlsx");
    assertThat(run(2, load + " --sheet Fine").err()).contains("no sheet Fine, only Draft, Final");
    assertThat(load(2, "id,name\n1,a\n", "--sheet Final").err()).contains("no workbook");
    run(0, load + " --sheet final --null NA");
    assertThat(rows()).extracting(Part::region).hasSize(3).containsOnlyNulls();
  }

  @Test
  void aLineThatIsLongerThanTheHeaderAndTheOthersIsRefused() throws IOException {
    String header = "id,price,name\n";
    assertThat(load(2, header + "1,3.20,a\n2,4,50,\n3,1.10,\n", "").err())
        .contains("line 3", "4 cells");
    assertThat(load(2, header + "2,4,50,\n3,1.10,\n", "").err()).contains("line 2", "4 cells");
    assertThat(load(2, header + "2,4,50,\n", "").err()).contains("line 2", "4 cells");
    assertThat(load(2, header + "1,3.20,a,\n2,4,50,,\n", "").err()).contains("line 3", "5 cells");
    assertThat(rows()).isEmpty();

    load(0, header + "1,3.20,a,\n,,,,,\n" + header + "2,4.50,,\n", "");
    assertThat(rows()).extracting(Part::name).containsExactly("a", null);
  }

  @Test
  void anExponentFillsAWholeNumberUnlessItMayBeRounded() throws IOException {
    load(0, "id,lasts\n1e+05,1:30:00\n1.5e+14,\n", "");
    load(0, "id\n2e+05\n", "--from sqlite");
    load(0, "{\"id\":3e5}", "");
    for (String rounded : List.of("1e+15", "1.23457e+06", "1E+05", "1.5e+00", "1e+999999999")) {
      assertThat(load(2, "id,name\n" + rounded + ",a\n", "").err()).contains("field id");
    }
    assertThat(rows())
        .extracting(Part::id)
        .containsExactly(100_000L, 200_000L, 300_000L, 150_000_000_000_000L);
    assertThat(rows().getFirst().lasts()).isEqualTo(Duration.ofMinutes(90));
  }

  /* A spreadsheet and printf("%g") both show 123456789012 so. */
  @ParameterizedTest
  @ValueSource(strings = {"1.23457E+11", "1.23E+11", "1.23457e+11"})
  void aLongNumberWithFewDigitsIsRefusedFromAnyProgram(String rounded) throws IOException {
    for (String from : List.of("--from other", "--from sqlite", "")) {
      assertThat(load(2, "id,name\n" + rounded + ",a\n", from).err()).contains("field id");
    }
    assertThat(rows()).isEmpty();
  }

  @Test
  void aFileMayHaveOnlyTheKey() throws IOException {
    assertThat(load(2, "id\n1\n", "").err()).contains("add --from");
    load(0, "id\n1\n", "--from postgres --format csv");
    load(0, "id\nid,name\n2,a title above\n", "--from spreadsheet");
    assertThat(rows()).extracting(Part::id).containsExactly(1L, 2L);
  }
}
