// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.assertSound;
import static io.kvorum.cli.TableService.bytes;
import static io.kvorum.cli.TableService.fill;
import static io.kvorum.cli.TableService.first;
import static io.kvorum.cli.TableService.rowKey;
import static io.kvorum.cli.TableService.second;
import static io.kvorum.cli.TableService.user;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.cli.TableService.Member;
import io.kvorum.cli.TableService.User;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.Json;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv tables}, and the refusals of the commands for keys. */
@Tag("slow")
@Timeout(300)
final class TablesCommandTest extends OneNodeFixture {

  @Test
  void tablesAreListedAndRead() {
    fill(kv, first(kv, "read"), 12, TableService::user);
    long before = kv.readTimestamp();
    second(kv, "read").put(new Member(3, "\u001b[2J", "Rome", 5, null));

    assertThat(run(0, "tables").out())
        .contains(
            "read: 12 rows",
            "field id: long, primary key",
            "field town: String, formerly city",
            "index town (town, points)");
    assertThat(run(0, "tables list --json").out())
        .contains(
            "{\"table\":\"read\",\"rows\":12,",
            "{\"name\":\"points\",\"type\":\"int\",\"default\":0}");
    assertThat(run(0, "tables get read 3").out()).contains("email: \\u001b[2J", "town: Rome");
    assertThat(run(0, "tables get read 3 --json --timestamp=" + before).out().strip())
        .isEqualTo("{\"id\":3,\"email\":\"3@\",\"city\":\"Oslo\"}");
    run(1, "tables get read -3");
    assertThat(ids(run(0, "tables rows read --index=town --equal=Rome --from=5")))
        .containsExactly("3");
    Run page = run(0, "tables rows read --from=8 --to=11 --reverse --limit=2");
    assertThat(ids(page)).containsExactly("10", "9");
    assertThat(
            ids(
                run(
                    0,
                    "tables rows read --from=8 --reverse "
                        + page.err().substring(page.err().indexOf("--page")).strip())))
        .containsExactly("8");
  }

  private static List<String> ids(Run run) {
    return run.out().lines().skip(1).map(line -> line.split("\t", 2)[0]).toList();
  }

  @Test
  void aRowIsWrittenWithItsIndexesAndAnAuditLine() {
    Table<Long, Member> table = second(kv, "put");
    try (AuditLines audit = new AuditLines()) {
      run(0, "tables put put {\"id\":1,\"email\":\"a\",\"city\":\"Oslo\"}");
      assertThat(run(0, "tables put put {\"id\":1,\"points\":4} --json").out())
          .contains("timestamp");
      assertThat(run(1, "tables put put {\"id\":2,\"email\":\"a\"}").err())
          .contains("unique index");
      assertThat(audit.of("put-row"))
          .hasSize(2)
          .allMatch(line -> line.contains("prefix=put/ row=1"));
      run(0, "tables delete put 1");
      run(1, "tables delete put 1");
      assertSound(kv, "put", table);
      run(0, "undo --yes --prefix=put/ " + String.join(" ", audit.undoOptions("delete-row")));
    }
    assertThat(table.getBy("email", "a")).isEqualTo(new Member(1, "a", "Oslo", 4, null));
  }

  @Test
  void refusalsChangeNothing() {
    first(kv, "t").insert(user(1));
    WorkQueue.builder("q", User.class).open(kv);
    List<KeyValue> before = kv.scan(KeyRange.all(), 10_000);
    String[][] refusals = {
      {"put t/row/x y", "use kv tables put t"},
      {"delete other t/schema", "use kv tables delete t"},
      {"put q/job/1 x", "use kv queues"},
      {
        "put copy/schema " + new String(requireNonNull(kv.get(bytes("t/schema"))), UTF_8),
        "cannot be written as a plain key"
      },
      {"tables get none 1", "there is no table none"},
      {"tables get q 1", "is a queue"},
      {"tables delete t one", "field id is \"one\""},
      {"tables delete t -h", "nothing was done"},
      {"tables --group=other delete t 1", "put the options after delete"},
      {"tables put t [1]", "JSON object"},
      {"tables put t {\"id\":1,\"city\":\"\uFFFD\"}", "locale"},
      {"tables put t {\"id\":1,\"mail\":2}", "field mail does not exist"},
      {"tables rows t --index=none", "its indexes are [email]"},
      {"tables rows t --equal=1", "needs --index"}
    };
    for (String[] refusal : refusals) {
      assertThat(run(2, refusal[0]).err()).contains(refusal[1]);
    }
    assertThat(kv.scan(KeyRange.all(), 10_000)).isEqualTo(before);

    List.of("map/schema {}", "map/row/1 x", "t x", "t2/row/1 x", "a/t/row/1 x")
        .forEach(entry -> run(0, "put " + entry));
  }

  @Test
  void theShellPassesItsOptionsOn(@TempDir Path dir) throws Exception {
    Table<Long, User> table = first(kv, "shell");
    Run run =
        Run.alone(
            dir,
            "tables put shell '{\"id\":1}'\ndelete shell/schema\n",
            "shell",
            "--at=" + address);
    assertThat(run.err()).contains("use kv tables delete").doesNotContain("line 1");
    assertThat(table.get(1L)).isNotNull();
  }

  @Test
  void everyKindOfDamageIsFoundAndNoRowIsDeleted() {
    Table<Long, User> old = first(kv, "bad");
    fill(kv, old, 20, TableService::user);
    old.expireAfter(9L, Duration.ofHours(1));
    run(0, "tables check bad");
    damage(1, "changed");
    damage(2, "3@");
    damage(30, "twin");
    damage(31, "twin");
    damage(9, "9@"); // loses its expiry
    kv.put(rowKey("bad", 8), requireNonNull(kv.get(rowKey("bad", 8))), Duration.ofHours(1));
    kv.delete(rowKey("bad", 4));
    kv.put(rowKey("bad", 5), bytes("{"));
    kv.put(bytes("bad/index/7/x"), bytes("x"));
    kv.put(bytes("bad/build/2"), rowKey("bad", 15));
    List<KeyValue> before = kv.scan(KeyRange.prefix(bytes("bad/row/")), 100);

    String counts =
        "\"missing_entry\":2,\"stale_entry\":4,\"wrong_expiry\":2,\"duplicate\":2,\"damaged_row\":1}";
    assertThat(run(1, "tables check bad --json").out()).contains(counts);
    assertThat(old.getBy("email", "changed")).isNull();
    try (AuditLines audit = new AuditLines()) {
      assertThat(run(1, "tables repair bad --json").out()).contains(counts);
      assertThat(audit.of("repair-table")).hasSize(2);
    }

    assertThat(kv.scan(KeyRange.prefix(bytes("bad/row/")), 100)).isEqualTo(before);
    assertThat(run(1, "tables check bad").out())
        .contains(
            "rows 2 and 3 have",
            "rows 31 and 30 have",
            "row 5 is damaged",
            "wrong index entries: 0");
    assertThat(ids(run(1, "tables rows bad"))).hasSize(20);
    List.of(3, 5, 31).forEach(id -> run(0, "tables delete bad " + id));
    run(0, "tables repair bad");
    assertSound(kv, "bad", second(kv, "bad"));
  }

  private void damage(int id, String email) {
    kv.put(rowKey("bad", id), Json.bytes(Map.of("id", id, "email", email, "city", "")));
  }

  @Test
  void aRepairCompletesABuildAndReopensOnlyWhenAsked() {
    Table<Long, Member> table = second(kv, "half");
    fill(kv, first(kv, "half"), 5, TableService::user);
    String schema = new String(requireNonNull(kv.get(bytes("half/schema"))), UTF_8);
    kv.put(
        bytes("half/schema"),
        bytes(
            "{\"undo\":\"reset\","
                + schema.substring(1).replace("\"ready\":true", "\"ready\":false")));
    kv.deletePrefix(bytes("half/index/"));

    assertThat(run(1, "tables repair half").err()).contains("--reopen");
    assertThat(run(1, "tables delete half 1").err()).contains("kv undo");
    run(0, "tables repair half --reopen");

    assertSound(kv, "half", table);
    assertThat(kv.get(bytes("half/schema"))).isEqualTo(bytes(schema));
  }
}
