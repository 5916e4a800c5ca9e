// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.cli.TableService.User;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.dhatim.fastexcel.Workbook;
import org.dhatim.fastexcel.Worksheet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows in and out of files, and the keys of tables under {@code kv import}. */
@Tag("slow")
@Tag("gate")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RowFilesTest {

  enum Plan {
    FREE,
    PAID
  }

  record Address(@Nullable String city, @Nullable Integer floor) {}

  record Customer(
      String id,
      @Nullable String note,
      long visits,
      boolean active,
      @Nullable BigDecimal balance,
      @Nullable Double score,
      @Nullable LocalDate born,
      @Nullable Instant lastSeen,
      @Nullable Plan plan,
      @Nullable Address address,
      @Nullable List<String> tags) {}

  record Spot(String row, int number) {}

  record Seat(Spot spot, String guest) {}

  private static final Customer ADA =
      new Customer(
          "a",
          "Ada",
          1200,
          true,
          new BigDecimal("1234.5"),
          null,
          LocalDate.of(1990, 2, 1),
          Instant.parse("2030-02-01T13:30:00Z"),
          Plan.PAID,
          new Address("Oslo", null),
          null);

  private @Nullable KvNode node;
  private Path dir = Path.of("");
  private String name = "";
  private int tests;

  @BeforeAll
  void start(@TempDir Path data) {
    node = KvNode.builder().dataDir(data).requestTimeout(Duration.ofMinutes(1)).start();
  }

  @BeforeEach
  void chooseNames(@TempDir Path files) {
    dir = files;
    name = "t" + tests++;
  }

  @AfterAll
  void stop() {
    requireNonNull(node).close();
  }

  private ReplicatedKv kv() {
    return requireNonNull(node).kv();
  }

  private Run run(Object... words) {
    String at = "--at=" + requireNonNull(requireNonNull(node).members().get("n1")).address();
    return Run.of(
        Stream.concat(Stream.of(words), Stream.of(at)).map(String::valueOf).toArray(String[]::new));
  }

  private Run load(String text, String... options) throws IOException {
    Path file = Files.writeString(dir.resolve("rows"), text);
    return run(
        Stream.concat(Stream.of("tables", "import", name, file), Stream.of(options)).toArray());
  }

  private static Run done(Run run) {
    assertThat(run.code()).as(run.err()).isZero();
    return run;
  }

  private static void assertRefused(Run run, String... causes) {
    assertThat(run.err()).contains(causes);
    assertThat(run.code()).isEqualTo(2);
  }

  private Table<String, Customer> customers(String table) {
    return Table.builder(table, Customer.class, "id", String.class)
        .index("city", "address.city")
        .open(kv());
  }

  private Table<Long, User> users(int rows) {
    Table<Long, User> users = TableService.first(kv(), name);
    TableService.fill(kv(), users, rows, TableService::user);
    return users;
  }

  private static <K, R extends Record> List<R> all(Table<K, R> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "tsv", "jsonl", "xlsx"})
  void everyValueSurvivesARoundTrip(String format) {
    Table<String, Customer> source = customers(name);
    source.put(ADA);
    source.put(new Customer("nulls", null, 0, false, null, null, null, null, null, null, null));
    for (String text :
        List.of(
            "",
            "\"\"",
            "\"x\"",
            " x ",
            "007",
            "=1+1",
            "'=1",
            "-'",
            "1E+15",
            "id",
            "null",
            "a,b;\t\r\nc",
            "a\nb",
            "\u001b[2J\0",
            "_x0041_",
            "\uFEFF\uFFFF\uD83D\uDE00")) {
      source.put(
          new Customer(
              text,
              text,
              Long.MIN_VALUE,
              true,
              new BigDecimal(text.length() % 2 == 0 ? "-1.230" : "1E+15"),
              Double.NEGATIVE_INFINITY,
              LocalDate.MAX,
              Instant.ofEpochSecond(-1, 1),
              Plan.FREE,
              new Address(null, null),
              List.of(text)));
    }
    Path file = dir.resolve("rows." + format);
    assertThat(done(run("tables", "export", name, file, "--json")).out()).contains("\"rows\":18");
    Table<String, Customer> copy = customers(name + "copy");
    done(run("tables", "import", name + "copy", file));
    assertThat(all(copy)).isEqualTo(all(source));
    assertThat(done(run("tables", "import", name, file)).err())
        .contains("0 new, 0 changed and 18 unchanged");
  }

  @Test
  void anExportOfAPastMomentHoldsNoFormula() throws IOException {
    Table<Long, User> users = users(0);
    users.put(new User(-1, "=cmd()", "007"), Duration.ofDays(1));
    long then = kv().put(bytes("mark"), bytes("")).timestamp();
    users.remove(-1L);
    done(
        run(
            "tables",
            "export",
            name,
            dir.resolve("a.csv"),
            "--timestamp",
            then,
            "--without-base",
            "--without-expiries"));
    assertThat(Files.readAllLines(dir.resolve("a.csv")))
        .containsExactly("\"id\",email,city", "\"-1\",\"'=cmd()\",\"007\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        """
        \uFEFFCustomers;;\r
        \r
        ID;Note;Visits;Active;Balance;Born;Last seen;Plan;Address.City;\r
        a;Ada;1 200;WAHR;1.234,5;01.02.1990;01.02.2030 14:30;paid;Oslo;\r
        ;;;;\r
        """,
        """
        id,note,visits,active,balance,born,last_seen,plan,address.city
        a,Ada,1200.0,TRUE,"1,234.5",01-Feb-1990,"Feb 1, 2030 2:30 PM",PAID,Oslo
        """,
        "[{\"id\":\"a\",\"note\":\"Ada\",\"visits\":1200.0,\"active\":true,\"balance\":1234.5,"
            + "\"born\":\"1990-02-01\",\"lastSeen\":\"2030-02-01 13:30:00+00\","
            + "\"plan\":\"PAID\",\"address\":{\"city\":\"Oslo\"}}]"
      })
  void filesOfOtherProgramsGiveTheSameRow(String text) throws IOException {
    Table<String, Customer> table = customers(name);
    done(load(text, "--zone=Europe/Oslo"));
    assertThat(all(table)).containsExactly(ADA);
  }

  private Run loadSheet(Consumer<Worksheet> change) throws IOException {
    Path file = dir.resolve("typed.xlsx");
    try (OutputStream out = Files.newOutputStream(file);
        Workbook book = new Workbook(out, "test", null)) {
      Worksheet sheet = book.newWorksheet("rows");
      List<String> header =
          List.of(
              "id",
              "note",
              "plan",
              "address.city",
              "visits",
              "active",
              "balance",
              "born",
              "lastSeen");
      List<String> texts = List.of("a", "Ada", "PAID", "Oslo");
      header.forEach(cell -> sheet.value(0, header.indexOf(cell), cell));
      texts.forEach(cell -> sheet.value(1, texts.indexOf(cell), cell));
      sheet.value(1, 4, 1200);
      sheet.style(1, 4).format("#,##0 \"days\";[Red]0").set();
      sheet.value(1, 5, true);
      sheet.value(1, 6, new BigDecimal("1234.5000000000002"));
      sheet.value(1, 7, ADA.born());
      sheet.value(1, 8, LocalDateTime.of(2030, 2, 1, 13, 30));
      sheet.range(1, 7, 1, 8).style().format("dd.mm.yyyy").set();
      change.accept(sheet);
    }
    return run("tables", "import", name, file, "--zone=UTC");
  }

  @Test
  void typedCellsAreReadUnlessTheyHaveLostSomething() throws IOException {
    Table<String, Customer> table = customers(name);
    done(loadSheet(sheet -> {}));
    assertRefused(
        loadSheet(sheet -> {
          sheet.formula(1, 1, "1+1");
          sheet.value(1, 4, 1.2e18);
          sheet.style(1, 6).format("d-mmm").set();
        }),
        "line 2: field note",
        "a formula",
        "more digits",
        "field balance",
        "3 errors");
    assertThat(all(table)).containsExactly(ADA);
  }

  @Test
  void eachErrorNamesItsLineAndFieldAndNothingIsWritten() throws IOException {
    Table<String, Customer> table = customers(name);
    assertRefused(
        load(
            """
            id;visits;active;balance;born;lastSeen;plan
            a;1;true;;;;
            b;x;perhaps;;2030-02-30;;GOLD
            c;1,2E+15;true;1.234;01/02/2030;2030-01-01 10:00;
            a;2;true;;;;
            ;1;true;;;;
            """),
        "line 3: field visits",
        "line 3: field active",
        "line 3: field born",
        "line 3: field plan",
        "line 4: field visits",
        "--decimal",
        "--date-order",
        "--zone",
        "line 5: field id repeats",
        "line 6: field id",
        "10 errors");
    assertRefused(load("id,vists\na,1"), "line 1", "vists", "--ignore-unknown");
    assertRefused(load("id,note,Note\n"), "note is given twice");
    assertRefused(load("id,note\na"), "line 2", "1 cells");
    assertRefused(load("id,note\na,b,c"), "line 2", "3 cells");
    assertRefused(load("note,plan\na,b"), "primary key id");
    assertRefused(load("\n{\"id\":\"a\",\"id\":\"b\"}"), "line 2", "Duplicate");
    assertThat(
            done(load("id,visits,active,x\na,1,no,y", "--dry-run", "--json", "--ignore-unknown"))
                .out())
        .contains("\"added\":1", "\"written\":false");
    assertThat(all(table)).isEmpty();
  }

  @Test
  void whatASpreadsheetHasRetypedChangesNoRow() throws IOException {
    Table<String, Customer> table = customers(name);
    done(load("id,note,visits,active,balance\n007,0150,1234567890123456789,1,4.50"));
    List<Customer> before = all(table);
    assertRefused(load("id,visits,active\n7,1,1"), "field id", "007");
    assertRefused(
        load("id,note,visits\n007,150,1234567890123450000"), "field note", "field visits");
    done(load("id,balance,address.city\n007,4.5,"));
    assertThat(all(table)).isEqualTo(before);
    done(load("id,note,visits\n007,\"150\",1234567890123456788"));
    assertThat(all(table)).extracting(Customer::note).containsExactly("150");
    done(load("id,note\n007,\"x \""));
    done(load("id,note\n007,1-2"));
    assertRefused(load("id,note\n007,02-Jan"), "field note", "1-2");
    done(load("id,note\n007,later"));
    done(load("id,note\n007,true"));
    assertRefused(load("id,note\n007,TRUE"), "field note");
  }

  private static String emails(int rows, IntUnaryOperator email) {
    return IntStream.range(0, rows)
        .mapToObj(id -> id + "," + email.applyAsInt(id) + "@\n")
        .collect(Collectors.joining("", "id,email\n", ""));
  }

  @Test
  void uniqueValuesMayMoveButNotRepeat() throws IOException {
    Table<Long, User> users = users(1_600);
    Table<Long, TableService.Member> members = TableService.second(kv(), name);
    assertRefused(
        load("id,email\n1,x\n2,x\n3,4@"),
        "line 3: field email must be unique (index email), but line 2",
        "line 4: field email must be unique (index email), but the stored row");
    assertRefused(load(emails(1_600, id -> (id + 1) % 1_600)), "1600 rows exchange unique values");
    done(load(emails(1_600, id -> 1_599 - id))); // pairs that are far apart
    done(load(emails(1_600, id -> 1_598 - id))); // one chain, against the order of the file
    assertThat(all(users))
        .hasSize(1_600)
        .allMatch(user -> user.equals(new User(user.id(), (1_598 - user.id()) + "@", "Oslo")));
    TableService.assertSound(kv(), name, members);
  }

  record Essay(int id, String title, String text) {}

  @Test
  void shortLinesChangeLongRowsOfSeveralPages() throws IOException {
    Table<Integer, Essay> table =
        Table.builder(name, Essay.class, "id", Integer.class)
            .uniqueIndex("title", "title")
            .open(kv());
    String text = "x".repeat(400_000);
    StringBuilder lines = new StringBuilder("id,title\n");
    for (int id = 0; id < 8; id++) {
      table.put(new Essay(id, "t" + id, text));
      lines.append(id).append(",t").append(id + 1).append('\n');
    }
    table.put(new Essay(20, "taken", ""));

    assertRefused(load(lines + "9,taken\n"), "line 10");
    done(load(lines.toString()));

    for (int id = 0; id < 8; id++) {
      assertThat(new Essay(id, "t" + (id + 1), text).equals(table.get(id)))
          .as("row %d", id)
          .isTrue();
    }
  }

  @Test
  void rowsWithCompositeKeysSwapValuesAndTheSuggestedUndoRevertsThat() throws IOException {
    Table<Spot, Seat> seats =
        Table.builder(name, Seat.class, "spot", Spot.class)
            .uniqueIndex("guest", "guest")
            .open(kv());
    try (AuditLines audit = new AuditLines()) {
      done(load("spot.row,spot.number,guest\nA,1,Ada\nA,2,Bo"));
      assertThat(audit.of("import-rows")).last().asString().contains("outcome=done", "keys=2");
    }
    Run swap = done(load("spot.row,spot.number,guest\nA,1,Bo\nA,2,Ada"));
    assertThat(all(seats)).extracting(Seat::guest).containsExactly("Bo", "Ada");
    done(Run.pasted(swap.err(), "undo", "--yes"));
    assertThat(all(seats)).extracting(Seat::guest).containsExactly("Ada", "Bo");
  }

  @Test
  void anInterruptedImportGoesOn() throws Exception {
    Table<Long, User> users = users(0);
    String text = emails(6_000, id -> id);
    FutureTask<Run> first = new FutureTask<>(() -> load(text));
    Thread importer = new Thread(first);
    importer.start();
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> users.get(0L) != null);
    importer.interrupt();
    importer.join();
    assertThat(done(load(text)).err()).doesNotContain(" 0 unchanged");
    assertThat(users.entriesBy("email").count()).isEqualTo(6_000);
    done(run("tables", "check", name));
  }

  @Test
  void keysOfATableLoadOnlyAsAWholeIntoAnEmptyPrefix() throws IOException {
    List<User> rows = all(users(3));
    Path whole = dir.resolve("whole.jsonl");
    Path other = dir.resolve("other.jsonl");
    done(run("export", "--prefix", name + "/", whole));
    done(run("import", whole));
    users(0).put(new User(2, "2@", "Rome"));
    assertRefused(run("import", whole), "line 6", "table " + name, "kv tables import");

    kv().deletePrefix(bytes(name + "/"));
    assertRefused(
        run("import", Files.writeString(other, Files.readString(whole).replace("\"1@", "\"2@"))),
        "line 5",
        "does not match");
    kv().put(bytes(name + "/stray"), bytes(""));
    assertRefused(run("import", whole), "needs an empty prefix");
    kv().delete(bytes(name + "/stray"));
    assertThat(kv().scan(KeyRange.prefix(bytes(name + "/")), 1)).isEmpty();

    done(run("import", Files.write(other, Files.readAllLines(whole).subList(0, 4)))); // interrupted
    done(run("import", whole));
    assertThat(all(users(0))).isEqualTo(rows);
    done(run("tables", "check", name));
  }

  @Test
  void aQueueIsGuardedButAMapWithAKeyNamedSchemaIsNot() throws IOException {
    WorkQueue.builder(name, Spot.class).open(kv());
    Path file = dir.resolve("keys.csv");
    assertRefused(
        run("import", Files.writeString(file, "key,value\n" + name + "/x,1")), "kv queues");
    Files.writeString(file, "key,value\nmap/schema,{}\nmap/row/1,x\n" + name + "x/y,z");
    done(run("import", file));
    done(run("import", file));
  }
}
