// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.member.GuardedServices;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;

/**
 * The members of one group as its log has them, each with the address at which it is reached: after
 * a host was replaced the log may still name the old address. Any thread.
 */
public final class GroupMembers {

  private final RaftServer server;
  private final RaftServer.Division division;
  private final ClientId client = ClientId.randomId();

  private final RaftPeer self;
  private volatile SortedMap<String, String> newcomers = new TreeMap<>();

  /**
   * @param group as this start's settings name it
   */
  public GroupMembers(RaftServer server, RaftGroup group) throws IOException {
    this.server = server;
    this.division = server.getDivision(group.getGroupId());
    this.self = group.getPeer(server.getId());
  }

  /** The id of the Raft group. */
  public UUID group() {
    return division.getGroup().getGroupId().getUuid();
  }

  /**
   * The address of each member, by name; during a change of members the addresses of the new
   * members.
   */
  public SortedMap<String, String> addresses() {
    return addresses(division.getRaftConf().getCurrentPeers());
  }

  /** The index of the log entry that names the members; negative while only the settings do. */
  public long index() {
    return division.getRaftConf().getLogEntryIndex();
  }

  /** The address of each voter, by name; during a change of members also of the leaving voters. */
  public SortedMap<String, String> voters() {
    SortedMap<String, String> voters = addresses(division.getRaftConf().getPreviousPeers());
    voters.putAll(addresses());
    return voters;
  }

  /** The address of each member that follows the log and has no vote, by name. */
  public SortedMap<String, String> learners() {
    return addresses(division.getRaftConf().getCurrentPeers(RaftPeerRole.LISTENER));
  }

  /** The address of each voter and each of the {@link #learners}, by name. */
  public SortedMap<String, String> all() {
    SortedMap<String, String> all = learners();
    all.putAll(addresses());
    return all;
  }

  /** Like {@link #all}, but during a change of members also with the leaving members. */
  public SortedMap<String, String> known() {
    SortedMap<String, String> known =
        addresses(division.getRaftConf().getAllPeers(RaftPeerRole.LISTENER));
    known.putAll(voters());
    return known;
  }

  private static List<RaftPeer> peers(Map<String, String> addresses, RaftPeerRole role) {
    return addresses.entrySet().stream()
        .map(
            m ->
                RaftPeer.newBuilder()
                    .setId(m.getKey())
                    .setAddress(m.getValue())
                    .setStartupRole(role)
                    .build())
        .toList();
  }

  private SortedMap<String, String> addresses(Collection<RaftPeer> peers) {
    SortedMap<String, String> addresses = new TreeMap<>();
    for (RaftPeer peer : peers) {
      addresses.put(
          peer.getId().toString(),
          peer.equals(self)
              ? self.getAddress()
              : ((GuardedServices) server.getServerRpc()).address(peer));
    }
    return addresses;
  }

  /** The address of each replica, by name, that this replica is adding as the leader. */
  SortedMap<String, String> newcomers() {
    return newcomers;
  }

  /**
   * Has this replica, the leader, change the members. The future completes when the change is
   * committed, with a reply that tells whether it was; a member that is new has caught up then.
   *
   * @param from the expected current members
   */
  public CompletableFuture<RaftClientReply> change(
      SortedMap<String, String> from, SortedMap<String, String> to) {
    return change(from, to, learners -> {});
  }

  /**
   * Changes the voters and the learners. No member may change between voter and learner in one
   * step: a leader of Ratis 3.3.0 that is elected meanwhile finds the member twice, and cannot
   * start.
   */
  public CompletableFuture<RaftClientReply> change(
      SortedMap<String, String> from,
      SortedMap<String, String> to,
      Consumer<Map<String, String>> ofLearners) {
    Collection<RaftPeer> listeners = division.getRaftConf().getCurrentPeers(RaftPeerRole.LISTENER);
    SortedMap<String, String> before = addresses(listeners);
    SortedMap<String, String> learners = new TreeMap<>(before);
    ofLearners.accept(learners);
    if (!Collections.disjoint(before.keySet(), to.keySet())
        || !Collections.disjoint(learners.keySet(), from.keySet())) {
      return CompletableFuture.failedFuture(
          new IOException("the learners have changed meanwhile: they are " + before));
    }
    Collection<RaftPeer> current = division.getRaftConf().getCurrentPeers();
    if (!addresses().equals(from)) {
      return CompletableFuture.failedFuture(
          new IOException("the members have changed meanwhile: they are " + addresses()));
    }
    SetConfigurationRequest.Arguments arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInCurrentConf(List.copyOf(current))
            .setServersInNewConf(peers(to, RaftPeerRole.FOLLOWER))
            .setListenersInCurrentConf(List.copyOf(listeners))
            .setListenersInNewConf(peers(learners, RaftPeerRole.LISTENER))
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .build();
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            client,
            server.getId(),
            division.getGroup().getGroupId(),
            CallId.getAndIncrement(),
            arguments);
    SortedMap<String, String> added = new TreeMap<>(to);
    added.putAll(learners);
    added.keySet().removeAll(from.keySet());
    added.keySet().removeAll(before.keySet());
    CompletableFuture<RaftClientReply> end =
        DaemonCall.of(() -> server.setConfigurationAsync(request));
    if (added.isEmpty()) {
      return end;
    }
    newcomers = added;
    return end.whenComplete(
        (reply, error) -> {
          if (newcomers == added) {
            newcomers = new TreeMap<>();
          }
        });
  }
}
