// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.cluster;

import io.kvorum.raft.internal.cluster.placement.Layout;
import io.kvorum.raft.internal.cluster.placement.PlacementCatalog;
import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.PlacementProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Response;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The statuses of the nodes n1, n2, ... and their catalog. n1 leads n2 and n3 in the first group.
 */
public final class Nodes {

  final PlacementProto.Builder catalog = PlacementProto.newBuilder();
  private final SortedMap<String, NodeStatusProto.Builder> statuses = new TreeMap<>();
  private final Set<String> stopped = new HashSet<>();

  public Nodes(int count) {
    for (int i = 1; i <= count; i++) {
      statuses.put(
          "n" + i, NodeStatusProto.newBuilder().setCluster("c").setId("n" + i).setReplicas(3));
    }
    group(Layout.FIRST, "n1", "n1", "n2", "n3");
  }

  /** Gives a group these voters, which have all caught up. */
  public Nodes group(String name, String leader, String... voters) {
    Map<String, String> addresses = addresses(List.of(voters));
    for (String id : name.equals(Layout.FIRST) ? statuses.keySet() : addresses.keySet()) {
      node(id)
          .putGroups(
              name,
              ReplicaStatusProto.newBuilder()
                  .putAllVoters(addresses)
                  .setVotersIndex(4)
                  .setTerm(2)
                  .setCaughtUp(true)
                  .setLeader(leader)
                  .setLeads(id.equals(leader))
                  .build());
    }
    if (!name.equals(Layout.FIRST)) {
      catalog.putGroups(name, PlacementProto.Group.newBuilder().putAllVoters(addresses).build());
    }
    return this;
  }

  public NodeStatusProto.Builder node(String id) {
    return Objects.requireNonNull(statuses.get(id));
  }

  public void replica(String id, String group, Consumer<ReplicaStatusProto.Builder> change) {
    ReplicaStatusProto.Builder replica =
        node(id).getGroupsOrDefault(group, ReplicaStatusProto.getDefaultInstance()).toBuilder();
    change.accept(replica);
    node(id).putGroups(group, replica.build());
  }

  public Nodes stop(String id) {
    stopped.add(id);
    return this;
  }

  /** Takes a node out of the cluster. */
  Nodes remove(String id) {
    statuses.remove(id);
    return this;
  }

  void start(String id) {
    stopped.remove(id);
  }

  /** As n1 sees them. */
  public ClusterView view() {
    Map<String, PeerAnswer> answers = new TreeMap<>();
    statuses.forEach((id, status) -> answers.put(id, new PeerAnswer.NodeStatus(status.build())));
    answers.keySet().removeAll(stopped);
    answers.remove("n1");
    return new ClusterView(
        node("n1").build(),
        addresses(statuses.keySet()),
        new PlacementCatalog(1, catalog.build()),
        responses(answers));
  }

  static Map<String, Response<PeerAnswer.NodeStatus>> responses(Map<String, PeerAnswer> answers) {
    Map<String, Response<PeerAnswer.NodeStatus>> responses = new TreeMap<>();
    answers.forEach((id, answer) ->
        responses.put(
            id,
            Response.to(new PeerRequest.AskNodeStatus(), CompletableFuture.completedFuture(answer))
                .join()));
    return responses;
  }

  public static SortedMap<String, String> addresses(Collection<String> ids) {
    SortedMap<String, String> addresses = new TreeMap<>();
    ids.forEach(id -> addresses.put(id, "h:" + id.substring(1)));
    return addresses;
  }
}
