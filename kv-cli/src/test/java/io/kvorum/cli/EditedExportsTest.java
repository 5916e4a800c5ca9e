// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KvEntry;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.fsm.interpret.LogTime;
import io.kvorum.records.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A person edits an export, while the service goes on writing. */
@Tag("slow")
@Timeout(600)
@SuppressWarnings("NullAway.Init")
final class EditedExportsTest extends OneNodeFixture {

  record User(String id, String email, String city, BigDecimal balance) {}

  private Path dir;
  private Path file;
  private Table<String, User> users;

  @BeforeEach
  void fill(@TempDir Path files) {
    dir = files;
    kv.deletePrefix("users/".getBytes(UTF_8));
    users = open("users");
    users.insertAll(
        List.of(user("ann", "Olso", 100), user("bob", "Rome", 100), user("cy", "Bern", 100)));
  }

  private Table<String, User> open(String name) {
    return Table.builder(name, User.class, "id", String.class)
        .uniqueIndex("email", "email")
        .open(kv);
  }

  private static User user(String id, String city, long balance) {
    return new User(id, id + "@", city, BigDecimal.valueOf(balance * 100, 2));
  }

  private void export(String format) {
    file = dir.resolve("users." + format);
    run(0, "tables export users " + file);
  }

  private void edit(UnaryOperator<String> change) throws IOException {
    Files.writeString(file, change.apply(Files.readString(file)));
  }

  private Run load(int code, String options) {
    return run(code, ("tables import users " + file + " " + options).strip());
  }

  private static List<User> rows(Table<String, User> table) {
    return table.entries().map(KvEntry::getValue).stream().toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "tsv", "jsonl", "saved.csv"})
  void onlyTheEditedRowIsWritten(String format) throws IOException {
    export(format);
    User dee = new User("dee", "cy@", "Pisa", BigDecimal.ONE);
    users.put(user("bob", "Rome", 20));
    users.remove("cy");
    users.put(dee);
    edit(text -> text.replace("Olso", "Oslo"));
    if (format.startsWith("saved")) {
      edit(text -> text.replace("\"", "").replace("100.00", "100").replace(',', ';'));
    }
    assertThat(load(0, "--json").out()).contains("\"changed\":1", "\"left_out\":2");
    assertThat(load(0, "").err()).contains("0 changed and 1 unchanged rows; 2 left out");
    assertThat(rows(users)).containsExactly(user("ann", "Oslo", 100), user("bob", "Rome", 20), dee);
  }

  @Test
  void aRowThatBothHaveChangedNeedsAnOption() throws IOException {
    export("csv");
    users.putAll(List.of(user("ann", "Olso", 5), user("bob", "Rome", 20)));
    users.remove("cy");
    List<User> before = rows(users);
    edit(text -> text.replace("Olso", "Oslo").replace("Bern", "Basel"));
    assertThat(load(2, "").err())
        .contains(
            "line 2: the row", "changed in", "line 4: the row", "deleted from", "--overwrite");
    assertThat(rows(users)).isEqualTo(before);
    load(0, "--overwrite");
    assertThat(rows(users))
        .containsExactly(
            user("ann", "Oslo", 100), user("bob", "Rome", 20), user("cy", "Basel", 100));
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "jsonl"})
  void anAddedRowDoesNotReplaceOneThatTheServiceHasAdded(String format) throws IOException {
    export(format);
    String added =
        format.equals("csv")
            ? "dee,dee@,Pisa,1.00,,\n"
            : "{\"id\":\"dee\",\"email\":\"dee@\",\"city\":\"Pisa\",\"balance\":1.00}\n";
    edit(text -> text + added);
    users.put(user("dee", "Graz", 7));
    assertThat(load(2, "").err()).contains("was added to the export", "--overwrite");
    assertThat(users.get("dee")).isEqualTo(user("dee", "Graz", 7));
    load(0, "--overwrite");
    assertThat(users.get("dee")).isEqualTo(user("dee", "Pisa", 1));
    load(0, "");
    users.remove("dee");
    load(0, "");
    assertThat(users.get("dee")).isEqualTo(user("dee", "Pisa", 1));
  }

  @Test
  void aWriteAfterTheCheckIsNotOverwritten() throws IOException {
    export("csv");
    edit(text -> text.replace("Olso", "Oslo"));
    StringWriter err =
        new StringWriter() {
          @Override
          public void write(String text, int offset, int length) {
            if (text.contains("kv undo")) { // announced between the check and the first write
              users.put(user("ann", "Olso", 5));
            }
            super.write(text, offset, length);
          }
        };
    int code =
        Kv.commandLine()
            .setErr(new PrintWriter(err))
            .execute("tables", "import", "users", file.toString(), "--at", address);
    assertThat(err.toString()).contains("line 2: the stored row has changed during the import");
    assertThat(code).isEqualTo(1);
    assertThat(users.get("ann")).isEqualTo(user("ann", "Olso", 5));
  }

  @Test
  void aRestoreNeedsAnEmptyTableAnotherTableOrAnOption() {
    export("xlsx");
    List<User> exported = rows(users);
    users.remove("cy");
    assertThat(load(2, "").err()).contains("without edits", "--ignore-base");
    load(0, "--ignore-base");
    assertThat(rows(users)).isEqualTo(exported);
    users.entries().removeAll();
    load(0, "");
    assertThat(rows(users)).isEqualTo(exported);
    Table<String, User> other = open("other");
    other.put(user("bob", "Pisa", 1));
    run(0, "tables import other " + file);
    assertThat(rows(other)).isEqualTo(exported);
  }

  @Test
  void rowsMayBeCopiedOrTypedButABaseNotDamaged() throws IOException {
    export("csv");
    edit(text ->
        text + text.lines().toList().get(2).replace("bob", "dee") + "\neve,eve@,Pisa,1.00\n");
    load(0, "");
    assertThat(rows(users)).endsWith(user("dee", "Rome", 100), user("eve", "Pisa", 1));
    edit(text -> text.replaceFirst("\"b\\p{XDigit}{40}", "\"b1"));
    assertThat(load(2, "").err()).contains("line 2: field kv:base");
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "tsv", "jsonl", "xlsx"})
  void expiriesTravelWithRowsAndTheirIndexEntries(String format) {
    users.expireAfter("ann", Duration.ofHours(1));
    users.expireAfter("cy", Duration.ofDays(365 * 1_000));
    Instant expiry = users.expiryOf("ann").orElseThrow();
    export(format);
    Table<String, User> copy = open("copy" + format);
    run(0, "tables import copy" + format + " " + file);
    assertThat(copy.expiryOf("ann")).contains(expiry);
    assertThat(copy.expiryOf("bob")).isEmpty();
    assertThat(copy.expiryOf("cy")).isPresent();
    List<Long> ofEntries = new ArrayList<>();
    try (MvccCursor cursor =
        kv.openCursor(
            KeyRange.prefix(("copy" + format + "/index/").getBytes(UTF_8)),
            ReadOptions.linearizable())) {
      while (cursor.next()) {
        ofEntries.add(LogTime.millisOf(cursor.expireAt()));
      }
    }
    assertThat(ofEntries).startsWith(expiry.toEpochMilli(), 0L);
  }

  @Test
  void onlyAnEditedExpiryReplacesTheStoredOne() throws IOException {
    users.expireAfter("ann", Duration.ofHours(1));
    users.expireAfter("bob", Duration.ofHours(2));
    String ofBob = users.expiryOf("bob").orElseThrow().toString();
    export("csv");
    users.expireAfter("ann", Duration.ofHours(5));
    Instant renewed = users.expiryOf("ann").orElseThrow();
    edit(text ->
        text.replace("Olso", "Oslo").replace(ofBob, "")
            + "dee,dee@,Pisa,1,2020-01-01T00:00:00Z,\n");
    assertThat(load(0, "").err())
        .contains("2 changed", "line 5: left out, because the row has expired");
    assertThat(users.expiryOf("ann")).contains(renewed);
    assertThat(users.expiryOf("bob")).isEmpty();
    assertThat(users.get("dee")).isNull();
    users.expireAfter("bob", Duration.ofHours(9));
    assertThat(load(2, "").err()).contains("line 3", "--overwrite");
  }

  @Test
  void anExportForPostgresAsksWhatBecomesOfExpiries() throws IOException {
    users.expireAfter("bob", Duration.ofHours(1));
    file = dir.resolve("users.csv");
    String export = "tables export --to postgres users ";
    assertThat(run(2, export + file).err()).contains("bob", "--without-expiries");
    assertThat(dir).isEmptyDirectory();
    run(0, export + dir.resolve("plain.csv") + " --without-expiries");
    assertThat(Files.readString(dir.resolve("plain.csv"))).startsWith("id,email,city,balance\n");
    run(0, export + file + " --with-expiries");
    Optional<Instant> expiry = users.expiryOf("bob");
    users.entries().removeAll();
    load(0, "--from postgres");
    assertThat(users.expiryOf("bob")).isEqualTo(expiry);
  }
}
