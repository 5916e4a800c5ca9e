// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.backup;

import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.CommitTimes;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A backup in a folder.
 *
 * @param path its directory; the whole folder for a backup of several groups, or without a majority
 * @param last the last commit in it; with several groups, the timestamp is that of their restore
 *     point, and the position one of the first group
 */
public record Backup(Path path, Commit last) {

  /** Returns the time of the last commit in the backup, by the clock of the group. */
  public Instant time() {
    return CommitTimes.time(last.timestamp());
  }

  /**
   * Returns the keys with a large value whose bytes were on no replica when the backup was taken;
   * usually none. After a restore these values cannot be read either. Reads the backup's directory.
   *
   * @throws io.kvorum.api.StoreCorruptException if the backup is damaged or gone
   */
  public List<byte[]> lostKeys() {
    if (!RestorePoint.areIn(path)) {
      return BackupManifest.read(path).lostKeys();
    }
    return Folders.despitePruning(path, this::lostKeysOfAllGroups, any -> true);
  }

  private List<byte[]> lostKeysOfAllGroups() throws IOException {
    List<byte[]> keys = new ArrayList<>();
    for (Path group : new RestorePoints(path).newest(MvccStore.LATEST).timestamps(path).keySet()) {
      new RestorePlan(group)
          .base(MvccStore.LATEST, any -> {})
          .ifPresent(newest -> keys.addAll(newest.lostKeys()));
    }
    return keys;
  }
}
