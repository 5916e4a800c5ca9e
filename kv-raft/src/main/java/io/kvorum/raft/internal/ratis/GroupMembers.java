// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.member.GuardedServices;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;

/**
 * The members of one group as its log has them, each with the address at which it is reached: after
 * a host was replaced the log may still name the old one. Any thread.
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

  /** The address of each member, by name; during a change of members those of the new ones. */
  public SortedMap<String, String> addresses() {
    return addresses(division.getRaftConf().getCurrentPeers());
  }

  /** The index of the log entry that names them; negative while only the settings do. */
  public long index() {
    return division.getRaftConf().getLogEntryIndex();
  }

  /** The same of those who vote: during a change of members also the ones that are to leave. */
  public SortedMap<String, String> voters() {
    SortedMap<String, String> voters = addresses(division.getRaftConf().getPreviousPeers());
    voters.putAll(addresses());
    return voters;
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

  /** The address of each replica, by name, that this one takes in as the leader. */
  SortedMap<String, String> newcomers() {
    return newcomers;
  }

  /**
   * Has this replica, the leader, change the members. The future completes when the change is
   * committed, with a reply that tells whether it was; a member that is new has caught up then.
   *
   * @param from what the members must still be
   */
  public CompletableFuture<RaftClientReply> change(
      SortedMap<String, String> from, SortedMap<String, String> to) {
    Collection<RaftPeer> current = division.getRaftConf().getCurrentPeers();
    if (!addresses().equals(from)) {
      return CompletableFuture.failedFuture(
          new IOException("the members have changed meanwhile: they are " + addresses()));
    }
    SetConfigurationRequest.Arguments arguments =
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInCurrentConf(List.copyOf(current))
            .setServersInNewConf(
                to.entrySet().stream()
                    .map(m -> RaftPeer.newBuilder().setId(m.getKey()).setAddress(m.getValue()))
                    .map(RaftPeer.Builder::build)
                    .toList())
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
    added.keySet().removeAll(from.keySet());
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
