// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.MvccStore;
import io.kvorum.api.StoreCorruptException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A global timestamp: a point in time that was the same in all groups of a store. The parent
 * package shows how a folder notes it.
 *
 * @param ts the timestamp up to which each group is restored
 * @param firstTs the timestamp for the first group of the nodes, which holds the routes
 * @param groups names of the additional groups that had routes
 */
public record RestorePoint(long ts, long firstTs, SortedSet<String> groups) {

  public RestorePoint {
    groups = new TreeSet<>(groups);
  }

  /** Whether a folder holds backups of all groups of a store. */
  public static boolean areIn(Path folder) {
    return Files.exists(RestorePoints.file(folder))
        || Files.exists(RestorePoints.note(folder).path());
  }

  /** Where the backups of the first group are. */
  public static Path ofFirst(Path folder) {
    return folder.resolve("first");
  }

  /** Where the backups of another group are. */
  public static Path of(Path folder, String group) {
    return folder.resolve("groups").resolve(group);
  }

  /**
   * The newest restore point of a folder at or before a timestamp.
   *
   * @throws InvalidArgumentException if there is none
   * @throws StoreCorruptException if the file that lists the restore points was changed
   */
  public static RestorePoint newest(Path folder, long upTo) throws IOException {
    return new RestorePoints(folder).newest(upTo);
  }

  /** Whether a restore to a timestamp takes all groups, and not backups from before the routes. */
  public static boolean restoresAll(Path folder, long upTo) throws IOException {
    if (!areIn(folder)) {
      return false;
    } else if (!RestorePoints.hasEarlierBackups(folder)) {
      return true;
    } else if (upTo == MvccStore.LATEST) {
      return !RestorePoints.areSetAside(folder);
    }
    List<RestorePoint> moments = new RestorePoints(folder).all();
    if (moments.stream().anyMatch(moment -> CommitTimes.names(upTo, moment.ts()))) {
      return true;
    } else if (moments.stream().allMatch(moment -> moment.ts() < upTo)
        && RestorePoints.areSetAside(folder)) {
      return false;
    }
    RestorePlan ofOne = new RestorePlan(folder);
    return ofOne.keptBy(upTo).isEmpty()
        && (moments.stream().anyMatch(moment -> moment.ts() <= upTo)
            || ofOne.keptRuns().stream().allMatch(run -> run.end().timestamp() < upTo));
  }

  /** The timestamp of each group, by its folder of backups. */
  public Map<Path, Long> timestamps(Path folder) {
    Map<Path, Long> timestamps = new TreeMap<>(Map.of(ofFirst(folder), firstTs));
    groups.forEach(group -> timestamps.put(of(folder, group), ts));
    return timestamps;
  }
}
