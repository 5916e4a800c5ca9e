// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import static java.util.stream.Collectors.toSet;

import io.kvorum.api.SyncMode;
import io.kvorum.store.DurableFiles;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.Database;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One erasure of one generation's files, in steps that may be repeated. Public for the replica; no
 * part of the API. One thread at a time.
 *
 * @hidden
 */
public final class StoreErasure {
  private final LiveEngine live;
  private final Engine engine;
  private final long ts;
  private final boolean isForced;

  /** All that has to go was deleted at or below this sequence of RocksDB; -1: not yet. */
  private long sequence = -1;

  private List<Path> replaced = List.of();

  StoreErasure(LiveEngine live, long ts, boolean isForced) {
    this.live = live;
    this.engine = live.get();
    this.ts = ts;
    this.isForced = isForced;
  }

  /** False once the store's content was replaced; this erasure is of no use then. */
  public boolean isCurrent() {
    return live.get().equals(engine);
  }

  /**
   * Deletes the records that have to go.
   *
   * @param goesOn asked between two steps; may rest
   * @return false if it has ended early, or an older cursor keeps the records in the files
   */
  public boolean delete(BooleanSupplier goesOn) {
    if (sequence < 0) {
      while (writing(engine::collectSome)) {
        if (!goesOn.getAsBoolean()) {
          return false;
        }
      }
      long written = writing(engine.database()::latestSequence);
      Collector collector = engine.collector();
      if (mustRewrite()
          && !(walk(
                  StoreKeys.garbageAfter(ts),
                  at -> collector.forgetSome(at, written, engine),
                  goesOn)
              && walk(StoreKeys.undoFirst(), at -> collector.emptySome(at, ts, engine), goesOn))) {
        return false;
      }
      sequence = writing(engine.database()::latestSequence);
    }
    long oldest = writing(() -> engine.database().property("rocksdb.oldest-snapshot-sequence"));
    return !mustRewrite() || oldest == 0 || oldest >= sequence;
  }

  /* A step returns where to go on, or null at the end. False if the walk has ended early. */
  private boolean walk(
      byte[] start, Function<byte[], byte @Nullable []> step, BooleanSupplier goesOn) {
    byte[][] next = {start};
    while (writing(() -> (next[0] = step.apply(next[0])) != null)) {
      if (!goesOn.getAsBoolean()) {
        return false;
      }
    }
    return true;
  }

  private boolean mustRewrite() {
    return engine.erased().ts() < ts && (isForced || engine.erased().hasRemains());
  }

  /**
   * After {@link #delete}: rewrites all files unless nothing was collected, and raises {@link
   * StoreFiles#erasedTs}. The arguments and the result are those of {@link StoreFiles#compact}.
   */
  public boolean rewrite(long sliceBytes, BooleanSupplier afterSlice) throws IOException {
    if (mustRewrite()) {
      if (!new StoreFiles(live).compact(sliceBytes, true, afterSlice)) {
        return false;
      }
      Database db = engine.database();
      // In nowal mode the write-ahead log holds no data, and no flush replaces it.
      String names =
          engine.mode() == SyncMode.NOWAL ? ".*sst|MANIFEST.*" : ".*(sst|log)|MANIFEST.*";
      replaced =
          DurableFiles.list(db.directory()).stream()
              .filter(file -> String.valueOf(file.getFileName()).matches(names))
              .toList();
      note(0); // something to flush
      live.reading(() -> {
        live.get().database().flushToNewManifest();
        return true;
      });
      Path current = db.directory().resolve("CURRENT");
      if (replaced.contains(current.resolveSibling(Files.readString(current).strip()))) {
        return false; // another flush has taken the record first
      }
    }
    note(ts);
    return true;
  }

  private void note(long erasedTs) {
    boolean _ =
        writing(() -> {
          engine.erased().write(Math.max(erasedTs, engine.erased().ts()));
          return true;
        });
  }

  /** After {@link #rewrite}: whether the old files are gone for good. A cursor may keep some. */
  public boolean isComplete() throws IOException {
    Set<Path> inUse =
        new StoreFiles(live).tables().stream().map(Path::getFileName).collect(toSet());
    boolean areGone =
        replaced.stream()
            .allMatch(file -> inUse.contains(file.getFileName()) || Files.notExists(file));
    DurableFiles.sync(engine.database().directory());
    return areGone;
  }

  private <T> T writing(Supplier<T> step) {
    return live.writing(() -> {
      if (!isCurrent()) {
        throw new IllegalStateException("the content of the store was replaced");
      }
      return step.get();
    });
  }
}
