// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import io.kvorum.raft.internal.backup.Archivable;
import io.kvorum.raft.internal.backup.GroupsArchiver;
import io.kvorum.raft.internal.backup.format.RestorePoint;
import io.kvorum.raft.internal.client.remote.RemoteGroup;
import io.kvorum.raft.internal.client.remote.RemoteReplica;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.node.resources.GroupFolder;
import io.kvorum.raft.internal.runtime.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/** The groups of a running store, as seen by a backup of the kv command. One thread. */
final class RemoteGroups implements GroupsArchiver.Groups {

  private final RemoteReplica node;
  private final Archivable first;
  private final Function<String, RemoteGroup> additional;
  private final Duration timeout;
  private final Map<String, Archivable> logs = new HashMap<>();
  private Set<String> hosted = Set.of();

  /**
   * @param node finds the moments
   * @param additional the client of an additional group
   */
  RemoteGroups(
      RemoteReplica node,
      RemoteGroup first,
      Function<String, RemoteGroup> additional,
      Duration timeout) {
    this.node = node;
    this.first = first.log();
    this.additional = additional;
    this.timeout = timeout;
  }

  @Override
  public Archivable first() {
    return first;
  }

  @Override
  public Map<String, Archivable> sources() {
    SortedSet<String> routed = routed(node.ask(CallProto.newBuilder().setMoment(false)));
    logs.keySet().retainAll(routed);
    routed.forEach(name -> logs.computeIfAbsent(name, missing -> additional.apply(name).log()));
    return logs;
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
    ResultProto response = node.ask(CallProto.newBuilder().setMoment(true));
    hosted = response.getFactsMap().keySet();
    return new RestorePoint(response.getTimestamp(), response.getOldest(), routed(response));
  }

  private static SortedSet<String> routed(ResultProto response) {
    SortedSet<String> names = new TreeSet<>(response.getFactsMap().keySet());
    names.removeIf(name -> response.getFactsOrThrow(name).isEmpty());
    names.forEach(GroupFolder::checkName); // each becomes the name of a directory
    return names;
  }
}
