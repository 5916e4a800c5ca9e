// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static io.kvorum.cli.TableService.assertSound;
import static io.kvorum.cli.TableService.bytes;
import static io.kvorum.cli.TableService.fill;
import static io.kvorum.cli.TableService.first;
import static io.kvorum.cli.TableService.rowKey;
import static io.kvorum.cli.TableService.rows;
import static io.kvorum.cli.TableService.second;
import static io.kvorum.cli.TableService.user;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.KeyRange;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.Routes;
import io.kvorum.cli.TableService.Member;
import io.kvorum.cli.TableService.User;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.internal.Json;
import io.kvorum.records.internal.tools.Reversal;
import io.kvorum.records.internal.tools.Schemas;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every writing command in random order, whole and interrupted, while two versions of a
 * service write. The table and the queue are each split over two groups. The seed decides the
 * commands and their data, but not the schedule of the threads.
 */
@Tag("slow")
@Timeout(1200)
@SuppressWarnings("NullAway.Init")
final class WritingCommandsTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final int ROWS = 1200; // more than one commit takes
  private static final int BUSY_ROWS = 20;

  private enum Step {
    PUT_KEY,
    DELETE_KEY,
    IMPORT_KEYS,
    PUT_ROW,
    DELETE_ROW,
    IMPORT_ROWS,
    REPAIR,
    UNDO,
    UNDO_UNTIL,
    UNDO_OVERWRITE,
    UNDO_BOTH,
    RETRY,
    DISCARD,
    REOPEN
  }

  private record Turn(Step step, boolean isInterrupted) {}

  @TempDir Path dir;
  private final long seed = seed();
  private final Random random = new Random(seed);
  private final AtomicInteger firstWrites = new AtomicInteger();
  private final AtomicInteger secondWrites = new AtomicInteger();
  private final AtomicInteger values = new AtomicInteger();
  private volatile boolean isServing = true;
  private ReplicatedKv kv;
  private String at;
  private Table<Long, User> older;
  private Table<Long, Member> newer;
  private WorkQueue<User> queue;
  private int leftClosed;

  private static long seed() {
    return "random".equals(System.getProperty("kvorum.seed"))
        ? new Random().nextLong()
        : Long.getLong("kvorum.seed", 1);
  }

  @Test
  void everyIndexEqualsAScanAndBothVersionsGoOn() throws Exception {
    try (LocalCluster cluster =
        LocalCluster.start(dir.resolve("cluster"), 1, node -> node.requestTimeout(PATIENCE))) {
      setUp(cluster);
      List<FutureTask<?>> service =
          List.of(
              serve(
                  firstWrites,
                  id -> older.put(new User(id, email(id), "Rome"), Duration.ofDays(1))),
              serve(
                  secondWrites,
                  id -> {
                    newer.remove(id);
                    newer.put(new Member(id, email(id), "Bern", 1, email(id)));
                  }));
      List<Turn> turns = new ArrayList<>();
      for (int round = 0; round < 2 * Integer.getInteger("kvorum.effort", 1); round++) {
        for (Step step : Step.values()) {
          turns.add(new Turn(step, round % 2 == 1));
        }
      }

      Collections.shuffle(turns, random);
      try {
        for (Turn turn : turns) {
          System.out.println("seed " + seed + ": " + turn);
          take(turn);
          verify(service);
        }
      } finally {
        isServing = false;
        for (FutureTask<?> version : service) {
          version.get();
        }
      }
      assertThat(leftClosed).as("undos that were interrupted in time").isPositive();
    }
  }

  @Test
  void aNamedGroupFindsTheSchemaInAnother() {
    try (LocalCluster cluster =
        LocalCluster.start(dir.resolve("cluster"), 1, node -> node.requestTimeout(PATIENCE))) {
      setUp(cluster);
      expect(2, run("put", "--group=other", "t/index/1/x", "x"));
      assertThat(run("tables").out()).containsPattern("t: ~?1,\\d+ rows");
      kv.delete(bytes("t/schema"));
      expect(0, run("put", "--group=other", "t/index/1/x", "x"));
    }
  }

  private void setUp(LocalCluster cluster) {
    KvNode node = cluster.awaitLeader();
    await().atMost(PATIENCE).until(() -> node.featureLevel() >= 4);
    node.groups().route(Routes.all(KvGroups.FIRST));
    node.groups().add("other", cluster.group());
    node.groups().move(KeyRange.of(bytes("q/job/"), bytes("t/row/")), "other", PATIENCE);
    kv = node.kv();
    at = "--at=" + cluster.address(node.id());
    older = first(kv, "t");
    newer = second(kv, "t");
    queue = WorkQueue.builder("q", User.class).maxAttempts(1).open(kv);
    fill(kv, older, ROWS, TableService::user);
    expect(0, run("export", "--prefix=t/", dir.resolve("keys.jsonl").toString()));
  }

  private FutureTask<?> serve(AtomicInteger writes, LongConsumer write) {
    Random own = new Random(random.nextLong());
    return start(() -> {
      while (isServing) {
        try {
          write.accept(own.nextInt(BUSY_ROWS));
          writes.incrementAndGet();
        } catch (SchemaException e) {
          assertThat(e).hasMessageContaining("kv undo is writing");
        }
        Thread.sleep(30); // limits the load
      }
      return true;
    });
  }

  private static FutureTask<?> start(Callable<?> work) {
    FutureTask<?> task = new FutureTask<>(work);
    new Thread(task).start();
    return task;
  }

  private void take(Turn turn) throws Exception {
    List<Member> before = quietRows();
    long id = before.get(random.nextInt(before.size())).id();
    String key = new String(rowKey("t", id), UTF_8);
    switch (turn.step()) {
      case PUT_KEY -> expect(2, run("put", random.nextBoolean() ? key : "q/job/1", "{}"));
      case DELETE_KEY -> expect(2, run("delete", random.nextBoolean() ? key : "t/schema"));
      case IMPORT_KEYS -> expect(2, run("import", dir.resolve("keys.jsonl").toString()));
      case PUT_ROW -> {
        String email = email(id);
        complete(turn, "tables", "put", "t", Json.text(Map.of("id", id, "email", email)));
        assertThat(newer.getBy("email", email)).isNotNull();
        expect(1, run("tables", "put", "t", Json.text(Map.of("id", -1, "email", email))));
      }
      case DELETE_ROW -> { // one commit, and a second run would find no row
        expect(0, run("tables", "delete", "t", Long.toString(id)));
        assertThat(older.get(id)).isNull();
      }
      case IMPORT_ROWS -> {
        String town = "town" + values.incrementAndGet();
        Path file =
            Files.writeString(
                dir.resolve("rows.csv"),
                before.stream()
                    .map(row -> row.id() + "," + email(row.id()) + "," + town + "\n")
                    .collect(Collectors.joining("", "id,email,town\n", "")));
        complete(turn, "tables", "import", "t", file.toString());
        assertThat(newer.entriesBy("town").under(town).count()).isEqualTo(before.size());
      }
      case REPAIR -> {
        kv.deletePrefix(bytes("t/index/" + (1 + random.nextInt(3)) + "/"));
        complete(turn, "tables", "repair", "t");
      }
      case UNDO, UNDO_UNTIL, UNDO_OVERWRITE, UNDO_BOTH -> {
        complete(turn, spoil(turn.step(), before));
        assertThat(quietRows()).isEqualTo(before);
      }
      case REOPEN -> {
        IntStream.range(0, 100).forEach(job -> queue.enqueue(user(job)));
        long depth = queue.statistics().depth();
        byte[] schema = kv.get(bytes("q/schema"));
        Schemas.of(kv)
            .reversal("q", new Reversal.History(schema, false, null, schema), true)
            .close();
        kv.deletePrefix(bytes("q/live/"));
        kv.deletePrefix(bytes("q/count/"));
        interrupt(turn, "queues", "reopen", "q");
        Run last = run("queues", "reopen", "q");
        expect(turn.isInterrupted() && last.err().contains("already open") ? 2 : 0, last);
        assertThat(queue.statistics().depth()).isEqualTo(depth);
        try (var _ = WorkQueue.builder("q", User.class).open(kv).work(8, job -> {})) {
          await().atMost(PATIENCE).until(() -> queue.statistics().depth() == 0);
        }
      }
      case RETRY, DISCARD -> {
        buryJobs();
        complete(
            turn,
            (turn.step() == Step.RETRY ? "queues retry q --all" : "queues discard q --all --yes")
                .split(" ", -1));
        assertThat(queue.statistics().deadLetters()).isZero();
      }
    }
  }

  /**
   * Deletes rows, and perhaps passes their unique values on. Returns the command that undoes it.
   */
  private String[] spoil(Step step, List<Member> before) {
    List<String> undo =
        new ArrayList<>(List.of("undo", "--yes", "--prefix=t/", "--timestamp=" + now()));
    int shift = 1 + random.nextInt(before.size() / 2);
    kv.transact(tx -> {
      before.forEach(row -> older.in(tx).remove(row.id()));
      for (int i = shift; i < before.size() && step != Step.UNDO; i++) {
        older.in(tx).insert(new User(before.get(i).id(), before.get(i - shift).email(), "WRONG"));
      }
      return null;
    });
    if (step == Step.UNDO_UNTIL || step == Step.UNDO_BOTH) {
      undo.add("--until=" + now());
    }
    if (step == Step.UNDO_OVERWRITE || step == Step.UNDO_BOTH) {
      undo.add("--overwrite");
    }
    return undo.toArray(String[]::new);
  }

  private void buryJobs() {
    IntStream.range(0, 5).forEach(id -> queue.enqueue(user(id)));
    try (var _ =
        queue.work(
            2,
            job -> {
              throw new IOException("the job fails");
            })) {
      await().atMost(PATIENCE).until(() -> queue.statistics().depth() == 0);
    }
  }

  /**
   * Runs a command to its end, perhaps after a run that is interrupted once it has begun to write.
   */
  private void complete(Turn turn, String... words) throws Exception {
    interrupt(turn, words);
    expect(0, run(words));
  }

  private void interrupt(Turn turn, String... words) throws InterruptedException {
    if (turn.isInterrupted()) {
      Supplier<Object> state =
          () ->
              List.of(
                  Arrays.hashCode(kv.get(rowKey("t", BUSY_ROWS))),
                  queue.statistics().deadLetters(),
                  count("q/live/ready/"),
                  turn.step() == Step.REPAIR ? (count("t/index/") + 200) / 400 : 0);
      Object untouched = state.get();
      Thread command = new Thread(() -> System.out.println("interrupted: " + run(words)));
      command.start();
      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> !command.isAlive() || !state.get().equals(untouched));
      command.join(1 + random.nextInt(100));
      command.interrupt();
      command.join();
      if (Schemas.of(kv).describe("t").orElseThrow().isClosed()) {
        leftClosed++;
      } else if (turn.step() != Step.REPAIR) {
        assertSound(kv, "t", newer);
      }
    }
  }

  private void verify(List<FutureTask<?>> service) {
    assertSound(kv, "t", newer);
    expect(0, run("tables", "check", "t"));
    assertThat(queue.statistics().depth()).isEqualTo(count("q/job/"));
    assertThat(queue.statistics().deadLetters()).isEqualTo(count("q/dead/"));
    first(kv, "t");
    second(kv, "t");
    firstWrites.set(0);
    secondWrites.set(0);
    await()
        .atMost(PATIENCE)
        .failFast(() -> service.stream().anyMatch(FutureTask::isDone))
        .until(() -> firstWrites.get() > 1 && secondWrites.get() > 1);
  }

  private List<Member> quietRows() {
    return rows(newer).stream().filter(row -> row.id() >= BUSY_ROWS).toList();
  }

  private String email(long id) {
    return id + "@" + values.incrementAndGet();
  }

  private long count(String prefix) {
    return kv.entries(KeyRange.prefix(bytes(prefix))).count();
  }

  private long now() {
    return kv.readTimestamp(KeyRange.prefix(bytes("t/")), ReadOptions.linearizable());
  }

  private Run run(String... words) {
    return Run.of(Stream.concat(Stream.of(words), Stream.of(at)).toArray(String[]::new));
  }

  private void expect(int code, Run run) {
    assertThat(run.code()).as("seed %d: %s", seed, run).isEqualTo(code);
  }
}
