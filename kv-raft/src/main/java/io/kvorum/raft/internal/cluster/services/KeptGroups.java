// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.raft.internal.backup.Archivable;
import io.kvorum.raft.internal.backup.GroupsArchiver;
import io.kvorum.raft.internal.backup.folder.Folders;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.backup.format.RestorePoints;
import io.kvorum.raft.internal.cluster.ClusterMonitor;
import io.kvorum.raft.internal.cluster.ClusterView;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.runtime.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** All groups of the cluster, as one backup on this node sees them. One thread. */
public final class KeptGroups implements GroupsArchiver.Groups {

  private final Archivable first;
  private final Function<String, Optional<Archivable>> replicas;
  private final Set<String> hosted;
  private final Sharding sharding;
  private final ClusterMonitor monitor;
  private final @Nullable Path folder;
  private final Duration timeout;

  /* A ConcurrentHashMap must not compute for as long as a dial. */
  private final Map<String, Archivable> remote = new ConcurrentSkipListMap<>();
  private @Nullable Set<String> last; // the result of names()

  /**
   * @param first this node's replica of its first group
   * @param replicas those of the others, by name; empty if it has none that can answer
   * @param hosted a view of their names
   * @param folder of the backups; null if another process writes them
   * @param timeout of calls
   */
  KeptGroups(
      Archivable first,
      Function<String, Optional<Archivable>> replicas,
      Set<String> hosted,
      Sharding sharding,
      ClusterMonitor monitor,
      @Nullable Path folder,
      Duration timeout) {
    this.first = first;
    this.replicas = replicas;
    this.hosted = hosted;
    this.sharding = sharding;
    this.monitor = monitor;
    this.folder = folder;
    this.timeout = timeout;
  }

  @Override
  public Archivable first() {
    return first;
  }

  @Override
  public Map<String, Archivable> sources() {
    Map<String, Archivable> sources = new HashMap<>();
    for (String name : names()) {
      Optional<Archivable> own = replicas.apply(name);
      sources.put(
          name, own.isPresent() ? own.get() : remote.computeIfAbsent(name, sharding::remoteLog));
    }
    return sources;
  }

  /** The additional groups. Asks all nodes. */
  Set<String> names() {
    Set<String> found = find();
    last = found;
    return found;
  }

  /* Only its replicas know of a group that was added by hand. While a node is silent, such a group
   * must not drop out of the restore points. */
  private Set<String> find() {
    ClusterView view = monitor.poll();
    Set<String> names = new TreeSet<>(view.begunGroups());
    if (!view.isComplete()) {
      names.addAll(last != null ? last : lastInFolder());
    }
    var _ = sharding.routes(); // brings the known routes up to date
    names.removeIf(name -> view.isAmbiguous(name) || sharding.isRetired(name));
    names.addAll(sharding.knownGroups());
    return names;
  }

  private Set<String> lastInFolder() {
    try {
      if (folder == null || !RestorePoint.areIn(folder) || RestorePoints.areSetAside(folder)) {
        return Set.of();
      }
      List<RestorePoint> points = new RestorePoints(folder).all();
      return points.isEmpty() ? Set.of() : points.get(points.size() - 1).groups();
    } catch (IOException e) {
      throw Folders.unreadable(folder, e);
    }
  }

  @Override
  public boolean knowsAdditionalGroups() {
    return !hosted.isEmpty()
        || !sharding.knownGroups().isEmpty()
        || !sharding.knownPlacement().groups().isEmpty();
  }

  @Override
  public Set<String> hosted() {
    return hosted;
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  @Override
  public RestorePoint restorePoint(Deadline deadline) {
    Set<String> unrouted = find();
    unrouted.retainAll(Objects.requireNonNullElse(last, Set.of())); // the others have no source yet
    unrouted.removeAll(sharding.knownGroups());
    return sharding.restorePoint(unrouted, deadline);
  }
}
