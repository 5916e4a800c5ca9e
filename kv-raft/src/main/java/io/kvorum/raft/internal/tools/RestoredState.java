// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.tools;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.KeyRange;
import io.kvorum.api.LargeValue;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreReader;
import io.kvorum.fsm.interpret.Holdings;
import io.kvorum.fsm.interpret.StateReads;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.client.group.LargeReads;
import io.kvorum.raft.internal.cluster.restore.Restore;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.group.blob.BlobSource;
import io.kvorum.raft.internal.group.blob.BlobStore;
import io.kvorum.raft.internal.group.blob.NodeBlobs;
import io.kvorum.raft.internal.group.write.DiskReserve;
import io.kvorum.raft.internal.runtime.Scheduler;
import io.kvorum.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One moment of the backups of a store, restored into a directory only to be read. No node runs on
 * it, so nothing expires and no lease ends. An additional group is restored when its keys are first
 * read. One thread.
 */
public final class RestoredState implements AutoCloseable {

  private static final String NAME = "restored";

  /** Keys, and the store that has them at its last commit. */
  public record Piece(KeyRange keys, StoreReader store) {}

  private final Path source;
  private final Path scratch;
  private final Function<Path, CheckpointableStore> opener;
  private final Scheduler scheduler;
  private final BlobStore blobStore;
  private final NodeBlobs blobs;
  private final Map<String, CheckpointableStore> stores = new LinkedHashMap<>();

  private long upTo;
  private long end;
  private boolean isRestorePoint;
  private Set<String> additional = Set.of();

  /**
   * Restores nothing yet.
   *
   * @param source as in {@link Restore#fill}, or a folder of all groups
   * @param scratch an empty directory, which the caller deletes after {@link #close}
   */
  public RestoredState(Path source, Path scratch, Function<Path, CheckpointableStore> opener) {
    this.source = source;
    this.scratch = scratch;
    this.opener = opener;
    this.blobStore = BlobStore.open(scratch.resolve("parts"));
    this.scheduler = Scheduler.SYSTEM.open(NAME);
    this.blobs =
        NodeBlobs.open(
            NAME,
            blobStore,
            1,
            new DiskReserve(NAME, 0, () -> Long.MAX_VALUE, scheduler),
            scheduler);
  }

  /**
   * Restores the first group, or an additional group as a store of its own. Call it once; throws as
   * {@link Restore#fill}.
   *
   * @param group null: the first group
   * @param moment the last commit timestamp that is wanted
   */
  public void restore(@Nullable String group, long moment) throws IOException {
    upTo = moment;
    if (group != null || !RestorePoint.restoresAll(source, moment)) {
      Path own =
          group != null && RestorePoint.areIn(source) ? RestorePoint.of(source, group) : source;
      long last = fill(Sharding.FIRST, own, moment).lastCommitTs();
      end = BackupFiles.end(own).map(kept -> kept.last().timestamp()).orElse(last);
      return;
    }
    // Restore points lie a minute apart. Up to the newest one, each group has all its commits.
    RestorePoints points = new RestorePoints(source);
    RestorePoint newest = points.newest(MvccStore.LATEST);
    Path ofFirst = RestorePoint.ofFirst(source);
    end = newest.ts();
    if (newest.isInOneGroup()) {
      end = BackupFiles.end(ofFirst).map(kept -> kept.last().timestamp()).orElse(end);
    }
    isRestorePoint = moment >= end && !newest.isInOneGroup();
    upTo = isRestorePoint ? end : moment;
    additional = new TreeSet<>(points.at(upTo).groups());
    StoreReader first = fill(Sharding.FIRST, ofFirst, isRestorePoint ? newest.firstTs() : moment);
    additional.addAll(Sharding.groupsWithKeys(first));
  }

  private StoreReader fill(String group, Path folder, long ts) throws IOException {
    Path dir = scratch.resolve(String.valueOf(stores.size()));
    DurableFiles.create(dir);
    CheckpointableStore store = opener.apply(dir.resolve("store"));
    stores.put(group, store);
    Restore restore = new Restore(store, blobStore, dir.resolve("restoring"));
    var _ = isRestorePoint ? restore.fillOneOfAll(folder, ts) : restore.fill(folder, ts);
    return store;
  }

  /** The newest commit timestamp that these backups can restore. */
  public long end() {
    return end;
  }

  /** The group that {@link #restore} has restored. */
  public StoreReader first() {
    return Objects.requireNonNull(stores.get(Sharding.FIRST));
  }

  /**
   * The parts of a range, in the order of the keys.
   *
   * @param isSharded whether the keys are in the groups with routes, even if the first group has
   *     none
   * @throws InvalidArgumentException if no group in the backups held some of the keys
   */
  public List<Piece> pieces(KeyRange range, boolean isSharded) throws IOException {
    if (!isSharded && StateReads.held(first()).holdings().isEmpty()) {
      return List.of(new Piece(range, first()));
    }
    // The routes may lag behind a move, so they only say where to look first.
    Set<String> candidates = new LinkedHashSet<>(stores.keySet());
    Sharding.groupsOf(first(), range).stream()
        .filter(additional::contains)
        .forEach(candidates::add);
    candidates.addAll(additional);
    List<Holdings.Part> held = new ArrayList<>();
    NavigableMap<byte[], Piece> pieces = new TreeMap<>(Arrays::compareUnsigned);
    for (String group : candidates) {
      StoreReader known = stores.get(group);
      StoreReader store = known != null ? known : fill(group, RestorePoint.of(source, group), upTo);
      for (Holdings.Part part : newestParts(store, range)) {
        pieces.put(startOf(part), new Piece(part.range(), store));
        held.add(part);
      }
      held.sort(Comparator.comparing(RestoredState::startOf, Arrays::compareUnsigned));
      if (new Holdings(0, held).isNewest(range)) {
        return List.copyOf(pieces.values());
      }
    }
    throw new InvalidArgumentException(
        "cannot read the requested keys: the backups in "
            + source
            + " do not cover all of them at the requested time. Specify the folder that holds the"
            + " backups of all groups. If the keys were being moved at that time, choose an earlier"
            + " time");
  }

  private static List<Holdings.Part> newestParts(StoreReader store, KeyRange range) {
    return StateReads.held(store).holdings().stream()
        .flatMap(holdings ->
            holdings.within(range).stream().filter(part -> holdings.isNewest(part.range())))
        .toList();
  }

  private static byte[] startOf(Holdings.Part part) {
    return Objects.requireNonNullElse(part.range().start(), new byte[0]);
  }

  /** The value of a key in one of the stores; null if there is none. */
  public @Nullable LargeValue openStream(StoreReader store, byte[] key) {
    BlobSource own =
        new BlobSource(
            blobs,
            false,
            Set::of,
            (peer, request) -> {
              throw new IllegalStateException(
                  "internal error: unexpected network request while reading a backup");
            });
    return new LargeReads(store, own, blobs.readers(), scheduler).open(key, store.lastCommitTs());
  }

  @Override
  public void close() {
    stores.values().forEach(CheckpointableStore::close);
    blobs.close();
    scheduler.close();
  }
}
