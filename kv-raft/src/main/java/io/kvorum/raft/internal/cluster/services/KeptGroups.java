// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.services;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.raft.internal.backup.Archivable;
import io.kvorum.raft.internal.backup.GroupsArchiver;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.cluster.shard.Sharding;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The groups of the store over several groups, as one backup on this node sees them. */
public final class KeptGroups implements GroupsArchiver.Groups {

  private final Archivable first;
  private final Function<String, Optional<Archivable>> replicas;
  private final Set<String> hosted;
  private final Sharding sharding;
  private final Duration timeout;
  private final Map<String, Archivable> remote = new ConcurrentHashMap<>();

  /**
   * @param first this node's replica of its first group
   * @param replicas those of the others, by name; empty if it has none that can answer
   * @param hosted a view of their names
   * @param timeout of calls
   */
  KeptGroups(
      Archivable first,
      Function<String, Optional<Archivable>> replicas,
      Set<String> hosted,
      Sharding sharding,
      Duration timeout) {
    this.first = first;
    this.replicas = replicas;
    this.hosted = hosted;
    this.sharding = sharding;
    this.timeout = timeout;
  }

  @Override
  public Archivable first() {
    return first;
  }

  @Override
  public Map<String, Archivable> sources() {
    Map<String, Archivable> sources = new HashMap<>();
    for (String name : routed()) {
      Optional<Archivable> own = replicas.apply(name);
      sources.put(
          name, own.isPresent() ? own.get() : remote.computeIfAbsent(name, sharding::remoteLog));
    }
    return sources;
  }

  /** The additional groups with routes. */
  List<String> routed() {
    if (sharding.routes().isEmpty()) {
      throw new InvalidArgumentException(
          "no routes are defined, so there is no sharded store to back up");
    }
    return sharding.knownGroups();
  }

  @Override
  public boolean hasAdditionalGroups() {
    return !sharding.knownGroups().isEmpty();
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
    return sharding.restorePoint(deadline);
  }
}
