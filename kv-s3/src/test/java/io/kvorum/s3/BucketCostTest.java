// SPDX-License-Identifier: Apache-2.0
package io.kvorum.s3;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static io.kvorum.s3.Nodes.bytes;
import static io.kvorum.s3.Nodes.keep;
import static io.kvorum.s3.Nodes.kept;
import static io.kvorum.s3.Nodes.open;
import static io.kvorum.s3.Nodes.put;
import static io.kvorum.s3.Nodes.random;
import static io.kvorum.s3.Nodes.restored;
import static io.kvorum.s3.Nodes.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.api.CancelledException;
import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.api.Routes;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.s3.MemoryServer.Call;
import io.kvorum.s3.MemoryServer.Fault;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The requests and bytes of backups follow the new commits, not the history or the failures. */
@Tag("slow")
@Timeout(400)
@Execution(ExecutionMode.CONCURRENT)
class BucketCostTest {

  private static final int MB = 1 << 20;

  @TempDir Path dir;

  private final MemoryServer server = new MemoryServer();
  private final S3Folder bucket = server.folder().open();
  private final Path folder = bucket.path();

  BucketCostTest() throws IOException {}

  @AfterEach
  void close() {
    bucket.close();
    server.close();
  }

  private long sent(String inKey) {
    return server.calls.stream()
        .filter(call -> call.key().contains(inKey))
        .mapToLong(call -> call.body().length)
        .sum();
  }

  @Test
  void eachObjectWithCommitsIsWrittenOnce() throws IOException {
    try (KvNode node = open(dir.resolve("node"));
        LogArchiver backup = keep(node, folder)) {
      server.calls.clear();
      Instant begin = Instant.now();
      for (int i = 0; i < 6; i++) {
        put(node, "a".repeat(500));
        kept(backup, put(node, "b".repeat(500)));
      }
      List<String> objects = server.keys("PUT", "/log-");
      assertThat(objects).hasSizeGreaterThanOrEqualTo(6).doesNotHaveDuplicates();
      assertThat(sent("")).isLessThan(sent("/log-") * 3 / 2);
      assertThat(sent("/log-")).isLessThan(12 * 500 * 5 / 4);
      long seconds = Duration.between(begin, Instant.now()).toSeconds() + 1;
      assertThat((long) server.calls.size())
          .isLessThan(seconds * 3 / 2); // a stall only lowers the rate
      assertThat(server.calls).noneMatch(call -> call.is("GET", "") || call.is("LIST", "/log/"));
    }
  }

  @Test
  void commitsWaitForTheIntervalOrTheClose() throws IOException {
    try (S3Folder seldom = server.folder().commitInterval(Duration.ofMinutes(1)).open();
        KvNode node = open(dir.resolve("node"))) {
      try (LogArchiver backup = keep(node, seldom.path())) {
        kept(backup, put(node, "at once"));
        for (int i = 0; i < 2; i++) {
          put(node, "later");
          server.calls.clear();
          until(() -> !server.keys("PUT", "/LOCK").isEmpty()); // many rounds have passed
        }
      }
      assertThat(server.keys("PUT", "/log-")).hasSize(1);
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("later");
    }
  }

  @Test
  void goingOnReadsTheLastObjectHoweverLongTheHistory() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      for (int i = 0; i < 8; i++) {
        put(node, "backup");
        backUpFirstGroup(node, folder);
      }
      try (LogArchiver backup = keep(node, folder)) {
        for (int i = 0; i < 20; i++) {
          node.kv().put(bytes("filler"), random(MB / 2, i));
        }
        kept(backup, put(node, "filled"));
        AtomicInteger refusals = new AtomicInteger(5);
        server.rule =
            call ->
                call.is("PUT", "/log-") && refusals.getAndDecrement() > 0 ? Fault.AWAY : Fault.NONE;
        server.calls.clear();
        kept(backup, put(node, "after an outage"));
        assertThat(server.keys("GET", "")).isEmpty();
      }
      MemoryServer.Item old = new MemoryServer.Item(new byte[1], "old", Instant.now(), null);
      IntStream.range(0, 50_000).forEach(i -> server.items.put("f/log/log-0_" + (1000 + i), old));
      put(node, "another keeper");
      server.calls.clear();
      server.downloaded.set(0);
      keep(node, folder).close();
      assertThat(server.calls).hasSizeLessThan(45);
      assertThat(server.downloaded.get()).isLessThan(MB / 10);
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("another keeper");

      backUpFirstGroup(node, folder);
      server.calls.clear();
      assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).hasSize(8);
      assertThat(server.items.keySet()).hasSizeLessThan(50);
      assertThat(server.calls).hasSizeLessThan(500);
    }
  }

  /** The keeper dies after it has written commits, and before it notes their end. */
  @Test
  void commitsBehindTheNotedEndCount() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      put(node, "both");
      keep(node, folder).close();
      KvNode.builder().dataDir(dir.resolve("copy")).restore(folder);
      MemoryServer.Item end = Objects.requireNonNull(server.items.get("f/END"));
      Commit unnoted = put(node, "unnoted");
      keep(node, folder).close();
      put(node, "last");
      keep(node, folder).close();
      server.items.put("f/END", end);

      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("last");
      try (KvNode copy = open(dir.resolve("copy"))) {
        String refusal = catchThrowable(() -> backUpFirstGroup(copy, folder)).getMessage();
        assertThat(refusal).contains("was still writing");
        assign(refusal);
        keep(copy, folder).close();
      }
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("both");
      assertThat(restored(folder, unnoted.timestamp(), dir)).isEqualTo("unnoted");

      assign(catchThrowable(() -> backUpFirstGroup(node, folder)).getMessage());
      put(node, "back");
      keep(node, folder).close();
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("back");
      assertThat(BackupFolder.verify(folder).problems()).isEmpty();
    }
  }

  /** Only the last run is followed beyond its noted end. */
  @Test
  void anIdleOriginalThatGetsItsFolderBackHasTheLastRun() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      put(node, "both");
      keep(node, folder).close();
      String original = Files.readAllLines(folder.resolve("END")).get(1);
      KvNode.builder().dataDir(dir.resolve("copy")).restore(folder);
      try (KvNode copy = open(dir.resolve("copy"))) {
        keep(copy, folder).close();
      }
      assign(catchThrowable(() -> backUpFirstGroup(node, folder)).getMessage());
      keep(node, folder).close();
      assertThat(Files.readAllLines(folder.resolve("END")).get(2))
          .endsWith(original.substring(original.lastIndexOf(' ')));
    }
  }

  private void assign(@Nullable String refusal) {
    BackupFolder.assign(folder, UUID.fromString(String.valueOf(refusal).replaceAll(".* ", "")));
  }

  /** Release 0.4 begins an object with its head of 28 bytes, and appends to it. */
  @Test
  void anObjectWithoutCommitsIsReplaced() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      keep(node, folder).close();
      MemoryServer.Item end = Objects.requireNonNull(server.items.get("f/END"));
      put(node, "kept");
      server.calls.clear();
      keep(node, folder).close();
      Call first =
          server.calls.stream().filter(call -> call.is("PUT", "/log-")).findFirst().orElseThrow();
      server.items.put(
          first.key(),
          new MemoryServer.Item(Arrays.copyOf(first.body(), 28), "head", Instant.now(), null));
      server.items.put("f/END", end);
      keep(node, folder).close();
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("kept");
      assertThat(BackupFolder.list(folder)).hasSize(1);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "DENIED"})
  void aBackupOfTheSameStateReplacesARottenFile(Fault ofDeletes) throws IOException {
    server.rule = call -> call.kind().startsWith("DELETE") ? ofDeletes : Fault.NONE;
    try (KvNode node = open(dir.resolve("node"))) {
      put(node, "sound");
      backUpFirstGroup(node, folder);
      server.items.replaceAll((key, old) ->
          key.endsWith(".sst")
              ? new MemoryServer.Item(
                  new byte[old.content().length], old.etag(), old.written(), old.sha256())
              : old);
      backUpFirstGroup(node, folder);
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("sound");
    }
  }

  @Test
  void aLostBackupIsTakenAnew() throws IOException {
    try (KvNode node = open(dir.resolve("node"));
        LogArchiver backup = keep(node, folder)) {
      kept(backup, put(node, "one"));
      server.items.keySet().removeIf(key -> key.endsWith("/MANIFEST"));
      server.calls.clear();
      until(() -> !server.keys("DELETE", "/unfinished-").isEmpty());
      kept(backup, put(node, "two"));
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("two");
    }
  }

  private static void addTable(KvNode node, int values) {
    for (int i = 0; i < values; i++) {
      node.kv().put(bytes(values + "/" + i), random(MB / 10, values * 1000L + i));
    }
    node.checkpoint(Nodes.PATIENCE);
  }

  @Test
  void failingFullBackupsResumeAndStayAProblemWhilePruningGoesOn() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      Backup oldest = node.backup(folder);
      put(node, "second");
      node.backup(folder);
      keep(node, folder.resolve("first")).close();
      addTable(node, 10);
      addTable(node, 30);
      server.age();
      server.calls.clear();
      Predicate<Call> isLarge = call -> call.is("PUT", ".sst") && call.body().length > 2 * MB;
      server.rule = call -> isLarge.test(call) ? Fault.TOO_LARGE : Fault.NONE;
      try (ClusterBackup keeper =
          node.keepClusterBackups(folder, Duration.ofMinutes(1), 1, Duration.ZERO)) {
        until(() -> keeper.problem().isPresent());
        put(node, "meanwhile");
        until(() -> {
          assertThat(keeper.problem()).isPresent();
          return server.calls.stream().filter(isLarge).count() >= 2
              && !BackupFolder.list(folder).contains(oldest);
        });
        assertThat(keeper.problem().orElseThrow()).hasMessageContaining("413");
        server.rule = call -> Fault.NONE;
        until(() -> keeper.problem().isEmpty());
      }
      assertThat(server.calls)
          .filteredOn(
              call -> call.is("PUT", ".sst") && call.body().length > MB / 2 && !isLarge.test(call))
          .hasSize(1);
      assertThat(server.items.keySet()).noneMatch(key -> key.contains("unfinished-"));
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("meanwhile");
    }
  }

  @Test
  void aFailedBackupIsNotSentAgain() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      addTable(node, 10);
      server.rule = call -> call.key().endsWith("/BACKUP") ? Fault.TOO_LARGE : Fault.NONE;
      for (String state : List.of("", "", "later", "last")) {
        if (!state.isEmpty()) {
          put(node, state);
        }
        assertThatThrownBy(() -> backUpFirstGroup(node, folder)).hasMessageContaining("413");
      }
      assertThat(BackupFolder.list(folder)).isEmpty();
      server.rule = call -> Fault.NONE;
      backUpFirstGroup(node, folder);
      assertThat(sent(".sst")).isBetween(MB * 9L / 10, MB * 3L / 2);
      assertThat(server.items.keySet()).filteredOn(key -> key.endsWith("/CURRENT")).hasSize(1);
      assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("last");
    }
  }

  @Test
  void aBackupThatWaitsOutAnOutageEndsWithItsNode() {
    CompletableFuture<Object> backup;
    try (KvNode node = open(dir.resolve("node"))) {
      put(node, "any");
      server.calls.clear();
      server.rule = call -> Fault.AWAY;
      backup =
          CompletableFuture.supplyAsync(
              () -> node.backup(folder), task -> new Thread(task).start());
      until(() -> server.calls.size() > 3);
    }
    assertThatThrownBy(backup::join).hasCauseInstanceOf(CancelledException.class);
  }

  @Test
  void anOutageCostsOnePartOfAnUploadAndNothingOfADownload() throws IOException {
    try (KvNode node = open(dir.resolve("node"))) {
      put(node, "large");
      addTable(node, 100);
      AtomicInteger refusals = new AtomicInteger(4);
      server.rule =
          call ->
              "2".equals(call.query().get("partNumber")) && refusals.getAndDecrement() > 0
                  ? Fault.AWAY
                  : Fault.NONE;
      backUpFirstGroup(node, folder);
      assertThat(server.calls)
          .filteredOn(call -> "1".equals(call.query().get("partNumber")))
          .hasSize(1);
    }
    Queue<Fault> faults =
        new ConcurrentLinkedQueue<>(
            List.of(Fault.CUT, Fault.AWAY, Fault.AWAY, Fault.AWAY, Fault.CUT));
    String table = server.keys("JOIN", "").get(0);
    server.rule =
        call ->
            call.is("GET", table)
                ? Objects.requireNonNullElse(faults.poll(), Fault.NONE)
                : Fault.NONE;
    server.downloaded.set(0);
    assertThat(restored(folder, MvccStore.LATEST, dir)).isEqualTo("large");
    assertThat(faults).isEmpty();
    assertThat(server.downloaded.get()).isLessThan(11L * MB);
  }

  @Test
  void momentsMoveToPages() throws IOException {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    List<Instant> moments = new ArrayList<>();
    try (KvNode node =
        KvNode.builder()
            .dataDir(dir.resolve("node"))
            .peer("n1", address)
            .requestTimeout(Nodes.PATIENCE)
            .start()) {
      until(() -> node.ready().isYes());
      node.groups().add("a", "n1=" + address).awaitLeader(Nodes.PATIENCE);
      node.groups().route(Routes.all("a"));
      for (int i = 0; i < 4; i++) {
        node.groups().sharded().put(Nodes.KEY, bytes("at " + i));
        moments.add(node.backup(folder).time());
        String text = Files.readString(folder.resolve("MOMENTS"));
        String last = text.substring(text.lastIndexOf('\n', text.length() - 2) + 1);
        BackupStorage.of(folder)
            .replace(folder.resolve("MOMENTS"), bytes(text + last.repeat(30))); // half an hour
      }
    }
    List<String> pages = server.keys("PUT", "/earlier-moments/");
    assertThat(pages).hasSize(3);
    assertThat(BackupFolder.verify(folder).problems()).isEmpty();
    Commit first = KvNode.builder().dataDir(dir.resolve("first")).restore(folder, moments.get(0));
    assertThat(CommitTimes.time(first.timestamp())).isEqualTo(moments.get(0));
    MemoryServer.Item page = Objects.requireNonNull(server.items.remove(pages.get(1)));
    assertThat(BackupFolder.verify(folder).problems()).anyMatch(text -> text.contains("are lost"));
    server.items.put(pages.get(1), page);
    try (KvNode node = KvNode.builder().dataDir(dir.resolve("node")).peer("n1", address).start()) {
      until(() -> node.ready().isYes());
      server.age();
      node.backup(folder);
      node.backup(folder);
    }
    assertThat(BackupFolder.prune(folder, 1, Duration.ZERO)).isNotEmpty();
    assertThat(server.items).doesNotContainKeys(pages.toArray(String[]::new));
    assertThat(BackupFolder.verify(folder).problems()).isEmpty();
  }
}
