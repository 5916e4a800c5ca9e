// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import io.kvorum.raft.internal.net.rpc.GrpcNetwork;
import io.kvorum.raft.internal.net.rpc.Keepalive;
import io.kvorum.raft.internal.net.tls.Dialling;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connections on which a node sends Raft's messages, and the addresses that they lead to. All
 * groups of the node share them. A connection is made when it is first used, and replaced when a
 * {@link Keepalive} finds it dead. Thread-safe; no method waits for the network.
 */
final class RaftConnections {

  /** Each use has connections of its own to a peer. */
  enum Use {
    /** Entries, and votes. */
    ENTRIES,
    /** So that they overtake long entries. */
    HEARTBEATS,
    /** Of a checkpoint; not shared. */
    COPY
  }

  private static final Logger LOG = LoggerFactory.getLogger(RaftConnections.class);
  private static final int MAX_ANSWER_BYTES = 1 << 20;

  private final String self;
  private final Dialling dialling;
  private final Object mutex = new Object();

  // guarded by mutex
  private final Map<String, String> named = new HashMap<>(); // addresses, as the log has them
  private final Map<String, String> reached = new HashMap<>(); // to which connections lead
  private final Map<Line, ManagedChannel> channels = new HashMap<>();
  private boolean closed;

  private final Map<Line, Keepalive> keepalives = new HashMap<>(); // of the thread that polls

  /* A connection to a peer, and those that replace it. Only copies need numbers. */
  private record Line(String peer, Use use, int number) {
    boolean isShared() {
      return use != Use.COPY;
    }
  }

  RaftConnections(String self, Dialling dialling) {
    this.self = self;
    this.dialling = dialling;
    dialling.onChange(() -> end(line -> true, ManagedChannel::shutdown));
  }

  /**
   * The settings or the log name a replica. The first address stays, which comes from this start's
   * settings, until the log names another one than it did before.
   *
   * @param isCurrent false while the log may show a past state
   */
  void named(String replica, String address, boolean isCurrent) {
    String before;
    synchronized (mutex) {
      reached.putIfAbsent(replica, address);
      before = named.put(replica, address);
    }
    if (isCurrent && before != null && !before.equals(address)) {
      follow(replica, address);
    }
  }

  /** Connects to a replica at this address from now on, regardless of the settings and the log. */
  void follow(String replica, String address) {
    synchronized (mutex) {
      if (address.equals(reached.put(replica, address))) {
        return;
      }
    }
    redial(replica);
  }

  /**
   * Where a replica is reached: the settings may name a newer address than the log does. Null if
   * neither has named it.
   */
  @Nullable String address(String replica) {
    synchronized (mutex) {
      return reached.get(replica);
    }
  }

  /** The shared connection to a replica. Its user moves to the next one once it is shut down. */
  ManagedChannel to(String replica, Use use) {
    synchronized (mutex) {
      return channels.computeIfAbsent(
          new Line(replica, use, 0), line -> dial(replica, MAX_ANSWER_BYTES));
    }
  }

  /** Begins to connect to a replica, ahead of the first message. */
  void open(String replica) {
    for (Use use : List.of(Use.ENTRIES, Use.HEARTBEATS)) {
      ManagedChannel channel = to(replica, use);
      channel.resetConnectBackoff();
      var _ = Keepalive.ping(channel, CallOptions.DEFAULT);
    }
  }

  /** A connection for one copy of a checkpoint; the caller shuts it down. */
  ManagedChannel forCopy(String replica) {
    synchronized (mutex) {
      channels.values().removeIf(ManagedChannel::isShutdown);
      int number = 0;
      while (channels.containsKey(new Line(replica, Use.COPY, number))) {
        number++;
      }
      ManagedChannel channel = dial(replica, MAX_ANSWER_BYTES);
      channels.put(new Line(replica, Use.COPY, number), channel);
      return channel;
    }
  }

  private ManagedChannel dial(String replica, int longestAnswer) {
    synchronized (mutex) {
      String address = Objects.requireNonNull(reached.get(replica), replica);
      ManagedChannel channel = GrpcNetwork.channel(address, longestAnswer, dialling.to(address));
      return closed ? channel.shutdownNow() : channel;
    }
  }

  /** Replaces the connections to a replica. A vote or a copy that is under way goes on. */
  void redial(String replica) {
    end(line -> line.peer().equals(replica) && line.isShared(), ManagedChannel::shutdown);
  }

  /* Not under the lock: the listeners of the streams run. */
  private void end(Predicate<Line> chosen, Consumer<ManagedChannel> shutdown) {
    List<ManagedChannel> ended;
    synchronized (mutex) {
      ended = channels.keySet().stream().filter(chosen).map(channels::get).toList();
      channels.keySet().removeIf(chosen);
    }
    ended.forEach(shutdown);
  }

  /**
   * To be called every {@link Keepalive#PERIOD_NANOS}, by one thread at a time.
   *
   * @param peers with which this node has a group; connections to others end
   */
  void poll(Set<String> peers) {
    end(line -> !peers.contains(line.peer()) && line.isShared(), ManagedChannel::shutdown);
    keepalives.keySet().removeIf(line -> !peers.contains(line.peer()));
    Map<Line, ManagedChannel> open;
    synchronized (mutex) {
      channels.values().removeIf(ManagedChannel::isShutdown);
      open = Map.copyOf(channels);
    }
    open.forEach((line, channel) -> {
      if (keepalives
          .computeIfAbsent(line, first -> new Keepalive(() -> dial(line.peer(), 0)))
          .findsDead(channel)) {
        LOG.info("{}: replacing a dead connection to {}", self, line.peer());
        // What has cut one of the shared connections has most likely cut the other.
        end(
            other ->
                other.equals(line)
                    || (other.peer().equals(line.peer()) && other.isShared() && line.isShared()),
            ManagedChannel::shutdownNow);
      }
    });
  }

  /** Ends all connections, and the streams on them. */
  void close() {
    synchronized (mutex) {
      closed = true;
    }
    end(line -> true, ManagedChannel::shutdownNow);
  }
}
