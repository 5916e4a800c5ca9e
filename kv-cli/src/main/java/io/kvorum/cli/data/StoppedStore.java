// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli.data;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.Commit;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.KvException;
import io.kvorum.api.LargeValueException;
import io.kvorum.api.Mutation;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.ReplicatedKv;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.cli.entries.InvalidInputException;
import io.kvorum.fsm.interpret.AnnouncedKeys;
import io.kvorum.fsm.interpret.FeatureLevel;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.ReplicaCheck;
import io.kvorum.raft.internal.tools.CommandEvent;
import io.kvorum.raft.internal.tools.ReplicaFiles;
import io.kvorum.store.DirectoryLock;
import io.kvorum.store.rocks.RocksMvccStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Read-only access to the applied state of a stopped replica, or to a store without a replica. */
final class StoppedStore implements KeySpace {

  private final @Nullable DirectoryLock replica;
  private final CheckpointableStore store;
  private final List<String> additional;
  private final Consumer<String> warnings;

  private StoppedStore(
      @Nullable DirectoryLock replica,
      CheckpointableStore store,
      List<String> additional,
      Consumer<String> warnings) {
    this.additional = additional;
    this.warnings = warnings;
    this.replica = replica;
    this.store = store;
  }

  /**
   * Opens the directory.
   *
   * @param warnings receives a warning when entries may be missing or wrong
   * @throws InvalidArgumentException if the directory holds neither a replica nor a store
   * @throws io.kvorum.api.StoreLockedException if the directory is in use
   */
  static StoppedStore open(Path dir, Consumer<String> warnings) {
    DirectoryLock lock = null;
    try {
      boolean isReplica = ReplicaCheck.isReplica(dir);
      if (!isReplica && !Files.isRegularFile(dir.resolve("CURRENT"))) {
        throw new InvalidArgumentException(
            dir + " is neither the data directory of a replica nor a store");
      }
      lock = isReplica ? DirectoryLock.takeExisting(dir) : null;
      Path store = isReplica ? dir.resolve("store") : dir;
      List<String> additional = ReplicaFiles.additionalGroups(dir);
      StoppedStore opened =
          new StoppedStore(
              lock, RocksMvccStore.open(store, StoreOptions.defaults()), additional, warnings);
      if (ReplicaFiles.hasDiverged(dir)) {
        warnings.accept("entries may be wrong: this replica has diverged from its group");
      }
      return opened;
    } catch (IOException e) {
      throw new StoreFailedException(dir + " cannot be read: " + e.getMessage(), e);
    } catch (RuntimeException | Error e) {
      release(lock);
      throw e;
    }
  }

  /** As {@link #open}, and refuses a replica whose store may lack acknowledged writes. */
  static StoppedStore toRead(Path dir, Consumer<String> warnings) {
    StoppedStore opened = open(dir, warnings);
    try {
      if (opened.replica != null) {
        UnappliedLog.check(dir, opened.store.appliedPosition());
      }
      return opened;
    } catch (RuntimeException | Error e) {
      opened.close();
      throw e;
    }
  }

  @Override
  public Map<UUID, String> leaseOwners(KeyRange range) {
    return StateReads.leaseOwners(store, range);
  }

  /** The feature level that the store has applied. */
  int featureLevel() {
    return FeatureLevel.of(store);
  }

  private static void release(@Nullable DirectoryLock lock) {
    try (var _ = lock) {
      // Nothing else is open.
    } catch (IOException e) {
      throw new StoreFailedException("cannot unlock the directory: " + e.getMessage(), e);
    }
  }

  @Override
  public <T> @Nullable T get(
      byte[] key, Function<byte[], T> loaded, Function<InputStream, T> large) {
    checkWhole(KeyRange.of(key, Arrays.copyOf(key, key.length + 1)));
    try {
      byte[] value = store.getAt(key, store.lastCommitTs());
      return value == null ? null : loaded.apply(value);
    } catch (LargeValueException e) {
      throw new KvException(
          "cannot read the value offline: it is a large value of "
              + e.length()
              + " bytes, which only a running replica can read; start the replica, and use"
              + " --at HOST:PORT",
          e);
    }
  }

  @Override
  public void forEach(KeyRange range, boolean reverse, Visitor visitor) {
    checkWhole(range);
    try (MvccCursor cursor = store.openCursor(range, store.lastCommitTs(), reverse);
        AnnouncedKeys announced = new AnnouncedKeys(store, range)) {
      boolean goesOn = true;
      while (goesOn && cursor.next()) {
        goesOn = visitor.visitAt(cursor, reverse ? cursor.expireAt() : announced.expireAt(cursor));
      }
    }
  }

  /* A node's directory stands for its whole store; an additional group's only for that group. */
  private void checkWhole(KeyRange range) {
    if (Omissions.lacksKeys(store, range) && StateReads.routes(store).isPresent()) {
      throw new InvalidInputException(
          "cannot read all requested keys offline: the store is sharded (spread over"
              + " several groups), and --dir reads only the first group; start the node, and"
              + " use --at HOST:PORT");
    }
    Omissions.ofRouted(store, range).forEach(warnings);
  }

  @Override
  public CompletableFuture<Commit> write(List<Mutation> mutations) {
    throw new IllegalStateException("the store is read-only");
  }

  @Override
  public ReplicatedKv kv() {
    throw new IllegalStateException("the store is read-only");
  }

  @Override
  public void audit(CommandEvent event) {
    throw new IllegalStateException("the store is read-only");
  }

  @Override
  public List<String> omissions(KeyRange range) {
    return Omissions.ofUnrouted(store, additional);
  }

  @Override
  public void close() {
    store.close();
    release(replica);
  }
}
