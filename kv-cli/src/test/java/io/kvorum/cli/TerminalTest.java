// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KvMap;
import io.kvorum.raft.KvNode;
import io.kvorum.records.Migration;
import io.kvorum.records.MigrationException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each command that edits a line, draws a bar or asks a question, on a {@link PseudoTerminal}.
 * {@code .ci/installed} runs these tests with kv.jar.
 */
@Tag("slow")
@Timeout(600)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs script of util-linux")
@SuppressWarnings("NullAway.Init")
final class TerminalTest extends OneNodeFixture {

  private static final String PROMPT = "kv> ";
  private static final String QUESTION = "Type yes to go on: ";
  private static final String UP = "\u001bOA";
  private static final String CTRL_C = "\u0003";
  private static final String CTRL_D = "\u0004";

  record User(long id, String email) {}

  @TempDir Path folder;

  /** A @ stands for the folder. */
  private PseudoTerminal start(String line) throws IOException {
    return new PseudoTerminal(folder, line.replace("@", folder + "/").split(" ", -1));
  }

  private PseudoTerminal connect(String line) throws IOException {
    return start(line + " --at=" + address);
  }

  private KvMap<String, String> map(String prefix) {
    return kv.map(prefix, Codec.utf8(), Codec.utf8());
  }

  private Table<Long, User> users(String name) {
    Table<Long, User> users = Table.builder(name, User.class, "id", Long.class).open(kv);
    users.putAll(List.of(new User(1, "same"), new User(2, "same")));
    return users;
  }

  private static void drawsBar(PseudoTerminal command, String task) throws Exception {
    try (command) {
      assertThat(command.ends(0)).containsPattern("\r" + task + "[^\r\n]*\\[[=> ]+\\]");
    }
  }

  /** Returns what the command has printed. */
  private static String answer(PseudoTerminal command, String keys, int code) throws Exception {
    try (command) {
      return command.shows(QUESTION).type(keys).ends(code);
    }
  }

  @Test
  void theShellEditsLinesAndItsCommandsUseTheTerminal() throws Exception {
    map("city/").put("no", "Oslo");
    users("guests");
    try (PseudoTerminal shell = connect("shell")) {
      shell.shows(PROMPT).type("get city/no\r").shows("Oslo", PROMPT);
      map("city/").put("no", "Bergen");
      shell.type(UP + "\r").shows("Bergen", PROMPT);
      shell.type("delete city/no").shows("city/no").type(CTRL_C).shows(PROMPT);
      shell.type("sca\t--prefix city/\r").shows("Bergen", PROMPT);
      shell.type("export --prefix city/ " + folder + "/cities.csv\r");
      shell.shows("\rexporting", "]", PROMPT);
      shell.type("tables drop guests\r").shows(QUESTION).type("yes\r").shows(PROMPT);
      shell.type("get city/no\r").shows("Bergen", PROMPT).type(CTRL_D).ends(0);
    }
    assertThat(output(0, "tables list")).doesNotContain("guests");
    assertThat(folder.resolve(".kv_history")).content(UTF_8).contains("get city/no");
  }

  @Test
  void exportsAndImportsDrawBars() throws Exception {
    map("moved/").put("a", "1");
    drawsBar(connect("export --prefix moved/ @moved.jsonl"), "exporting");
    map("moved/").remove("a");
    drawsBar(connect("import @moved.jsonl"), "importing");
    assertThat(map("moved/").get("a")).isEqualTo("1");

    users("staff");
    drawsBar(connect("tables export staff @staff.csv"), "exporting");
    Files.writeString(folder.resolve("new.csv"), "id,email\n3,third\n");
    drawsBar(connect("tables import staff @new.csv"), "importing");
    assertThat(output(0, "tables get staff 3")).contains("third");
  }

  @Test
  void checksAndRepairsDrawBars() throws Exception {
    users("checked");
    drawsBar(connect("tables check checked"), "checking");
    drawsBar(connect("tables repair checked"), "repairing");
  }

  @Test
  void backupsAndRestoresDrawBars() throws Exception {
    map("kept/").put("a", "1");
    drawsBar(connect("backup @backups"), "");
    drawsBar(start("check @backups"), "checking");
    drawsBar(start("restore @backups @copy"), "");
    drawsBar(start("check @copy"), "checking");
    map("kept/").put("a", "2");
    run(0, "backup " + folder.resolve("backups"));
    drawsBar(start("backups prune --keep 1 @backups"), "");
  }

  @Test
  void theDemoDrawsABar() throws Exception {
    Files.writeString(folder.resolve("entries.tsv"), "a\t1\nb\t2\n");
    drawsBar(start("demo --replicas 1 --file @entries.tsv"), "loading");
  }

  @Test
  void anUndoAsksAndDrawsBars() throws Exception {
    long before = kv.put("undone/a".getBytes(UTF_8), "right".getBytes(UTF_8)).timestamp();
    map("undone/").put("a", "wrong");
    String undo = "undo --overwrite --prefix undone/ --timestamp " + before;

    answer(connect(undo), CTRL_D, 1);
    assertThat(map("undone/").get("a")).isEqualTo("wrong");
    assertThat(answer(connect(undo), "yes\r", 0)).contains("\rcomparing", "\rwriting");
    assertThat(map("undone/").get("a")).isEqualTo("right");
  }

  @Test
  void aDropAndARollbackAsk() throws Exception {
    Table<Long, User> old = users("by-id");
    answer(connect("tables drop by-id"), "no\r", 1);
    assertThat(old.get(1L)).isNotNull();

    Migration migration =
        Table.builder("by-email", User.class, "email", String.class)
            .migratedFrom(old, same -> same, same -> same)
            .open(kv)
            .migration();
    assertThatThrownBy(migration::start).isInstanceOf(MigrationException.class);
    assertThat(answer(connect("tables rollback by-id"), "yes\r", 0)).contains("rolled back");
  }

  @Test
  void discardingAllDeadLettersAsks() throws Exception {
    WorkQueue<User> queue = WorkQueue.builder("welcomes", User.class).open(kv);
    queue.enqueue(new User(1, "nobody"));
    try (Workers _ = queue.work(1, job -> job.giveUp("no such address"))) {
      await().atMost(Duration.ofMinutes(2)).until(() -> queue.statistics().deadLetters() == 1);
    }
    answer(connect("queues discard welcomes --all"), "yes\r", 0);
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  @Test
  void aRecoveryAsks() throws Exception {
    try (KvNode node = KvNode.open(folder.resolve("lone"))) {
      node.kv().withTimeout(Duration.ofMinutes(2)).put(new byte[] {1}, new byte[] {1});
    }
    assertThat(answer(start("recover @lone"), "yes\r", 0)).contains("Done.");
  }
}
