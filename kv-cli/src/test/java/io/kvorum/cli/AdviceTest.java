// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.fail;

import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.internal.text.CommandText;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.cli.TableService.User;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.records.internal.tools.Findings;
import io.kvorum.records.internal.tools.Schemas;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each command that a message prints is pasted, and does what its sentence says. */
@Tag("slow")
@Timeout(400)
final class AdviceTest extends OneNodeFixture {

  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static Run paste(String message, String part, String... more) {
    Run run = Run.pasted(message, part, more);
    assertThat(run.code()).as("%s", run).isZero();
    return run;
  }

  /** The problems of {@code kv status} that name something. */
  private String problems(String name) {
    return run(0, "status")
        .out()
        .lines()
        .filter(line -> line.startsWith("problem.") && line.contains(name))
        .collect(Collectors.joining("\n"));
  }

  private String awaitProblem(String name) {
    return await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofSeconds(2))
        .until(() -> problems(name), found -> !found.isEmpty());
  }

  /** The last write of the first key below a prefix. */
  private long commitOf(String prefix) {
    try (MvccCursor cursor = kv.openCursor(KeyRange.prefix(bytes(prefix)))) {
      assertThat(cursor.next()).isTrue();
      return cursor.commitTs();
    }
  }

  /** Leaves a prefix as a command would have left it that was killed after this commit. */
  private void killAfter(String prefix, long ts) {
    List<KeyValue> then = kv.scan(KeyRange.prefix(bytes(prefix)), 10_000, ReadOptions.at(ts));
    kv.deletePrefix(bytes(prefix));
    kv.write(then.stream().map(entry -> Mutation.put(entry.key(), entry.value())).toList());
  }

  private WorkQueue<User> withDeadLetters(String name) {
    WorkQueue<User> queue = WorkQueue.builder(name, User.class).maxAttempts(1).open(kv);
    queue.enqueue(TableService.user(1));
    queue.enqueue(TableService.user(2));
    try (Workers _ = queue.work(1, job -> fail("refused"))) {
      await().atMost(PATIENCE).until(() -> queue.statistics().deadLetters() == 2);
    }
    return queue;
  }

  @Test
  void aKilledUndoIsFinishedAndNotReplacedByAWeakerOne() {
    Table<Long, User> table = TableService.first(kv, "spoiled");
    TableService.fill(kv, table, 1_010, TableService::user);
    String undo = "undo --yes --prefix=spoiled/ --timestamp=" + kv.readTimestamp();
    TableService.fill(kv, table, 1_010, id -> new User(id, id + "@", "WRONG"));
    run(0, undo + " --until=" + kv.readTimestamp());
    killAfter("spoiled/", commitOf("spoiled/row/"));

    String refusal = run(2, undo).err();
    String problem = problems("table spoiled");
    paste(problem, "undo", "--yes");

    assertThat(TableService.rows(table)).hasSize(1_010).allMatch(row -> row.city().equals("Oslo"));
    assertThat(problems("table spoiled")).isEmpty();
    assertThat(paste(refusal, "undo", "--yes", "--json").out()).contains("\"written\":0");
  }

  @Test
  void aKilledUndoFromTheNewestBackupsIsFinishedFromTheSameState(@TempDir Path dir) {
    Table<Long, User> table = TableService.first(kv, "saved");
    table.insert(TableService.user(1));
    run(0, "backup " + dir.resolve("it's"));
    table.remove(1L);
    run(0, "undo --yes --prefix=saved/ --backups=" + dir.resolve("it's"));
    killAfter("saved/", commitOf("saved/row/") - 1);
    run(0, "backup " + dir.resolve("it's"));

    paste(problems("table saved"), "undo", "--yes");

    assertThat(TableService.rows(table)).containsExactly(TableService.user(1));
  }

  @Test
  void aKilledImportIsFinishedOrItsRowsAreKept(@TempDir Path dir) {
    TableService.first(kv, "-odd").insert(TableService.user(1));
    Path file = dir.resolve("a(1)'s.jsonl");
    run(0, "export --prefix=-odd/ " + file);
    for (String way : List.of("import", "--reopen")) {
      kv.deletePrefix(bytes("-odd/"));
      run(0, "import " + file);
      killAfter("-odd/", commitOf("-odd/row/") - (way.equals("import") ? 1 : 0));

      paste(problems("table -odd"), way);

      assertThat(TableService.first(kv, "-odd").getBy("email", "1@"))
          .isEqualTo(TableService.user(1));
      assertThat(problems("table -odd")).isEmpty();
    }
  }

  @Test
  void deadLettersAreShownDiscardedBroughtBackAndRetried() {
    WorkQueue<User> queue = withDeadLetters("letters");
    String problem = problems("queue letters");
    assertThat(paste(problem, "queues jobs").out()).contains("refused");
    String undo = "undo --yes --prefix=letters/ --timestamp=" + kv.readTimestamp();
    paste(problem, "discard", "--yes");
    assertThat(problems("queue letters")).isEmpty();
    undo += " --until=" + kv.readTimestamp();

    run(0, undo);
    assertThat(queue.statistics().deadLetters()).isEqualTo(2);
    for (String way : List.of("reopen", "undo")) {
      killAfter("letters/", commitOf("letters/dead/") - (way.equals("undo") ? 0 : 1));
      paste(problems("queue letters is"), way, way.equals("undo") ? "--yes" : "--json");
      assertThat(problems("queue letters is")).isEmpty();
      run(0, undo);
    }

    paste(problems("queue letters"), "retry");
    assertThat(queue.statistics().depth()).isEqualTo(2);
    assertThat(queue.statistics().deadLetters()).isZero();
  }

  @Test
  void aQueueThatWasUsedAfterTheMistakeNeedsAReset() {
    WorkQueue<User> queue = withDeadLetters("used");
    String undo = "undo --yes --prefix=used/ --timestamp=" + kv.readTimestamp();
    run(0, "queues discard used --all --yes");
    undo += " --until=" + kv.readTimestamp();
    queue.enqueue(TableService.user(3));

    paste(run(2, undo).err(), "--overwrite", "--yes");

    assertThat(queue.statistics().deadLetters()).isEqualTo(2);
    assertThat(queue.statistics().depth()).isZero();
  }

  @Test
  void aStoppedBuildIsCompletedAndAnOverdueJobIsListed() {
    Table<Long, User> table = TableService.first(kv, "build");
    table.insert(TableService.user(1));
    kv.deletePrefix(bytes("build/index/"));
    String schema = new String(requireNonNull(kv.get(bytes("build/schema"))), UTF_8);
    kv.put(bytes("build/schema"), bytes(schema.replace("\"ready\":true", "\"ready\":false")));
    Findings findings = new Findings(Schemas.of(kv));
    Supplier<List<Findings.Finding>> later =
        () ->
            findings.find(
                Schemas.of(kv).describe("build").stream().toList(), Instant.now().plus(PATIENCE));

    paste(
        CommandText.completed(later.get().get(0).text(), any -> List.of("--at", address)),
        "repair");
    assertThat(later.get()).isEmpty();
    assertThat(table.getBy("email", "1@")).isEqualTo(TableService.user(1));

    WorkQueue.Builder<User> slow =
        WorkQueue.builder("slow", User.class).backoff(Duration.ofHours(1), Duration.ofHours(1));
    WorkQueue<User> queue = slow.open(kv);
    String id =
        slow.clock(InstantSource.offset(InstantSource.system(), Duration.ofHours(-1)))
            .open(kv)
            .enqueue(TableService.user(1));
    try (Workers _ = queue.work(1, job -> fail("down"))) {
      assertThat(paste(awaitProblem("queue slow has a job that was due"), "queues jobs").out())
          .contains(id);
    }
  }

  @Test
  void aStuckLockIsFreedAndAGrowingPrefixIsShown() throws Exception {
    String name = "-it's \\ (\u00e4)\n";
    try (Lease holder = Lease.open(kv, PATIENCE);
        Lease waiter = Lease.open(kv, PATIENCE)) {
      assertThat(holder.tryLock(name)).isNotNull();
      CompletableFuture<HeldLock> next = waiter.lockAsync(name, Duration.ofHours(1));
      for (int i = 0; i < 100; i++) {
        kv.put(bytes("events/" + i), new byte[30_000]);
      }
      assertThat(paste(awaitProblem("events/"), "sizes").out()).contains("events/*");

      paste(awaitProblem("The lock"), "locks release");

      assertThat(next.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isNotNull();
      assertThat(problems("The lock")).isEmpty();
    }
  }

  @Test
  void aFailedUniqueIndexNamesTheCommandThatListsAllDuplicates() {
    Table<Long, User> table = Table.builder("twins", User.class, "id", Long.class).open(kv);
    TableService.fill(kv, table, 5, id -> new User(id, id / 2 + "@", "Oslo"));
    Throwable failure = catchThrowable(() -> TableService.first(kv, "twins"));
    assertThat(failure).isInstanceOf(DuplicateKeyException.class);

    Run check =
        Run.pasted(
            CommandText.completed(
                String.valueOf(failure.getMessage()), any -> List.of("--at", address)),
            "check",
            "--json");

    assertThat(check.code()).isOne();
    assertThat(check.out())
        .contains(
            "\"row\":\"0\",\"detail\":\"1\"", "\"row\":\"2\",\"detail\":\"3\"", "\"duplicate\":2");
    run(0, "tables check twins --unique id,city");
    run(2, "tables check twins --unique mail");
  }
}
