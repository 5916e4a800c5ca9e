// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.api.CheckpointableStore;
import io.kvorum.api.StoreOptions;
import io.kvorum.raft.internal.group.member.Gates;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.net.rpc.RpcServer;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Transport;
import io.kvorum.raft.internal.node.service.Callers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * What a node runs on, beside its scheduler: Raft, the network and the stores. In production that
 * is Ratis, gRPC and RocksDB; the simulation has its own. Thread-safe.
 */
public interface Environment {

  /** The Raft of all groups of a node, behind its port. Thread-safe. */
  interface Raft {

    /**
     * Opens the log of a group, and starts its replica as a follower whose election timer is held.
     * With the first group the port begins to listen.
     */
    RaftGroup add(NodeContext context, HostedGroup group) throws IOException;

    /**
     * Begins to send the heartbeats of many groups in one request each.
     *
     * @param nodes the links of the first group
     */
    void start(Peers nodes);

    /** Answers such a request. */
    CompletableFuture<PeerAnswer> answer(PeerRequest.Heartbeats heartbeats, PeerIdentity sender);

    /** Connects to a replica at this address from now on, regardless of settings and log. */
    void follow(String replica, String address);

    /** Ends a group and leaves its files. The port stays open for the others. */
    void remove(UUID group) throws IOException;

    /** Ends all groups, and listens no more. Idempotent. */
    void close() throws IOException;
  }

  /** Opens stores that share one cache. To be closed after them. */
  interface Stores extends AutoCloseable {
    CheckpointableStore open(Path directory, StoreOptions options);

    /** The same cache for a store that is idle as a rule. Needs no closing. */
    Stores lean();

    @Override
    void close();
  }

  /** Where the messages go that reach a port. */
  record Inbox(Gates gates, PeerContacts calls, Callers callers) {}

  /** A port without Raft. */
  interface Listening {
    void close();
  }

  /**
   * Throws StoreFailedException if a library has a wrong version. Call it before any file changes.
   */
  default void checkLibraries() {}

  /** For connections that go out. */
  Network network(Transport transport);

  /**
   * The Raft of a node, without a group yet.
   *
   * @param network as {@link #network} has returned it
   */
  Raft raft(NodeContext context, Network network, Inbox inbox);

  /** Listens for a node that has no group yet. Raft's messages get no answer. */
  Listening listen(GroupSettings settings, PeerContacts calls, RpcServer.Handler requests);

  /** Opens a store that shares nothing with others. */
  CheckpointableStore store(Path directory, StoreOptions options);

  /** For the replicated stores of a node, which share the memory budget of these options. */
  Stores stores(StoreOptions options);
}
