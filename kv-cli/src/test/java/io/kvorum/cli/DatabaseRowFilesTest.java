// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KvEntry;
import io.kvorum.records.Table;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Files as databases write them, with and without {@code --from}, and files that they do not. */
@Tag("slow")
@SuppressWarnings("NullAway.Init")
final class DatabaseRowFilesTest extends OneNodeFixture {

  record Note(
      long id,
      @Nullable String text,
      byte @Nullable [] hash,
      @Nullable Boolean done,
      @Nullable Instant at,
      @Nullable Duration pause,
      @Nullable List<String> tags) {}

  private Path dir;
  private Table<Long, Note> notes;

  @BeforeEach
  void open(@TempDir Path files) {
    dir = files;
    kv.deletePrefix("notes/".getBytes(UTF_8));
    notes = Table.builder("notes", Note.class, "id", Long.class).open(kv);
  }

  private Run load(int code, String options, String content) throws IOException {
    return run(
        code,
        ("tables import notes " + Files.writeString(dir.resolve("rows"), content) + " " + options)
            .strip());
  }

  /* The file, its database, the refusal without --from, and the text by a spreadsheet and by the database. */
  static Stream<Arguments> twoReadings() {
    return Stream.of(
        Arguments.of("id,text\n1,\"\"\n", "postgres", "null or the empty text", null, ""),
        Arguments.of("id,text\n1,'+47\n", "postgres", "apostrophe", "+47", "'+47"),
        Arguments.of("id,text\n1,\"\"\"\"\"\"\n", "sqlite", "string of JSON", "", "\"\""),
        Arguments.of("id\ttext\n1\t\\N\n", "postgres", "null or a text", "\\N", null),
        Arguments.of("id\ttext\n1\t\n", "mysql", "null or the empty text", null, ""),
        Arguments.of("id\ttext\n1\tNULL\n", "mysql", "null or a text", "NULL", null),
        Arguments.of("id\ttext\n1\ta\\nC:\\\\t\n", "mysql", "escapes", "a\\nC:\\\\t", "a\nC:\\t"),
        Arguments.of("\"id\",\"text\"\n\"1\",\\N\n", "mysql", "null or a text", "\\N", null),
        Arguments.of("id|text\n1|\"a\"\n", "sqlite", "double quotes", "a", "\"a\""),
        Arguments.of("id\ttext\n1\t\"a\n2\tb\"\n", "sqlite", "several rows", "a\n2\tb", "\"a"));
  }

  @ParameterizedTest
  @MethodSource
  void twoReadings(
      String file, String from, String notice, @Nullable String plain, @Nullable String meant)
      throws IOException {
    assertThat(load(2, "", file).err()).contains("line 2: ", notice, "--from spreadsheet");
    assertThat(notes.entries().count()).isZero();
    load(0, "--from spreadsheet", file);
    assertThat(notes.get(1L)).extracting(Note::text).isEqualTo(plain);
    assertThat(load(0, "--from " + from + (file.contains("|") ? " --format tsv" : ""), file).err())
        .doesNotContain("--from");
    assertThat(notes.get(1L)).extracting(Note::text).isEqualTo(meant);
  }

  @Test
  void hexNeedsItsOrigin() throws IOException {
    for (String file : List.of("id,hash\n1,0CC175B9\n", "[{\"id\":1,\"hash\":\"0CC175B9\"}]")) {
      assertThat(load(2, "", file).err()).contains("in hex or in Base64");
      load(0, "--from spreadsheet", file);
      assertThat(notes.get(1L))
          .extracting(Note::hash)
          .isEqualTo(Base64.getDecoder().decode("0CC175B9"));
      load(0, "--from sqlite", file);
      assertThat(notes.get(1L))
          .extracting(Note::hash)
          .isEqualTo(HexFormat.of().parseHex("0CC175B9"));
    }
    assertThat(load(0, "--from sqlite", "id,hash\n1,\"\"\n").err())
        .contains("line 2: stored empty bytes");
    assertThat(load(0, "--from mysql", "id\thash\n1\t0x\n2\t0x0C\n").err())
        .contains("line 2: stored empty bytes");
    assertThat(notes.get(2L)).extracting(Note::hash).isEqualTo(new byte[] {12});
  }

  @Test
  void ourOwnExportsAndOrdinaryFilesNeedNoOption() throws IOException {
    List<String> texts = List.of("", "NULL", "\\N", "+47", "\"a\"", "C:\\new", "a\tb\n2\tc");
    for (int id = 0; id < texts.size(); id++) {
      notes.put(new Note(id, texts.get(id), new byte[3], null, null, null, texts));
    }
    notes.put(new Note(-1, null, null, null, null, null, null));
    for (String format : List.of("csv", "tsv", "jsonl")) {
      Path file = dir.resolve("export." + format);
      run(0, "tables export notes " + file);
      Path earlier = dir.resolve("earlier." + format);
      run(0, "tables export --without-base --without-expiries notes " + earlier);
      assertThat(run(0, "tables import notes " + earlier).err()).contains("8 unchanged");
      assertThat(run(0, "tables import notes " + file).err())
          .contains("8 unchanged")
          .doesNotContain("--from");
    }
    assertThat(load(0, "", "id,text\n1,\n2,\"a, b\"\n3,C:\\new\n").err()).doesNotContain("--from");
    assertThat(load(0, "", "id\ttext\n1\tC:\\data\\new\n").err()).doesNotContain("--from");
  }

  @Test
  void theNumbersZeroAndOneOfJsonAreBooleans() throws IOException {
    load(0, "", "[{\"id\":1,\"done\":1},\n{\"id\":2,\"done\":0}]");
    assertThat(Stream.of(notes.get(1L), notes.get(2L)))
        .extracting(Note::done)
        .containsExactly(true, false);
    assertThat(load(2, "", "{\"id\":1,\"done\":2}").err()).contains("line 1: field done");
  }

  @Test
  void noRuleForSpreadsheetsApplies() throws IOException {
    load(0, "--from postgres", "id,text\n1,007\n1234567890123456789,a\n");
    assertThat(load(0, "--from postgres", "id,text\n1,7\n2,#N/A\n1234567890123460000, a \n").err())
        .contains("2 new, 1 changed");
    assertThat(Stream.of(1L, 2L, 1234567890123460000L).map(notes::get))
        .extracting(Note::text)
        .containsExactly("7", "#N/A", " a ");
  }

  static Stream<Arguments> aBadFileChangesNothing() {
    return Stream.of(
        Arguments.of("postgres", "id,tags\n1,{}\n2,{a\n", "line 3: field tags", "not an array"),
        Arguments.of("postgres", "id,tags\n1,{}\n2,{{a}}\n", "line 3: field tags", "not a valid"),
        Arguments.of("postgres", "id,hash\n1,\\x\n2,ab\n", "line 3: field hash", "bytea_output"),
        Arguments.of("postgres", "id,pause\n1,1 day\n2,1 mon\n", "line 3: field pause", "months"),
        Arguments.of("postgres", "id,at\n1,\n2,epoch\n", "line 3: field at", "not a valid"),
        Arguments.of(
            "postgres", "id\ttext\n1\ta\n2\tC:\\data\n", "line 3: field text", "--format csv"),
        Arguments.of("postgres", "id,text\n1,a\n(1 row)\n", "line 3", "1 cell,"),
        Arguments.of("postgres", "id,text\n1,a\n2,\"b", "line 3", "malformed"),
        Arguments.of("mysql", "id\ttext\n1\ta\rb\n2\tb\\x\n", "line 3: field text", "backslash"),
        Arguments.of("mysql", "id\thash\n1\t0x\n2\t\u00e9\n", "line 3: field hash", "with hex()"),
        Arguments.of(
            "mysql", "id\tat\n1\tNULL\n2\t2030-01-31 12:00:00\n", "line 3: field at", "--zone"),
        Arguments.of(
            "mysql --zone UTC",
            "id\tat\n2\t0000-00-00 00:00:00\n",
            "line 2: field at",
            "not a valid"),
        Arguments.of("mysql", "id\ttext\n1\ta\n2\tcut", "line 3", "no line end"),
        Arguments.of("postgres", "id\ttext\n1\t\"a\"\n", "line 2: field text", "--format tsv"),
        Arguments.of("postgres", "id,text\n1,\\N\n", "line 2: field text", "--format tsv"),
        Arguments.of("mysql", "1\ta\n", "rows", "header is missing"),
        Arguments.of("sqlite", "id|text\n1|a|b\n", "line 2", "3 cells"),
        Arguments.of("sqlite", "id,at\n1,1714564800\n", "line 2: field at", "2030-01-31 12:00:00Z"),
        Arguments.of(
            "sqlite", "[{\"id\":1,\"at\":1714564800}]", "line 1: field at", "2030-01-31 12:00:00Z"),
        Arguments.of("sqlite --decimal comma", "id,text\n1,a\n", "--decimal", "--from"));
  }

  @ParameterizedTest
  @MethodSource
  void aBadFileChangesNothing(String from, String file, String place, String cause)
      throws IOException {
    assertThat(load(2, "--from " + from, file).err()).contains(place, cause);
    assertThat(notes.entries().count()).isZero();
  }

  @Test
  void refusalsWithoutTheFlagShowTheWay() throws IOException {
    assertThat(load(2, "", "id,tags,hash,at\n1,{a},\\x00,1714564800\n").err())
        .contains("an array of PostgreSQL", "in hex", "--from postgres", "2030-01-31 12:00:00Z");
    Path packed = dir.resolve("rows.csv.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
      out.write("id,text\n1,a\n".getBytes(UTF_8));
    }
    assertThat(run(2, "tables import notes " + packed).err())
        .contains("is compressed", "gunzip -c");
  }

  @Test
  void whatADatabaseLeavesInDoubtGetsANotice() throws IOException {
    assertThat(load(0, "--from mysql", "id\ttext\n1\tNULL\n").err())
        .contains("line 2: took NULL for null");
    assertThat(load(0, "--from mysql", "id\ttext\n1\tNULL\n2\t\\N\n").err())
        .doesNotContain("took NULL", "line end");
    assertThat(notes.get(1L)).extracting(Note::text).isEqualTo("NULL");
    assertThat(load(0, "--from sqlite", "id\ttext\n1\t\n").err())
        .contains("line 2: took an empty cell for null");
    assertThat(load(2, "", "\"id\",\"text\"\n\"1\",\"a\\\\b\"\n").err()).contains("escapes");
  }

  enum Plan {
    FREE,
    PAID
  }

  record Account(long id, @Nullable UUID token, @Nullable List<Plan> plans) {}

  @Test
  void sixteenBytesFillAUuidAndEnumsInArraysMayHaveAnyCase() throws IOException {
    var accounts = Table.builder("accounts", Account.class, "id", Long.class).open(kv);
    UUID token = UUID.fromString("00ff5c0a-0009-4000-8000-00000000002c");
    String hex = "00FF5C0A00094000800000000000002C";
    Path file = dir.resolve("accounts");
    String load = "tables import accounts " + file + " --from ";
    Map<String, String> files =
        Map.of(
            "postgres", "id,token,plans\n1,\\x" + hex + ",\"{paid,FREE}\"\n2,,\n",
            "mysql", "id\ttoken\tplans\n1\t0x" + hex + "\t[\"paid\", \"FREE\"]\n2\tNULL\tNULL\n",
            "sqlite",
                "[{\"id\":1,\"token\":\"X'"
                    + hex
                    + "'\",\"plans\":[\"paid\",\"FREE\"]},"
                    + "{\"id\":2,\"token\":\"NULL\"}]");
    for (Map.Entry<String, String> each : files.entrySet()) {
      Files.writeString(file, each.getValue());
      run(0, load + each.getKey());
      assertThat(accounts.entries().map(KvEntry::getValue).stream())
          .containsExactly(
              new Account(1, token, List.of(Plan.PAID, Plan.FREE)), new Account(2, null, null));
      accounts.entries().removeAll();
    }
    Files.writeString(file, "id,token,plans\n1,\\x" + hex + "00,{}\n2,,{gold}\n");
    assertThat(run(2, load + "postgres").err()).contains("not a valid UUID", "one of FREE, PAID");
    Files.writeString(file, "id\ttoken\n1\t\u00ff234567890123456\n", ISO_8859_1);
    assertThat(run(2, load + "mysql").err()).contains("with hex()");
  }

  record Word(String text) {}

  @Test
  void aFileOfOneColumnKeepsItsCommasAndEmptyLines() throws IOException {
    var words = Table.builder("words", Word.class, "text", String.class).open(kv);
    run(
        0,
        "tables import words --from mysql "
            + Files.writeString(dir.resolve("words"), "text\na,b\n\ntext\n"));
    assertThat(words.entries().map(KvEntry::getKey).stream()).containsExactly("", "a,b", "text");
  }
}
