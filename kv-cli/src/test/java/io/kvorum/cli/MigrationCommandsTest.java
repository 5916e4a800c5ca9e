// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.records.Migration;
import io.kvorum.records.MigrationException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A migration goes with its tables through the commands. */
@Tag("slow")
final class MigrationCommandsTest extends OneNodeFixture {

  record Member(long id, String email) {}

  private record Tables(Table<Long, Member> old, Table<String, Member> next, Migration migration) {}

  private Tables open(String prefix) {
    Table.builder(prefix + "-old", Member.class, "id", Long.class).open(kv); // an earlier release
    Table<Long, Member> old =
        Table.builder(prefix + "-old", Member.class, "id", Long.class).index("i", "email").open(kv);
    Table<String, Member> next =
        Table.builder(prefix + "-new", Member.class, "email", String.class)
            .migratedFrom(old, same -> same, same -> same)
            .open(kv);
    return new Tables(old, next, next.migration());
  }

  @Test
  void theListShowsThePhaseAndNoExportHasAPartOfTheRows(@TempDir Path dir) {
    Tables tables = open("a");
    tables.old.put(new Member(1, "1@"));
    assertThat(run(0, "tables list").out()).contains("  migration from a-old to a-new: declared");
    assertThat(output(1, "tables export a-new " + dir.resolve("rows.csv")))
        .contains("use the old table");

    tables.migration.start();

    assertThat(run(0, "tables list --json").out())
        .contains("\"migration\":{\"from\":\"a-old\",\"to\":\"a-new\",\"phase\":\"ready\"}");
    assertThat(output(1, "tables delete a-old 1")).contains("migratedFrom");
    assertThat(output(0, "tables export --to postgres --all " + dir.resolve("all")))
        .containsOnlyOnce("tables a-old and a-new hold the same rows");
    assertThat(dir.resolve("all").toFile().list()).anyMatch(file -> file.endsWith("a-old.sql"));
    assertThat(dir.resolve("all").toFile().list()).anyMatch(file -> file.endsWith("a-new.sql"));
  }

  @Test
  void aReplacedTableCanBeExportedAndImported(@TempDir Path dir) {
    Tables tables = open("b");
    tables.old.put(new Member(1, "1@"));
    tables.migration.start();
    tables.migration.complete();
    assertThat(output(1, "tables get b-old 1")).contains("use the new table");
    assertThat(run(0, "tables list").out()).contains("b-old: 0 rows", "b-new: 1 row");
    assertThat(run(0, "tables list --json").out()).contains("\"b-old\",\"rows\":0,");
    assertThat(output(1, "tables check b-old")).contains("use the new table");

    run(0, "export --prefix=b- " + dir.resolve("all.jsonl"));
    kv.deletePrefix(bytes("b-"));
    run(0, "import " + dir.resolve("all.jsonl"));

    Tables imported = open("b");
    assertThat(imported.next.get("1@")).isEqualTo(new Member(1, "1@"));
    assertThatThrownBy(() -> imported.old.get(1L)).isInstanceOf(SchemaException.class);
  }

  private Run answering(String answer, String line) {
    return Run.answering(answer, () -> {}, (line + " --at=" + address).split(" ", -1));
  }

  @Test
  void anOperatorRollsAFailedStartBack() {
    Tables tables = open("d");
    tables.old.putAll(List.of(new Member(1, "1@"), new Member(2, "1@")));
    assertThat(output(0, "tables rollback d-old")).contains("no running migration");
    assertThatThrownBy(tables.migration::start).isInstanceOf(MigrationException.class);
    assertThat(output(1, "tables drop --yes d-new")).contains("tables rollback");
    assertThat(output(1, "tables drop --yes d-old")).contains("tables rollback");
    assertThat(output(2, "tables rollback --json d-old")).contains("--yes");
    assertThat(answering("no\n", "tables rollback d-old").code()).isOne();
    assertThat(tables.migration.phase()).isEqualTo(Migration.Phase.COPYING);

    try (AuditLines audit = new AuditLines()) {
      assertThat(answering("yes\n", "tables rollback d-old").out())
          .contains("rows of table d-new", "rolled back");
      assertThat(audit.of("roll-back-migration"))
          .hasSize(2)
          .allMatch(line -> line.contains("old_table=d-old new_table=d-new"));
    }

    run(0, "tables delete d-old 2");
    tables.migration.start();
    assertThat(output(0, "tables rollback --yes --json d-new")).contains("\"rolled_back\":true");
    assertThat(run(0, "tables list").out()).contains("d-new: 0 rows", "d-old: 1 row");

    tables.migration.start();
    kv.deletePrefix(bytes("d-new/"));
    run(0, "tables rollback --yes d-old");
    run(0, "tables delete d-old 1");
  }

  @Test
  void anOperatorDropsATable() {
    Tables tables = open("e");
    tables.old.put(new Member(1, "1@"));
    tables.migration.start();
    tables.migration.complete();
    assertThat(output(1, "tables rollback --yes e-new")).contains("cannot be rolled back");
    assertThat(answering("no\n", "tables drop e-new").out())
        .contains("with 1 row", "Nothing was changed");

    assertThat(answering("yes\n", "tables drop e-old").out()).contains("dropped table e-old");
    assertThat(tables.next.get("1@")).isNotNull();
    assertThat(output(0, "tables drop --yes --json e-new")).contains("\"dropped\":true");

    assertThat(kv.scan(KeyRange.prefix(bytes("e-")), 1)).isEmpty();
    assertThat(output(2, "tables drop --yes e-new")).contains("there is no table");
  }

  @Test
  void anUndoTakesThePhaseBackWithTheRows() {
    Tables tables = open("c");
    tables.old.put(new Member(1, "1@"));
    tables.migration.start();
    long ready = kv.readTimestamp();
    tables.migration.complete();
    String undo = "undo --yes --prefix=c- --timestamp=" + ready;
    assertThat(output(2, undo)).contains("the phase of its migration has changed", "--overwrite");
    assertThat(output(0, undo.replace("=c-", "=c-old/") + " --overwrite"))
        .contains("Undo table c-new to the same time");

    run(0, undo + " --overwrite");

    Tables undone = open("c");
    assertThat(undone.migration.phase()).isEqualTo(Migration.Phase.READY);
    undone.next.put(new Member(2, "2@"));
    assertThat(undone.old.entriesBy("i").count()).isEqualTo(2);
  }
}
