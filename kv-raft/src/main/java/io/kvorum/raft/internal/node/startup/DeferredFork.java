// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.checkpoint.CheckpointCheck;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.Lineage;
import io.kvorum.fsm.interpret.RecordedCommit;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.group.log.RaftLogTail;
import io.kvorum.raft.internal.group.log.StoredLog;
import io.kvorum.raft.internal.group.log.StoredMembers;
import io.kvorum.raft.internal.node.resources.DataDirectory;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.node.resources.StoppedReplica;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Begins a new history at the first start of a directory that was restored or recovered without
 * beginning a history. Needed for the directories that 0.2 has restored or recovered, and that 0.4
 * to 0.10 have restored or recovered below feature level 3.
 *
 * <p>Two files in the directory each hold a decimal timestamp, the last timestamp of the old
 * history:
 *
 * <pre>
 * RESTORED  left by 0.4 to 0.10; it counts only until a replica has run on the directory
 * FORKING   a start has begun the fork; after a crash the next start repeats it
 * </pre>
 */
public final class DeferredFork {

  /*
   * Release 0.2 leaves no note, but its restores and recoveries can be recognised from the log.
   * After a restore the log has a checkpoint, and neither entries nor members. A recovery writes
   * the members as if they were the entry after the last one. The first election ends both states.
   */

  private static final Logger LOG = LoggerFactory.getLogger(DeferredFork.class);
  private static final String RESTORED = "RESTORED";
  private static final String FORKING = "FORKING";

  private final GroupSettings settings;
  private final Path root;
  private final Path log;

  private DeferredFork(GroupSettings settings) {
    this.settings = settings;
    this.root = settings.dataDir().toAbsolutePath().normalize();
    this.log = DataDirectory.log(root, settings);
  }

  /**
   * Begins the history that a directory lacks, if any; durable on return. To be called before the
   * directory is opened.
   *
   * @throws InvalidArgumentException if release 0.2 has damaged the store; nothing was changed
   */
  public static void finish(GroupSettings settings) {
    DeferredFork fork = new DeferredFork(settings);
    try {
      fork.finish();
    } catch (IOException e) {
      throw DataDirectory.unusable(fork.root, e);
    }
  }

  private void finish() throws IOException {
    Path forking = root.resolve(FORKING);
    Path restored = root.resolve(RESTORED);
    if (!isOwn() || !(Files.exists(forking) || Files.exists(restored) || mayBeNew())) {
      return;
    }
    try (DirectoryLock lock = DirectoryLock.takeExisting(root)) {
      if (!Files.exists(forking)) {
        if (ReplicaIdentity.read(root).isRecovering()) {
          return; // the start asks for that recovery to be repeated
        } else if (!mayBeNew()) {
          Files.deleteIfExists(restored);
          return;
        }
        OptionalLong parentTs = lackingFork();
        if (parentTs.isEmpty()) {
          return;
        }
        write(forking, parentTs.getAsLong());
      }
      fork(read(forking));
      Files.deleteIfExists(restored);
      Files.delete(forking);
      DurableFiles.sync(root);
    }
  }

  /* The start refuses any other directory, and says why. */
  private boolean isOwn() {
    return Files.isRegularFile(root.resolve("LOCK"))
        && Files.isDirectory(root.resolve("store"))
        && ReplicaIdentity.find(root)
            .filter(found -> found.cluster().equals(settings.cluster()))
            .filter(found -> found.replica().equals(settings.self().id()))
            .filter(found -> found.isAlone() && found.isAdmitted())
            .isPresent();
  }

  /* False if a replica has run since. Reads one segment at most, and needs no lock. */
  private boolean mayBeNew() {
    try {
      Optional<LogPosition> members = StoredMembers.position(log);
      if (members.isEmpty()) {
        return Files.isDirectory(log)
            && StoredLog.last(log).isEmpty()
            && !CheckpointCheck.checkpoints(log.resolveSibling("sm")).isEmpty();
      }
      return StoredMembers.read(log).keySet().equals(Set.of(settings.self().id()))
          && StoredLog.last(log).filter(last -> last.index() >= members.get().index()).isEmpty();
    } catch (IOException | IllegalArgumentException | IndexOutOfBoundsException e) {
      return false; // a torn log, which no restore or recovery leaves; the start judges it
    }
  }

  /* The last timestamp of the old history; empty if no fork is due. */
  private OptionalLong lackingFork() throws IOException {
    var _ = RaftLogTail.check(log, NodeSettings.MAX_ENTRY_BYTES);
    Optional<LogPosition> members = StoredMembers.position(log);
    try (CheckpointableStore store =
        StoppedReplica.openStore(root, settings.node().environment())) {
      FeatureLevel.checkKnown(store);
      return members.isPresent() ? afterRecovery(store, members.get()) : afterRestore(store);
    }
  }

  private OptionalLong afterRecovery(CheckpointableStore store, LogPosition members)
      throws IOException {
    LogPosition applied = store.appliedPosition();
    LogPosition last = StoredLog.last(log).filter(end -> end.isAfter(applied)).orElse(applied);
    if (members.term() != last.term() || members.index() != last.index() + 1) {
      return OptionalLong.empty();
    }
    StoredLog.applyAll(log, store);
    return OptionalLong.of(store.lastCommitTs());
  }

  private OptionalLong afterRestore(CheckpointableStore store) throws IOException {
    Lineage.History history = Lineage.of(store).current().orElse(null);
    Path restored = root.resolve(RESTORED);
    if (history == null) { // there is no old id that it could keep
      return Files.exists(restored) ? OptionalLong.of(read(restored)) : OptionalLong.empty();
    } else if (history.isFork() && history.begin().term() == store.appliedPosition().term()) {
      return OptionalLong.empty();
    } else if (StateReads.hasUncountedLeases(store)) {
      throw new InvalidArgumentException(
          "cannot use "
              + root
              + ": the stored leases are damaged, because the backup was restored with release"
              + " 0.2, which is too old for it; use the current release to restore the backup"
              + " again into an empty directory");
    }
    return OptionalLong.of(Math.max(history.beginTs(), lastChange(store)));
  }

  /* The restore of 0.2 has advanced the store's time. The backup ended here, or a little later. */
  private static long lastChange(StoreReader store) {
    long low = store.minRetainedTs();
    long high = store.lastCommitTs();
    while (low < high) {
      long middle = low + (high - low) / 2;
      if (RecordedCommit.above(store, middle, 1).commits().isEmpty()) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private void fork(long parentTs) throws IOException {
    ReplicaIdentity identity = ReplicaIdentity.read(root);
    identity.beginRecovery(settings.cluster());
    HistoryFork.replaceLog(
        root,
        log,
        settings.cluster(),
        (store, dir, cluster, scheduler) ->
            HistoryFork.beginAfter(store, dir, cluster, parentTs, scheduler),
        settings.node().scheduler(),
        settings.node().environment());
    identity.endRecovery();
    LOG.info(
        "{}: starting from the restored or recovered data in {}; the group begins a new history",
        identity.replica(),
        root);
  }

  private static void write(Path file, long timestamp) throws IOException {
    DurableFiles.replace(file, (timestamp + "\n").getBytes(US_ASCII));
  }

  private static long read(Path file) throws IOException {
    try {
      return Long.parseLong(new String(Files.readAllBytes(file), US_ASCII).strip());
    } catch (NumberFormatException e) {
      throw new StoreCorruptException(
          file
              + " is damaged: it does not contain a valid timestamp; restore or recover the"
              + " directory again",
          e);
    }
  }
}
