// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.cli.TableService.User;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv import} of the keys of tables and queues: again, in parts, and with defects. */
@Tag("slow")
@Timeout(300)
@SuppressWarnings("NullAway.Init")
final class ImportExportedTablesTest extends OneNodeFixture {

  private Path dir;
  private List<String> lines;
  private List<User> rows;

  @BeforeEach
  void export(@TempDir Path files) throws IOException {
    dir = files;
    kv.deletePrefix(bytes("x"));
    TableService.fill(kv, table(), 4, TableService::user);
    queue().enqueue(TableService.user(1));
    kv.put(bytes("x-mode"), bytes("live"));
    rows = TableService.rows(table());
    run(0, "export --prefix=x " + dir.resolve("all"));
    lines = Files.readAllLines(dir.resolve("all"));
  }

  private Table<Long, User> table() {
    return TableService.first(kv, "xt");
  }

  private WorkQueue<User> queue() {
    return WorkQueue.builder("xq", User.class).open(kv);
  }

  private Run load(int code, List<String> some, String options) throws IOException {
    return run(code, "import " + options + Files.write(dir.resolve("some.jsonl"), some));
  }

  private void assertWhole() {
    assertThat(kv.get(bytes("x-mode"))).isEqualTo(bytes("live"));
    assertThat(TableService.rows(table())).isEqualTo(rows);
    assertThat(queue().statistics().depth()).isOne();
    run(0, "tables check xt");
  }

  @Test
  void entriesThatAreStoredAlreadyAreAccepted() throws IOException {
    assertThat(load(0, lines, "--json ").out()).contains("\"entries\":" + lines.size());
    kv.delete(bytes("x-mode"));
    table().put(new User(1, "1@", "Rome"));
    load(2, lines, "");
    load(0, lines, "--keep-existing ");
    assertThat(table().get(1L)).isEqualTo(new User(1, "1@", "Rome"));
    table().put(TableService.user(1));
    assertWhole();
  }

  @Test
  void anExportMayBeSplitAtAnyLine() throws IOException {
    for (int at = 1; at < lines.size(); at++) {
      kv.deletePrefix(bytes("x"));
      load(0, lines.subList(0, at), "");
      load(0, lines.subList(at, lines.size()), "");
      assertWhole();
    }
  }

  @Test
  void aRowWithoutItsIndexEntryLoadsWithTheAdvisedCommand() throws IOException {
    kv.deletePrefix(bytes("x"));
    List<String> damaged =
        lines.stream()
            .filter(line -> !line.contains("xt/index/") && !line.contains("key_base64"))
            .toList();
    String refusal = load(2, damaged, "").err();
    assertThat(kv.scan(KeyRange.prefix(bytes("x")), 1)).isEmpty();

    assertThat(Run.pasted(refusal, "import").code()).isZero();
    assertWhole();
  }

  @Test
  void anIndexEntryWithoutItsRowIsNotKept() throws IOException {
    kv.deletePrefix(bytes("x"));
    List<String> edited = lines.stream().filter(line -> !line.matches(".*xt/row/0*2.*")).toList();
    load(0, edited, "");
    load(0, edited, "");
    load(0, edited, "--keep-existing ");
    assertThat(kv.scan(KeyRange.prefix(bytes("xt/index/")), 10)).hasSize(3);
    run(0, "tables check xt");

    kv.deletePrefix(bytes("xt/index/"));
    assertThat(load(2, edited, "").err()).contains("would change");
  }

  @Test
  void anExistingTableTakesRowsOnlyWithARepair() throws IOException {
    table().remove(1L);
    table().put(new User(2, "other", "Rome"));
    Table<Long, TableService.Member> newer = TableService.second(kv, "xt");

    assertThat(Run.pasted(load(2, lines, "").err(), "import").code()).isZero();
    assertWhole();
    TableService.assertSound(kv, "xt", newer);

    table().remove(1L);
    table().insert(new User(9, "1@", ""));
    assertThat(Run.pasted(load(1, lines, "--repair-indexes ").err(), "check", "--json").out())
        .contains("\"duplicate\":1");
  }

  @Test
  void keysThatAreNoPartOfTheExportAreNotAdopted() throws IOException {
    for (String stray : List.of("xt/ann", "xt/row/7", "xq/ann", "xq/next/7")) {
      kv.deletePrefix(bytes("x"));
      kv.put(bytes(stray), bytes("{}"));
      load(2, lines, "");
      assertThat(kv.scan(KeyRange.prefix(bytes("x")), 2)).hasSize(1);
    }
  }
}
