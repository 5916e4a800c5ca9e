// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.process;

import static io.kvorum.testkit.process.BackupCalls.KEY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.api.ReadOptions;
import io.kvorum.api.ReadTimestampCompactedException;
import io.kvorum.api.lock.HeldLock;
import io.kvorum.api.lock.Lease;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Earlier releases restore and recover what this version has written. 0.2 knows no histories. */
@Timeout(600)
@Tag("slow")
final class OlderRestoreTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private String version = "0.2.0";

  /* The result of each step of BackupCalls. */
  private List<String> older(String... steps) throws IOException, InterruptedException {
    String[] arguments =
        Stream.concat(Stream.of(folder.toString()), Stream.of(steps)).toArray(String[]::new);
    String out = Release.of(version).run(folder, BackupCalls.class.getName(), arguments);
    return Stream.of(steps)
        .map(
            step ->
                out.lines()
                    .filter(line -> line.startsWith(step + ": "))
                    .findFirst()
                    .orElseThrow()
                    .substring(step.length() + 2))
        .toList();
  }

  private KvNode.Builder builder(String dir) {
    return BackupCalls.builder(folder.resolve(dir));
  }

  @Test
  void aFolderOfBackupsGoesBackWithItsNodeUntilTheLevelRises() throws Exception {
    Path backups = folder.resolve("backups");
    long before = Long.parseLong(older("keep node before").get(0));
    long upgraded = BackupCalls.keep(builder("node").holdFeatureLevel(2), backups, "upgraded");
    Commit unused = builder("ours").restore(backups, upgraded);

    List<String> results =
        older(
            "keep node back",
            "restore one backups " + before,
            "read one",
            "restore two backups " + upgraded,
            "read two",
            "restore three backups " + MvccStore.LATEST,
            "read three",
            "read ours",
            "check backups");
    assertThat(results).containsSubsequence("before", "upgraded", "back", "upgraded", "sound");

    long risen = BackupCalls.keep(builder("node"), backups, "risen");
    List<Path> logs =
        DurableFiles.list(backups.resolve("log")).stream()
            .filter(file -> !file.endsWith("LOCK"))
            .toList();
    assertThat(logs)
        .extracting(file -> new String(Files.readAllBytes(file), 0, 7, UTF_8))
        .containsExactlyInAnyOrder("KVLOG 1", "KVLOG 2");
    assertThat(BackupFolder.list(backups)).as("all have continued one run").hasSize(1);
    Map<String, Long> moments = Map.of("back", Long.parseLong(results.get(0)), "risen", risen);
    moments.forEach(
        (value, ts) -> {
          Commit unusedToo = builder(value).restore(backups, ts);
          assertThat(BackupCalls.read(builder(value))).isEqualTo(value);
        });
  }

  @Test
  void aStoreThatItHasRestoredOrRecoveredBeginsANewHistory() throws Exception {
    Path node = folder.resolve("node");
    long kept;
    long lost;
    try (KvNode old = builder("node").holdFeatureLevel(3).start()) {
      await().atMost(PATIENCE).until(() -> old.featureLevel() == 3);
      try (Lease lease = Lease.open(old.kv(), Duration.ofSeconds(5));
          HeldLock lock = lease.lock("job", PATIENCE)) {
        kept = old.kv().put(KEY, "kept".getBytes(UTF_8)).timestamp();
        var unused = old.backup(folder.resolve("backups"));
        lost = old.kv().put(KEY, "lost".getBytes(UTF_8)).timestamp();
      }
    }
    UUID history = history(node);
    List<String> unused =
        older("restore restored backups " + MvccStore.LATEST, "recover node second");

    long afterTheEnd;
    try (KvNode restored = builder("restored").holdFeatureLevel(2).start()) {
      assertThat(restored.kv().get(KEY, ReadOptions.at(kept))).asString(UTF_8).isEqualTo("kept");
      assertLeftOut(restored, lost);
      afterTheEnd = restored.store().lastCommitTs();
      try (Lease lease = Lease.open(restored.kv(), PATIENCE);
          HeldLock lock = lease.lock("job", PATIENCE)) {
        assertThat(lock.token()).as("the lease of the backup has ended").isGreaterThan(lost);
      }
      var unusedBackup = restored.backup(folder.resolve("backups"));
    }
    UUID forked = history(folder.resolve("restored"));
    builder("restored").start().close();
    assertThat(history(folder.resolve("restored"))).isEqualTo(forked).isNotEqualTo(history);

    try (KvNode recovered = builder("node").cluster("second").start()) {
      assertThat(recovered.kv().get(KEY, ReadOptions.at(lost))).asString(UTF_8).isEqualTo("lost");
      assertLeftOut(recovered, afterTheEnd);
    }
    assertThat(history(node)).isNotIn(history, forked);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.3.0", "0.4.0"})
  void backupsAndRestoresUnderTheHoldServeAReleaseOfLevelThree(String release) throws Exception {
    version = release;
    Path backups = folder.resolve("backups");
    long second = BackupCalls.keep(builder("node").holdFeatureLevel(2), backups, "second");
    try (KvNode node = builder("node").holdFeatureLevel(3).start()) {
      await().atMost(PATIENCE).until(() -> node.featureLevel() == 3);
    }
    long third = BackupCalls.keep(builder("node").holdFeatureLevel(3), backups, "third");
    Commit unused = builder("late").restore(backups, third);
    Commit unusedToo = builder("early").restore(backups, second);
    builder("early").holdFeatureLevel(3).start().close(); // begins the history; 0.3 would not

    assertThat(
            older(
                "restore theirs backups " + third,
                "read theirs",
                "read late",
                "past early " + third))
        .endsWith("third", "third", "refused");
  }

  private static UUID history(Path dir) throws IOException {
    return Objects.requireNonNull(ReplicaIdentity.read(dir).history());
  }

  private static void assertLeftOut(KvNode node, long ts) {
    assertThatThrownBy(() -> node.kv().get(KEY, ReadOptions.at(ts)))
        .isInstanceOf(ReadTimestampCompactedException.class)
        .hasMessageContaining("another history");
  }
}
