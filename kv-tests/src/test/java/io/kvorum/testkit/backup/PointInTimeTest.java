// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.raft.Archivers.backUpFirstGroup;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KeyValue;
import io.kvorum.api.Mutation;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.Update;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.Backup;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.cluster.restore.Restore;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.rocks.RocksMvccStore;
import io.kvorum.testkit.Seeds;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What is restored to a timestamp is the state of that timestamp, by a recorded history. */
@Timeout(600)
@Tag("slow")
class PointInTimeTest {

  private static final int RESTORES = Integer.getInteger("kvorum.effort", 1) > 1 ? 100 : 6;
  private static final Duration SELDOM = Duration.ofDays(1);

  @TempDir Path folder;
  private final long seed = Seeds.of(PointInTimeTest.class);
  private final Random random = new Random(seed);

  /** The content after each commit, by its timestamp. */
  private final TreeMap<Long, Map<String, String>> history = new TreeMap<>();

  private final TreeMap<String, String> now = new TreeMap<>();
  private Path backups = Path.of("");

  @BeforeEach
  void name() {
    backups = folder.resolve("backups");
  }

  @Test
  void everyMomentComesBackAsItWas() throws IOException {
    Path data = folder.resolve("data");
    try (KvNode node = KvNode.open(data);
        LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
      node.awaitLeader(Duration.ofSeconds(30));
      write(node.kv(), 60);
      awaitKept(node, kept);
      var _ = backUpFirstGroup(node, backups); // in the middle of it
      write(node.kv(), 60);
    }
    try (KvNode node = KvNode.open(data); // and across a restart
        LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
      node.awaitLeader(Duration.ofSeconds(30));
      write(node.kv(), 60);
      awaitKept(node, kept);
    }
    assertThat(BackupFolder.list(backups)).hasSize(2);
    long first = BackupFolder.list(backups).get(0).last().timestamp();
    List<Long> moments = new ArrayList<>(history.tailMap(first, true).keySet());
    for (int i = 0; i < RESTORES; i++) {
      long moment = moments.get(random.nextInt(moments.size())) + random.nextInt(3) - 1;
      check(Math.max(moment, first), i);
    }
    check(Long.MAX_VALUE, RESTORES);
  }

  @Test
  void aCloseKeepsTheLastCommitsWhileEverythingIsCopied() throws IOException {
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      keepUntilTheNextBackupIsDue(node);
      byte[] noise = new byte[500_000];
      for (int i = 0; i < 150; i++) { // so that the copy takes a second or more
        random.nextBytes(noise);
        put(node.kv(), "noise" + i, noise);
      }
      try (LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
        await()
            .pollInterval(Duration.ofMillis(5))
            .atMost(Duration.ofSeconds(60))
            .until(this::isCopying);
        assertThat(kept.problem()).isEmpty();
        put(node.kv(), "last", bytes("v"));
      }
    }
    check(Long.MAX_VALUE, 0);
  }

  private boolean isCopying() throws IOException {
    try (Stream<Path> files = Files.list(backups)) {
      return files.anyMatch(file -> file.getFileName().toString().startsWith("unfinished-"));
    }
  }

  private void keepUntilTheNextBackupIsDue(KvNode node) throws IOException {
    node.awaitLeader(Duration.ofSeconds(30));
    write(node.kv(), 20);
    try (LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
      awaitKept(node, kept);
    }
    Backup first = BackupFolder.list(backups).get(0);
    FileTime then = FileTime.from(Instant.now().minus(SELDOM.multipliedBy(2)));
    var _ = Files.setLastModifiedTime(first.path(), then);
  }

  @Test
  void commitsAreKeptWhileNoOtherBackupCanBeWritten() throws IOException {
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      keepUntilTheNextBackupIsDue(node);
      try (DirectoryLock other = DirectoryLock.take(backups);
          LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
        await().atMost(Duration.ofSeconds(60)).until(() -> kept.problem().isPresent());
        put(node.kv(), "last", bytes("v"));
      }
      check(Long.MAX_VALUE, 0);
      try (LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
        await().atMost(Duration.ofSeconds(60)).until(() -> BackupFolder.list(backups).size() == 2);
        assertThat(kept.problem()).isEmpty();
      }
    }
  }

  private void check(long moment, int number) {
    Path dir = folder.resolve("restored" + number);
    try (CheckpointableStore store = RocksMvccStore.open(dir, StoreOptions.defaults())) {
      Commit last =
          new Restore(
                  store,
                  BlobStore.open(backups.resolveSibling("parts")),
                  backups.resolveSibling("restoring"))
              .fill(backups, moment);
      assertThat(last.timestamp()).isLessThanOrEqualTo(moment);
      Map<String, String> found = new TreeMap<>();
      for (KeyValue entry : store.scanAt(KeyRange.all(), 1_000, last.timestamp())) {
        String value =
            entry.valueLength() > 9 ? "long " + entry.valueLength() : text(entry.value());
        found.put(text(entry.key()), value);
      }
      assertThat(found)
          .as("at %d, seed %d", moment, seed)
          .isEqualTo(history.floorEntry(moment).getValue());
    }
  }

  @Test
  void aLogWithAHoleIsRefused() throws IOException {
    try (KvNode node = KvNode.open(folder.resolve("data"));
        LogArchiver kept = Archivers.ofFirstGroup(node, backups, SELDOM)) {
      node.awaitLeader(Duration.ofSeconds(30));
      await().atMost(Duration.ofSeconds(60)).until(() -> kept.reached().index() >= 0);
      write(node.kv(), 20);
      awaitKept(node, kept);
    }
    Path log;
    try (Stream<Path> logs = Files.list(backups.resolve("log"))) {
      log = logs.filter(file -> file.getFileName().toString().startsWith("log-")).findFirst().get();
    }
    byte[] whole = Files.readAllBytes(log);
    byte[] changed = whole.clone();
    changed[whole.length / 2] ^= 1;
    Files.write(log, changed);
    KvNode.Builder builder = KvNode.builder().dataDir(folder.resolve("restored"));
    assertThatThrownBy(() -> builder.restore(backups))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(log.getFileName().toString());

    Files.write(log, java.util.Arrays.copyOf(whole, whole.length / 2));
    assertThatThrownBy(() -> builder.restore(backups))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(log.getFileName().toString());
    long cut = BackupFolder.verify(backups).spans().get(0).last();
    try (KvNode node = KvNode.open(folder.resolve("data"))) {
      node.awaitLeader(Duration.ofSeconds(30));
      write(node.kv(), 20);
      var _ = backUpFirstGroup(node, backups);
    }
    KvNode.Builder other = KvNode.builder().dataDir(folder.resolve("other"));
    assertThatThrownBy(() -> other.restore(backups, cut + 2))
        .isInstanceOf(StoreCorruptException.class)
        .hasMessageContaining(log.getFileName().toString())
        .hasMessageContaining(String.valueOf(cut));
    assertThat(other.restore(backups, cut).timestamp()).isEqualTo(cut);
  }

  private static void awaitKept(KvNode node, LogArchiver kept) {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> kept.reached().index() >= node.appliedPosition().index());
  }

  private void put(ReplicatedKv kv, String key, byte[] value) {
    Commit commit = kv.put(bytes(key), value);
    now.put(key, value.length > 9 ? "long " + value.length : text(value));
    history.put(commit.timestamp(), Map.copyOf(now));
  }

  private void write(ReplicatedKv kv, int times) throws IOException {
    for (int i = 0; i < times; i++) {
      String key = String.valueOf(random.nextInt(30));
      String value = "v" + i;
      Commit commit;
      switch (random.nextInt(10)) {
        case 0 -> {
          commit = kv.delete(bytes(key));
          now.remove(key);
        }
        case 1 -> {
          commit = kv.deletePrefix(bytes(key));
          now.keySet().removeIf(each -> each.startsWith(key));
        }
        case 2 -> {
          commit =
              kv.write(
                  List.of(Mutation.put(bytes(key), bytes(value)), Mutation.delete(bytes("1"))));
          now.put(key, value);
          now.remove("1");
        }
        case 3 -> {
          int length = 10 + random.nextInt(100_000);
          commit = kv.putStream(bytes(key), new ByteArrayInputStream(new byte[length]));
          now.put(key, "long " + length);
        }
        case 4, 5 -> {
          String before = now.put("u" + key, value);
          Update update =
              before == null
                  ? Update.putIfAbsent(bytes("u" + key), bytes(value))
                  : Update.compareAndSet(bytes("u" + key), bytes(before), bytes(value));
          commit = kv.update(update).commit().orElseThrow();
        }
        default -> {
          commit = kv.put(bytes(key), bytes(value));
          now.put(key, value);
        }
      }
      history.put(commit.timestamp(), Map.copyOf(now));
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }
}
