// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.backup;

import static io.kvorum.api.MvccStore.LATEST;
import static io.kvorum.testkit.backup.Folders.PATIENCE;
import static io.kvorum.testkit.backup.Folders.SELDOM;
import static io.kvorum.testkit.backup.Folders.copy;
import static io.kvorum.testkit.backup.Folders.put;
import static io.kvorum.testkit.backup.Folders.restored;
import static io.kvorum.testkit.backup.Folders.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.api.Commit;
import io.kvorum.api.GroupMember;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.Recovery;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.ClusterBackup;
import io.kvorum.raft.internal.backup.BackupKeeper;
import io.kvorum.raft.internal.cluster.admin.RemoteCluster;
import io.kvorum.raft.internal.net.tls.Dialling;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.testkit.FreePorts;
import io.kvorum.testkit.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A store that lacks the last commit of its backups is refused, and no other store is. */
@Tag("slow")
@Timeout(300)
class OldDiskTest {

  @TempDir Path folder;

  private Path backups() {
    return folder.resolve("backups");
  }

  private KvNode.Builder in(String dir) {
    return KvNode.builder().dataDir(folder.resolve(dir)).requestTimeout(PATIENCE);
  }

  /** One start of a service. */
  private Commit serve(KvNode.Builder settings, int orders, String last) {
    try (KvNode node = settings.start();
        BackupKeeper keeper = (BackupKeeper) node.keepClusterBackups(backups(), SELDOM)) {
      await().atMost(PATIENCE).until(keeper::hasBegun);
      write(node, orders);
      return put(node, last);
    }
  }

  private static void write(KvNode node, int orders) {
    for (int i = 0; i < orders; i++) {
      put(node, "order " + i);
    }
  }

  private void loseCommits() throws IOException {
    serve(in("disk"), 0, "both");
    copy(folder.resolve("disk"), folder.resolve("old"));
    serve(in("disk"), 20, "lost");
  }

  /** The old disk has the same term as the lost commits. With 40 writes it is beyond them, too. */
  @Test
  @Tag("gate")
  void anOldDiskIsRefusedUntilItBeginsANewHistory() throws IOException {
    loseCommits();
    for (int orders : new int[] {0, 40}) {
      Path old = folder.resolve("old " + orders);
      copy(folder.resolve("old"), old);
      try (KvNode node = KvNode.open(old)) {
        write(node, orders);
        assertThatThrownBy(() -> node.keepClusterBackups(backups(), SELDOM))
            .isInstanceOf(InvalidArgumentException.class)
            .hasMessageContainingAll("old copies", "kv restore " + backups(), "kv recover");
        assertThatThrownBy(() -> node.backup(backups())).hasMessageContaining("old copies");
      }
    }
    assertThat(restored(backups(), LATEST)).isEqualTo("lost");

    String address = "127.0.0.1:" + FreePorts.choose(1).get(0);
    try (Recovery recovery = Recovery.open(folder.resolve("old 40"))) {
      recovery.begin("second", address);
    }
    serve(in("old 40").peer("n1", address).cluster("second"), 0, "by choice");
    assertThat(BackupFolder.verify(backups()).problems()).isEmpty();
    assertThat(restored(backups(), LATEST)).isEqualTo("by choice");
  }

  @Test
  void anOldDiskIsRefusedAfterItsLogWasPurgedAndTheCurrentOneIsNot() throws IOException {
    loseCommits();
    outgrowTheFolder("old");
    outgrowTheFolder("disk");
    try (KvNode old = start(in("old"));
        RemoteCluster command = connect(old)) {
      assertThatThrownBy(() -> command.backup(backups(), true)).hasMessageContaining("old copies");
      assertThatThrownBy(() -> old.keepClusterBackups(backups(), SELDOM))
          .hasMessageContaining("old copies");
      assertThatThrownBy(() -> old.backup(backups())).hasMessageContaining("old copies");
    }
    serve(in("disk"), 0, "current");
    assertThat(restored(backups(), LATEST)).isEqualTo("current");
  }

  private static RemoteCluster connect(KvNode node) {
    List<String> at = node.members().values().stream().map(GroupMember::address).toList();
    return new RemoteCluster(at, Dialling.PLAIN, PATIENCE, false, Scheduler.SYSTEM);
  }

  /** Runs without the folder, until both the log and the retention have left its commits behind. */
  private void outgrowTheFolder(String dir) {
    Duration retention = Duration.ofSeconds(1);
    try (KvNode node = start(in(dir).checkpointBytes(1 << 20).retention(retention))) {
      write(node, 40);
      Commit beyond = put(node, "beyond the folder");
      await()
          .atMost(PATIENCE)
          .until(() -> {
            node.kv().put(new byte[] {1}, new byte[1 << 19]);
            var _ = node.checkpoint(PATIENCE);
            return node.logBacklog().firstIndex() > beyond.position().index()
                && node.store().minRetainedTs() > beyond.timestamp();
          });
    }
  }

  @Test
  void aFolderThatIsAwayRefusesNobodyUntilItReturns() throws IOException {
    loseCommits();
    Path mount = Files.createFile(folder.resolve("mount"));
    Path away = mount.resolve("backups");
    try (KvNode current = start(in("disk"));
        KvNode old = start(in("old"))) {
      ClusterBackup ofCurrent = current.keepClusterBackups(away, SELDOM);
      ClusterBackup ofOld = old.keepClusterBackups(away, SELDOM);
      await()
          .atMost(PATIENCE)
          .until(() -> ofCurrent.problem().isPresent() && ofOld.problem().isPresent());
      put(old, "served");
      put(current, "current");

      Path returned = Files.createDirectory(folder.resolve("returned"));
      Files.move(backups(), returned.resolve("backups"));
      Files.createSymbolicLink(folder.resolve("link"), returned);
      Files.move(folder.resolve("link"), mount, StandardCopyOption.ATOMIC_MOVE);

      await().atMost(PATIENCE).until(() -> old.failure().isPresent());
      assertThat(old.failure().orElseThrow()).hasMessageContaining("old copies");
      await().atMost(PATIENCE).until(() -> ofCurrent.isKeeper() && ofCurrent.problem().isEmpty());
      assertThat(current.failure()).isEmpty();
    }
  }

  @Test
  void aRestoreToAnEarlierTimeIsNotRefused() throws IOException {
    Commit earlier = serve(in("disk"), 0, "earlier");
    serve(in("disk"), 20, "mistake");
    in("restored").restore(backups(), earlier.timestamp());
    serve(in("restored"), 0, "restored");
    assertThat(restored(backups(), LATEST)).isEqualTo("restored");
  }

  @Test
  void aLaggingReplicaIsNotRefused() {
    try (LocalCluster cluster =
        LocalCluster.start(
            folder.resolve("nodes"), 3, node -> node.requestTimeout(Duration.ofSeconds(5)))) {
      cluster.awaitKv().put(new byte[] {1}, new byte[] {1});
      await()
          .atMost(PATIENCE)
          .until(() -> cluster.running().stream().allMatch(node -> node.ready().isYes()));
      cluster.stop("n3");
      write(cluster.awaitLeader(), 20);
      cluster.awaitLeader().backup(backups());
      cluster.stop("n1");
      cluster.stop("n2");

      KvNode lagging = cluster.start("n3");
      BackupKeeper keeper = (BackupKeeper) lagging.keepClusterBackups(backups(), SELDOM);
      var _ = cluster.start("n1");
      await().atMost(PATIENCE).until(keeper::hasBegun);
      assertThat(lagging.failure()).isEmpty();
    }
  }
}
