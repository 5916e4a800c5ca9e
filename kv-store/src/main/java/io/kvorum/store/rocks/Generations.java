// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.LogPosition;
import io.kvorum.api.StoreCorruptException;
import io.kvorum.api.StoreFailedException;
import io.kvorum.api.StoreOptions;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.codec.StoreRecords;
import io.kvorum.store.rocks.db.BlockCache;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.Durability;
import io.kvorum.store.rocks.db.FailStop;
import io.kvorum.store.rocks.db.Prefetcher;
import io.kvorum.store.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Makes and opens the generations of one store, see the package's specification, R6. */
final class Generations implements AutoCloseable {

  /** The files that make up a RocksDB database; a checkpoint's directory may hold others. */
  private static final String DATABASE_FILES =
      "CURRENT|IDENTITY|(MANIFEST|OPTIONS)-[0-9]+|[0-9]+\\.(sst|log|blob)";

  /** Files RocksDB never changes once they are written, so that a link is as good as a copy. */
  private static final String IMMUTABLE_FILES = "[0-9]+\\.(sst|blob)";

  private final StoreDirectory directory;
  private final StoreOptions options;
  private final @Nullable BlockCache cache;
  private final CacheLimits limits;
  private final Durability durability;
  private final Prefetcher prefetcher;

  private Generations(
      StoreDirectory directory,
      StoreOptions options,
      @Nullable BlockCache cache,
      CacheLimits limits,
      Durability durability) {
    this.limits = limits;
    this.directory = directory;
    this.options = options;
    this.cache = cache;
    this.durability = durability;
    this.prefetcher = cache == null ? new Prefetcher() : cache.prefetcher();
  }

  Prefetcher prefetcher() {
    return prefetcher;
  }

  /** Locks the directory. */
  static Generations open(
      Path directory,
      StoreOptions options,
      @Nullable BlockCache cache,
      CacheLimits limits,
      Durability durability) {
    return new Generations(StoreDirectory.lock(directory), options, cache, limits, durability);
  }

  private Engine engine(Path dir, boolean create) {
    return Engine.open(dir, options, cache, limits, durability, new FailStop(dir), create);
  }

  /** The generation in force, or an empty first generation. */
  Engine openCurrent() {
    directory.deleteOthers();
    Optional<Path> current = directory.current();
    if (current.isPresent()) {
      Path dir = current.get();
      return engine(dir, false);
    }
    return build(dir -> engine(dir, true), null);
  }

  /** A generation with the content of the stream, in force on return instead of another. */
  Engine restored(InputStream in, Engine replaced) {
    SnapshotReader reader = new SnapshotReader(in); // refuses a bad header before any work
    return build(
        dir -> {
          // A bulk load: nothing needs the write-ahead log before the flush at its end.
          Engine engine = engine(dir, true);
          try {
            RestoredGeneration.fill(engine.database(), reader);
            engine.database().flush();
          } catch (RocksDBException e) {
            throw FailStop.translate(dir, "restoring", e);
          } finally {
            engine.close();
          }
          return engine(dir, false);
        },
        replaced);
  }

  /** A generation with the content of a checkpoint, in force on return instead of another. */
  Engine installed(Path checkpoint, Engine replaced) {
    return build(
        dir -> {
          linkOrCopy(checkpoint, dir);
          try {
            return engine(dir, false);
          } catch (StoreFailedException e) {
            throw new StoreCorruptException(
                "the checkpoint in " + checkpoint + " cannot be opened: " + e.getMessage(), e);
          }
        },
        replaced);
  }

  /** Copies the engine's content into a new directory; see CheckpointableStore. */
  LogPosition copy(Engine engine, Path target) {
    try {
      engine.makeDurable(); // nowal: the copy takes what is in files
      engine.copyTo(target);
      DurableFiles.close(target);
      StoreDirectory.syncTree(target);
      byte[] position = Database.getFrom(target, StoreKeys.applied());
      LogPosition copied =
          position == null ? LogPosition.NONE : StoreRecords.decodePosition(position);
      if (copied.isAfter(engine.durable())) {
        engine.makeDurable(); // D4: what the copy holds is durable in the store itself
      }
      return copied;
    } catch (IOException e) {
      throw FailStop.translate(target, "writing a checkpoint", e);
    } catch (RocksDBException e) {
      throw engine.database().copyFailed("reading back a checkpoint", target, e);
    }
  }

  /** Refuses a place for a checkpoint that the store may need for itself. */
  void checkNotOwn(Path target) {
    directory.checkNotOwn(target);
  }

  void deleteOthers() {
    directory.deleteOthers();
  }

  static boolean isDatabaseFile(Path file) {
    return file.getFileName().toString().matches(DATABASE_FILES);
  }

  private interface Builder {
    Engine build(Path dir) throws IOException;
  }

  private Engine build(Builder builder, @Nullable Engine replaced) {
    Path dir = directory.next();
    boolean mayBeInForce = false;
    try {
      DurableFiles.createClosed(dir);
      Engine engine = builder.build(dir);
      try {
        engine.database().flush(); // RocksDB fsyncs the files it writes itself
        directory.prepareSwitchTo(dir);
        mayBeInForce = true;
        directory.switchTo(dir);
        return engine;
      } catch (RuntimeException e) {
        engine.close();
        if (mayBeInForce && replaced != null) {
          // D6: a crash may bring back either, so neither takes a write any more.
          replaced.fail(e);
        }
        throw e;
      }
    } catch (IOException e) {
      deleteQuietly(dir, e);
      throw FailStop.translate(dir, "building a new copy of the store", e);
    } catch (Throwable e) { // the caller's stream may throw anything
      if (!mayBeInForce) {
        deleteQuietly(dir, e);
      }
      throw e;
    }
  }

  /** Removes a generation that was built in vain; any remains are removed by the next open. */
  private static void deleteQuietly(Path dir, Throwable cause) {
    try {
      DurableFiles.deleteTree(dir);
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  private static void linkOrCopy(Path source, Path target) throws IOException {

    List<Path> files;
    try (Stream<Path> entries = Files.list(source)) {
      files = entries.filter(Generations::isDatabaseFile).toList();
    }
    for (Path file : files) {
      Path copy = target.resolve(file.getFileName().toString());
      if (!file.getFileName().toString().matches(IMMUTABLE_FILES)
          || !DurableFiles.link(file, copy)) {
        Files.copy(file, copy);
      }
    }
    StoreDirectory.syncTree(target);
  }

  @Override
  public void close() {
    if (cache == null) {
      prefetcher.close();
    }
    directory.close();
  }
}
