// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** One file of a running replica's checkpoint, to be verified. Any thread. */
public final class CheckpointFile {

  private final CheckpointStorage storage;
  private final BooleanSupplier installing;
  private final Checkpoint checkpoint;
  private final CheckpointManifest.Entry entry;

  private CheckpointFile(
      CheckpointStorage storage,
      BooleanSupplier installing,
      Checkpoint checkpoint,
      CheckpointManifest.Entry entry) {
    this.storage = storage;
    this.installing = installing;
    this.checkpoint = checkpoint;
    this.entry = entry;
  }

  /** The files of the newest checkpoint. */
  static List<CheckpointFile> newest(CheckpointStorage storage, BooleanSupplier installing) {
    return storage.newest().stream()
        .flatMap(newest ->
            newest.manifest().files().stream()
                .map(entry -> new CheckpointFile(storage, installing, newest, entry)))
        .toList();
  }

  /** The path of the file, as long as its checkpoint is kept. */
  public Path path() {
    return checkpoint.dir().resolve(entry.path());
  }

  /**
   * Reads the file and the manifest, and compares both with their hashes.
   *
   * @return a description of the damage; empty if they are sound, or a newer checkpoint has taken
   *     their place
   * @throws UncheckedIOException if a file cannot be opened, as with too many open files
   */
  public Optional<String> damage() {
    try {
      if (entry.equals(checkpoint.manifest().files().get(0))) { // once for all files
        var _ = CheckpointManifest.read(checkpoint.dir());
      }
      new CheckpointManifest(checkpoint.position(), List.of(entry)).verify(checkpoint.dir());
      return Optional.empty();
    } catch (IOException e) {
      // An installation takes the whole directory away before it names the next checkpoint.
      if (installing.getAsBoolean() || !storage.newest().equals(Optional.of(checkpoint))) {
        return Optional.empty();
      }
      if (DiskFailure.isOfOpening(e)) {
        throw new UncheckedIOException(path() + " cannot be verified now: " + e.getMessage(), e);
      }
      return Optional.of("the newest checkpoint is damaged: " + e.getMessage());
    }
  }
}
