// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.TableService.User;
import io.kvorum.records.Table;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The progress of a backfill goes with its table through the commands. */
@Tag("slow")
final class BackfillCommandsTest extends OneNodeFixture {

  private Table<Long, User> halfDone(String name) {
    Table<Long, User> table = TableService.first(kv, name);
    TableService.fill(kv, table, 5, TableService::user);
    assertThatThrownBy(() -> mark(table, 2)).hasMessageContaining("row 2");
    return table;
  }

  private static long mark(Table<Long, User> table, long failingRow) {
    return table.backfill(
        "mark",
        (tx, user) -> {
          assertThat(user.city()).isEqualTo("Oslo");
          if (user.id() == failingRow) {
            throw new IllegalStateException();
          }
          table.in(tx).put(new User(user.id(), user.email(), "Oslo!"));
        });
  }

  @Test
  void theListShowsItAndARepairKeepsIt() {
    Table<Long, User> table = halfDone("listed");
    kv.put(bytes("listed/backfill/own"), bytes("a key of the application"));
    run(0, "tables repair listed");
    assertThat(run(0, "tables list").out())
        .contains("  backfill mark: 2 rows, not yet complete")
        .doesNotContain("backfill own");
    assertThat(mark(table, -1)).isEqualTo(3);
    assertThat(run(0, "tables list --json").out())
        .contains("\"backfills\":[{\"name\":\"mark\",\"rows\":5,\"complete\":true}]");
  }

  @Test
  void anImportContinuesIt(@TempDir Path dir) throws Exception {
    halfDone("copied");
    Path all = dir.resolve("all.jsonl");
    run(0, "export --prefix=copied/ " + all);
    List<String> lines = Files.readAllLines(all);
    Path head = Files.write(dir.resolve("head.jsonl"), lines.subList(0, 2));
    Path tail = Files.write(dir.resolve("tail.jsonl"), lines.subList(2, lines.size()));

    for (List<?> imports :
        List.of(List.of(all), List.of("--repair-indexes " + all), List.of(head, tail))) {
      kv.deletePrefix(bytes("copied/"));
      imports.forEach(arguments -> run(0, "import " + arguments));
      assertThat(mark(TableService.first(kv, "copied"), -1)).as("%s", imports).isEqualTo(3);
    }
  }

  @Test
  void anUndoTakesItBackWithItsRows() {
    Table<Long, User> table = halfDone("undone");
    long half = kv.readTimestamp();
    mark(table, -1);

    assertThat(output(0, "undo --yes --overwrite --prefix=undone/ --timestamp=" + half))
        .contains("3 rows and 1 key were changed");
    assertThat(mark(table, -1)).isEqualTo(3);
  }
}
