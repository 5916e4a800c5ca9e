// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.attribute.PosixFilePermissions.fromString;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Awkward values go into real databases, and come out by each documented export. Texts go in as
 * hex, so that no escape of this test can undo a mistake of the import. For PostgreSQL, they also
 * take the way back.
 */
@Tag("slow")
@Timeout(600)
final class DatabaseRowsTest extends OneNodeFixture {

  enum Plan {
    FREE,
    PAID
  }

  record Sample(
      long id,
      @Nullable String firstText,
      byte @Nullable [] photo,
      @Nullable Long visits,
      @Nullable Double rate,
      @Nullable BigDecimal amount,
      @Nullable Boolean active,
      @Nullable Plan plan,
      @Nullable UUID token,
      @Nullable LocalDate born,
      @Nullable LocalDateTime seen,
      @Nullable Instant paid,
      @Nullable LocalTime opens,
      @Nullable String lastText) {}

  record OfPostgres(
      long id,
      @Nullable List<@Nullable String> tags,
      @Nullable List<List<Integer>> grid,
      @Nullable List<byte @Nullable []> chunks,
      @Nullable List<@Nullable Boolean> flags,
      @Nullable List<@Nullable Instant> moments,
      @Nullable LocalDate era,
      @Nullable OffsetTime closes,
      @Nullable Duration pause,
      @Nullable Period term,
      @Nullable List<@Nullable String> document) {}

  private static final List<String> PIECES =
      List.of(
          "\"",
          "'",
          "\\",
          "\\N",
          "\\n",
          "\\.",
          "\\x41",
          "NULL",
          "null",
          "\n",
          "\r",
          "\r\n",
          "\t",
          "\b\f\013",
          "\u001a",
          " ",
          ",",
          ";",
          "|",
          "{",
          "}",
          "[",
          "=1+1",
          "'+47",
          "#N/A",
          "1.23E+15",
          "007",
          "id",
          "a",
          "\u00e9",
          "\u00a0",
          "\u2028",
          "\ufeff",
          "\ud83d\ude00");
  private static final DateTimeFormatter SQL_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSS", Locale.ROOT);

  private static final int ROWS = 400 * Integer.getInteger("kvorum.effort", 1);
  static final long SEED =
      "random".equals(System.getProperty("kvorum.seed"))
          ? new Random().nextLong()
          : Long.getLong("kvorum.seed", 1);

  private final Random random = new Random();
  private int tables;

  @BeforeEach
  void seed() {
    System.out.println("DatabaseRowsTest: -Dkvorum.seed=" + SEED);
    random.setSeed(SEED);
  }

  @Test
  void postgres(@TempDir Path dir) throws Exception {
    List<Sample> samples = rows(id -> sample(id, this::text));
    List<OfPostgres> others = rows(this::ofPostgres);
    Function<String, String> text = each -> "convert_from('\\x" + hex(each) + "', 'UTF8')";
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query(
          "create type plan as enum ('free', 'paid');"
              + create("text", "bytea", "boolean", "plan", "uuid", "timestamp", "timestamptz")
              + inserts(samples, text, "'\\x%s'", "+00")
              + "create table others (id bigint, tags text[], grid int[], chunks bytea[], flags bool[],"
              + " moments timestamptz[], era date, closes timetz, pause interval, term interval, document jsonb);"
              + others.stream().map(row -> insert(row, text)).collect(joining()));
      // Before 1900, this zone has an offset with seconds.
      String zone = "set timezone = 'Europe/Amsterdam';\n";
      for (String options :
          List.of("format csv,", "format csv, delimiter '|', force_quote *,", "")) {
        String copy = " to stdout (" + options + " header)\n";
        assertArrives(samples, psql.query(zone + "\\copy samples" + copy), "postgres");
        assertArrives(others, psql.query(zone + "\\copy others" + copy), "postgres");
      }
      assertArrives(
          others,
          psql.query(
              "set intervalstyle = iso_8601;\n\\copy others to stdout (format csv, header, delimiter E'\\t')"),
          "postgres --format csv");
      assertArrives(
          samples, psql.query(zone + "select to_json(samples) from samples", "-At"), "postgres");
      assertArrives(
          others, psql.query(zone + "select to_json(others) from others", "-At"), "postgres");
    }
  }

  record LinkKey(long sampleId, String tag) {}

  record Link(LinkKey id, @Nullable List<Plan> plans) {}

  @Test
  void aSchemaOfPostgresComesInAndGoesOutUnchanged(@TempDir Path dir) throws Exception {
    Function<String, String> text = each -> "convert_from('\\x" + hex(each) + "', 'UTF8')";
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query(
          "create type plan as enum ('FREE', 'PAID');"
              + create("text", "bytea", "boolean", "text", "uuid", "timestamp", "timestamptz")
              + inserts(rows(id -> sample(id, this::text)), text, "'\\x%s'", "+00")
              + "alter table samples alter plan type plan using upper(plan)::plan;"
              + "create table others (id bigint, tags text[], grid int[], chunks bytea[], flags bool[],"
              + " moments timestamptz[], era date, closes timetz, pause interval, term interval, document jsonb);"
              + rows(this::ofPostgres).stream().map(row -> insert(row, text)).collect(joining())
              + "alter table others drop document;" // a list of texts returns as an array
              + "alter table others add document text[];"
              + "create table links (sample_id bigint, tag text, plans plan[], primary key (sample_id, tag));"
              + "insert into links select id / 9, concat(first_text, id), array[plan] from samples;");
      Table.builder("samples", Sample.class, "id", Long.class).open(kv);
      Table.builder("others", OfPostgres.class, "id", Long.class).open(kv);
      Table.builder("links", Link.class, "id", LinkKey.class).open(kv);
      for (String table : List.of("samples", "others", "links")) {
        assertReturns(psql, table, dir);
      }
    }
  }

  @Test
  void everyTypeGoesOutToPostgresAndComesInUnchanged(@TempDir Path dir) throws Exception {
    List<EveryType> rows = EveryType.rows(random, ROWS, 1_000);
    rows.forEach(Table.builder("own", EveryType.class, "id", EveryType.Key.class).open(kv)::insert);
    Path file = dir.resolve("own.csv");
    run(0, "tables export --to postgres own " + file);
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query(
          ("create table every (" + EveryType.COLUMNS + ");\n")
              + ("\\copy every from '" + file + "' (format csv, header match)"));
      Table<EveryType.Key, EveryType> back =
          Table.builder("every", EveryType.class, "id", EveryType.Key.class).open(kv);
      assertReturns(psql, "every", dir);
      PostgresExportTest.assertSameRows(back, rows);
    }
  }

  record Limits(long id, BigDecimal amount, Instant paid, Duration pause, Period term) {}

  @Test
  void postgresTakesTheLastValuesThatTheExportAccepts(@TempDir Path dir) throws Exception {
    Duration time = Duration.ofNanos(1_000).multipliedBy(Long.MAX_VALUE);
    Table.builder("limits", Limits.class, "id", Long.class)
        .open(kv)
        .insertAll(
            List.of(
                new Limits(
                    1,
                    new BigDecimal("9e131071"),
                    Instant.parse("+294276-12-31T23:59:59.999999499Z"),
                    time.plusDays(Integer.MAX_VALUE),
                    Period.ofMonths(Integer.MAX_VALUE)),
                new Limits(
                    2,
                    new BigDecimal("1e-16383"),
                    Instant.parse("-4713-11-24T00:00:00Z"),
                    time.negated().plusDays(Integer.MIN_VALUE),
                    Period.ofMonths(Integer.MIN_VALUE))));
    Path file = dir.resolve("limits.csv");
    run(0, "tables export --to postgres limits " + file);
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query(
          "create table limits (id int, amount numeric, paid timestamptz, pause interval, term interval);\n"
              + ("\\copy limits from '" + file + "' (format csv, header)"));
      assertThat(psql.query("select count(*) from limits", "-At")).hasContent("2");
    }
  }

  record Edges(long id, LocalTime last, OffsetTime closes, Map<String, BigDecimal> prices) {}

  @Test
  void theEndOfADayAndLongNestedNumbersReturnFromPostgres(@TempDir Path dir) throws Exception {
    Table<Long, Edges> edges = Table.builder("edges", Edges.class, "id", Long.class).open(kv);
    Map<String, BigDecimal> prices =
        Map.of("a", new BigDecimal("1e-16383"), "b", new BigDecimal("0e1073741822"));
    edges.insert(new Edges(1, LocalTime.MAX, LocalTime.MAX.atOffset(ZoneOffset.UTC), prices));
    Path file = dir.resolve("edges.csv");
    run(0, "tables export --to postgres edges " + file);
    edges.remove(1L);
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query(
          "create table edges (id int, last time, closes timetz, prices jsonb);\n"
              + ("\\copy edges from '" + file + "' (format csv, header)"));
      Path back = psql.query("\\copy edges to stdout (format csv, header)");
      run(0, "tables import --from postgres edges " + back);
    }
    LocalTime last = LocalTime.MAX.withNano(999_999_000);
    assertThat(edges.get(1L))
        .isEqualTo(
            new Edges(
                1,
                last,
                last.atOffset(ZoneOffset.UTC),
                Map.of("a", new BigDecimal("1e-16383"), "b", BigDecimal.ZERO)));
  }

  /** Moves a table of PostgreSQL in and out again, with psql's COPY and with that of the server. */
  private void assertReturns(DatabasePrograms psql, String table, Path dir) throws Exception {
    Path in =
        psql.query(
            "set timezone = 'Europe/Amsterdam';\n\\copy "
                + table
                + " to stdout (format csv, header)");
    run(0, "tables import --from postgres " + table + " " + in);
    Path out = dir.resolve(table + ".csv");
    run(0, "tables export --to postgres " + table + " " + out);
    Files.setPosixFilePermissions(out, fromString("rw-r--r--")); // the server is another user
    for (String copy : List.of("\\copy", "copy")) {
      Path counts =
          psql.query(
              ("create temporary table back (like " + table + " including all);\n")
                  + (copy + " back from '" + out + "' (format csv, header);\n")
                  + "select count(*) from back;"
                  + ("table back except table " + table + ";")
                  + ("table " + table + " except table back;"),
              "-At");
      assertThat(counts).as("%s of %s", copy, table).hasContent(String.valueOf(ROWS));
    }
  }

  @Test
  void mariadb(@TempDir Path dir) throws Exception {
    List<Sample> samples = rows(id -> sample(id, () -> text().replace(';', '\0')));
    try (DatabasePrograms mariadb = DatabasePrograms.mariadb(dir)) {
      mariadb.query(
          create(
                  "text",
                  "blob",
                  "boolean",
                  "enum('free', 'paid')",
                  "char(36)",
                  "datetime(6)",
                  "datetime(6)")
              + inserts(
                  samples, each -> "convert(x'" + hex(each) + "' using utf8mb4)", "x'%s'", ""));
      String columns =
          "id,first_text,photo,visits,rate,amount,active,plan,token,born,seen,paid,opens,last_text";
      for (String options :
          List.of(
              "",
              "fields terminated by ','",
              "fields terminated by ',' enclosed by '\"'",
              "fields terminated by ';' optionally enclosed by '\"' lines terminated by '\\r\\n'")) {
        Path file = dir.resolve("outfile");
        mariadb.query(
            "select '"
                + columns.replace(",", "','")
                + "' union all select "
                + columns.replace("photo", "hex(photo)")
                + " from samples into outfile '"
                + file
                + "' character set utf8mb4 "
                + options);
        assertArrives(samples, file, "mysql --zone UTC");
        Files.delete(file);
      }
      // The client writes the text NULL as it writes null.
      String query =
          "select "
              + columns.replace("photo", "hex(photo) as photo")
              + " from samples where not (binary first_text <=> 'NULL' or binary last_text <=> 'NULL')";
      assertArrives(
          samples.stream()
              .filter(row -> !"NULL".equals(row.firstText()) && !"NULL".equals(row.lastText()))
              .toList(),
          mariadb.query(query, "--batch"),
          "mysql --zone UTC");
    }
  }

  @Test
  void sqlite(@TempDir Path dir) throws Exception {
    List<Sample> samples = rows(id -> sample(id, this::text));
    try (DatabasePrograms sqlite = DatabasePrograms.sqlite(dir)) {
      sqlite.query(
          "begin;"
              + create("text", "blob", "boolean", "text", "text", "text", "text")
              + inserts(samples, each -> "cast(x'" + hex(each) + "' as text)", "x'%s'", "")
              + "commit;");
      String query =
          "select id, first_text, quote(photo) as photo, visits, rate, amount, active, plan, token,"
              + " born, seen, paid, opens, last_text from samples;";
      assertArrives(samples, sqlite.query(query, "-json"), "sqlite --zone UTC");
      assertArrives(samples, sqlite.query(query, "-csv", "-header"), "sqlite --zone UTC");
      assertArrives(samples, sqlite.query(".mode csv\n.headers on\n" + query), "sqlite --zone UTC");
    }
  }

  private <R extends Record> void assertArrives(List<R> rows, Path file, String from) {
    String name = "t" + tables++;
    Table<Long, ?> table = Table.builder(name, rows.get(0).getClass(), "id", Long.class).open(kv);
    run(0, "tables import " + name + " " + file + " --from " + from);
    List<?> imported = table.entries().map(KvEntry::getValue).stream().toList();
    assertThat(imported).hasSameSizeAs(rows);
    for (int i = 0; i < rows.size(); i++) {
      assertThat(imported.get(i))
          .as("import %s", name)
          .usingRecursiveComparison()
          .isEqualTo(rows.get(i));
    }
  }

  private static <R> List<R> rows(LongFunction<R> row) {
    return LongStream.range(0, ROWS).mapToObj(row).toList();
  }

  /* SQLite's CSV has 15 digits of a fraction, and it drops the zeros at the end of an amount. */
  private Sample sample(long id, Supplier<String> text) {
    return new Sample(
        id,
        maybe(text),
        maybe(this::bytes),
        maybe(() -> random.nextLong() >> random.nextInt(64)),
        maybe(() -> Double.valueOf(random.nextInt() + "e" + random.nextInt(-10, 5))),
        maybe(() -> BigDecimal.valueOf(random.nextInt(-999, 999) * 10L + random.nextInt(1, 10), 3)),
        maybe(random::nextBoolean),
        maybe(() -> Plan.values()[random.nextInt(2)]),
        maybe(() -> new UUID(random.nextLong(), random.nextLong())),
        maybe(() -> time().toLocalDate()),
        maybe(this::time),
        maybe(() -> time().toInstant(ZoneOffset.UTC)),
        maybe(() -> time().toLocalTime()),
        maybe(text));
  }

  private OfPostgres ofPostgres(long id) {
    int width = random.nextInt(1, 3);
    return new OfPostgres(
        id,
        maybe(() -> list(this::text)),
        maybe(() ->
            Stream.generate(() -> random.ints(width).boxed().toList())
                .limit(random.nextInt(3))
                .toList()),
        maybe(() -> list(this::bytes)),
        maybe(() -> list(random::nextBoolean)),
        maybe(() -> list(() -> time().toInstant(ZoneOffset.UTC))),
        maybe(() -> LocalDate.ofEpochDay(random.nextInt(-2_000_000, 5_000_000))),
        maybe(() ->
            time()
                .toLocalTime()
                .atOffset(ZoneOffset.ofTotalSeconds(random.nextInt(-20, 20) * 1800))),
        maybe(() -> Duration.ofNanos((random.nextLong() >> random.nextInt(14, 64)) * 1000)),
        maybe(() -> Period.of(0, random.nextInt(-30, 30), random.nextInt(-3, 40)).normalized()),
        maybe(() -> list(this::text)));
  }

  private <T> @Nullable T maybe(Supplier<T> value) {
    return random.nextInt(6) == 0 ? null : value.get();
  }

  private <T> List<@Nullable T> list(Supplier<T> element) {
    List<@Nullable T> list = new ArrayList<>();
    for (int left = random.nextInt(4); left > 0; left--) {
      list.add(maybe(element));
    }
    return list;
  }

  private String text() {
    return random
        .ints(random.nextInt(4), 0, PIECES.size())
        .mapToObj(PIECES::get)
        .collect(joining());
  }

  private byte[] bytes() {
    byte[] bytes = new byte[random.nextInt(7)];
    random.nextBytes(bytes);
    return bytes;
  }

  private LocalDateTime time() {
    int nanos = random.nextInt(1000) * List.of(0, 1_000, 1_000_000).get(random.nextInt(3));
    return LocalDateTime.ofEpochSecond(
        random.nextLong(-4_000_000_000L, 4_000_000_000L), nanos, ZoneOffset.UTC);
  }

  private static String create(
      String text,
      String bytes,
      String flag,
      String plan,
      String uuid,
      String local,
      String instant) {
    return String.format(
        Locale.ROOT,
        "create table samples (id bigint, first_text %s, photo %s, visits bigint, rate double precision,"
            + " amount decimal(9, 3), active %s, plan %s, token %s, born date, seen %s, paid %s, opens time(6), last_text %s);",
        text,
        bytes,
        flag,
        plan,
        uuid,
        local,
        instant,
        text);
  }

  private static String inserts(
      List<Sample> rows, Function<String, String> text, String bytes, String zone) {
    return rows.stream()
        .map(row ->
            String.join(
                ",",
                sql(row.id(), String::valueOf),
                sql(row.firstText(), text),
                sql(row.photo(), each -> bytes.replace("%s", HexFormat.of().formatHex(each))),
                sql(row.visits(), String::valueOf),
                sql(row.rate(), String::valueOf),
                sql(row.amount(), String::valueOf),
                sql(row.active(), String::valueOf),
                sql(row.plan(), each -> quoted(each.name().toLowerCase(Locale.ROOT))),
                sql(row.token(), DatabaseRowsTest::quoted),
                sql(row.born(), DatabaseRowsTest::quoted),
                sql(row.seen(), each -> quoted(SQL_TIME.format(each))),
                sql(
                    row.paid(),
                    each -> quoted(SQL_TIME.format(each.atOffset(ZoneOffset.UTC)) + zone)),
                sql(row.opens(), DatabaseRowsTest::quoted),
                sql(row.lastText(), text)))
        .collect(joining("),\n(", "insert into samples values (", ");\n"));
  }

  /* A pause goes in as days and a rest of either sign. */
  private static String insert(OfPostgres row, Function<String, String> text) {
    long days = row.id() % 5 - 2;
    return Stream.of(
            sql(row.id(), String::valueOf),
            array(row.tags(), text, "text"),
            array(row.grid(), line -> "array" + line, "int"),
            array(row.chunks(), each -> "'\\x" + HexFormat.of().formatHex(each) + "'", "bytea"),
            array(row.flags(), String::valueOf, "bool"),
            array(row.moments(), DatabaseRowsTest::quoted, "timestamptz"),
            sql(row.era(), each -> "date '1970-01-01' + " + each.toEpochDay()),
            sql(row.closes(), DatabaseRowsTest::quoted),
            sql(
                row.pause(),
                each ->
                    quoted(
                        days + " days " + each.minusDays(days).toNanos() / 1000 + " microseconds")),
            sql(row.term(), DatabaseRowsTest::quoted),
            "to_jsonb(" + array(row.document(), text, "text") + ")")
        .collect(joining(",", "insert into others values (", ");\n"));
  }

  private static <T> String array(
      @Nullable List<? extends @Nullable T> elements, Function<T, String> literal, String type) {
    return (elements == null
            ? "null"
            : elements.stream()
                .map(each -> sql(each, literal))
                .collect(joining(",", "array[", "]")))
        + "::"
        + type
        + "[]";
  }

  private static <T> String sql(@Nullable T value, Function<T, String> literal) {
    return value == null ? "null" : literal.apply(value);
  }

  private static String quoted(Object value) {
    return "'" + value + "'";
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(UTF_8));
  }
}
