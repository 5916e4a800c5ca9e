// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.LogPosition;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;

/** Verifies the checkpoints of a replica that is not running. It changes nothing. */
public final class CheckpointCheck {

  private CheckpointCheck() {}

  /**
   * The finished checkpoints in the state machine's directory, by name; none if it is missing. A
   * directory without a manifest is an unfinished checkpoint left by a crash, and is not among
   * them.
   */
  public static List<Path> checkpoints(Path stateMachineDir) throws IOException {
    if (!Files.isDirectory(stateMachineDir)) {
      return List.of();
    }
    return DurableFiles.list(stateMachineDir).stream()
        .filter(dir -> Checkpoint.positionOf(dir).isPresent())
        .filter(dir -> Files.exists(dir.resolve(CheckpointManifest.FILE_NAME)))
        .sorted()
        .toList();
  }

  /** The last entry in one of {@link #checkpoints}, by its name. */
  public static LogPosition position(Path checkpoint) {
    return Checkpoint.positionOf(checkpoint).orElseThrow();
  }

  /** Whether one of {@link #checkpoints} holds entries after a position, by its name. */
  public static boolean isAhead(Path checkpoint, LogPosition position) {
    return position(checkpoint).index() > position.index();
  }

  /**
   * Reads the manifest and every file of a checkpoint.
   *
   * @return the database in it, whose files match the manifest
   * @throws IOException naming the first file that differs
   */
  public static Path verify(Path checkpoint) throws IOException {
    return verify(checkpoint, bytes -> {});
  }

  /** As {@link #verify(Path)}, and reports the size of each file that it has read. */
  public static Path verify(Path checkpoint, LongConsumer progress) throws IOException {
    Checkpoint listed = Checkpoint.listed(checkpoint);
    listed.manifest().verify(checkpoint, progress);
    return listed.storeDir();
  }
}
