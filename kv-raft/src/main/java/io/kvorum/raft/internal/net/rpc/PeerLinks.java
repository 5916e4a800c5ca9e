// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.rpc;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connections to the other replicas of a group, one to each, made when they are first used. The
 * groups of a node share them.
 */
public final class PeerLinks implements Peers, AutoCloseable {

  private static final long SILENCE_MILLIS = 4_000;
  private static final Duration SHORT = Duration.ofSeconds(10);

  private static final String CLOSING = "this replica is closing";

  private final Map<String, PeerLink> links = new ConcurrentHashMap<>();
  private final Map<String, PeerLink> shared; // by all groups of the node
  private final @Nullable UUID group; // null: the first group of the node
  private final boolean borrowed; // the connections
  private volatile boolean closed;
  private volatile Supplier<@Nullable UUID> history = () -> null;
  private final String self;
  private final Supplier<? extends Map<String, String>> members;
  private final Network network;
  private final int longestMessage;
  private final Duration timeout;
  private final long silenceMillis;

  /**
   * Connections that notice within {@value #SILENCE_MILLIS} ms, plus a quarter of that, when they
   * have died silently.
   *
   * @param self this replica, which gets no connection
   * @param members returns the address of each member that the group has added since, by name
   * @param first the address of each member that the settings name
   * @param longestMessage of an answer, in bytes
   * @param timeout after which a request that has no answer ends its connection
   */
  public PeerLinks(
      String self,
      Map<String, String> first,
      Supplier<? extends Map<String, String>> members,
      Network network,
      int longestMessage,
      Duration timeout) {
    this(self, first, members, network, longestMessage, timeout, SILENCE_MILLIS);
  }

  PeerLinks(
      String self,
      Map<String, String> first,
      Supplier<? extends Map<String, String>> members,
      Network network,
      int longestMessage,
      Duration timeout,
      long silenceMillis) {
    this(
        self,
        null,
        false,
        new ConcurrentHashMap<>(),
        members,
        network,
        longestMessage,
        timeout,
        silenceMillis);
    first.forEach((id, address) -> {
      if (!id.equals(self)) {
        links.put(id, link(id, address));
      }
    });
  }

  private PeerLinks(
      String self,
      @Nullable UUID group,
      boolean borrowed,
      Map<String, PeerLink> shared,
      Supplier<? extends Map<String, String>> members,
      Network network,
      int longestMessage,
      Duration timeout,
      long silenceMillis) {
    this.self = self;
    this.group = group;
    this.borrowed = borrowed;
    this.shared = shared;
    this.members = members;
    this.network = network;
    this.longestMessage = longestMessage;
    this.timeout = timeout;
    this.silenceMillis = silenceMillis;
  }

  /** A connection to any group of the node at an address; null: its first group. */
  public static PeerLinks to(
      String address, @Nullable UUID group, Network network, int longestMessage, Duration timeout) {
    return new PeerLinks(
        "",
        group,
        false,
        new ConcurrentHashMap<>(),
        () -> Map.of(address, address),
        network,
        longestMessage,
        timeout,
        SILENCE_MILLIS);
  }

  /**
   * The connections of a client, to the first group of the nodes.
   *
   * @param nodes returns the address of each known node, by name
   */
  public static PeerLinks ofClient(
      Supplier<? extends Map<String, String>> nodes,
      Network network,
      int longestMessage,
      Duration timeout) {
    return new PeerLinks(
        "",
        null,
        false,
        new ConcurrentHashMap<>(),
        nodes,
        network,
        longestMessage,
        timeout,
        SILENCE_MILLIS);
  }

  /** The same connections for another group of this node. Closing the result leaves them open. */
  public PeerLinks inGroup(
      @Nullable UUID other, Supplier<? extends Map<String, String>> itsMembers) {
    PeerLinks ofGroup =
        new PeerLinks(
            self, other, true, shared, itsMembers, network, longestMessage, timeout, silenceMillis);
    ofGroup.speakFor(history);
    return ofGroup;
  }

  /** Has each request carry the history of this node's first group, once there is one. */
  public void speakFor(Supplier<@Nullable UUID> ofNode) {
    history = ofNode;
  }

  /**
   * A connection with the same security as these, to a replica of this group that is no member yet.
   */
  public PeerLinks beyond(String address) {
    return to(address, group, network, longestMessage, SHORT);
  }

  private PeerLink link(String peer, String address) {
    PeerLink[] link = new PeerLink[1];
    var _ =
        shared.compute(
            peer,
            (id, old) ->
                link[0] =
                    old != null && old.isTo(address)
                        ? old
                        : new PeerLink(
                            peer,
                            address,
                            network,
                            longestMessage,
                            timeout.toMillis(),
                            // Under TLS only a member may ask for the term.
                            self.isEmpty()
                                ? new PeerRequest.Clock()
                                : new PeerRequest.TermProbe(self),
                            silenceMillis));
    return link[0];
  }

  @Override
  public CompletableFuture<PeerAnswer> ask(String peer, PeerRequest request) {
    if (closed) { // also where there was no connection yet
      return CompletableFuture.failedFuture(new NeverSentException(CLOSING, null));
    } else if (Thread.currentThread().isVirtual()) { // gRPC shares monitors with its event loops
      return CompletableFuture.completedFuture(request)
          .thenComposeAsync(same -> send(peer, same), Scheduler.SYSTEM::offCarrier);
    }
    return send(peer, request);
  }

  private CompletableFuture<PeerAnswer> send(String peer, PeerRequest request) {
    PeerLink link = links.get(peer);
    if (link != null && link.isClosed()) { // another group has found that the peer has moved
      link = shared.get(peer);
    } else if (link == null) {
      String address = peer.indexOf(':') < 0 ? members.get().get(peer) : peer;
      link = address == null ? null : links.computeIfAbsent(peer, id -> link(id, address));
    }
    if (link == null) {
      return CompletableFuture.failedFuture(
          new NeverSentException(
              "cannot send the request: " + peer + " is not a peer of this replica", null));
    }
    return link.ask(history.get(), group, request);
  }

  /**
   * Whether only a new request can show that the peer is reachable: none is open, and none has
   * succeeded recently.
   */
  public boolean needsProbe(String peer) {
    PeerLink link = links.get(peer);
    return link == null || link.needsProbe();
  }

  /** Whether a request has failed only because time ran out, so that the peer may just be slow. */
  public static boolean isSilence(Throwable error) {
    return PeerLink.isSilence(error);
  }

  /** Whether a long request of any group may still be on a slow link. */
  public boolean isSending() {
    return shared.values().stream().anyMatch(PeerLink::isSending);
  }

  /** The peers that could not be reached when they were last asked, each with the reason. */
  public SortedMap<String, String> unreachable() {
    SortedMap<String, String> result = new TreeMap<>();
    links.forEach((peer, link) -> link.problem().ifPresent(why -> result.put(peer, why)));
    return result;
  }

  /**
   * Looks for connections that have died, and for members that have another address now; to be
   * called every now and then.
   */
  public void poll() {
    network.poll();
    members.get().forEach(this::follow);
    links.values().forEach(PeerLink::poll);
    // Also the links that only groups without a replica on this node use.
    shared.values().forEach(PeerLink::poll);
  }

  private void follow(String peer, String address) {
    PeerLink link = links.get(peer);
    if (link != null && !link.isTo(address)) {
      links.put(peer, link(peer, address));
      link.close(peer + " has moved to " + address);
    }
  }

  /** Fails all pending and future requests. */
  @Override
  public void close() {
    closed = true;
    if (borrowed) {
      return;
    }
    shared.values().forEach(link -> link.close(CLOSING));
  }
}
