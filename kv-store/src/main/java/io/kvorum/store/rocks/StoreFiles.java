// SPDX-License-Identifier: Apache-2.0
package io.kvorum.store.rocks;

import io.kvorum.api.KeyRange;
import io.kvorum.store.codec.StoreKeys;
import io.kvorum.store.rocks.db.Database;
import io.kvorum.store.rocks.db.TableFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * The table files of an open store: measures, compacts and verifies them. Public for the replica;
 * no part of the API. Thread-safe. The counters never block, and begin anew with each generation.
 *
 * @hidden
 */
public final class StoreFiles {

  private final LiveEngine live;

  StoreFiles(LiveEngine live) {
    this.live = live;
  }

  /** The files of a store. */
  public static StoreFiles of(RocksMvccStore store) {
    return store.files();
  }

  /** Rises when a write begins and when it ends, so it is odd while one waits for the disk. */
  public long writeSteps() {
    return live.get().database().writeSteps();
  }

  /** The bytes of all writes. */
  public long writtenBytes() {
    return live.get().database().writtenBytes();
  }

  /** About how many bytes of old versions were collected since the last {@link #compact}. */
  public long collectedBytes() {
    return live.get().collector().collectedBytes();
  }

  /** About how many bytes of table files the newest versions of these keys take. */
  public long bytesOf(KeyRange keys) {
    byte[] from = StoreKeys.newestFrom(keys.start());
    byte[] to = StoreKeys.newestTo(keys.end());
    return live.reading(() -> live.get().database().fileBytes(from, to));
  }

  /**
   * Rewrites the table files without the collected versions, a slice of the keys at a time. One
   * thread at a time.
   *
   * @param sliceBytes about how many bytes of files a slice has
   * @param afterSlice releases other links to the replaced files; false ends the compaction
   * @return false if the compaction has ended early
   */
  public boolean compact(long sliceBytes, BooleanSupplier afterSlice) {
    return compact(sliceBytes, false, afterSlice);
  }

  boolean compact(long sliceBytes, boolean all, BooleanSupplier afterSlice) {
    Collector collector = live.get().collector();
    long collected = collector.collectedBytes();
    List<byte[]> bounds = live.reading(() -> bounds(sliceBytes));
    // From the end: there the undo records stand, which go without being written again.
    for (int i = bounds.size(); i >= 0; i--) {
      byte[] from = i == 0 ? null : bounds.get(i - 1);
      byte[] to = i == bounds.size() ? null : bounds.get(i);
      boolean compacted = live.reading(() -> live.get().database().compact(from, to, all));
      if (!afterSlice.getAsBoolean() || !compacted) {
        return false;
      }
    }
    collector.compacted(collected);
    return true;
  }

  private List<byte[]> bounds(long sliceBytes) {
    Database db = live.get().database();
    db.flush();
    SortedMap<byte[], Long> ends = new TreeMap<>(Arrays::compareUnsigned);
    db.tables().forEach(table -> ends.merge(table.largestKey(), table.size(), Long::sum));
    List<byte[]> bounds = new ArrayList<>();
    long bytes = 0;
    for (Map.Entry<byte[], Long> end : ends.entrySet()) {
      bytes += end.getValue();
      if (bytes >= sliceBytes) {
        bounds.add(end.getKey());
        bytes = 0;
      }
    }
    return bounds;
  }

  /** No table file in use holds a version that had ended by this timestamp. */
  public long erasedTs() {
    return live.get().erased().ts();
  }

  /** Has the store remember across restarts that it has collected nothing, if that is so. */
  public void keepIfClean() {
    live.writing(() -> {
      live.get().erased().keepIfClean();
      return true;
    });
  }

  /**
   * Prepares to remove all remains of the versions that had ended by a timestamp.
   *
   * @param ts at or below the watermark. No write may have commits on both sides of it
   * @param isForced rewrites the files even if no version was collected
   */
  public StoreErasure erasure(long ts, boolean isForced) {
    return new StoreErasure(live, ts, isForced);
  }

  /** Whether {@link #compactSkipped} may have work. */
  public boolean hasSkipped() {
    return live.get().database().hasSkipped();
  }

  /**
   * Compacts the ranges in which scans keep stepping over deleted records. One thread at a time,
   * and not beside {@link #compact}.
   */
  public void compactSkipped() {
    live.reading(() -> {
      live.get().database().compactSkipped();
      return true;
    });
  }

  /** Ends the slice that is being compacted early, and {@link #compact} with it. */
  public void cancelCompaction() {
    live.get().database().cancelCompaction();
  }

  /** The table files in use. */
  public List<Path> tables() {
    return inUse().stream().map(TableFile::path).toList();
  }

  /**
   * Reads a table file and finds any changed bit in it. Damage does not stop the store.
   *
   * @return a description of the damage; empty if the file is sound, or not in use any more
   * @throws io.kvorum.api.StoreFailedException if the file cannot be opened now
   */
  public Optional<String> damage(Path table) {
    // The database is not in use while the file is read, so a close does not wait for that.
    return inUse().stream()
        .filter(file -> file.path().equals(table))
        .findFirst()
        .flatMap(TableFile::damage)
        .filter(found -> tables().contains(table));
  }

  private List<TableFile> inUse() {
    return live.reading(() -> live.get().database().tableFiles());
  }
}
