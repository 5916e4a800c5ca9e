// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.raft.internal.group.blob.BlobCheck;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.node.resources.DivergenceNote;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.check.StoreCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Verifies the data directory of a replica that is not running. It checks the stores, finished
 * checkpoints and Raft logs of all its groups, and the blobs of large values, against their file
 * formats. It changes nothing.
 *
 * <pre>{@code
 * for (ReplicaCheck.Part part : ReplicaCheck.check(dir)) { // the replica is closed
 *   for (String problem : part.report().problems()) {
 *     problems.add(part.path() + ": " + problem);
 *   }
 * }
 * }</pre>
 */
public final class ReplicaCheck {

  private ReplicaCheck() {}

  /**
   * The result for one part of the data directory. In the result for {@code parts/}, which holds
   * the blobs of large values, the key count is the number of blobs, and the version count is the
   * number of unused blobs. A Raft log, and the file {@code IDENTITY}, have a result only if they
   * are damaged; the file {@code DIVERGED} has one if it exists.
   */
  public record Part(Path path, StoreCheck.Report report) {}

  /** Returns whether the directory has the layout of a replica's data directory. */
  public static boolean isReplica(Path dir) {
    return Files.isDirectory(dir.resolve("raft")) && Files.isDirectory(dir.resolve("store"));
  }

  /**
   * Checks every part, even if one of them is broken.
   *
   * @throws io.kvorum.api.StoreLockedException if the replica, or one of its stores, is open
   * @throws InvalidArgumentException if the directory holds no data of a replica
   * @throws StoreFailedException if a file cannot be read
   */
  public static List<Part> check(Path dir) {
    if (!isReplica(dir)) {
      throw new InvalidArgumentException(dir + " is not a replica's data directory");
    }
    try (DirectoryLock lock = DirectoryLock.takeExisting(dir)) {
      List<Part> parts = new ArrayList<>();
      for (String store : List.of("store", "local")) {
        Path path = dir.resolve(store);
        parts.add(part(path, () -> store(path)));
      }
      parts.addAll(raft(dir));
      List<Path> stores = new ArrayList<>(List.of(dir.resolve("store")));
      for (Path group : DurableFiles.list(dir.resolve("groups"))) {
        if (Files.isDirectory(group.resolve("store")) || Files.exists(group.resolve("IDENTITY"))) {
          Path store = group.resolve("store");
          stores.add(store);
          parts.add(part(store, () -> store(store)));
          parts.addAll(raft(group));
        }
      }
      Path large = dir.resolve("parts");
      if (Files.isDirectory(large)) {
        parts.add(part(large, () -> large(large, stores)));
      }
      return parts;
    } catch (IOException e) {
      throw new StoreFailedException(dir + " cannot be checked: " + e.getMessage(), e);
    }
  }

  private static Part part(Path path, Supplier<StoreCheck.Report> check) {
    try {
      return new Part(path, check.get());
    } catch (StoreCorruptException e) {
      return new Part(path, broken(e));
    }
  }

  private static StoreCheck.Report store(Path path) {
    try {
      return StoreCheck.check(path);
    } catch (InvalidArgumentException e) { // a replica that has run has both
      return broken(e);
    }
  }

  /* All groups of the node share them. */
  private static StoreCheck.Report large(Path large, List<Path> stores) {
    try {
      return BlobCheck.check(large, stores);
    } catch (IOException | InvalidArgumentException e) {
      return broken(e);
    }
  }

  private static StoreCheck.Report checkpoint(Path path) {
    Path database;
    try {
      database = CheckpointCheck.verify(path);
    } catch (IOException e) {
      return broken(e);
    }
    return StoreCheck.checkDatabase(database);
  }

  private static StoreCheck.Report broken(Exception e) {
    return new StoreCheck.Report(0, 0, List.of(String.valueOf(e.getMessage())));
  }

  /* Ratis keeps what belongs to a group in a directory named by its id. */
  private static List<Part> raft(Path dir) throws IOException {
    List<Part> parts = new ArrayList<>();
    Path identity = dir.resolve(ReplicaIdentity.FILE);
    try {
      if (Files.exists(identity)) {
        var _ = ReplicaIdentity.read(dir);
      }
    } catch (StoreCorruptException e) {
      parts.add(new Part(identity, broken(e)));
    }
    DivergenceNote note = new DivergenceNote(dir);
    try {
      note.checkAbsent();
    } catch (StoreCorruptException e) {
      parts.add(new Part(note.file(), broken(e)));
    }
    for (Path group : DurableFiles.list(dir.resolve("raft"))) {
      for (Path checkpoint : CheckpointCheck.checkpoints(group.resolve("sm"))) {
        parts.add(part(checkpoint, () -> checkpoint(checkpoint)));
      }
      Path log = group.resolve("current");
      try {
        var _ = RaftLogTail.verify(log, NodeSettings.MAX_ENTRY_BYTES);
        Map<String, String> _ = StoredMembers.read(log);
      } catch (StoreCorruptException | InvalidArgumentException e) {
        parts.add(new Part(log, broken(e)));
      }
    }
    return parts;
  }
}
