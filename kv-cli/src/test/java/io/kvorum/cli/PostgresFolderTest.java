// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.attribute.PosixFilePermissions.fromString;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Migration;
import io.kvorum.records.Table;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.LocalCluster;
import io.kvorum.testkit.process.JavaCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv tables export --to postgres --all}, and a real PostgreSQL that loads its folder. */
@Tag("slow")
@Timeout(600)
@SuppressWarnings("NullAway.Init")
final class PostgresFolderTest extends OneNodeFixture {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private DatabasePrograms psql;
  private Path dir;
  private Path folder;
  private int refreshes;

  @BeforeAll
  void startPostgres(@TempDir Path data) throws Exception {
    psql = DatabasePrograms.postgres(data);
  }

  @AfterAll
  void stopPostgres() {
    if (psql != null) {
      psql.close();
    }
  }

  @BeforeEach
  void clear(@TempDir Path files) throws Exception {
    dir = files;
    folder = dir.resolve("it's-a-copy");
    Schemas.of(kv).list().forEach(each -> kv.deletePrefix((each.name() + "/").getBytes(UTF_8)));
    psql.query("drop schema public cascade; create schema public;");
  }

  record Note(long id, String text) {}

  private Table<Long, Note> notes(String name) {
    return notes(kv, name);
  }

  private static Table<Long, Note> notes(ReplicatedKv store, String name) {
    return Table.builder(name, Note.class, "id", Long.class).open(store);
  }

  private Run export(int code, String options) {
    return run(code, "tables export --to postgres --all " + folder + options);
  }

  /* From another folder, and without the options that the script must set itself. */
  private void load() throws Exception {
    psql.shell("PGCLIENTENCODING=LATIN1 psql -f \"" + folder.resolve("load.sql") + '"');
  }

  private List<String> select(String sql) throws Exception {
    return Files.readAllLines(psql.query(sql, "-At"));
  }

  private List<String> columns(String table) throws Exception {
    return select(
        "select attname || ' ' || format_type(atttypid, null) from pg_attribute where attnum > 0"
            + (" and attrelid = 'public." + table + "'::regclass order by attnum"));
  }

  private List<String> tables() throws Exception {
    return select("select tablename from pg_tables where schemaname = 'public' order by 1");
  }

  private List<String> constraints(String table) throws Exception {
    return select(
        "select pg_get_constraintdef(oid) from pg_constraint"
            + (" where conrelid = 'public." + table + "'::regclass"));
  }

  @Test
  void everyCellOfEveryTypeArrives() throws Exception {
    System.out.println("PostgresFolderTest: -Dkvorum.seed=" + DatabaseRowsTest.SEED);
    List<EveryType> rows = EveryType.rows(new Random(DatabaseRowsTest.SEED), 400, 1_000);
    Table.builder("everyType", EveryType.class, "id", EveryType.Key.class).open(kv).insertAll(rows);
    notes("empty");

    assertThat(export(0, " --json --without-expiries").out())
        .startsWith("{\"tables\":2,\"rows\":400,\"timestamp\":");
    load();

    assertThat(Files.getPosixFilePermissions(folder)).isEqualTo(fromString("rwx------"));
    assertThat(tables()).containsExactly("empty", "every_type");
    psql.query("create table expected (" + EveryType.COLUMNS + ")");
    assertThat(columns("every_type")).isEqualTo(columns("expected"));
    assertThat(constraints("every_type")).containsExactly("PRIMARY KEY (number, id_first)");
    Table<EveryType.Key, EveryType> back =
        Table.builder("back", EveryType.class, "id", EveryType.Key.class).open(kv);
    Path cells = psql.query("\\copy every_type to stdout (format csv, header)");
    run(0, "tables import --from postgres back " + cells);
    PostgresExportTest.assertSameRows(back, rows);
  }

  @SuppressWarnings("IdentifierName")
  record Awkward(
      long id,
      int select,
      int xmin,
      int htmlURLPath,
      int userId,
      int userID,
      int a$$b,
      int aNameThatGoesOnForLongerThanTheLimitOfAnyDatabaseEverAllows) {}

  @Test
  void awkwardNamesArrive() throws Exception {
    Table.builder("order", Awkward.class, "id", Long.class)
        .open(kv)
        .insert(new Awkward(1, 2, 3, 4, 5, 6, 7, 8));
    List<String> names =
        List.of("--", "..", "Users", "date", "date_pkey", "pg_class", "users", "x".repeat(100));
    names.forEach(name -> notes(name).insert(new Note(1, name)));
    notes("audit-log.v2").insert(new Note(1, ":schema\n\\.\n\\q\n"));

    export(0, "");
    load();
    refresh();

    for (String name : names) {
      assertThat(select("select text from public.\"" + name + '"')).containsExactly(name);
    }
    assertThat(select("select text from audit_log_v2"))
        .containsExactly(":schema", "\\.", "\\q", "");
    assertThat(
            select(
                "select id, \"select\", xmin_, html_url_path, \"userId\", \"userID\", a$$b,"
                    + " a_name_that_goes_on_for_longer_than_the_limit_of_any_"
                    + "database_ever_allows from \"order\""))
        .containsExactly("1|2|3|4|5|6|7|8");
  }

  @Test
  void namesThatDifferOnlyBeyondTheLimitAreRefused() {
    notes("x".repeat(63) + "a");
    notes("x".repeat(63) + "b");
    assertThat(export(1, "").err()).contains("xa and x", "63 bytes");
    assertThat(dir).isEmptyDirectory();
  }

  record Offer(long id, String expireAt) {}

  @Test
  void theOptionDecidesOnTheColumnOfExpiries() throws Exception {
    notes("lasting").insert(new Note(1, "a"));
    Table<Long, Note> tokens = notes("tokens");
    tokens.insertAll(List.of(new Note(1, "a"), new Note(3, "c")));
    tokens.put(new Note(2, "b"), Duration.ofHours(10));
    Table.builder("offers", Offer.class, "id", Long.class)
        .open(kv)
        .put(new Offer(1, "soon"), Duration.ofHours(10));

    export(0, "");
    load();

    assertThat(columns("lasting"))
        .containsExactly("id bigint", "text text", "expire_at timestamp with time zone");
    String hours = "round(extract(epoch from %s - now()) / 3600)";
    assertThat(select("select id, text, " + hours.replace("%s", "expire_at") + " from tokens"))
        .containsExactly("1|a|", "2|b|10", "3|c|");
    assertThat(
            select("select expire_at, " + hours.replace("%s", "\"kv:expire_at\"") + " from offers"))
        .containsExactly("soon|10");

    folder = dir.resolve("without");
    export(0, " --without-expiries");
    assertThat(folder.resolve("load.sql")).content().doesNotContain("timestamptz");
  }

  record Word(@Nullable String language, String word) {}

  record Entry(Word id) {}

  @Test
  void aKeyWithANullPartBecomesAUniqueConstraint() throws Exception {
    Table.builder("words", Entry.class, "id", Word.class)
        .open(kv)
        .insert(new Entry(new Word(null, "a")));
    assertThat(export(0, "").err()).contains("table words", "unique constraint");
    load();
    assertThat(constraints("words")).containsExactly("UNIQUE NULLS NOT DISTINCT (language, word)");
  }

  @Test
  void aFailedLoadLeavesNoTable() throws Exception {
    notes("a").insert(new Note(1, "a"));
    notes("b").insert(new Note(1, "b"));
    export(0, "");
    psql.query("create table b (id bigint, text text)");

    assertThatThrownBy(this::load).hasMessageContaining("already exists");

    assertThat(tables()).containsExactly("b");
    assertThat(select("table b")).isEmpty();
  }

  private void refresh() throws Exception {
    folder = dir.resolve("refresh-" + refreshes++);
    export(0, " --refresh");
    load();
  }

  @Test
  void aRefreshReplacesRowsAndKeepsViewsIndexesAndOtherTables() throws Exception {
    Table<Long, Note> notes = notes("a");
    notes.insertAll(List.of(new Note(1, "gone"), new Note(2, "old")));
    refresh();
    psql.query(
        "create view texts as select text, expire_at is null from a; create index own on a (text);"
            + "create table mine as table a; create table heir () inherits (a);"
            + "insert into heir values (9, 'heir');");

    notes.remove(1L);
    notes.put(new Note(2, "new"), Duration.ofHours(1));
    notes("b").insert(new Note(1, "b"));
    refresh();
    load();

    assertThat(select("table texts")).containsExactly("new|f", "heir|t");
    assertThat(select("select text from mine")).containsExactly("gone", "old");
    assertThat(select("select indexname from pg_indexes where schemaname = 'public' order by 1"))
        .containsExactly("a_pkey", "b_pkey", "own");
    assertThat(select("table b")).containsExactly("1|b|");
  }

  record Rough(long id, float weight) {}

  record Fine(long id, double weight) {}

  @Test
  void aRefreshRoundsNoValueIntoTheColumnOfAnEarlierTable() throws Exception {
    Table.builder("a", Rough.class, "id", Long.class).open(kv).insert(new Rough(1, 0.5f));
    refresh();
    kv.deletePrefix("a/".getBytes(UTF_8));
    Table.builder("a", Fine.class, "id", Long.class).open(kv).insert(new Fine(1, 1.23456789012));

    assertThatThrownBy(this::refresh).hasMessageContainingAll("public.a", "weight", "type");
    assertThat(select("select weight from a")).containsExactly("0.5");

    psql.query("alter table a alter weight type float8");
    load();
    assertThat(select("select weight from a")).containsExactly("1.23456789012");
  }

  @Test
  void aRefreshChangesNoTableThatInheritsFromACopy() throws Exception {
    notes("a").insert(new Note(1, "old"));
    refresh();
    psql.query("create table mine () inherits (a); insert into mine values (2, 'mine');");
    refresh();
    assertThat(select("select text from mine")).containsExactly("mine");

    kv.deletePrefix("a/".getBytes(UTF_8));
    Table.builder("a", Fine.class, "id", Long.class).open(kv).insert(new Fine(1, 0.5));

    assertThatThrownBy(this::refresh).hasMessageContaining("child tables");
    assertThat(select("select count(*) from pg_attribute where attname = 'weight'"))
        .containsExactly("0");
  }

  @Test
  void aRefreshThatMeetsAnotherTableChangesNothing() throws Exception {
    notes("a").insert(new Note(1, "old"));
    refresh();
    notes("a").put(new Note(1, "new"));
    notes("b").insert(new Note(1, "new"));
    psql.query("create table b (like a including all); insert into b values (1, 'mine');");
    String both = "select text from a union all select text from b";

    String adoption = "COMMENT ON TABLE public.b IS 'A copy of the Kvorum table b'";
    assertThatThrownBy(this::refresh)
        .hasMessageContainingAll("no earlier load has created public.b", adoption);
    assertThat(select(both)).containsExactly("old", "mine");

    psql.query(adoption + "; create table child (a bigint references a on delete cascade);");
    psql.query("insert into child values (1)");
    assertThatThrownBy(this::load).hasMessageContaining("foreign key");
    assertThat(select("table child")).containsExactly("1");

    psql.query("drop table child; alter table b add constraint picky check (text <> 'new')");
    assertThatThrownBy(this::load).hasMessageContaining("picky");
    assertThat(select(both)).containsExactly("old", "mine");

    psql.query(
        "alter table b drop constraint picky;"
            + "alter table a add foreign key (id) references b deferrable");
    load();
    assertThat(select(both)).containsExactly("new", "new");
  }

  @Test
  void aReportThatBeganBeforeARefreshFindsNoEmptyTable() throws Exception {
    notes("a").insert(new Note(1, "a"));
    refresh();
    try (Connection report = DriverManager.getConnection(psql.jdbcUrl());
        Statement query = report.createStatement()) {
      query.execute("begin isolation level repeatable read; select 1");
      load();
      try (ResultSet rows = query.executeQuery("table a")) {
        assertThat(rows.next()).isTrue();
      }
    }
  }

  record Person(long id, String fullName, String passport) {}

  record Customer(long id, String shownName, int visits) {}

  @Test
  void aRefreshFollowsTheSchema() throws Exception {
    Table.builder("people", Person.class, "id", Long.class)
        .open(kv)
        .insert(new Person(1, "Ada", "X1"));
    refresh();
    psql.query("create view report as select full_name, passport from people");

    Table.builder("people", Customer.class, "id", Long.class)
        .renamed("fullName", "shownName")
        .removed("passport", "")
        .added("visits", 7)
        .open(kv);
    refresh();
    load();

    assertThat(select("table report")).containsExactly("Ada|");
    assertThat(select("select shown_name, visits from people")).containsExactly("Ada|7");
  }

  @Test
  void aRefreshAdmitsTheFirstKeyWithANullPart() throws Exception {
    Table<Word, Entry> words = Table.builder("words", Entry.class, "id", Word.class).open(kv);
    refresh();
    assertThat(constraints("words")).containsExactly("PRIMARY KEY (language, word)");

    words.insert(new Entry(new Word(null, "a")));
    refresh();
    load();
    assertThat(constraints("words")).containsExactly("UNIQUE NULLS NOT DISTINCT (language, word)");
    assertThat(select("table words")).containsExactly("|a|");
  }

  record Validity(long id, Instant since, Instant until, List<LocalDate> days) {}

  @Test
  void theEndsOfTimeArriveAsInfinity() throws Exception {
    Table.builder("terms", Validity.class, "id", Long.class)
        .open(kv)
        .insert(new Validity(1, Instant.MIN, Instant.MAX, List.of(LocalDate.MAX)));
    export(0, " --without-expiries");
    load();
    assertThat(select("table terms")).containsExactly("1|-infinity|infinity|{infinity}");
  }

  @Test
  void aFailedExportLeavesNoFolder() throws Exception {
    assertThat(export(2, "").err()).contains("no tables");
    notes("a").insert(new Note(1, "a"));
    notes("b").insert(new Note(1, "\0"));
    assertThat(export(1, "").err()).contains("table b", "zero character");
    export(2, " a");
    run(2, "tables export --all " + folder);
    run(2, "tables export --to postgres " + folder);
    run(2, "tables export --to postgres --all -");
    assertThat(dir).isEmptyDirectory();

    Files.createDirectory(folder);
    assertThat(export(2, "").err()).contains("already exists");
  }

  @Test
  void aPastMomentHasItsOwnTablesAndRows() throws Exception {
    notes("a").insert(new Note(1, "then"));
    Instant then = Instant.now().plusMillis(50);
    await().until(() -> Instant.now().isAfter(then.plusMillis(50)));
    notes("a").put(new Note(1, "now"));
    notes("b");

    export(0, " --time " + then);
    load();

    assertThat(tables()).containsExactly("a");
    assertThat(select("table a")).containsExactly("1|then|");
  }

  @Test
  void aTableThatLacksRowsBecauseOfAMigrationIsLeftOut() throws Exception {
    Table<Long, Note> old = notes("old");
    old.insert(new Note(1, "a"));
    Migration migration =
        Table.builder("next", Note.class, "text", String.class)
            .migratedFrom(old, same -> same, same -> same)
            .open(kv)
            .migration();
    assertThat(export(0, "").err()).contains("table next is left out", "1 row of 1 table");

    migration.start();
    migration.complete();
    folder = dir.resolve("later");
    assertThat(export(0, "").err()).contains("table old is left out");
    load();
    assertThat(tables()).containsExactly("next");
    assertThat(select("table next")).containsExactly("1|a|");
  }

  @Test
  void aShardedStoreIsExportedWholeButNotAtATime() throws Exception {
    try (KvNode node = KvNode.open(dir.resolve("node"))) {
      node.awaitLeader(PATIENCE);
      notes(node.kv(), "a").insert(new Note(1, "first"));
      notes(node.kv(), "b").insert(new Note(1, "second"));
      node.groups().add("g", "n1=" + addressOf(node)).awaitLeader(PATIENCE);
      node.groups().route(Routes.all(KvGroups.FIRST));
      node.groups().move(KeyRange.from("b".getBytes(UTF_8)), "g", PATIENCE);
      String export = "tables export --sharded --at " + addressOf(node) + " --to postgres ";
      String all = export + "--all " + folder;
      String time = " --time " + Instant.now();

      assertThat(Run.of((all + time).split(" ", -1)).err()).contains("several groups");
      assertThat(folder).doesNotExist();
      for (String line : List.of(export + "b " + dir.resolve("b.csv") + time, all)) {
        Run run = Run.of(line.split(" ", -1));
        assertThat(run.code()).as("%s: %s", line, run).isZero();
      }
    }
    load();
    assertThat(dir.resolve("b.csv")).content().contains("second");
    assertThat(select("table a union all table b")).containsExactly("1|first|", "1|second|");
  }

  private static String addressOf(KvNode node) {
    return node.members().values().iterator().next().address();
  }

  /** Transactions go on beside the export, and each gives the last row of both tables one text. */
  @Test
  void manyRowsComeFromOneSnapshotThroughASmallHeap() throws Exception {
    long rows = 5_000L * Integer.getInteger("kvorum.effort", 1);
    try (LocalCluster cluster =
        LocalCluster.start(
            dir.resolve("cluster"),
            1,
            node -> node.retention(Duration.ofSeconds(1)).requestTimeout(PATIENCE))) {
      ReplicatedKv store = cluster.awaitKv();
      List<Table<Long, Note>> both = List.of(notes(store, "a"), notes(store, "b"));
      for (long first = 0; first < rows; first += 1_000) {
        List<Note> page =
            LongStream.range(first, first + 1_000).mapToObj(id -> new Note(id, "n" + id)).toList();
        both.forEach(table -> table.insertAll(page));
      }
      String at = cluster.address(cluster.awaitLeader().id());
      List<String> arguments =
          List.of("tables", "export", "--at", at, "--to=postgres", "--all", "" + folder);
      Process export =
          new ProcessBuilder(
                  JavaCommand.of(dir, List.of("-Xmx256m"), Kv.class.getName(), arguments))
              .redirectErrorStream(true)
              .redirectOutput(dir.resolve("log").toFile())
              .start();
      try {
        for (int round = 0; !export.waitFor(5, TimeUnit.MILLISECONDS); round++) {
          Note last = new Note(rows - 1, "round " + round);
          store.transact(tx -> {
            both.forEach(table -> table.in(tx).put(last));
            return last;
          });
        }
        System.out.print(Files.readString(dir.resolve("log")));
        assertThat(export.exitValue()).isZero();
      } finally {
        export.destroyForcibly();
      }
    }
    load();

    assertThat(select("select count(*) from a join b using (id, text)")).containsExactly("" + rows);
    assertThat(select("select id from a where text <> 'n' || id")).containsExactly("" + (rows - 1));
  }
}
