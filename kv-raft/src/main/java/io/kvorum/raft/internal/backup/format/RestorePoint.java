// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup.format;

import io.kvorum.api.MvccStore;
import io.kvorum.fsm.interpret.LogTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A state of all groups that a folder can restore. Its timestamp is one point in time in all groups
 * with routes. The parent package shows how a folder notes it.
 *
 * @param ts the timestamp up to which each additional group is archived
 * @param firstTs the timestamp for the first group of the nodes, which holds the routes
 * @param groups names of the additional groups
 * @param apart those of them that have no routes, and so are each restored by themselves
 * @param behind the groups that may lack acknowledged writes. The folder may hold nothing of them
 */
public record RestorePoint(
    long ts, long firstTs, Set<String> groups, Set<String> apart, Set<String> behind) {

  /** The name of the first group. No additional group can have it. */
  public static final String FIRST = "(first)";

  public RestorePoint {
    groups = new TreeSet<>(groups);
    apart = new TreeSet<>(apart);
    behind = new TreeSet<>(behind);
  }

  /** Of a first group without additional groups. */
  public static RestorePoint alone(long ts) {
    return new RestorePoint(ts, ts, Set.of(), Set.of(), Set.of());
  }

  /** Whether a point of the first group {@link #alone} has a place after the last point. */
  public boolean follows(Optional<RestorePoint> last) {
    return last.stream().allMatch(point -> point.equals(alone(point.ts)) && point.ts <= ts);
  }

  /**
   * With further groups that are behind. Those that the last point had are restored as they are.
   */
  public RestorePoint withBehind(Set<String> names, Optional<RestorePoint> last) {
    Set<String> held = new TreeSet<>(names);
    held.retainAll(last.map(RestorePoint::groups).orElse(Set.of()));
    held.removeAll(groups);
    return new RestorePoint(
        ts, firstTs, union(groups, held), union(apart, held), union(behind, names));
  }

  private static Set<String> union(Set<String> some, Set<String> more) {
    return Stream.concat(some.stream(), more.stream()).collect(Collectors.toSet());
  }

  /** Whether the first group is the whole store, so that its later commits restore too. */
  public boolean isInOneGroup() {
    return apart.containsAll(groups) && !behind.contains(FIRST);
  }

  /**
   * For a point {@link #isInOneGroup in one group}: the last timestamp at which no key can have
   * left that group, or else the end.
   *
   * @param routeChanges as {@link RestorePlan.Walk#routeChanges}
   */
  public long inOneGroupUntil(NavigableSet<Long> routeChanges, long end) {
    Long change = routeChanges.higher(firstTs);
    long before = change == null ? end : LogTime.ofMillis(LogTime.millisOf(change)) - 1;
    return Math.max(firstTs, Math.min(before, end));
  }

  /** Whether a folder has restore points. One of the old layout, or of one group, has none. */
  public static boolean areIn(Path folder) {
    return Files.exists(RestorePoints.file(folder))
        || Files.exists(RestorePoints.note(folder).path());
  }

  /** Where the backups of the first group are. */
  public static Path ofFirst(Path folder) {
    return folder.resolve("first");
  }

  /** Where the backups of a group are. */
  public static Path of(Path folder, String group) {
    return group.equals(FIRST) ? ofFirst(folder) : folder.resolve("groups").resolve(group);
  }

  /** Whether a restore to a timestamp takes all groups, and not backups of the old layout. */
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

  /** The timestamp of each group, by its name. */
  public Map<String, Long> timestamps() {
    Map<String, Long> timestamps = new TreeMap<>(Map.of(FIRST, firstTs));
    groups.forEach(group -> timestamps.put(group, ts));
    return timestamps;
  }

  /** The timestamp of each group, by its folder of backups. */
  public Map<Path, Long> timestamps(Path folder) {
    Map<Path, Long> timestamps = new TreeMap<>();
    timestamps().forEach((group, at) -> timestamps.put(of(folder, group), at));
    return timestamps;
  }
}
