// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.folder;

import io.kvorum.api.Cancellation;
import io.kvorum.api.LogPosition;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.backup.format.BackupManifest;
import io.kvorum.raft.internal.backup.format.Positions;
import io.kvorum.raft.internal.backup.format.RestorePlan;
import io.kvorum.raft.internal.backup.format.Stage;
import io.kvorum.raft.internal.backup.storage.BackupListing;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Brings the store's files of one backup into a bucket. An attempt that has failed stays there,
 * hidden, so that the next one sends only the missing files. One thread, which holds the folder's
 * lock.
 */
public final class BucketBackup {

  /** The last attempt may have failed before it had taken over the files of the one before. */
  private static final int KEPT_ATTEMPTS = 2;

  private final ObjectStorage bucket;
  private final Path local;
  private final Path backup;
  private final Path folder;
  private final Cancellation cancel;
  private final boolean mayDelete;
  private final List<Path> attempts = new ArrayList<>(); // the newest first
  private final List<CheckpointExport.Listed> missing = new ArrayList<>();

  public BucketBackup(ObjectStorage bucket, Path local, Path backup, Cancellation cancel)
      throws IOException {
    this.bucket = bucket;
    this.local = local;
    this.backup = backup;
    this.folder = Objects.requireNonNull(backup.getParent());
    this.cancel = cancel;
    this.mayDelete = bucket.mayDelete(backup);
  }

  private static List<Path> attempts(Path folder) throws IOException {
    return BackupListing.unfinished(folder).stream()
        .sorted(Comparator.comparing(RestorePlan::position, Positions.ORDER.reversed()))
        .toList();
  }

  /** Deletes the unfinished backups, except the attempts that the next backup would resume. */
  static void discardObsolete(ObjectStorage bucket, Path folder, List<Path> retired)
      throws IOException {
    LogPosition newest =
        RestorePlan.listing(folder).stream()
            .filter(Files::isDirectory)
            .findFirst()
            .map(RestorePlan::position)
            .orElse(LogPosition.NONE);
    int kept = 0;
    for (Path attempt : attempts(folder)) {
      if (kept < KEPT_ATTEMPTS
          && !retired.contains(attempt)
          && Positions.ORDER.compare(RestorePlan.position(attempt), newest) > 0) {
        kept++;
      } else {
        bucket.discard(attempt);
      }
    }
  }

  /**
   * Hides the backup, and gives it the files that the bucket has already.
   *
   * @param isRepair whether the backup is there and damaged, perhaps in a file whose noted hash is
   *     right
   */
  public void share(boolean isRepair) throws IOException {
    if (mayDelete && isRepair) {
      bucket.retire(backup);
      bucket.discard(backup);
    }
    attempts.addAll(attempts(folder));
    attempts.remove(backup);
    discardAllBut(KEPT_ATTEMPTS);
    bucket.begin(backup, mayDelete);
    Map<String, Path> tables = CheckpointExport.newestTables(folder);
    Set<Path> present = new HashSet<>(bucket.files(backup.resolve(BackupManifest.STORE), ""));
    List<CheckpointExport.Listed> files = CheckpointExport.listed(local);
    try (Stage stage = Stage.ofFiles("comparing", files)) {
      for (CheckpointExport.Listed file : files) {
        Stage.checkNotCancelled(cancel);
        Path target = backup.resolve(file.path());
        boolean isThere =
            present.remove(target)
                ? !isRepair && bucket.holds(target, file.bytes(), file.sha256())
                : file.path().equals(BackupManifest.FILE) || isShared(file, tables);
        if (!isThere) {
          missing.add(file);
        }
        stage.advance(file.bytes());
      }
    }
    if (mayDelete) {
      bucket.deleteFiles(List.copyOf(present)); // of another replica's checkpoint at this position
    }
  }

  private boolean isShared(CheckpointExport.Listed file, Map<String, Path> tables)
      throws IOException {
    List<Path> candidates =
        new ArrayList<>(Optional.ofNullable(tables.get(file.sha256())).stream().toList());
    attempts.forEach(attempt -> candidates.add(attempt.resolve(file.path())));
    for (Path same : candidates) {
      if (bucket.share(same, backup.resolve(file.path()), file.bytes(), file.sha256())) {
        return true;
      }
    }
    return false;
  }

  /** Deletes the earlier attempts, and sends the missing files. */
  public void upload() throws IOException {
    discardAllBut(0);
    missing.sort(Comparator.comparingLong(CheckpointExport.Listed::bytes)); // the riskiest last
    try (Stage stage = Stage.ofFiles("uploading", missing)) {
      for (CheckpointExport.Listed file : missing) {
        Stage.checkNotCancelled(cancel);
        bucket.upload(
            local.resolve(file.path()), backup.resolve(file.path()), file.sha256(), cancel);
        stage.advance(file.bytes());
      }
    }
  }

  private void discardAllBut(int newest) throws IOException {
    while (attempts.size() > newest) {
      Path attempt = attempts.remove(attempts.size() - 1);
      if (mayDelete) { // or else a prune does
        bucket.discard(attempt);
      }
    }
  }
}
