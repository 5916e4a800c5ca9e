// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.api.MvccStore.LATEST;
import static io.kvorum.testkit.backup.Folders.PATIENCE;
import static io.kvorum.testkit.backup.Folders.assertRefused;
import static io.kvorum.testkit.backup.Folders.keep;
import static io.kvorum.testkit.backup.Folders.put;
import static io.kvorum.testkit.backup.Folders.restored;
import static io.kvorum.testkit.backup.Folders.start;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.Routes;
import io.kvorum.api.StoreLockedException;
import io.kvorum.raft.Archivers;
import io.kvorum.raft.KvGroups;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.LogArchiver;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster and a restored copy of it, which both want the same folder. */
@Timeout(300)
@Tag("slow")
final class TrialRestoreTest {

  @TempDir Path folder;
  private final Map<Long, String> kept = new HashMap<>();

  private Path backups() {
    return folder.resolve("backups");
  }

  private KvNode.Builder in(String dir) {
    return KvNode.builder().dataDir(folder.resolve(dir)).requestTimeout(PATIENCE);
  }

  private UUID history(String dir) throws IOException {
    return Objects.requireNonNull(ReplicaIdentity.read(folder.resolve(dir)).history());
  }

  private void write(KvNode node, String value) {
    try (LogArchiver backup = keep(node, backups())) {
      kept.put(put(node, "before " + value).timestamp(), "before " + value);
      kept.put(put(node, value).timestamp(), value);
    }
  }

  private void assertAllRestore(String newest) throws IOException {
    var report = BackupFolder.verify(backups());
    assertThat(report.problems()).isEmpty();
    for (Map.Entry<Long, String> commit : kept.entrySet()) {
      long ts = commit.getKey();
      assertThat(restored(backups(), ts)).isEqualTo(commit.getValue());
      assertThat(report.spans()).anyMatch(span -> span.first() <= ts && ts <= span.last());
    }
    assertThat(restored(backups(), LATEST)).isEqualTo(newest);
  }

  @Test
  void theDiagnosisOfARefusedKeeperNamesTheCommand() throws IOException {
    try (KvNode production = start(in("production"))) {
      write(production, "both");
      in("trial").restore(backups());
      write(production, "gone on");
    }
    try (KvNode trial = start(in("trial"));
        ClusterBackup keeper = trial.keepClusterBackups(backups(), Folders.SELDOM)) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(trial.cluster().diagnose().problems())
                  .anyMatch(problem -> problem.contains("kv backups assign " + backups()))
                  .noneMatch(problem -> problem.contains("access rights")));
    }
  }

  @Test
  void aFolderChangesHandsOnlyWhenToldAndEveryCommitRestores() throws IOException {
    try (KvNode production = start(in("production"))) {
      write(production, "both");
      in("trial").restore(backups());
      try (KvNode trial = start(in("trial"))) {
        write(production, "gone on");
        BackupFolder.assign(backups(), UUID.randomUUID());
        assertRefused(trial, backups(), "kv backups assign " + backups() + " " + history("trial"));

        BackupFolder.assign(backups(), history("trial"));
        write(trial, "trial");
        assertAllRestore("trial");
        assertThat(BackupFolder.verify(backups()).warnings())
            .singleElement()
            .asString()
            .contains(history("production").toString());
        assertRefused(production, backups(), history("production").toString());

        put(production, "not kept");
        write(trial, "more of the trial");
        BackupFolder.assign(backups(), history("production"));
        assertThat(restored(backups(), LATEST)).isEqualTo("gone on");
        assertRefused(trial, backups(), "was still writing");
      }
      write(production, "back");
      write(production, "resumed");
      assertThat(BackupFolder.list(backups())).hasSize(3);
      assertThat(BackupFolder.prune(backups(), 1, Duration.ofDays(1))).isEmpty();
      assertAllRestore("resumed");

      Archivers.backUpFirstGroup(production, backups());
      assertThat(BackupFolder.prune(backups(), 1, Duration.ZERO)).hasSize(3);
      kept.clear();
      write(production, "pruned");
    }
    in("successor").restore(backups());
    try (KvNode successor = start(in("successor"))) {
      write(successor, "after a disaster");
    }
    assertAllRestore("after a disaster");
  }

  @Test
  void aFolderInUseIsNotAssigned() {
    assertThatThrownBy(() -> BackupFolder.assign(backups(), UUID.randomUUID()))
        .isInstanceOf(InvalidArgumentException.class);
    try (KvNode node = start(in("production"));
        LogArchiver backup = keep(node, backups())) {
      assertThatThrownBy(() -> BackupFolder.assign(backups(), UUID.randomUUID()))
          .isInstanceOf(StoreLockedException.class);
    }
  }

  private Instant writeAll(KvNode node, String value) {
    node.groups().sharded().put(new byte[] {1}, value.getBytes(UTF_8));
    return node.backup(backups()).time();
  }

  @Test
  void aFolderOfAllGroupsGoesBackToAnUnshardedOriginal() throws IOException {
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode production = start(in("production"))) {
      write(production, "both");
      in("trial").peer("n1", address).restore(backups());
      Instant ofTrial;
      try (KvNode trial = start(in("trial").peer("n1", address))) {
        trial.groups().add("a", "n1=" + address).awaitLeader(PATIENCE);
        trial.groups().route(Routes.all(KvGroups.FIRST));
        trial.groups().move(KeyRange.prefix(new byte[] {1}), "a", PATIENCE);
        try (ClusterBackup keeper = trial.keepClusterBackups(backups(), Folders.SELDOM)) {
          await().atMost(PATIENCE).until(() -> Files.exists(backups().resolve("NEWEST")));
        }
        ofTrial = writeAll(trial, "trial");
        assertThatThrownBy(() -> production.backup(backups()))
            .hasMessageContaining("kv backups assign " + backups() + " " + history("production"));

        BackupFolder.assign(backups(), history("production"));
        put(production, "back");
        kept.put(production.backup(backups()).last().timestamp(), "back");
        assertThatThrownBy(() -> writeAll(trial, "refused"))
            .hasMessageContaining("kv backups assign");
      }
      assertAllRestore("back");
      for (long ts : kept.keySet()) {
        assertThat(in("at " + ts).restore(backups(), ts).timestamp()).isEqualTo(ts);
      }
      in("newest").restore(backups());
      in("of trial").restore(backups(), ofTrial);
      try (KvNode newest = start(in("newest"));
          KvNode trial = start(in("of trial"))) {
        assertThat(newest.kv().get("number".getBytes(UTF_8))).asString(UTF_8).isEqualTo("back");
        assertThat(trial.kv().get(new byte[] {1})).asString(UTF_8).isEqualTo("trial");
      }

      assertThat(BackupFolder.prune(backups(), 1, Duration.ofDays(1))).isEmpty();
      put(production, "pruned");
      production.backup(backups());
      BackupFolder.prune(backups(), 1, Duration.ZERO);
      assertThat(BackupFolder.list(backups().resolve("first"))).hasSize(1);
      kept.clear();
      assertAllRestore("pruned");
    }
  }

  @Test
  void allGroupsChangeHandsTogether() throws IOException {
    Map<String, Instant> moments = new HashMap<>();
    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (KvNode production = start(in("production").peer("n1", address))) {
      production.groups().add("a", "n1=" + address).awaitLeader(PATIENCE);
      production.groups().route(Routes.all("a"));
      moments.put("both", writeAll(production, "both"));
      in("trial").restore(backups());
      moments.put("gone on", writeAll(production, "gone on"));
      try (KvNode trial = start(in("trial"))) {
        assertThatThrownBy(() -> writeAll(trial, "refused"))
            .hasMessageContaining("was still writing");
        BackupFolder.assign(backups(), history("trial"));
        moments.put("trial", writeAll(trial, "trial"));
      }
      BackupFolder.assign(backups().resolve("first"), history("production")); // as a refusal says
      moments.put("back", writeAll(production, "back"));
    }
    assertThat(BackupFolder.verify(backups()).problems()).isEmpty();
    moments.forEach((value, time) -> {
      in("at " + value).restore(backups(), time);
      try (KvNode node = start(in("at " + value))) {
        assertThat(node.groups().sharded().get(new byte[] {1})).asString(UTF_8).isEqualTo(value);
      }
    });
  }
}
