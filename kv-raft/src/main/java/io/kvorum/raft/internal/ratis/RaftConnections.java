// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.rpc.Keepalive;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.util.PeerProxyMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the connections of Raft that a {@link Keepalive} finds dead. Ratis keeps a connection
 * until the operating system ends it. All groups of a node share the connections, whichever replica
 * leads.
 *
 * <p>One thread at a time.
 */
public final class RaftConnections {

  private static final Logger LOG = LoggerFactory.getLogger(RaftConnections.class);

  private final GuardedServices services;
  private final Collection<RatisGroup> groups;
  private final Followers followers;
  private final Map<Line, Keepalive> lines = new HashMap<>();

  /* One of the channels to a peer, and the channels that replace it. */
  private record Line(String peer, int number) {}

  /**
   * @param groups a view of the groups of the node
   */
  public RaftConnections(
      GuardedServices services, Collection<RatisGroup> groups, Followers followers) {
    this.services = services;
    this.groups = groups;
    this.followers = followers;
  }

  /** To be called every {@link Keepalive#PERIOD_NANOS}. */
  public void poll() {
    Set<String> peers = new HashSet<>(followers.byReplica().keySet()); // newcomers, too
    groups.stream().filter(RatisGroup::isAlive).forEach(group -> peers.addAll(group.others()));
    lines.keySet().removeIf(line -> !peers.contains(line.peer()));
    peers.forEach(this::pollPeer);
  }

  private void pollPeer(String peer) {
    RaftPeerId id = RaftPeerId.valueOf(peer);
    List<ManagedChannel> shared = channels(services.unguarded(), id);
    for (int i = 0; i < shared.size(); i++) {
      if (isDead(new Line(peer, i), shared.get(i))) {
        shared.forEach(ManagedChannel::shutdownNow); // Ratis would wait 3 s for each
        services.redial(id);
        break;
      }
    }
    List<ManagedChannel> copies = services.dialled(id);
    for (int i = 0; i < copies.size(); i++) {
      if (isDead(new Line(peer, shared.size() + i), copies.get(i))) {
        copies.get(i).shutdownNow(); // the checkpoint is sent again
      }
    }
  }

  private boolean isDead(Line line, ManagedChannel channel) {
    RaftPeerId peer = RaftPeerId.valueOf(line.peer());
    boolean isDead =
        lines
            .computeIfAbsent(line, first -> new Keepalive(() -> services.dialForPing(peer)))
            .findsDead(channel);
    if (isDead) {
      LOG.info("{}: a dead connection to {} is replaced", services.unguarded().getId(), peer);
    }
    return isDead;
  }

  /** Ends the connections to a peer, and all streams on them. */
  static void cut(GrpcServicesImpl services, RaftPeerId peer) {
    channels(services, peer).forEach(ManagedChannel::shutdownNow);
  }

  private static List<ManagedChannel> channels(GrpcServicesImpl services, RaftPeerId peer) {
    PeerProxyMap<?> clients = services.getProxies();
    try {
      return RatisInternals.channels(clients.getProxy(peer));
    } catch (IOException e) {
      return List.of(); // they are being closed or replaced
    }
  }
}
