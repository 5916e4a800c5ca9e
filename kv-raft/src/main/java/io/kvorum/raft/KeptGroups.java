// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.backup.Backups;
import io.kvorum.raft.internal.backup.GroupsArchiver;
import io.kvorum.raft.internal.backup.Moment;
import io.kvorum.raft.internal.read.AppliedWaiters;
import io.kvorum.raft.internal.replica.Replica;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Waiting;
import io.kvorum.raft.internal.shard.Sharding;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * The groups of the store over several groups, as its backups see them.
 *
 * @param firstReplica this node's replica of its first group
 * @param replicas those of the others, by name; empty if it has none that works
 * @param hosted a view of their names
 * @param timeout of calls
 */
record KeptGroups(
    Replica firstReplica,
    Function<String, Optional<Replica>> replicas,
    Set<String> hosted,
    Sharding sharding,
    Duration timeout)
    implements GroupsArchiver.Groups {

  @Override
  public Backups first() {
    return firstReplica.backups();
  }

  @Override
  public Map<String, Backups> sources() {
    Map<String, Backups> sources = new HashMap<>();
    List<String> routed = sharding.groups();
    if (routed.isEmpty()) {
      throw new InvalidArgumentException(
          "no routes are defined, so there is no store over all groups to back up");
    }
    for (String name : routed) {
      sources.put(name, here(name).backups());
    }
    return sources;
  }

  private Replica here(String name) {
    return replicas
        .apply(name)
        .orElseThrow(
            () ->
                new InvalidArgumentException(
                    "a backup of all groups needs a replica of each, and this node has none of "
                        + name
                        + "; call groups().join(\""
                        + name
                        + "\") here, or use another node"));
  }

  @Override
  public Moment moment(Deadline deadline) {
    return sharding.moment(deadline);
  }

  @Override
  public LogPosition awaitApplied(String group, long ts, Deadline deadline) {
    AppliedWaiters applied = (group.isEmpty() ? firstReplica : here(group)).state().applied();
    long unused = Waiting.until(deadline, applied.awaitTimestamp(ts), UnavailableException::new);
    return applied.last().position();
  }
}
