// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Exports that LibreOffice has opened and saved; the folder of the files says how. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("NullAway.Init")
final class SpreadsheetFilesTest extends OneNodeFixture {

  record Sample(
      String id,
      @Nullable String note,
      @Nullable BigDecimal amount,
      @Nullable Double rate,
      @Nullable Long count,
      @Nullable LocalDateTime seen,
      @Nullable LocalTime opens) {}

  private static final Path FILES = Path.of("src/test/resources/libreoffice");

  private Path dir;
  private Table<String, Sample> table;
  private List<Sample> exported;

  @BeforeEach
  void fill(@TempDir Path files) {
    dir = files;
    kv.deletePrefix("samples/".getBytes(UTF_8));
    table = Table.builder("samples", Sample.class, "id", String.class).open(kv);
    run(0, "tables import samples " + FILES.resolve("export.csv"));
    exported = rows();
  }

  private List<Sample> rows() {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  private Run load(String name, String text) throws IOException {
    return run("tables import " + name + " " + Files.writeString(dir.resolve("rows.csv"), text));
  }

  @Test
  void theFilesStemFromTodaysExport() {
    run(0, "tables export --without-base --without-expiries samples " + dir.resolve("a.csv"));
    assertThat(dir.resolve("a.csv")).hasSameBinaryContentAs(FILES.resolve("export.csv"));
  }

  /* One refused cell would hide the others, so the refused lines are deleted until none is left. */
  @ParameterizedTest
  @ValueSource(strings = {"de", "de-commas", "de-special", "en", "en-special", "en-ansi"})
  void noLineChangesOrAddsARow(String saved) throws IOException {
    importWhatIsAccepted(withBases(saved));
    assertThat(rows()).isEqualTo(exported);
  }

  @ParameterizedTest
  @ValueSource(strings = {"de", "de-commas", "de-special", "en", "en-special", "en-ansi"})
  void noConvertedTextIsLoadedIntoAnEmptyTable(String saved) throws IOException {
    List<String> lines = withBases(saved);
    table.entries().removeAll();
    importWhatIsAccepted(lines);
    assertThat(rows())
        .extracting(Sample::id, Sample::note)
        .isSubsetOf(exported.stream().map(row -> tuple(row.id(), row.note())).toList());
  }

  private void importWhatIsAccepted(List<String> lines) throws IOException {
    Run run = load("samples", String.join("\n", lines));
    assertThat(run.code()).isEqualTo(2);
    while (run.code() != 0) {
      List<Integer> refused =
          Pattern.compile("line (\\d+): ")
              .matcher(run.err())
              .results()
              .map(error -> Integer.valueOf(error.group(1)))
              .toList();
      assertThat(refused).as(run.err()).isNotEmpty();
      refused.forEach(number -> lines.set(number - 1, ""));
      run = load("samples", String.join("\n", lines));
    }
    assertThat(lines).filteredOn(line -> !line.isEmpty()).hasSizeGreaterThan(exported.size() / 4);
  }

  /* A spreadsheet keeps the cells of the bases, and drops their quotes. */
  private List<String> withBases(String saved) throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(FILES.resolve(saved + ".csv")));
    run(0, "tables export --without-expiries samples " + dir.resolve("a.csv"));
    List<String> export = Files.readAllLines(dir.resolve("a.csv"));
    String separator = lines.get(0).contains(";") ? ";" : ",";
    for (int i = 0; i < lines.size(); i++) {
      lines.set(i, lines.get(i) + separator + export.get(i).replaceAll(".*,|\"", ""));
    }
    return lines;
  }

  @Test
  void aRoundedValueIsNoEditOnlyInTheFileOfASpreadsheet() throws IOException {
    String file = "id,rate,seen\nrate-h,0.3,\nseen-b,,2026-03-29T12:30:15.123\n";
    assertThat(load("samples", file).err()).contains("--from spreadsheet", "has 2 errors");
    assertThat(load("samples --from spreadsheet", file).err()).contains("2 unchanged");
  }

  @Test
  void anExportedWorkbookSurvivesAndOneThatWasMadeOfCsvIsRefused() {
    for (String locale : List.of("de", "en")) {
      assertThat(run(0, "tables import samples --json " + FILES.resolve(locale + ".xlsx")).out())
          .contains("\"unchanged\":" + exported.size());
      run(2, "tables import samples " + FILES.resolve(locale + "-of-csv.xlsx"));
    }
    assertThat(rows()).isEqualTo(exported);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          note   | 007        | "7"
          note   | 007        | seven
          note   | high       | 7
          note   | INV-10     | INV-11
          note   | Room 12    | Room 13
          note   | 1-2        | 2 pcs
          note   | 1/2        | 1 cup
          note   | 2.10       | Rev 10
          note   | 555-0100   | 555-0199
          note   | true       | false
          note   | 2027-03-01 | 2027-04-15
          note   | high       | 4.50E+00
          note   | high       | "1,2E+15"
          note   | why        | why?
          amount | 1234567.89 | 1.24E+06
          amount | 3          | 4.50E+00
          amount | 1.085      | 1.09
          amount | 1.25       | 1.2500
          amount | 1.25       | 1250
          amount | 1.085      | "1085"
          rate   | 1.0E-12    | 0
          count  | 1234567891 | 1234567890
          opens  | 23:59:59.999 | 00:00
          seen   | 2030-01-02T23:59:59.999    | 2030-01-03T00:00:00.000
          seen   | 2030-01-02T23:59:59.999999 | 2030-01-03T00:00:00
          """)
  void anEditIsStored(String field, String before, String after) throws IOException {
    assertThat(load("samples --decimal point", "id," + field + "\nnew,\"" + before + "\"").code())
        .isZero();
    assertThat(load("samples --json", "id," + field + "\nnew," + after).out())
        .contains("\"changed\":1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          note   | 1.5.              | 01.05.27
          note   | 1.2.3             | 01.02.03
          note   | 1/2/2030 10:00:15 | 01/02/30 10:00 AM
          note   | 2030-1-2 10:00    | 2030-01-02 10:00:00
          note   | 2030-01-02        | 1/2/2030
          note   | 2030-01-02        | 47485
          note   | 2027-03           | Mar-27
          note   | 2027-03           | 03/01/27
          note   | 3/2027            | 01.03.2027
          note   | 1/2               | 02-Jan
          note   | 1.10              | 01. Okt
          note   | 5-1               | 05-sty
          note   | 3-12              | 03-DEC
          note   | 1234567           | 1.23E+06
          amount | 1234567.89        | 1.23E+06
          note   | 12:30:15.5        | 12:30:15.50
          amount | 1.250             | 1250
          amount | 1234567890123456  | 1.23457E+15
          rate   | 0.001             | 1
          rate   | 0.123456789012    | 0.123456789
          note   | 10.6%             | 11%
          note   | 5 pm              | 05:00:00 PM
          note   | SEPT2             | 2-Sep
          note   | true              | TRUE
          seen   | 2030-01-02T10:00:15 | 2030-01-02 10:00
          """)
  void aConversionIsRefusedUntilTheNamedStepConfirmsIt(String field, String before, String after)
      throws IOException {
    String start = "id," + field + "\nnew,";
    load("samples --decimal point", start + '"' + before + '"');
    Run refused = load("samples", start + after);
    assertThat(refused.code()).isEqualTo(2);
    assertThat(refused.err()).contains("line 2: field " + field, "double quotes");
    assertThat(load("samples --json", start + '"' + after + '"').out()).contains("\"changed\":1");
  }

  @Test
  void aNewKeyIsRefusedOnlyInPlaceOfItsStoredTwin() throws IOException {
    String export = Files.readString(FILES.resolve("export.csv"));
    for (String damaged :
        List.of(
            "id,note\n7,edited", "id,note\n2.5,", export.replace("\"2.50\",\"\"", "2.5,edited"))) {
      assertThat(load("samples", damaged).err()).contains("field id", "has an error");
    }
    assertThat(load("samples", export + "7,,,,,,\n2.5,,,,,,").err())
        .contains("imported: 2 new")
        .doesNotContain("spreadsheet");
    assertThat(load("samples", "id,note\n1086,a\nplain,b\n\"3750\",").err())
        .contains("imported: 2 new");
  }

  record Revenue(String period, long cents) {}

  @ParameterizedTest
  @CsvSource({
    "2026-01, 2026-01-15",
    "2026-02, 2026-02-01",
    "1.1, 1.10",
    "2.10, INV-10",
    "7, 70",
    "2026-03-04, 2026-04-03"
  })
  void aScriptAddsAKeyBesideASimilarOne(String stored, String added) throws IOException {
    String name = "revenue" + stored;
    var revenue = Table.builder(name, Revenue.class, "period", String.class).open(kv);
    revenue.insert(new Revenue(stored, 90_000));
    assertThat(load(name, "period,cents\n" + added + ",3000").code()).isZero();
    assertThat(revenue.get(added)).isEqualTo(new Revenue(added, 3000));
  }

  @Test
  void convertedKeysAreRefusedAlthoughEveryRowIsEdited() throws IOException {
    var days = Table.builder("days", Revenue.class, "period", String.class).open(kv);
    days.putAll(List.of(new Revenue("2027-03-15", 1), new Revenue("2027-03-16", 1)));
    assertThat(load("days", "period,cents\n3/15/2027,2\n3/16/2027,2").code()).isEqualTo(2);
    days.insert(new Revenue("März", 1));
    assertThat(load("days", "period,cents\nMÃ¤rz,2").code()).isEqualTo(2);
    days.insert(new Revenue("Łódź", 1));
    assertThat(load("days", "period,cents\n?ód?,2").code()).isEqualTo(2);
    assertThat(days.entries().count()).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource({"euros, 5 €, 5.00 €", "letters, März, Marz;Märze"})
  void keysThatAreNotGarbledAreAdded(String name, String stored, String added) throws IOException {
    var revenue = Table.builder(name, Revenue.class, "period", String.class).open(kv);
    List.of(stored.split(";")).forEach(key -> revenue.insert(new Revenue(key, 1)));

    Run run = load(name, "period,cents\n" + added.replace(";", ",2\n") + ",2");

    assertThat(run.code()).as(run.err()).isZero();
    assertThat(revenue.entries().map(KvEntry::getKey).stream())
        .containsExactlyInAnyOrder((stored + ";" + added).split(";"));
  }

  record Ticket(long id, String state) {}

  @Test
  void roundedIdsAreRefusedAndRoundOnesAreAdded() throws IOException {
    var tickets = Table.builder("tickets", Ticket.class, "id", Long.class).open(kv);
    for (long id : List.of(352776136104522888L, 1790000000000009998L, 1790000000000009999L)) {
      tickets.insert(new Ticket(id, "open"));
    }
    assertThat(
            load("tickets", "id,state\n352776136104523000,closed\n1790000000000010000,closed")
                .err())
        .contains("352776136104522888", "has 2 errors");
    assertThat(
            load("tickets", "id,state\n1790000000000009998,open\n1790000000000010000,closed").err())
        .contains("1790000000000009999", "has an error");
    assertThat(tickets.entries().count()).isEqualTo(3);

    for (String sound :
        List.of(
            "500000000000000000,new",
            "352776136104523000,open\n352776136104522888,open",
            "\"1790000000000010000\",open\n1790000000000010001,open")) {
      assertThat(load("tickets", "id,state\n" + sound).code()).as(sound).isZero();
    }
    assertThat(tickets.entries().count()).isEqualTo(7);
  }

  @Test
  void aLineOfSumsIsNoRowUnlessAnExportHasIt() throws IOException {
    assertThat(load("samples", "id,count\na,1\nTotal,1").err()).contains("line 3", "line of sums");
    assertThat(table.get("Total")).isNull();
    assertThat(load("samples", "\"id\",\"count\"\n\"Total\",\"1\"").code()).isZero();
  }

  @Test
  void errorValuesAndMixedDatesAreRefused() throws IOException {
    assertThat(load("samples", "id,note\nnew,#N/A").code()).isEqualTo(2);
    assertThat(load("samples", "id,note\nnew,\"#N/A\"").code()).isZero();
    assertThat(load("samples", "id,seen\na,13/02/2030\nb,02/13/2030").err())
        .contains("line 3: field seen");
    assertThat(load("samples", "id,seen\na,13/02/2030\nb,02/02/2030").code()).isZero();
  }

  @Test
  void aDryRunShowsOldAndNewValues() throws IOException {
    load("samples", "id,note\nann,Oslo");
    assertThat(load("samples --dry-run", "id,note\nann,Rome\nbob,Pisa").out().lines())
        .satisfiesExactly(
            line -> assertThat(line).contains("ann", "note \"Oslo\" -> \"Rome\""),
            line -> assertThat(line).contains("bob", "\"note\":\"Pisa\""));
    assertThat(table.get("bob")).isNull();
  }

  @Test
  void aPutTellsAddingFromChanging() {
    assertThat(run(0, "tables put samples --json {\"id\":\"ann\",\"note\":\"a\"}").out())
        .contains("\"added\":true");
    assertThat(run(0, "tables put samples --json {\"id\":\"ann\",\"note\":\"b\"}").out())
        .contains("\"added\":false");
    assertThat(run(0, "tables put samples {\"id\":\"anm\",\"note\":\"c\"}").err())
        .contains("added", "amount, rate")
        .doesNotContain("note");
  }

  @Test
  void expiriesAreShownAndTheirAbsenceInNewRowsIsReported() throws IOException {
    assertThat(load("samples", "id,note\na,a").err() + run(0, "tables get samples a").err())
        .doesNotContain("expir");
    table.expireAfter("a", Duration.ofHours(1));
    assertThat(run(0, "tables get samples a").err())
        .contains(table.expiryOf("a").orElseThrow().toString());
    assertThat(run(0, "get samples/row/a").err())
        .contains(table.expiryOf("a").orElseThrow().toString());
    assertThat(load("samples", "id,note\na,b").err()).doesNotContain("expir");
    assertThat(load("samples", "id,note\nb,b\nc,c").err()).contains("2 new rows will never expire");
    assertThat(run(0, "tables put samples {\"id\":\"d\"}").err()).contains("never expire");
  }
}
