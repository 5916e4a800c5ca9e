// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the manual's commands for other databases, on values that plainer commands change. */
@Tag("slow")
@Timeout(600)
final class ManualExportsTest extends OneNodeFixture {

  private static final String GUIDE = "guide/migrations.md";
  private static final String REFERENCE = "reference/commands.md";
  private static final String NAME = "thanks \ud83d\ude00 \u00e9";
  private static final String NAME_IN_HEX = HexFormat.of().formatHex(NAME.getBytes(UTF_8));
  private static final UUID TOKEN = UUID.fromString("00ff5c0a-0009-4000-8000-00000000002c");
  private static final String TOKEN_IN_HEX = TOKEN.toString().replace("-", "");

  @BeforeEach
  void clear() {
    kv.deletePrefix("users/".getBytes(UTF_8));
  }

  enum Plan {
    FREE,
    PAID
  }

  record OfPostgres(long id, String name, Plan plan) {}

  @Test
  void postgres(@TempDir Path dir) throws Exception {
    Table<Long, OfPostgres> users = open(OfPostgres.class);
    try (DatabasePrograms psql = DatabasePrograms.postgres(dir)) {
      psql.query("create database shop;\nalter database shop set client_encoding = 'LATIN1';");
      psql.query(
          "\\c shop\ncreate type plan as enum ('free', 'paid');"
              + "create table users (id bigint, name text, plan plan);"
              + ("insert into users values (1, convert_from('\\x" + NAME_IN_HEX + "', 'UTF8'),")
              + " 'paid'); create table original as table users;");
      for (String page : List.of(GUIDE, REFERENCE)) {
        follow(GUIDE, "--from postgres", psql, dir);
        assertThat(users.get(1L)).isEqualTo(new OfPostgres(1, NAME, Plan.PAID));
        Files.delete(dir.resolve("users.csv"));

        boolean isFolder = page.equals(GUIDE);
        psql.query(
            "\\c shop\n"
                + (isFolder
                    ? "drop table users"
                    : "truncate users; alter table users alter plan type text"));
        follow(page, isFolder ? "--to postgres --all" : "--to postgres users", psql, dir);
        String convert = "alter table users alter plan type plan using lower(plan)::plan";
        assertThat(page("reference/formats.md")).contains(convert);
        psql.query("\\c shop\n" + convert + (isFolder ? "; alter table users drop expire_at" : ""));
        assertThat(psql.query("\\c shop\ntable original except table users", "-At")).isEmptyFile();
        users.remove(1L);
      }
    }
  }

  record OfMariaDb(long id, String name, UUID token, float rating, int flags, Instant created) {}

  @Test
  void mariadb(@TempDir Path dir) throws Exception {
    Table<Long, OfMariaDb> users = open(OfMariaDb.class);
    try (DatabasePrograms mariadb = DatabasePrograms.mariadb(dir)) {
      mariadb.query(
          "set global time_zone = '+02:00'; create table users (id bigint, name text,"
              + " token binary(16), rating float, flags bit(8), created timestamp);"
              + ("insert into users values (1, _utf8mb4 x'" + NAME_IN_HEX + "',")
              + (" x'" + TOKEN_IN_HEX + "', 52.520008, 49, from_unixtime(1000000000));"));
      follow(REFERENCE, "--from mysql", mariadb, dir);
    }
    assertThat(users.entries().map(KvEntry::getValue).stream())
        .containsExactly(
            new OfMariaDb(1, NAME, TOKEN, 52.520008f, 49, Instant.ofEpochSecond(1_000_000_000)));
  }

  record OfSqlite(long id, String name, UUID token, String price) {}

  @Test
  void sqlite(@TempDir Path dir) throws Exception {
    Table<Long, OfSqlite> users = open(OfSqlite.class);
    try (DatabasePrograms sqlite = DatabasePrograms.sqlite(dir)) {
      sqlite.query(
          "create table users (id integer, name text, token blob, price real);"
              + ("insert into users values (1, cast(x'" + NAME_IN_HEX + "' as text),")
              + (" x'" + TOKEN_IN_HEX + "', 19.99);"));
      follow(REFERENCE, "--from sqlite", sqlite, dir);
    }
    assertThat(users.entries().map(KvEntry::getValue).stream())
        .containsExactly(new OfSqlite(1, NAME, TOKEN, "19.99"));
  }

  private <R extends Record> Table<Long, R> open(Class<R> row) {
    return Table.builder("users", row, "id", Long.class).open(kv);
  }

  private static String page(String name) throws IOException {
    return Files.readString(Path.of("../docs", name));
  }

  /** Runs the page's one block of commands that has this option. */
  private void follow(String page, String option, DatabasePrograms database, Path dir)
      throws IOException, InterruptedException {
    List<String> blocks =
        Pattern.compile("(?s)```\\w*\n(.*?)```")
            .matcher(page(page))
            .results()
            .map(block -> block.group(1))
            .filter(block -> block.contains(option))
            .toList();
    assertThat(blocks).hasSize(1);
    for (String command : blocks.get(0).split("\n(?=\\S)", -1)) {
      if (command.startsWith("kv ")) {
        Run run =
            Run.of(
                Arrays.stream(command.strip().split(" ", -1))
                    .skip(1)
                    .map(word -> word.equals("kv-1:7101") ? address : word)
                    .map(word ->
                        word.matches("users\\..*|copy") ? dir.resolve(word).toString() : word)
                    .toArray(String[]::new));
        assertThat(run.code()).as("%s: %s", command, run).isZero();
      } else {
        database.shell(command);
      }
    }
  }
}
