// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm.checkpoint;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.DiskError;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoints of one replica, in the directory that Ratis calls the state machine's.
 *
 * <p>Invariants: (1) a directory with a checkpoint's name and a manifest is complete and durable,
 * because it got that name last; (2) the newest checkpoint goes only for another one; (3) the store
 * itself is never in here, because Ratis replaces the whole directory when it installs.
 *
 * <p>Threads: {@link #getLatestSnapshot} may be called from any; the rest by one at a time.
 */
public final class CheckpointStorage implements StateMachineStorage {

  private static final Logger LOG = LoggerFactory.getLogger(CheckpointStorage.class);

  private static final String UNFINISHED = "unfinished-checkpoint";
  private static final String DAMAGE_NOTE = "stopped-at-damage";
  private static final int DEFAULT_RETENTION = 2;

  private record Newest(Checkpoint checkpoint, SnapshotInfo snapshot) {}

  private final Rename rename;

  // Set by init.
  private Path dir = Path.of("");
  private ReceivedCheckpoint received = new ReceivedCheckpoint(dir);
  private boolean hadStoppedAtDamage;

  private volatile @Nullable Newest newest;
  private volatile @Nullable Checkpoint distrusted;
  private volatile Predicate<Path> isHeld = checkpoint -> false;

  public CheckpointStorage() {
    this(DurableFiles::rename);
  }

  /** For tests: with a step that may fail. */
  public CheckpointStorage(Rename rename) {
    this.rename = rename;
  }

  /** Gives a finished checkpoint its name, durably on return. */
  interface Rename {
    void rename(Path from, Path to) throws IOException;
  }

  /** Finds the directories and removes what a crash left half done. */
  @Override
  public void init(RaftStorage storage) throws IOException {
    init(
        storage.getStorageDir().getStateMachineDir().toPath(),
        storage.getStorageDir().getTmpDir().toPath());
  }

  /**
   * As {@link #init(RaftStorage)}.
   *
   * @param stateMachineDir where finished checkpoints are; created if it is not there
   * @param tmpDir where Ratis collects the files of a checkpoint that it receives
   */
  void init(Path stateMachineDir, Path tmpDir) throws IOException {
    dir = stateMachineDir;
    received = new ReceivedCheckpoint(tmpDir);
    bringBackReplaced();
    Files.createDirectories(dir);
    finishInterrupted();
    hadStoppedAtDamage = Files.exists(dir.resolve(DAMAGE_NOTE));
    for (Path entry : DurableFiles.list(dir)) {
      boolean checkpoint = Checkpoint.positionOf(entry).isPresent();
      if (!checkpoint || !Files.exists(entry.resolve(CheckpointManifest.FILE_NAME))) {
        DurableFiles.deleteTree(entry);
      }
    }
    for (Path entry : DurableFiles.list(tmpDir)) {
      DurableFiles.deleteTree(entry);
    }
    DurableFiles.sync(dir);
  }

  /**
   * Finds the newest checkpoint that is not damaged. One that is ahead of the store is about to be
   * installed, so all its hashes are verified. Of any other, only names and sizes are.
   *
   * @param held what the store has applied
   * @return whether a damaged one was passed over
   * @throws StoreCorruptException if a damaged one is ahead of the store: the log may have been cut
   *     for it, so that nothing here can replace it
   * @throws StoreFailedException if a file cannot be opened
   */
  boolean load(LogPosition held) throws IOException {
    boolean damaged = false;
    newest = null;
    for (Path each : newestFirst()) {
      boolean isAhead = CheckpointCheck.isAhead(each, held);
      try {
        accept(isAhead ? Checkpoint.verified(each) : Checkpoint.listed(each));
        return damaged;
      } catch (IOException e) {
        damaged = true;
        if (DiskFailure.isOfOpening(e)) {
          throw new StoreFailedException(
              "the checkpoint "
                  + each
                  + " cannot be opened now ("
                  + DiskError.reason(e)
                  + "); remove the cause, then start the replica again",
              e);
        } else if (isAhead) {
          throw new StoreCorruptException(
              "cannot start the replica: the checkpoint "
                  + each
                  + " is damaged ("
                  + e.getMessage()
                  + "). The replica needs this checkpoint, because its store is behind (at log"
                  + " position "
                  + held
                  + "). Move this replica's data directory away and restart the replica, which"
                  + " will then copy the data from the other replicas",
              e);
        }
        LOG.warn("ignoring the damaged checkpoint {}: {}", each, e.getMessage());
      }
    }
    return damaged;
  }

  /** Leaves a note for the next start. Without it, the damage is only found later. */
  void noteStopAtDamage() throws IOException {
    Files.write(dir.resolve(DAMAGE_NOTE), new byte[0]);
  }

  /** Whether {@link #init} has found such a note. */
  boolean hadStoppedAtDamage() {
    return hadStoppedAtDamage;
  }

  /** The newest checkpoint that was loaded or written here. */
  Optional<Checkpoint> newest() {
    Newest current = newest;
    return current == null ? Optional.empty() : Optional.of(current.checkpoint());
  }

  /**
   * Writes a checkpoint of the store, beside its writes, as the newest; durable on return. A crash
   * before leaves none, or one that the next start finishes.
   */
  Checkpoint write(CheckpointableStore store) throws IOException {
    Path unfinished = dir.resolve(UNFINISHED);
    DurableFiles.deleteTree(unfinished);
    Files.createDirectories(unfinished);
    int level = FeatureLevel.of(store); // before the copy, which has at least this level
    LogPosition position = store.checkpoint(Checkpoint.storeDir(unfinished));
    if (position.isAfter(store.durablePosition())) { // D4: the log is cut up to what is reported
      throw new StoreFailedException(
          "internal error: cannot take a checkpoint: it would cover the log up to "
              + position
              + ", but the store is durable only up to "
              + store.durablePosition(),
          null);
    }
    CheckpointManifest manifest =
        CheckpointManifest.describe(
            unfinished, position, level, isDistrusted() ? null : newest().orElse(null));
    DurableFiles.write(unfinished.resolve(CheckpointManifest.FILE_NAME), manifest.encode());
    Checkpoint checkpoint = new Checkpoint(finish(unfinished, position), manifest);
    accept(checkpoint);
    distrusted = null;
    return checkpoint;
  }

  /** The next checkpoint takes over no hashes from the newest one. */
  void distrustNewest() {
    distrusted = newest().orElse(null);
  }

  boolean isDistrusted() {
    return newest().filter(one -> one.equals(distrusted)).isPresent();
  }

  /** What has come of a checkpoint from the leader. */
  ReceivedCheckpoint received() {
    return received;
  }

  /** Names those that {@link #cleanupOldSnapshots} leaves, however old they are. */
  void keep(Predicate<Path> held) {
    isHeld = held;
  }

  /** Makes durable the renames that Ratis has made, which it does not fsync. */
  void syncInstalled() throws IOException {
    received.installed();
    DurableFiles.sync(dir);
    DurableFiles.sync(dir.toAbsolutePath().resolveSibling("."));
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    Newest current = newest;
    return current == null ? null : current.snapshot();
  }

  /** Deletes the oldest checkpoints; the newest one, newer ones and held ones stay. */
  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
    int retained = policy.getNumSnapshotsRetained();
    deleteAllBut(retained > 0 ? retained : DEFAULT_RETENTION);
  }

  /** As {@link #cleanupOldSnapshots}, keeping so many. */
  void deleteAllBut(int retained) throws IOException {
    Newest current = newest;
    if (current == null) {
      return;
    }
    int kept = 0;
    for (Path each : newestFirst()) {
      LogPosition position = Checkpoint.positionOf(each).orElseThrow();
      boolean old = current.checkpoint().position().isAfter(position);
      kept++;
      if (old && kept > retained && !isHeld.test(each)) {
        // Without its manifest it is no checkpoint any more, wherever the rest of this stops.
        Files.deleteIfExists(each.resolve(CheckpointManifest.FILE_NAME));
        DurableFiles.deleteTree(each);
      }
    }
  }

  /** Whether no checkpoint is below this index, also after a power loss. */
  boolean hasNoneBelow(long index) throws IOException {
    DurableFiles.sync(dir);
    return checkpointsIn(dir).stream()
        .allMatch(each -> Checkpoint.positionOf(each).orElseThrow().index() >= index);
  }

  /** The bytes of the table files that checkpoints keep and the store lacks, but for held ones. */
  long replacedBytes(List<Path> tablesInUse) throws IOException {
    Set<Path> seen = new HashSet<>();
    tablesInUse.forEach(table -> seen.add(table.getFileName()));
    long bytes = 0;
    for (Path each : checkpointsIn(dir)) {
      if (!isHeld.test(each)) {
        for (Path file : DurableFiles.list(Checkpoint.storeDir(each))) {
          if (file.toString().endsWith(".sst") && seen.add(file.getFileName())) {
            bytes += Files.size(file);
          }
        }
      }
    }
    return bytes;
  }

  @Override
  public void format() throws IOException {
    throw new IOException(
        "internal error: refusing to format "
            + dir
            + ", because that would delete the replica's"
            + " checkpoints");
  }

  private void accept(Checkpoint checkpoint) throws IOException {
    checkpoint.manifest().removeUnlisted(checkpoint.dir());
    newest = new Newest(checkpoint, checkpoint.toSnapshot());
  }

  private List<Path> newestFirst() throws IOException {
    return checkpointsIn(dir).stream()
        .sorted(
            Comparator.comparing((Path each) -> Checkpoint.positionOf(each).orElseThrow())
                .reversed())
        .toList();
  }

  private static List<Path> checkpointsIn(Path dir) throws IOException {
    return DurableFiles.list(dir).stream()
        .filter(each -> Checkpoint.positionOf(each).isPresent())
        .toList();
  }

  /* A whole checkpoint that lacks only its name may have replaced the only other one. */
  private void finishInterrupted() throws IOException {
    Path unfinished = dir.resolve(UNFINISHED);
    CheckpointManifest manifest;
    try {
      manifest = CheckpointManifest.read(unfinished);
      manifest.checkSizes(unfinished);
    } catch (IOException absentOrPartial) {
      return;
    }
    DurableFiles.sync(unfinished.resolve(CheckpointManifest.FILE_NAME));
    var _ = finish(unfinished, manifest.position());
  }

  private Path finish(Path unfinished, LogPosition position) throws IOException {
    DurableFiles.sync(unfinished);
    Path finished = dir.resolve(Checkpoint.name(position));
    // Only a damaged one can be in the way: a sound one at this position would have been kept.
    DurableFiles.deleteTree(finished);
    rename.rename(unfinished, finished);
    return finished;
  }

  /*
   * Ratis installs by renaming this directory to "<name>.tmp<date>", the received one to <name>,
   * and deleting the first. After a crash between the two renames the checkpoints are in the first.
   */
  private void bringBackReplaced() throws IOException {
    Path parent = dir.toAbsolutePath().getParent();
    if (parent == null) {
      return;
    }
    String prefix = dir.getFileName() + ".tmp";
    for (Path sibling : DurableFiles.list(parent)) {
      if (!sibling.getFileName().toString().startsWith(prefix)) {
        continue;
      }
      if (checkpointsIn(dir).isEmpty() && !checkpointsIn(sibling).isEmpty()) {
        DurableFiles.deleteTree(dir);
        DurableFiles.rename(sibling, dir);
      } else {
        DurableFiles.deleteTree(sibling);
      }
    }
  }
}
