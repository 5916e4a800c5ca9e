// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster.admin;

import io.kvorum.api.UnavailableException;
import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.backup.ClusterGroups;
import io.kvorum.raft.internal.backup.LogSource;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** The groups of a running store, as seen by a backup of the kv command. One thread. */
final class RemoteGroups implements ClusterGroups {

  private final Function<String, RemoteReplica> replicas;
  private final RemoteReplica node;
  private final Function<String, RemoteGroup> clients;
  private final Duration timeout;
  private final Map<String, LogSource> logs = new HashMap<>();
  private Set<String> hosted = Set.of();

  /**
   * @param replicas those of the asked node, which finds the groups and the moments
   * @param clients the client of a group, also of {@link RestorePoint#FIRST}
   */
  RemoteGroups(
      Function<String, RemoteReplica> replicas,
      Function<String, RemoteGroup> clients,
      Duration timeout) {
    this.replicas = replicas;
    this.node = replicas.apply(RestorePoint.FIRST);
    this.clients = clients;
    this.timeout = timeout;
  }

  @Override
  public Census census() {
    ResultProto response = ask(false);
    return new Census(
        named(response, "routes"::equals),
        named(response, "apart"::equals),
        Set.of(response.getText().split(",", -1)),
        !response.getMore());
  }

  @Override
  public Optional<CheckpointExport.Source> ownCheckpoint(String name) {
    RemoteReplica replica;
    try {
      replica = replicas.apply(name);
    } catch (UnavailableException e) {
      return Optional.empty(); // the backup names the group
    }
    return Optional.of(replica.checkpoint());
  }

  @Override
  public Set<String> hosted() {
    return hosted;
  }

  @Override
  public LogSource get(String name) {
    return logs.computeIfAbsent(name, missing -> clients.apply(name).log());
  }

  @Override
  public Duration timeout() {
    return timeout;
  }

  /** The node takes all groups that it finds. */
  @Override
  public RestorePoint restorePoint(Set<String> apart, Deadline deadline) {
    ResultProto response = ask(true);
    return new RestorePoint(
        response.getTimestamp(),
        response.getOldest(),
        named(response, kind -> !kind.isEmpty()),
        named(response, "apart"::equals),
        Set.of());
  }

  private ResultProto ask(boolean wantsMoment) {
    ResultProto response = node.ask(CallProto.newBuilder().setMoment(wantsMoment));
    hosted = response.getFactsMap().keySet();
    return response;
  }

  private static Set<String> named(ResultProto response, Predicate<String> kind) {
    Set<String> names = new TreeSet<>(response.getFactsMap().keySet());
    names.removeIf(name -> !kind.test(response.getFactsOrThrow(name)));
    names.forEach(GroupFolder::checkName); // each becomes the name of a directory
    return names;
  }
}
