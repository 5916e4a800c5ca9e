// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Codec;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvMap;
import io.kvorum.api.LargeValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.WriteConflictException;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.internal.client.KvClient;
import io.kvorum.records.DuplicateKeyException;
import io.kvorum.records.SchemaException;
import io.kvorum.records.Table;
import io.kvorum.records.WorkQueue;
import io.kvorum.records.Workers;
import io.kvorum.testkit.GeneratedValue;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv undo} from the history of three nodes, called at a follower. */
@Tag("slow")
@Tag("gate")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
final class UndoTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final GeneratedValue LARGE = new GeneratedValue(1, 5 << 20);

  record User(long id, String email) {}

  private Path folder;
  private LocalCluster cluster;
  private ReplicatedKv kv;
  private String at;

  @BeforeAll
  void start(@TempDir Path dir) {
    folder = dir;
    cluster =
        LocalCluster.start(
            dir,
            3,
            node ->
                node.electionTimeout(Duration.ofSeconds(2), Duration.ofSeconds(4))
                    .requestTimeout(PATIENCE));
    kv = cluster.awaitKv();
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.running().stream().allMatch(node -> node.featureLevel() >= 4));
    at = "--at=" + cluster.address(cluster.awaitFollower().id());
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void aClearedMapComesBackByItsAuditLine() throws IOException {
    KvMap<String, String> map = map("cleared/");
    kv.write(
        IntStream.range(0, 2_500)
            .mapToObj(i -> Mutation.put(bytes("cleared/" + i), bytes("v" + i)))
            .toList());
    kv.put(bytes("cleared/ttl"), bytes("t"), Duration.ofHours(1));
    kv.put(bytes("cleared/far"), bytes("t"), Duration.ofDays(900 * 365));
    kv.putStream(bytes("cleared/large"), LARGE.stream(), Duration.ofHours(2));
    var expiries = List.of(kv.expiryOf(bytes("cleared/ttl")), kv.expiryOf(bytes("cleared/large")));
    String[] moment;
    try (AuditLines audit = new AuditLines()) {
      map.clear();
      moment = audit.undoOptions("delete-prefix");
      assertThat(audit.of("delete-prefix"))
          .singleElement()
          .asString()
          .contains("time=20", "prefix=cleared/", "UndoTest.aClearedMapComesBack");
    }
    map.put("7", "newer");
    map.put("added", "newer");

    Run shown = undo("cleared/", moment[0], "--dry-run");
    assertThat(shown.out())
        .contains(
            "bring back  cleared/0", "bring back: 2502, replace: 0, delete: 0, keep newer: 2");
    assertThat(Run.answering("no\n", () -> {}, "undo", at, "--prefix=cleared/", moment[0]).code())
        .isEqualTo(1);
    assertThat(entries("cleared/")).hasSize(2);

    try (AuditLines audit = new AuditLines()) {
      assertThat(undo("cleared/", moment[0], moment[1], "--yes").out()).contains("Done: 2502 keys");
      assertThat(audit.of("undo"))
          .hasSize(2)
          .last()
          .asString()
          .contains("outcome=done keys=2502 timestamp=", "from=127.0.0.1:");
    }
    assertThat(entries("cleared/"))
        .hasSize(2_504)
        .containsEntry("7", "newer")
        .containsEntry("2499", "v2499");
    assertLarge("cleared/large", LARGE);
    assertThat(List.of(kv.expiryOf(bytes("cleared/ttl")), kv.expiryOf(bytes("cleared/large"))))
        .isEqualTo(expiries);
    assertThat(undo("cleared/", moment[0], "--yes", "--json").out())
        .contains("\"bring_back\":0", "\"keep_newer\":2", "\"unchanged\":2502", "\"written\":0");
  }

  @Test
  void aBadImportIsRevertedAndLaterWritesStay() throws IOException {
    KvMap<String, String> map = map("imported/");
    List.of("a", "b", "c", "other").forEach(key -> map.put(key, "good"));
    Path file =
        Files.writeString(
            folder.resolve("bad.csv"),
            "key,value\nimported/a,bad\nimported/b,bad\nimported/c,bad\nimported/new,bad\n");
    String[] span;
    try (AuditLines audit = new AuditLines()) {
      Run imported = Run.of("import", at, file.toString());
      span = audit.undoOptions("import");
      assertThat(imported.err()).contains("may have been overwritten", span[0].replace('=', ' '));
      assertThat(audit.of("import").get(0)).contains("bad.csv", "prefix=imported/ outcome=started");
    }
    map.put("b", "later");
    map.remove("c");
    map.put("other", "later");

    assertThat(undo("imported/", span[0], span[1], "--yes").out())
        .contains("replace: 1, delete: 1, keep newer: 2");
    assertThat(entries("imported/")).isEqualTo(Map.of("a", "good", "b", "later", "other", "later"));
    undo("imported/", span[0], span[1], "--yes", "--overwrite");
    assertThat(entries("imported/"))
        .isEqualTo(Map.of("a", "good", "b", "good", "c", "good", "other", "later"));
    undo("imported/", span[0], "--yes", "--overwrite");
    assertThat(entries("imported/")).containsEntry("other", "good");

    assertThat(Run.of("import", at, "--keep-existing", file.toString()).err())
        .contains("3 entries were left out", "imported 1 entries");
    assertThat(entries("imported/")).containsEntry("a", "good").containsEntry("new", "bad");
  }

  @Test
  void writesAfterThePreviewStay() throws IOException {
    KvMap<String, String> map = map("raced/");
    List.of("deleted", "hot", "quiet", "replaced", "was-large").forEach(key -> map.put(key, "old"));
    kv.putStream(bytes("raced/large"), LARGE.stream());
    long before = kv.readTimestamp();
    map.clear();
    map.put("replaced", "bad");
    kv.putStream(bytes("raced/was-large"), LARGE.stream());
    long until = kv.readTimestamp();
    GeneratedValue other = new GeneratedValue(2, LARGE.length());
    AtomicBoolean writes = new AtomicBoolean(true);
    List<CompletableFuture<Void>> writers = new ArrayList<>();

    Run run =
        Run.answering(
            "yes\n",
            () -> {
              List.of("deleted", "hot", "large", "replaced").forEach(key -> map.put(key, "racer"));
              kv.putStream(bytes("raced/was-large"), other.stream());
              writers.add(
                  CompletableFuture.runAsync(() -> {
                    while (writes.get()) {
                      map.put("hot", "racer");
                    }
                  }));
            },
            "undo",
            at,
            "--prefix=raced/",
            "--timestamp=" + before,
            "--until=" + until);
    writes.set(false);
    writers.forEach(CompletableFuture::join);

    assertThat(run.out()).as(run.err()).contains("Done: 1 keys were changed. 5 others");
    assertThat(entries("raced/"))
        .isEqualTo(
            Map.of(
                "deleted",
                "racer",
                "hot",
                "racer",
                "large",
                "racer",
                "quiet",
                "old",
                "replaced",
                "racer",
                "was-large",
                "large"));
    assertLarge("raced/was-large", other);
  }

  @Test
  void aStreamLosesToAWriteInItsLastMoment() {
    byte[] key = bytes("last/moment");
    for (GeneratedValue value : List.of(LARGE, new GeneratedValue(3, 100))) {
      assertThatThrownBy(() ->
              ((KvClient) kv)
                  .putStreamIfUnchanged(
                      new Mutation.Put(key, new byte[0], 0),
                      value.stream(),
                      () -> kv.put(key, bytes("racer")).timestamp() - 1))
          .isInstanceOf(WriteConflictException.class);
      assertThat(kv.get(key)).isEqualTo(bytes("racer"));
    }
  }

  @Test
  void locksSessionsAndExpiredEntriesDoNotComeBack() {
    kv.put(bytes("kvorum.session/head/1"), bytes("logged in"));
    kv.put(bytes("kvorum.short"), bytes("x"), Duration.ofSeconds(2));
    long before;
    try (Lease lease = Lease.open(kv, PATIENCE);
        var _ = lease.lock("job", PATIENCE)) {
      before = kv.put(bytes("kvorum.mine"), bytes("x"), Duration.ofHours(1)).timestamp();
    }
    await().atMost(PATIENCE).until(() -> !kv.exists(bytes("kvorum.short")));
    kv.deletePrefix(bytes("kvorum."));

    assertThat(undo("kvorum.", "--timestamp=" + before, "--yes").out()).contains("left out: 2");
    assertThat(entries("kvorum.")).containsOnlyKeys("mine");
    undo("kvorum.session/", "--timestamp=" + before, "--yes");
    assertThat(entries("kvorum.")).containsOnlyKeys("mine", "session/head/1");
  }

  @Test
  void aTableComesBackWithItsIndex() {
    Table<Long, User> users = table("whole");
    users.insert(new User(1, "ann"));
    String before = "--timestamp=" + (kv.deletePrefix(bytes("whole/")).timestamp() - 1);

    Run part = Run.of("undo", at, "--prefix=whole/row/", before, "--yes");
    assertThat(part.code()).isEqualTo(2);
    assertThat(part.err()).contains("part of table whole", "--prefix whole/");
    assertThat(undo("whole", before, "--yes").out()).contains("Done: 1 row was");
    assertThat(users.getBy("email", "ann")).isEqualTo(new User(1, "ann"));
    assertThatThrownBy(() -> users.insert(new User(2, "ann")))
        .isInstanceOf(DuplicateKeyException.class);
  }

  @Test
  void rowsJoinNewerOnesUnlessAUniqueValueIsTaken() {
    Table<Long, User> users = table("live");
    users.insert(new User(1, "ann"));
    users.insert(new User(2, "bob"));
    String before = "--timestamp=" + kv.readTimestamp();
    users.remove(1L);
    users.put(new User(2, "robert"));

    Run raced =
        Run.answering(
            "yes\n", () -> users.insert(new User(3, "ann")), "undo", at, "--prefix=live/", before);
    assertThat(raced.code()).isEqualTo(1);
    assertThat(raced.err()).contains("two rows would have the same value in a unique index");
    assertThat(Run.of("undo", at, "--prefix=live/", before, "--yes").code()).isEqualTo(2);
    assertThat(users.get(1L)).isNull();

    users.put(new User(3, "cy")); // the table is open again
    undo("live/", before, "--yes");
    assertThat(users.entriesBy("email").stream().map(row -> row.getValue().email()))
        .containsExactly("ann", "cy", "robert");
    undo("live/", before, "--yes", "--overwrite");
    assertThat(users.entriesBy("email").stream().map(row -> row.getValue().email()))
        .containsExactly("ann", "bob");
  }

  @Test
  void anInterruptedMergeIsEndedWithoutTheOldMoment() {
    Table<Long, User> users = table("merged");
    users.insert(new User(1, "ann"));
    String before = "--timestamp=" + kv.readTimestamp();
    users.remove(1L);
    undo("merged/", before, "--yes");
    loseLastCommit("merged/schema");
    assertThatThrownBy(() -> users.insert(new User(2, "bob"))).isInstanceOf(SchemaException.class);

    undo("merged/", "--timestamp=" + kv.readTimestamp(), "--yes");
    users.insert(new User(2, "bob"));
    assertThat(table("merged").getBy("email", "ann")).isEqualTo(new User(1, "ann"));
  }

  @Test
  void anInterruptedResetIsNotMerged() {
    Table<Long, User> users = table("reset");
    users.insert(new User(1, "ann"));
    String before = "--timestamp=" + kv.readTimestamp();
    users.insert(new User(2, "bob"));
    byte[] row = kv.reverseScan(KeyRange.prefix(bytes("reset/row/")), 1).get(0).key();
    byte[] bob = Objects.requireNonNull(kv.get(row));
    undo("reset/", before, "--yes", "--overwrite");
    loseLastCommit("reset/schema");
    kv.put(row, bob); // the run has deleted only its index entry

    assertThat(Run.of("undo", at, "--prefix=reset/", before, "--yes").err())
        .contains("--overwrite was interrupted");
    String now = "--timestamp=" + kv.readTimestamp();
    assertThat(Run.of("undo", at, "--prefix=reset/", now, "--yes", "--overwrite").err())
        .contains("choose an earlier one");
    assertThatThrownBy(() -> table("reset")).hasMessageContaining("kv undo");
    undo("reset/", before, "--yes", "--overwrite");
    assertThat(table("reset").get(2L)).isNull();
  }

  @Test
  void tablesAndQueuesThatTheMistakeHasNotTouchedStay() {
    Table<Long, User> users = table("app-users");
    WorkQueue<User> mails = WorkQueue.builder("app-mails", User.class).open(kv);
    users.insert(new User(1, "ann"));
    mails.enqueue(new User(1, "ann"));
    kv.put(bytes("app-key"), bytes("good"));
    long bad = kv.put(bytes("app-key"), bytes("bad")).timestamp();
    users.remove(1L);
    users.insert(new User(2, "bob"));
    mails.enqueue(new User(2, "bob"));

    undo("app-", "--timestamp=" + (bad - 1), "--until=" + bad, "--yes", "--overwrite");
    assertThat(kv.get(bytes("app-key"))).isEqualTo(bytes("good"));
    assertThat(users.entriesBy("email").stream().map(row -> row.getValue().email()))
        .containsExactly("bob");
    assertThat(mails.statistics().depth()).isEqualTo(2);
  }

  @Test
  void aUniqueValueThatHasChangedHandsAmongLivingRowsIsNoConflict() {
    Table<Long, User> users = table("handed");
    users.insert(new User(1, "ann"));
    users.insert(new User(2, "bob"));
    String before = "--timestamp=" + kv.readTimestamp();
    users.put(new User(1, "anna"));
    users.insert(new User(3, "ann"));
    users.remove(2L);

    undo("handed/", before, "--yes");
    assertThat(users.entriesBy("email").stream().map(row -> row.getValue().id()))
        .containsExactly(3L, 1L, 2L);
  }

  @Test
  void aProducerIsRefusedDuringTheUndoOfItsQueue() {
    WorkQueue<User> jobs = WorkQueue.builder("busy", User.class).open(kv);
    kv.transact(tx -> {
      IntStream.range(0, 500).forEach(id -> jobs.in(tx).enqueue(new User(id, "old")));
      return true;
    });
    String before = "--timestamp=" + (kv.deletePrefix(bytes("busy/")).timestamp() - 1);
    AtomicBoolean writes = new AtomicBoolean(true);
    CompletableFuture<Void> producer =
        CompletableFuture.runAsync(() -> {
          while (writes.get()) {
            try {
              jobs.enqueue(new User(0, "new"));
            } catch (SchemaException closed) {
              return;
            }
          }
        });
    Run run = Run.of("undo", at, "--prefix=busy/", before, "--yes", "--overwrite");
    writes.set(false);
    producer.join();

    assertThat(run.code()).as(run.err()).isZero();
    assertThat(jobs.statistics().depth()).isEqualTo(entries("busy/job/").size());
  }

  @Test
  void jobsThatAnUndoBringsBackRunAgainInTheSameWorkers() {
    WorkQueue<User> jobs =
        WorkQueue.builder("again", User.class).lease(Duration.ofSeconds(6)).open(kv);
    CountDownLatch proceed = new CountDownLatch(1);
    List<Long> ran = new CopyOnWriteArrayList<>();
    try (Workers _ =
        jobs.work(
            2,
            job -> {
              ran.add(job.payload().id());
              proceed.await();
            })) {
      Stream.of(1, 2, 3).forEach(id -> jobs.enqueue(new User(id, "ann")));
      await().atMost(PATIENCE).until(() -> ran.size() == 2);
      String before = "--timestamp=" + kv.readTimestamp();
      proceed.countDown();
      await().atMost(PATIENCE).until(() -> jobs.statistics().depth() == 0);

      undo("again/", before, "--yes", "--overwrite");
      await().atMost(PATIENCE).until(() -> jobs.statistics().depth() == 0);
    }
    assertThat(ran).containsExactlyInAnyOrder(1L, 1L, 2L, 2L, 3L, 3L);
  }

  @Test
  void aPrefixDeleteIsAuditedAfterItsCallerHasGivenUp() {
    try (AuditLines audit = new AuditLines()) {
      kv.deletePrefixAsync(bytes("given-up/")).cancel(false);
      await().atMost(PATIENCE).until(() -> !audit.of("delete-prefix").isEmpty());
    }
  }

  /** Leaves the key as if the last undo had been killed before its last commit. */
  private void loseLastCommit(String name) {
    byte[] key = bytes(name);
    try (MvccCursor cursor = kv.openCursor(KeyRange.only(key))) {
      assertThat(cursor.next()).isTrue();
      byte[] earlier = kv.get(key, ReadOptions.at(cursor.commitTs() - 1));
      kv.write(List.of(earlier == null ? Mutation.delete(key) : Mutation.put(key, earlier)));
    }
  }

  @Test
  void aQueueComesBackOnlyAsAWhole() {
    WorkQueue<User> mails = WorkQueue.builder("mails", User.class).open(kv);
    mails.enqueue(new User(1, "ann"));
    String before = "--timestamp=" + (kv.deletePrefix(bytes("mails/")).timestamp() - 1);
    assertThat(undo("mails/", before, "--yes").err()).contains("Stop its producers and workers");
    assertThat(mails.statistics().depth()).isEqualTo(1);

    kv.deletePrefix(bytes("mails/job/"));
    mails.enqueue(new User(2, "bob"));
    assertThat(Run.of("undo", at, "--prefix=mails/", before, "--yes").err())
        .contains("it has been used since");
  }

  @Test
  void aDeleteByHandIsUndoneAndThePastIsExported() throws IOException {
    map("hand/").put("k", "v");
    try (AuditLines audit = new AuditLines()) {
      assertThat(Run.of("delete", at, "hand/k").code()).isZero();
      String[] span = audit.undoOptions("delete");
      assertThat(Run.of("export", at, "--prefix=hand/", span[0], folder + "/past").code()).isZero();
      assertThat(Files.readString(folder.resolve("past"))).contains("hand/k");
      undo("hand/", span[0], span[1], "--yes");
    }
    assertThat(entries("hand/")).containsOnlyKeys("k");
  }

  @Test
  void badOptionsChangeNothing() {
    String now = "--timestamp=" + kv.readTimestamp();
    Map.of(
            "--prefix=a",
            "specify a time before",
            "--prefix=a --time=2999-01-01T00:00:00Z",
            "in the future",
            "--prefix=a --time=2001-01-01T00:00:00Z --overwrite",
            "--backups FOLDER",
            "--prefix=a --time=yesterday",
            "not a time with a zone",
            "--prefix=a --timestamp=1780000000000",
            "not a commit timestamp",
            "--prefix=a --until=2001-01-01T00:00:00Z " + now,
            "earlier",
            "--prefix=kvorum.lock/ " + now,
            "locks are not",
            "--prefix=a --backups=/no/such/folder",
            "there is no backup",
            "--prefix=a --temp-dir=/no/such/folder " + now,
            "no temporary folder")
        .forEach((options, message) -> {
          Run run = Run.of(words(List.of("undo", at, "--yes"), options.split(" ", -1)));
          assertThat(run.err()).contains(message);
          assertThat(run.code()).as(options).isEqualTo(2);
        });
  }

  private Table<Long, User> table(String name) {
    return Table.builder(name, User.class, "id", Long.class).uniqueIndex("email", "email").open(kv);
  }

  private KvMap<String, String> map(String prefix) {
    return kv.map(prefix, Codec.utf8(), Codec.utf8());
  }

  private Run undo(String prefix, String... options) {
    Run run = Run.of(words(List.of("undo", at, "--prefix=" + prefix), options));
    assertThat(run.code()).as(run.err()).isZero();
    return run;
  }

  private Map<String, String> entries(String prefix) {
    Map<String, String> found = new TreeMap<>();
    kv.scan(KeyRange.prefix(bytes(prefix)), 10_000)
        .forEach(entry ->
            found.put(
                new String(entry.key(), UTF_8).substring(prefix.length()),
                entry.isLarge() ? "large" : new String(entry.value(), UTF_8)));
    return found;
  }

  private void assertLarge(String key, GeneratedValue expected) throws IOException {
    try (LargeValue value = Objects.requireNonNull(kv.openStream(bytes(key)))) {
      expected.check(value);
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String[] words(List<String> first, String... rest) {
    return Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new);
  }
}
