// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingLong;
import static java.util.Comparator.nullsFirst;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.testkit.process.JavaCommand;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code --to postgres} without a server; {@link DatabaseRowsTest} has a real one. */
@Tag("slow")
@Timeout(600)
@SuppressWarnings("NullAway.Init")
final class PostgresExportTest extends OneNodeFixture {

  private Path dir;
  private Path file;

  @BeforeEach
  void clear(@TempDir Path files) {
    dir = files;
    file = dir.resolve("rows.csv");
    for (String name : List.of("rows/", "back/", "outbox/")) {
      kv.deletePrefix(name.getBytes(UTF_8));
    }
  }

  private <K, R extends Record> Table<K, R> open(Class<R> row, Class<K> key) {
    return Table.builder("rows", row, "id", key).open(kv);
  }

  private Run export(int code) {
    return run(code, "tables export --to postgres rows " + file);
  }

  @Test
  @Tag("gate")
  void randomRowsComeBackEqual() {
    System.out.println("PostgresExportTest: -Dkvorum.seed=" + DatabaseRowsTest.SEED);
    List<EveryType> rows =
        EveryType.rows(
            new Random(DatabaseRowsTest.SEED), 200 * Integer.getInteger("kvorum.effort", 1), 1);
    Table<EveryType.Key, EveryType> table = open(EveryType.class, EveryType.Key.class);
    rows.forEach(table::insert);
    export(0);
    Table<EveryType.Key, EveryType> back =
        Table.builder("back", EveryType.class, "id", EveryType.Key.class).open(kv);
    run(0, "tables import --from postgres back " + file);
    assertSameRows(back, rows);
  }

  /** Compares times with a zone by their instant, and periods by their total months. */
  static void assertSameRows(Table<EveryType.Key, EveryType> table, List<EveryType> rows) {
    List<EveryType> stored = table.entries().map(KvEntry::getValue).stream().toList();
    assertThat(stored).hasSameSizeAs(rows);
    for (int i = 0; i < rows.size(); i++) {
      assertThat(stored.get(i))
          .usingRecursiveComparison()
          .withComparatorForType(
              nullsFirst(comparing(OffsetDateTime::toInstant)), OffsetDateTime.class)
          .withComparatorForType(
              nullsFirst(comparing(ZonedDateTime::toInstant)), ZonedDateTime.class)
          .withComparatorForType(
              nullsFirst(comparingLong(Period::toTotalMonths).thenComparingInt(Period::getDays)),
              Period.class)
          .withComparatorForType(nullsFirst(Double::compare), Double.class)
          .withComparatorForType(nullsFirst(Float::compare), Float.class)
          .isEqualTo(rows.get(i));
    }
  }

  record Word(@Nullable String language, @Nullable String word) {}

  record Entry(Word id, @Nullable String text) {}

  @Test
  void valuesThatLookLikeAHeaderOrAnEmptyLineComeBack() throws IOException {
    List<Entry> rows =
        List.of(
            new Entry(new Word(null, null), null),
            new Entry(new Word("id", "text"), ""),
            new Entry(new Word("language", "word"), "+47 \"a\"\n\\.\n"));
    open(Entry.class, Word.class).insertAll(rows);
    export(0);
    assertThat(Files.readString(file))
        .isEqualTo(
            """
            language,word,text
            ,,
            "id","text",""
            "language","word","+47 ""a""
            "\\."
            "
            """);
    kv.deletePrefix("rows/".getBytes(UTF_8));
    Table<Word, Entry> back = open(Entry.class, Word.class);
    run(0, "tables import --from postgres rows " + file);
    assertThat(back.entries().map(KvEntry::getValue).stream())
        .containsExactlyInAnyOrderElementsOf(rows);
  }

  record Times(
      long id, List<LocalTime> fine, OffsetDateTime east, ZonedDateTime both, OffsetDateTime utc) {}

  @Test
  void eachColumnThatPostgresChangesGetsOneNotice() throws IOException {
    Table<Long, Times> table = open(Times.class, Long.class);
    for (long id = 0; id < 2; id++) {
      table.insert(
          new Times(
              id,
              List.of(LocalTime.ofNanoOfDay(1)),
              OffsetDateTime.parse("2030-01-31T12:00+01:00"),
              ZonedDateTime.parse("2030-01-31T12:00:00.123456789Z[Europe/London]"),
              OffsetDateTime.parse("2030-01-31T12:00:00.123456Z")));
    }
    assertThat(export(0).err().lines().filter(line -> line.contains("PostgreSQL")))
        .satisfiesExactly(
            line -> assertThat(line).contains("fine", "microseconds").doesNotContain("zone"),
            line -> assertThat(line).contains("east", "zone").doesNotContain("microseconds"),
            line -> assertThat(line).contains("both", "microseconds", "zone"));
    assertThat(Files.readString(file)).contains("{00:00:00.000000001}", "12:00:00.123456789+00:00");
  }

  record Ends(long id, Instant at, LocalDate day, LocalDateTime local, OffsetDateTime offset) {}

  @Test
  @Tag("gate")
  void theEndsOfTimeAreInfinityAndComeBack() {
    List<Ends> rows =
        List.of(
            new Ends(1, Instant.MAX, LocalDate.MAX, LocalDateTime.MAX, OffsetDateTime.MAX),
            new Ends(2, Instant.MIN, LocalDate.MIN, LocalDateTime.MIN, OffsetDateTime.MIN));
    Table<Long, Ends> table = open(Ends.class, Long.class);
    table.insertAll(rows);
    export(0);
    assertThat(file)
        .content()
        .contains("\"1\"" + ",\"infinity\"".repeat(4), "\"2\"" + ",\"-infinity\"".repeat(4));

    table.entries().removeAll();
    run(0, "tables import --from postgres rows " + file);
    assertThat(table.entries().map(KvEntry::getValue).stream()).isEqualTo(rows);
  }

  record LongKey(int first, int aPartThatGoesOnForLongerThanTheLimitOfAnyDatabaseEverAllows) {}

  record LongNames(LongKey id, int aNameThatGoesOnForLongerThanTheLimitOfAnyDatabaseEverAllows) {}

  @Test
  @Tag("gate")
  void longNamesAreCutAndKnownAgain() throws IOException {
    Table<LongKey, LongNames> table = open(LongNames.class, LongKey.class);
    LongNames row = new LongNames(new LongKey(1, 2), 3);
    table.insert(row);
    export(0);
    String rest = "_that_goes_on_for_longer_than_the_limit_of_any_database_e";
    assertThat(Files.readAllLines(file).getFirst())
        .isEqualTo("first,a_part" + rest + ",a_name" + rest);

    table.entries().removeAll();
    run(0, "tables import --from postgres rows " + file);
    assertThat(table.get(row.id())).isEqualTo(row);
  }

  record Twins(
      long id,
      int aNameThatGoesOnForLongerThanTheLimitOfAnyDatabaseEverAllows,
      int aNameThatGoesOnForLongerThanTheLimitOfAnyDatabaseEverAllowed) {}

  @Test
  void namesThatDifferOnlyBeyondTheLimitAreRefusedInBothDirections() throws IOException {
    open(Twins.class, Long.class);
    assertThat(export(1).err()).contains("two fields of table rows", "63 bytes");
    Files.writeString(file, "id,a_name_that_goes_on_for_longer_than_the_limit_of_any_database_e\n");
    assertThat(run(2, "tables import --from postgres rows " + file).err()).contains("no field");
  }

  record OldHome(String city, String code) {}

  record Before(long id, String passport, OldHome home, Map<String, List<OldHome>> visits) {}

  record Home(String city) {}

  record After(long id, Home home, Map<String, List<Home>> visits) {}

  @Test
  @Tag("gate")
  void removedFieldsAreLeftOutAtAnyDepth() throws IOException {
    OldHome home = new OldHome("Oslo", "secret");
    open(Before.class, Long.class)
        .insert(new Before(1, "secret", home, Map.of("code", List.of(home))));
    Table.builder("rows", After.class, "id", Long.class)
        .removed("passport", "")
        .removed("home.code", "")
        .removed("visits.code", "")
        .open(kv);

    export(0);
    assertThat(Files.readString(file).replace("\"", ""))
        .isEqualTo("id,home,visits\n1,{city:Oslo},{code:[{city:Oslo}]}\n");
    run(0, "tables export --to postgres --all " + dir.resolve("copy"));
    try (Stream<Path> scripts = Files.list(dir.resolve("copy"))) {
      assertThat(scripts)
          .isNotEmpty()
          .allSatisfy(script -> assertThat(script).content().doesNotContain("secret", "passport"));
    }
  }

  @Test
  @Tag("gate")
  void anExportOfAllTablesNamesWhatItLeavesOut() {
    open(Text.class, Long.class).insert(new Text(1, "a"));
    String export = "tables export --to postgres --all " + dir;
    assertThat(run(0, export + "/first").err()).doesNotContain("left out");

    WorkQueue<Text> outbox = WorkQueue.builder("outbox", Text.class).open(kv);
    LongStream.range(0, 17).forEach(id -> outbox.enqueue(new Text(id, "a")));
    kv.counter("visits").add(5);
    kv.map("carts/", Codec.utf8(), Codec.utf8()).putAll(Map.of("a", "1", "b", "2"));
    assertThat(run(0, export + "/second").err())
        .contains("queue outbox is left out, with 17 jobs", "3 keys", "carts/* (2 keys", "visits")
        .doesNotContain("rows/", "outbox/");

    // One size now covers these keys and the table between them.
    LongStream.range(0, 30).forEach(id -> kv.counter((id < 15 ? "ra" : "rz") + id).add(1));
    assertThat(run(0, export + "/third").err()).contains("now 33 keys", "and more");

    kv.put(
        kv.scan(KeyRange.prefix("outbox/count/".getBytes(UTF_8)), 1).getFirst().key(), new byte[1]);
    assertThat(run(0, export + "/fourth").err()).contains("outbox is left out, with a damaged");
  }

  record Text(long id, String value) {}

  record Texts(long id, List<String> value) {}

  record Labels(long id, Map<String, String> value) {}

  record Grid(long id, List<@Nullable List<Integer>> value) {}

  record Day(long id, LocalDate value) {}

  record Moment(long id, Instant value) {}

  record Closing(long id, OffsetTime value) {}

  record Pause(long id, Duration value) {}

  record Term(long id, Period value) {}

  record Amount(long id, BigDecimal value) {}

  record Prices(long id, Map<String, BigDecimal> value) {}

  static Stream<Arguments> aValueThatCopyRefusesFailsTheExport() {
    return Stream.of(
        Arguments.of(new Text(7, "a\0"), "zero character"),
        Arguments.of(new Texts(7, List.of("\0")), "zero character"),
        Arguments.of(new Labels(7, Map.of("\0", "")), "zero character"),
        Arguments.of(new Grid(7, List.of(List.of(1), List.of(1, 2))), "one length"),
        Arguments.of(new Grid(7, List.of(List.of())), "empty"),
        Arguments.of(new Grid(7, Arrays.asList(List.of(1), null)), "null"),
        Arguments.of(new Day(7, LocalDate.of(-4713, 11, 23)), "type date"),
        Arguments.of(new Day(7, LocalDate.of(5_874_898, 1, 1)), "type date"),
        Arguments.of(new Moment(7, Instant.MAX.minusNanos(1)), "type timestamp"),
        Arguments.of(new Moment(7, Instant.parse("+294276-12-31T23:59:59.9999999Z")), "timestamp"),
        Arguments.of(new Closing(7, OffsetTime.parse("12:00+16:00")), "type timetz"),
        Arguments.of(new Pause(7, Duration.ofSeconds(Long.MIN_VALUE)), "type interval"),
        Arguments.of(new Term(7, Period.ofYears(200_000_000)), "type interval"),
        Arguments.of(new Prices(7, Map.of("a", new BigDecimal("1e131072"))), "type numeric"),
        Arguments.of(new Amount(7, new BigDecimal("1e131072")), "type numeric"),
        Arguments.of(new Amount(7, new BigDecimal("1e-16384")), "type numeric"));
  }

  @ParameterizedTest
  @MethodSource
  @SuppressWarnings("unchecked")
  <R extends Record> void aValueThatCopyRefusesFailsTheExport(R row, String reason) {
    open((Class<R>) row.getClass(), Long.class).insert(row);
    assertThat(export(1).err()).contains("field value of row", "7", reason);
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void otherDatabasesAndFormatsAreRefused() {
    open(Text.class, Long.class);
    run(2, "tables export --to postgres --refresh rows " + file);
    run(2, "tables export --to mysql rows " + file);
    run(2, "tables export --to postgres --format tsv rows " + file);
    run(2, "tables export --to postgres rows " + dir.resolve("rows.xlsx"));
    run(2, "tables export --to postgres rows " + dir.resolve("rows.jsonl"));
    assertThat(dir).isEmptyDirectory();
    run(0, "tables export --to postgres rows " + dir.resolve("rows.txt"));
    run(0, "tables export --to postgres --format csv rows " + dir.resolve("rows.tsv"));
    assertThat(dir.resolve("rows.txt")).hasContent("id,value\n");
  }

  @Test
  void aFailedExportToAPipeEndsWithinAQuotedCell() throws Exception {
    insert(0, 10).insert(new Text(10, "\0"));
    Run run = Run.alone(dir, "", "tables", "export", "--at", address, "--to=postgres", "rows", "-");
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.out()).startsWith("id,value\n\"0\",");
    assertThat(run.out().chars().filter(each -> each == '"').count()).isOdd();
  }

  @Test
  void aTableOfThreeTimesTheHeapIsExportedAndAKilledExportLeavesNoFile() throws Exception {
    int rows = 10_000;
    insert(0, rows);
    Process killed = startExport();
    try {
      Path unfinished = dir.resolve("rows.csv.unfinished");
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(5))
          .until(() -> unfinished.toFile().length() > 0);
    } finally {
      killed.destroyForcibly().waitFor();
    }
    assertThat(file).doesNotExist();

    Process export = startExport();
    try {
      assertThat(export.waitFor()).as(Files.readString(dir.resolve("log"))).isZero();
    } finally {
      export.destroyForcibly();
    }
    try (Stream<String> lines = Files.lines(file)) {
      assertThat(lines.count()).isEqualTo(rows + 1);
    }
  }

  /** Rows of 15 kB. */
  private Table<Long, Text> insert(long from, long to) {
    Table<Long, Text> table = open(Text.class, Long.class);
    String value = "x".repeat(15_000);
    for (long first = from; first < to; first += 100) {
      table.insertAll(
          LongStream.range(first, Math.min(to, first + 100))
              .mapToObj(id -> new Text(id, value))
              .toList());
    }
    return table;
  }

  private Process startExport() throws IOException {
    return new ProcessBuilder(
            JavaCommand.of(
                dir,
                List.of("-Xmx48m", "-XX:TieredStopAtLevel=1"),
                Kv.class.getName(),
                List.of("tables", "export", "--at", address, "--to=postgres", "rows", "" + file)))
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve("log").toFile())
        .start();
  }
}
