// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.records.Migration;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A migration goes with its tables through the commands. */
@Tag("slow")
final class MigrationCommandsTest extends OneNodeFixture {

  record Member(long id, String email) {}

  private record Tables(Table<Long, Member> old, Table<String, Member> next, Migration migration) {}

  private Tables open(String prefix) {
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

  @Test
  void anUndoTakesThePhaseBackWithTheRows() {
    Tables tables = open("c");
    tables.old.put(new Member(1, "1@"));
    tables.migration.start();
    long ready = kv.readTimestamp();
    tables.migration.complete();
    String undo = "undo --yes --prefix=c- --timestamp=" + ready;
    assertThat(output(0, undo)).contains("Nothing was changed");

    run(0, undo + " --overwrite");

    Tables undone = open("c");
    assertThat(undone.migration.phase()).isEqualTo(Migration.Phase.READY);
    undone.next.put(new Member(2, "2@"));
    assertThat(undone.old.entriesBy("i").count()).isEqualTo(2);
  }
}
