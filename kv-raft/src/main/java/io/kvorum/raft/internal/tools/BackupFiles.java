// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.Commit;
import io.kvorum.api.MvccStore;
import io.kvorum.raft.internal.backup.format.NewestKept;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What commands read from a folder of backups. */
public final class BackupFiles {

  /** The newest commit that the backups of one group hold, and its history if that is known. */
  public record End(Commit last, @Nullable UUID history) {}

  private BackupFiles() {}

  /** Whether a path lies in a bucket. Asks no server. */
  public static boolean isBucket(Path path) {
    return BackupStorage.isBucket(path);
  }

  public static boolean restoresAllGroups(Path folder) throws IOException {
    return RestorePoint.restoresAll(folder, MvccStore.LATEST);
  }

  /** The newest timestamp to which a sharded store can be restored; empty for one group. */
  public static Optional<Long> newestOfAllGroups(Path folder) throws IOException {
    RestorePoint newest = RestorePoint.newest(folder, MvccStore.LATEST);
    return newest.isInOneGroup() ? Optional.empty() : Optional.of(newest.ts());
  }

  public static Path ofFirstGroup(Path folder) {
    return RestorePoint.ofFirst(folder);
  }

  public static Path ofGroup(Path folder, String group) {
    return RestorePoint.of(folder, group);
  }

  public static Optional<End> end(Path folder) throws IOException {
    return NewestKept.in(folder).map(kept -> new End(kept.last(), kept.history()));
  }
}
