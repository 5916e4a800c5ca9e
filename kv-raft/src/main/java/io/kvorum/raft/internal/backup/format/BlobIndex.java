// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.fsm.wire.Blob;
import io.kvorum.raft.internal.backup.storage.BackupStorage;
import io.kvorum.raft.internal.backup.storage.ObjectStorage;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The directories in which a backup or a folder has each blob. They are listed once, at the first
 * question, so a file may be gone since. One thread.
 */
public final class BlobIndex {

  private final Path folder;
  private final boolean isWhole;
  private @Nullable Map<String, List<Path>> directories; // by hash

  /**
   * @param isWhole false leaves out all but the newest backup of a bucket: commits must not wait
   *     for a long listing
   */
  public BlobIndex(Path folder, boolean isWhole) {
    this.folder = folder;
    this.isWhole = isWhole;
  }

  public List<Path> directories(Blob blob) throws IOException {
    if (directories == null) {
      Map<String, List<Path>> listed = new HashMap<>();
      for (Path file : files()) {
        listed
            .computeIfAbsent(String.valueOf(file.getFileName()), any -> new ArrayList<>(1))
            .add(Objects.requireNonNull(file.getParent()));
      }
      directories = listed;
    }
    return directories.getOrDefault(blob.sha256(), List.of());
  }

  /** Notes a new copy of a blob, which is then the only one that is offered. */
  public void add(Blob blob, Path directory) {
    if (directories != null) {
      directories.put(blob.sha256(), List.of(directory));
    }
  }

  private List<Path> files() throws IOException {
    if (BackupStorage.of(folder) instanceof ObjectStorage bucket) {
      Optional<Path> listed =
          isWhole
              ? Optional.of(folder)
              : RestorePlan.listing(folder).stream().filter(Files::isDirectory).findFirst();
      // One listing, not one for each log file.
      return listed.isEmpty() ? List.of() : bucket.files(listed.get(), BackupBlobs.DIRECTORY + "/");
    }
    List<Path> files = new ArrayList<>();
    for (Path directory : BackupBlobs.in(folder)) {
      files.addAll(DurableFiles.list(directory));
    }
    return files;
  }
}
