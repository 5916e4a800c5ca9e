// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.startup;

import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Right;
import io.kvorum.raft.internal.node.resources.Bootstrap;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.GroupSettings;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * The port of a node that has no group yet. The port detects a group that counts the node as a
 * member, for such a group keeps calling. A seed also hears each node with data that greets it.
 */
final class WaitingPort {

  /* A connection attempt that began while the host was down is repeated within two seconds. */
  private static final long MIN_WAIT_MILLIS = 3_000;
  private static final long MAX_WAIT_MILLIS = 30_000;
  private static final int ELECTION_TIMEOUTS = 3;

  private final GroupSettings settings;
  private final BiConsumer<String, List<String>> onCall;
  private final Supplier<PeerAnswer> nodeStatus;
  private final Supplier<String> obstacle;
  private final Environment.Listening server;

  /**
   * Listens.
   *
   * @param onCall called with the name of a caller, and addresses of its group; none if the caller
   *     has named none
   * @param nodeStatus answers {@link PeerRequest.AskNodeStatus}
   * @param obstacle why the node waits, for all other requests; empty if that is not known yet
   */
  WaitingPort(
      GroupSettings settings,
      BiConsumer<String, List<String>> onCall,
      Supplier<PeerAnswer> nodeStatus,
      Supplier<String> obstacle) {
    this.settings = settings;
    this.onCall = onCall;
    this.nodeStatus = nodeStatus;
    this.obstacle = obstacle;
    this.server = open();
  }

  /** How long a node listens before it concludes that no group misses it. */
  static long listeningMillis(GroupSettings settings) {
    return Math.min(
        Math.max(ELECTION_TIMEOUTS * settings.node().electionMax().toMillis(), MIN_WAIT_MILLIS),
        MAX_WAIT_MILLIS);
  }

  /** The refusal of a node that has no group yet. */
  static PeerAnswer starting(String obstacle) {
    return new PeerAnswer.Refused(
        StatusProto.Type.NOT_LEADER,
        "this replica is starting"
            + (obstacle.isEmpty() ? "" : ", and is waiting for its cluster: " + obstacle));
  }

  private Environment.Listening open() {
    PeerContacts calls = new PeerContacts(settings);
    calls.listen(
        () -> true,
        (call, sender) -> {
          called(call.caller(), call.addresses(), sender);
          return true;
        });
    return settings.node().environment().listen(settings, calls, this::answer);
  }

  /* A member that has just started greets before it asks for votes. Probes come sooner than Ratis's requests. */
  private CompletableFuture<PeerAnswer> answer(Addressed addressed, PeerIdentity sender) {
    PeerRequest request = addressed.group() == null ? addressed.request() : null;
    if (request instanceof PeerRequest.HandshakeRequest greeting
        && greeting.isAdmitted()
        && (settings.bootstrap() == Bootstrap.SEEDS
            || greeting.members().contains(settings.self().id()))) {
      called(greeting.asker(), List.of(greeting.address()), sender);
    } else if (request instanceof PeerRequest.TermProbe probe && !probe.asker().isEmpty()) {
      called(probe.asker(), List.of(), sender);
    } else if (request instanceof PeerRequest.Call call && call.call().getGroupStep().hasFound()) {
      return CompletableFuture.completedFuture(requestFounding(sender));
    }
    return CompletableFuture.completedFuture(
        request instanceof PeerRequest.AskNodeStatus ? nodeStatus.get() : starting(obstacle.get()));
  }

  /* No host is a member yet, so the hosts that may become one stand in. */
  private PeerAnswer requestFounding(PeerIdentity sender) {
    if (!sender.may(Right.ADMIN)
        && !sender.may(Right.JOIN)
        && !sender.isAt(settings.self().address())) {
      return PeerAnswer.Refused.accessDenied(
          StatusProto.Type.INVALID_ARGUMENT,
          sender + " may not found a cluster: that needs allowAdmin or allowJoin");
    }
    settings.node().startup().founding().request();
    return new PeerAnswer.Result(ResultProto.getDefaultInstance());
  }

  /* A member need not have the right to join. Without that right, its call prevents a founding and
   * no more. */
  private void called(String by, List<String> addresses, PeerIdentity sender) {
    onCall.accept(by, PeerContacts.isBelieved(sender) ? addresses : List.of());
  }

  void close() {
    server.close();
  }
}
