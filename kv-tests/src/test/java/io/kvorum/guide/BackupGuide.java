// SPDX-License-Identifier: Apache-2.0
package io.kvorum.guide;

import io.kvorum.api.Commit;
import io.kvorum.raft.KvNode;
import io.kvorum.raft.backup.BackupFolder;
import io.kvorum.raft.backup.BackupReport;
import io.kvorum.raft.backup.ClusterBackup;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** The code of docs/guide/backups.md. */
final class BackupGuide {

  private BackupGuide() {}

  // guide: keep
  /** Keeps every commit, and adds a backup of everything once a day. */
  static ClusterBackup keep(KvNode node, Path folder) {
    return node.keepClusterBackups(folder, Duration.ofDays(1));
  }

  // guide ends

  // guide: prune
  /** Keeps each moment of the last 30 days, and at least 3 backups. */
  static BackupReport prune(Path folder) {
    BackupFolder.prune(folder, 3, Duration.ofDays(30));
    return BackupFolder.verify(folder);
  }

  // guide ends

  // guide: restore
  /** Starts the first node of a new cluster with the state of a moment. */
  static KvNode restore(Path folder, Instant time, Path emptyDir, String address, String seeds) {
    KvNode.Builder first =
        KvNode.builder().dataDir(emptyDir).cluster("orders-2").peer("kv-1", address);
    Commit last = first.restore(folder, time);
    System.out.println("restored up to " + last);
    return first.seeds(seeds).replicas(3).start();
  }
  // guide ends
}
