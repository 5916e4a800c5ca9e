// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static io.kvorum.cli.TableService.user;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.cli.TableService.User;
import io.kvorum.records.Table;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The {@code kv undo} that an import prints reverts the import, and no write of the service. */
@Tag("slow")
@Timeout(400)
@SuppressWarnings("NullAway.Init")
final class UndoImportTest extends OneNodeFixture {

  @TempDir private Path dir;

  /** Returns the import's messages. The service writes when the import has begun. */
  private String load(String command, String content, Runnable service) throws IOException {
    return load(0, command, content, service);
  }

  private String load(int exitCode, String command, String content, Runnable service)
      throws IOException {
    AtomicBoolean hasBegun = new AtomicBoolean();
    StringWriter err =
        new StringWriter() {
          @Override
          public void write(String text, int offset, int length) {
            if (text.contains("kv undo") && !hasBegun.getAndSet(true)) {
              service.run();
            }
            super.write(text, offset, length);
          }
        };
    Path file = Files.writeString(dir.resolve("file.csv"), content);
    int code =
        Kv.commandLine()
            .setErr(new PrintWriter(err))
            .execute((command + " " + file + " --at=" + address).split(" ", -1));
    assertThat(code).as("%s", err).isEqualTo(exitCode);
    return err.toString();
  }

  private static String undo(String messages, String... more) {
    Run run = Run.pasted(messages, "undo", more);
    assertThat(run.code()).as("%s", run).isZero();
    return run.out() + run.err();
  }

  private static String first(String messages) {
    return messages.lines().filter(line -> line.contains("kv undo")).findFirst().orElseThrow();
  }

  private static Path journal(String messages) {
    return Path.of(first(messages).replaceAll(".* --journal (\\S+) .*", "$1"));
  }

  private void put(String key, String value) {
    kv.put(bytes(key), bytes(value));
  }

  private List<String> entries(String prefix) {
    return kv.scan(KeyRange.prefix(bytes(prefix)), 10_000).stream()
        .map(entry -> new String(entry.key(), UTF_8) + "=" + new String(entry.value(), UTF_8))
        .map(entry -> entry.substring(prefix.length()))
        .toList();
  }

  @Test
  void keysThatTheServiceHasWrittenStay() throws IOException {
    List.of("a", "both", "gone", "other", "same").forEach(key -> put("keys/" + key, "old"));
    String messages =
        load(
            "import",
            "key,value\nkeys/a,bad\nkeys/both,bad\nkeys/new,bad\nkeys/same,bad\n",
            () -> {
              List.of("both", "inserted", "other").forEach(key -> put("keys/" + key, "service"));
              kv.delete(bytes("keys/gone"));
            });
    put("keys/same", "bad");

    String output = undo(messages, "--yes");

    assertThat(entries("keys/"))
        .containsExactly("a=old", "both=bad", "inserted=service", "other=service", "same=bad");
    assertThat(output).contains("replace: 1, delete: 1, keep newer: 2").doesNotContain("--over");
    assertThat(undo(first(messages), "--yes")).contains("Nothing was changed");
  }

  @Test
  void rowsThatTheServiceHasWrittenStay() throws IOException {
    Table<Long, User> table = TableService.first(kv, "rows");
    TableService.fill(kv, table, 4, TableService::user);
    String messages =
        load(
            "tables import rows",
            "id,city\n0,Rome\n1,Rome\n",
            () -> {
              table.put(new User(1, "moved@", "Oslo"));
              table.put(new User(2, "2@", "Pisa"));
              table.remove(3L);
              table.insert(user(4));
            });

    String output = undo(first(messages), "--yes");

    assertThat(TableService.rows(table))
        .containsExactly(
            user(0), new User(1, "moved@", "Rome"), new User(2, "2@", "Pisa"), user(4));
    assertThat(output).contains("Partly done").doesNotContain("--over");
    run(0, "tables check rows");
  }

  @Test
  void noInsertBetweenTheCommitsOfAnImportIsLost() throws IOException {
    Table<Long, User> table = TableService.first(kv, "busy");
    TableService.fill(kv, table, 600, TableService::user);
    AtomicBoolean isOver = new AtomicBoolean();
    CompletableFuture<Integer> inserted =
        CompletableFuture.supplyAsync(() -> {
          int count = 0;
          while (!isOver.get()) {
            table.insert(user(10_000 + count++));
          }
          return count;
        });
    String messages;
    try {
      messages =
          load(
              "tables import busy",
              IntStream.range(0, 1_200)
                  .mapToObj(id -> id + "," + id + "@,Rome\n")
                  .collect(Collectors.joining("", "id,email,city\n", "")),
              () -> {});
    } finally {
      isOver.set(true);
    }
    int expected = 600 + inserted.join();

    undo(messages, "--yes");

    assertThat(TableService.rows(table))
        .hasSize(expected)
        .allMatch(row -> row.city().equals("Oslo"));
  }

  @Test
  void anImportThatFailsWhileItsStepsOverlapEndsAtThatLineAndIsReverted() throws IOException {
    Table<Long, User> table = TableService.first(kv, "long");
    User rival = new User(10_000, "2700@", "Pisa");

    String messages =
        load(
            1,
            "tables import long",
            IntStream.range(0, 4_000)
                .mapToObj(id -> id + "," + id + "@,Rome\n")
                .collect(Collectors.joining("", "id,email,city\n", "")),
            () -> table.insert(rival));

    assertThat(messages).contains("line 2702", "rows written");
    assertThat(table.entries().count()).isEqualTo(2_700 + 1);
    assertThat(table.get(2_699L)).isNotNull();
    undo(first(messages), "--yes");
    assertThat(TableService.rows(table)).containsExactly(rival);
    run(0, "tables check long");
  }

  @Test
  void aCommitThatAKilledImportHasNotSeenIsReverted() throws IOException {
    List.of("a", "b").forEach(key -> put("killed/" + key, "old"));
    String messages = load("import", "key,value\nkilled/a,bad\nkilled/b,bad\n", () -> {});
    byte[] whole = Files.readAllBytes(journal(messages));
    Files.write(journal(messages), Arrays.copyOf(whole, whole.length - 3));
    put("killed/b", "service");

    undo(first(messages), "--yes");

    assertThat(entries("killed/")).containsExactly("a=old", "b=service");
  }

  @Test
  void aKeyThatTheFileRepeatsInLaterCommitsIsReverted() throws IOException {
    put("again/0", "old");
    String lines =
        IntStream.range(0, 1_001)
            .mapToObj(i -> "again/" + i + ",bad\n")
            .collect(Collectors.joining());

    undo(load("import", "key,value\n" + lines.repeat(3), () -> {}), "--yes");

    assertThat(entries("again/")).containsExactly("0=old");
  }

  @Test
  void aLargeValueComesBackUnlessTheServiceHasReplacedIt() throws IOException {
    byte[] large = new byte[3 << 20];
    List.of("large/a", "large/b")
        .forEach(key -> kv.putStream(bytes(key), new ByteArrayInputStream(large)));
    String messages =
        load(
            "import",
            "key,value\nlarge/a,bad\nlarge/b,bad\n",
            () -> kv.putStream(bytes("large/b"), new ByteArrayInputStream(large)));

    assertThat(undo(messages, "--yes")).contains("replace: 1, delete: 0, keep newer: 1");

    try (LargeValue value = kv.openStream(bytes("large/a"))) {
      assertThat(value).hasBinaryContent(large);
    }
  }

  @Test
  void aKilledUndoOfAnImportIsFinishedOnlyWithItsJournal() throws IOException {
    Table<Long, User> table = TableService.first(kv, "twice");
    table.insert(user(0));
    String before = "undo --yes --prefix=twice/ --timestamp=" + kv.readTimestamp();
    undo(load("tables import twice", "id,email\n1,1@\n", () -> table.insert(user(2))), "--yes");
    List<KeyValue> closed;
    try (MvccCursor schema = kv.openCursor(KeyRange.only(bytes("twice/schema")))) {
      assertThat(schema.next()).isTrue();
      closed = kv.scan(KeyRange.prefix(bytes("twice/")), 99, ReadOptions.at(schema.commitTs() - 1));
    }
    kv.write(closed.stream().map(entry -> Mutation.put(entry.key(), entry.value())).toList());

    undo(run(2, before).err(), "--yes");

    table.insert(user(3));
    assertThat(TableService.rows(table)).containsExactly(user(0), user(2), user(3));
  }

  @Test
  void theUndoRefusesAMissingOrForeignJournal() throws IOException {
    put("lost/a", "old");
    String messages = load("import", "key,value\nlost/a,bad\n", () -> {});
    assertThat(Run.pasted(messages, "undo", "--yes", "--overwrite").code()).isEqualTo(2);
    Files.writeString(journal(messages), "another file, with other bytes");
    assertThat(Run.pasted(messages, "undo", "--yes").err()).contains("is not the journal");
    Files.delete(journal(messages));
    assertThat(Run.pasted(messages, "undo", "--yes").code()).isEqualTo(2);
    assertThat(entries("lost/")).containsExactly("a=bad");
  }
}
