// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.restore;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.DiskError;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KvException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.api.SyncMode;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.fsm.wire.Request;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.group.Audit;
import io.kvorum.raft.internal.group.AuditEvent;
import io.kvorum.raft.internal.group.Origin;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.group.blob.LocalBlobs;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerAddress;
import io.kvorum.raft.internal.node.resources.ReplicaIdentity;
import io.kvorum.raft.internal.node.resources.StoppedReplica;
import io.kvorum.raft.internal.node.startup.HistoryFork;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Makes the data directory of a replica from a backup, before its first start. The directory is
 * that of a group of one: empty replicas beside it could elect each other, and the backup would be
 * lost.
 */
public record RestoredDirectory(GroupSettings settings, Path root) {

  /* A directory is first marked as in use, and gets its owner last: a start refuses a directory in
   * between. */

  /** Of a disk that is mounted here, and of a node that has waited for its cluster. */
  private static final List<String> NO_CONTENT = List.of("lost+found", "LOCK");

  private static final String SCRATCH = "restoring";

  /**
   * Fills the directory.
   *
   * @param upTo as in {@link Restore#fill}, which documents the other details too
   * @return the last commit that was restored
   * @throws InvalidArgumentException if the directory holds something, or the group is not of one;
   *     nothing was changed
   */
  public static Commit fill(GroupSettings settings, Path source, long upTo) {
    if (!settings.mayFound()) {
      throw new InvalidArgumentException(
          "a backup cannot be restored into a node with group(...). Stop the old cluster, and give"
              + " this node and the others seeds(...) with the addresses of all nodes, and"
              + " replicas(...). The seeds keep this node from writing beside the old cluster");
    }
    Path root = settings.dataDir().toAbsolutePath().normalize();
    return new RestoredDirectory(settings, root).fill(source, upTo);
  }

  /**
   * Fills the empty directory of an additional group, whose cluster goes on, with the newest state
   * in a backup. Throws as {@link Restore#fill}.
   *
   * @param ofGroup name this node alone
   * @param blobs of the node
   * @param forkedAt when the newest history of the group began; the new history begins later
   * @param check sees the store first, and may refuse it
   * @return the last commit that was restored
   */
  public static Commit fillInCluster(
      GroupSettings ofGroup,
      LocalBlobs blobs,
      Path source,
      long forkedAt,
      Consumer<CheckpointableStore> check)
      throws IOException {
    Path root = ofGroup.dataDir();
    DurableFiles.create(root);
    try (DirectoryLock lock = DirectoryLock.take(root);
        CheckpointableStore store = StoppedReplica.openStore(root, ofGroup.node().environment())) {
      lock.mark();
      Commit last = new Restore(store, blobs, root.resolve(SCRATCH)).fill(source, MvccStore.LATEST);
      check.accept(store);
      HistoryFork.beginInCluster(
          store, root, ofGroup.cluster(), forkedAt, ofGroup.node().scheduler());
      ReplicaIdentity.write(root, ofGroup);
      return last;
    }
  }

  private Commit fill(Path source, long upTo) {
    try {
      DurableFiles.create(root);
      if (!content().isEmpty()) {
        throw new InvalidArgumentException(
            root + " is not empty; a backup can be restored only into an empty or new directory");
      }
      try (DirectoryLock lock = DirectoryLock.take(root)) {
        lock.mark();
        try {
          return write(source, upTo);
        } catch (IOException | RuntimeException | Error e) {
          clear(lock, e);
          throw e;
        }
      }
    } catch (IOException e) {
      throw new KvException(
          "the backup was not restored into " + root + ": " + DiskError.reason(e), e);
    }
  }

  private Commit write(Path source, long upTo) throws IOException {
    try (MvccStore local = openStore(root.resolve("local"))) {
      var _ = local.lastCommitTs(); // it is there now, and empty
    }
    BlobStore blobs = BlobStore.open(root.resolve("parts"));
    Restore.First first;
    try (CheckpointableStore store = openStore(root.resolve("store"))) {
      first = new Restore(store, blobs, root.resolve(SCRATCH)).fillFirst(source, upTo);
      RestorePoint moment = first.point();

      HistoryFork.begin(
          store,
          root,
          settings.cluster(),
          moment == null || moment.isInOneGroup() ? store.lastCommitTs() : moment.firstTs(),
          placeHere(store, moment == null ? Set.of() : moment.groups()),
          settings.node().scheduler());
    }
    RestorePoint point = first.point();
    if (point != null) {
      for (String name : point.groups()) {
        writeAdditional(name, blobs, source, point, upTo);
      }
    }
    Commit last = first.last();
    new Audit(settings.self().id(), settings.cluster(), settings.node().scheduler())
        .logFor(
            root,
            AuditEvent.of("restore", Origin.here())
                .with("source", source)
                .with("commit", last.timestamp()));
    ReplicaIdentity.write(root, settings);
    return last;
  }

  /* As a group that this node hosts alone, and starts with itself. */
  private void writeAdditional(
      String name, BlobStore blobs, Path source, RestorePoint point, long upTo) throws IOException {
    GroupFolder folder = GroupFolder.of(root, name);
    GroupSettings ofGroup =
        settings.ofGroup(name, folder.path(), List.of(settings.self()), List.of());
    DurableFiles.create(folder.path());
    try (DirectoryLock lock = DirectoryLock.take(folder.path())) {
      lock.mark();
      try (CheckpointableStore store = openStore(folder.path().resolve("store"))) {
        Path scratch = folder.path().resolve(SCRATCH);
        Commit last = new Restore(store, blobs, scratch).fillAdditional(source, name, point, upTo);
        HistoryFork.begin(
            store,
            folder.path(),
            ofGroup.cluster(),
            last.timestamp(),
            List.of(),
            settings.node().scheduler());
      }
    }
    ReplicaIdentity.write(folder.path(), ofGroup);
    PeerAddress self = settings.self(); // the start puts in where it listens then
    folder.begin(self.id() + "=" + self.withPort(Math.max(1, self.port())).address());
  }

  private CheckpointableStore openStore(Path directory) {
    StoreOptions options = settings.node().storeOptions().withFsmSyncMode(SyncMode.SYNC);
    return settings.node().environment().store(directory, options);
  }

  /* The new cluster has other nodes. Its placement goes on with the groups that were restored. */
  private List<Request> placeHere(CheckpointableStore store, Set<String> restored) {
    PeerAddress self = settings.self().withPort(Math.max(1, settings.self().port()));
    return StateReads.placement(store).stream()
        .map(stored -> PlacementCatalog.decode(stored.version(), stored.content()))
        .<Request>map(old ->
            new Request.Routes(
                old.version(),
                old.restored(restored, self.id(), self.address()).toByteArray(),
                true))
        .toList();
  }

  private List<Path> content() throws IOException {
    try (Stream<Path> files = Files.list(root)) {
      return files.filter(file -> NO_CONTENT.stream().noneMatch(file::endsWith)).toList();
    }
  }

  /* Deletes the written files, so that the call can be repeated. */
  private void clear(DirectoryLock lock, Throwable failure) {
    try {
      for (Path entry : content()) {
        DurableFiles.deleteTree(entry);
      }
      lock.deleteFile(); // last: without it, a start would take the rest for whole
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }
}
