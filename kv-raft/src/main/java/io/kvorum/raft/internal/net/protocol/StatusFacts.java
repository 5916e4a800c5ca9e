// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.protocol;

import io.kvorum.raft.internal.net.protocol.NodeProto.NodeStatusProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ReplicaStatusProto;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The status of a node as texts by name, which is all that release 0.3 sends and reads.
 *
 * <pre>
 * behind, unfit, groups-behind, disk-wait, cluster, replicas   as the fields of NodeStatusProto
 * activity     present if the node leads the first group
 * group.NAME   log index ' ' id '=' address { ',' id '=' address }: voters of an additional group
 * state.NAME   "leads" or "follows"; absent unless the replica has caught up
 * moving.NAME  present if the replica is moving
 * </pre>
 */
final class StatusFacts {

  private static final String FIRST = "";
  private static final String GROUPS_BEHIND = "groups-behind";
  private static final String DISK_WAIT = "disk-wait";
  private static final String CLUSTER = "cluster";
  private static final String REPLICAS = "replicas";
  private static final String ACTIVITY = "activity";
  private static final String GROUP = "group.";
  private static final String STATE = "state.";
  private static final String MOVING = "moving.";
  private static final String LEADS = "leads";

  private StatusFacts() {}

  static Map<String, String> write(NodeStatusProto status) {
    Map<String, String> facts = new HashMap<>();
    facts.put(DISK_WAIT, Long.toString(status.getDiskWaitMillis()));
    if (status.hasBehind()) {
      facts.put(PeerAnswer.NodeStatus.BEHIND, status.getBehind());
    }
    if (status.hasUnfit()) {
      facts.put(PeerAnswer.NodeStatus.UNFIT, status.getUnfit());
    }
    if (status.hasGroupsBehind()) {
      facts.put(GROUPS_BEHIND, status.getGroupsBehind());
    }
    if (!status.getCluster().isEmpty()) {
      facts.put(CLUSTER, status.getCluster());
      facts.put(REPLICAS, Integer.toString(status.getReplicas()));
    }
    status
        .getGroupsMap()
        .forEach(
            (name, replica) -> {
              if (!name.equals(FIRST)) {
                write(name, replica, facts);
              } else if (replica.getLeads()) {
                facts.put(ACTIVITY, status.getActivity());
              }
            });
    return facts;
  }

  private static void write(String name, ReplicaStatusProto replica, Map<String, String> facts) {
    if (replica.getVotersCount() > 0) {
      facts.put(
          GROUP + name,
          new TreeMap<>(replica.getVotersMap())
              .entrySet().stream()
                  .map(voter -> voter.getKey() + "=" + voter.getValue())
                  .collect(Collectors.joining(",", replica.getVotersIndex() + " ", "")));
    }
    if (replica.getCaughtUp()) {
      facts.put(STATE + name, replica.getLeads() ? LEADS : "follows");
    }
    if (replica.getMoving()) {
      facts.put(MOVING + name, "");
    }
  }

  /** A status with a fact that cannot be read names no cluster, so its node counts as silent. */
  static NodeStatusProto read(Map<String, String> facts) {
    NodeStatusProto.Builder status = NodeStatusProto.newBuilder();
    Optional.ofNullable(facts.get(PeerAnswer.NodeStatus.BEHIND)).ifPresent(status::setBehind);
    Optional.ofNullable(facts.get(PeerAnswer.NodeStatus.UNFIT)).ifPresent(status::setUnfit);
    Optional.ofNullable(facts.get(GROUPS_BEHIND)).ifPresent(status::setGroupsBehind);
    try {
      status.setDiskWaitMillis(Long.parseLong(facts.getOrDefault(DISK_WAIT, "0")));
      status.setReplicas(Integer.parseInt(facts.getOrDefault(REPLICAS, "0")));
      for (String fact : new TreeSet<>(facts.keySet())) {
        if (fact.startsWith(GROUP) || fact.startsWith(STATE) || fact.startsWith(MOVING)) {
          String name = fact.substring(fact.indexOf('.') + 1);
          status.putGroups(name, readReplica(name, facts));
        }
      }
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      return status.clearGroups().build();
    }
    if (facts.containsKey(CLUSTER)) {
      status.setCluster(facts.get(CLUSTER)).setActivity(facts.getOrDefault(ACTIVITY, ""));
      status.putGroups(
          FIRST,
          ReplicaStatusProto.newBuilder()
              .setCaughtUp(!status.hasBehind())
              .setLeads(facts.containsKey(ACTIVITY))
              .setUnfit(status.hasUnfit())
              .build());
    }
    return status.build();
  }

  private static ReplicaStatusProto readReplica(String name, Map<String, String> facts) {
    ReplicaStatusProto.Builder replica =
        ReplicaStatusProto.newBuilder()
            .setCaughtUp(facts.containsKey(STATE + name))
            .setLeads(LEADS.equals(facts.get(STATE + name)))
            .setMoving(facts.containsKey(MOVING + name));
    String voters = facts.get(GROUP + name);
    if (voters != null) {
      int space = voters.indexOf(' ');
      replica.setVotersIndex(Long.parseLong(voters.substring(0, space)));
      for (String voter : voters.substring(space + 1).split(",", -1)) {
        int equals = voter.indexOf('=');
        replica.putVoters(voter.substring(0, equals), voter.substring(equals + 1));
      }
    }
    return replica.build();
  }
}
