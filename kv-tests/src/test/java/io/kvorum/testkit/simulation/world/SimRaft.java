// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.world;

import static java.util.concurrent.TimeUnit.MICROSECONDS;

import io.kvorum.api.StoreFailedException;
import io.kvorum.raft.internal.group.member.Gates;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Connection;
import io.kvorum.raft.internal.net.rpc.Peers;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.node.resources.Environment;
import io.kvorum.raft.internal.node.resources.HostedGroup;
import io.kvorum.raft.internal.node.resources.NodeContext;
import io.kvorum.raft.internal.node.resources.NodeSettings;
import io.kvorum.raft.internal.node.resources.PeerContacts;
import io.kvorum.testkit.simulation.kernel.Kernel;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The simulated Raft of all groups of a node, behind its port. */
final class SimRaft implements Environment.Raft, SimNetwork.Port {

  private final Kernel kernel = Kernel.current();
  private final SimHost machine;
  private final NodeSettings settings;
  private final Environment.Inbox inbox;
  private final Random random = new Random(kernel.random().nextLong());
  private final Map<UUID, SimReplica> groups = new LinkedHashMap<>();

  // As in GatedServices: the first address of a replica stays until another one is known to be
  // newer.
  private final Map<String, String> logged = new HashMap<>();
  private final Map<String, String> reached = new HashMap<>();

  private boolean isListening;
  private long addedNanos;

  SimRaft(SimHost machine, NodeSettings settings, Environment.Inbox inbox) {
    this.machine = machine;
    this.settings = settings;
    this.inbox = inbox;
  }

  @Override
  public RaftGroup add(NodeContext host, HostedGroup group) throws IOException {
    addedNanos = kernel.nanos();
    SimReplica replica = new SimReplica(this, host, group.stateMachine());
    groups.put(replica.group(), replica);
    if (!isListening) {
      machine.network().listen(settings.bound().address(), this);
      isListening = true;
    }
    return replica;
  }

  /** Heartbeats travel alone here. */
  @Override
  public void start(Peers nodes) {}

  @Override
  public CompletableFuture<PeerAnswer> answer(PeerRequest.Heartbeats beats, PeerIdentity sender) {
    throw new UnsupportedOperationException("the simulated Raft sends no such request");
  }

  @Override
  public void remove(UUID group) throws IOException {
    SimReplica replica = groups.get(group);
    if (replica != null) {
      replica.close();
      groups.remove(group);
    }
  }

  @Override
  public void close() throws IOException {
    for (SimReplica replica : List.copyOf(groups.values())) {
      replica.close();
    }
    machine.network().close(settings.bound().address(), this);
  }

  boolean leadsAGroup() {
    return groups.values().stream().anyMatch(SimReplica::isElected);
  }

  boolean isSending() {
    return groups.values().stream().anyMatch(SimReplica::isSendingOwnLog);
  }

  boolean isThrottled() {
    return machine.network().isThrottled();
  }

  void crash() throws IOException {
    for (SimReplica replica : groups.values()) {
      replica.crash();
    }
  }

  // ---- addresses -----------------------------------------------------------------------------

  /** Notes addresses from the settings or a log. */
  void meet(Map<String, String> addresses) {
    addresses.forEach((name, address) -> {
      String before = logged.put(name, address);
      if (!reached.containsKey(name)
          || (isListening && gates().areComplete() && !address.equals(before))) {
        reached.put(name, address);
      }
    });
  }

  @Override
  public void follow(String replica, String address) {
    reached.put(replica, address);
  }

  String addressOf(String replica) {
    return replica.equals(settings.self().id())
        ? settings.self().address()
        : Objects.requireNonNull(reached.get(replica));
  }

  // ---- messages ------------------------------------------------------------------------------

  boolean send(UUID group, String to, RaftMessage.Body body) {
    return machine
        .network()
        .send(
            endpoint(),
            addressOf(to),
            new RaftMessage(group, settings.self().id(), to, gates().history(group), body));
  }

  <T> void reply(RaftMessage.Reply<T> way, T answer) {
    machine.network().carry(endpoint(), way.to(), () -> way.arrival().accept(answer));
  }

  @Override
  public Connection accept() {
    return inbox.callers().accept(PeerIdentity.TRUSTED);
  }

  /* The order of CallTap and PortFilter. */
  @Override
  public void receive(RaftMessage message) {
    if (isTaken(inbox.calls(), message)) {
      return;
    }
    SimReplica replica = groups.get(message.group());
    VoteGate gate =
        gates().gateFor(message.group(), message.from(), message.to(), message.history());
    try {
      if (replica != null
          && replica.isAlive()
          && gate != null
          && gates().isFrom(message.group(), message.from(), PeerIdentity.TRUSTED)) {
        replica.receive(message, gate);
      }
    } catch (IOException | StoreFailedException e) {
      kernel.remark("a message is dropped: " + e);
    }
  }

  /** Shows a message to the listener for calls of groups. */
  static boolean isTaken(PeerContacts calls, RaftMessage message) {
    PeerContacts.Call call;
    if (!calls.isListening()) {
      return false;
    } else if (message.body() instanceof RaftMessage.Append append) {
      List<String> others =
          append.addresses().entrySet().stream()
              .filter(member -> !member.getKey().equals(message.to()))
              .map(Map.Entry::getValue)
              .toList();
      call =
          new PeerContacts.Call(
              message.from(), message.history(), OptionalLong.of(append.term()), others);
    } else if (message.body() instanceof RaftMessage.Candidacy candidacy) {
      call =
          new PeerContacts.Call(
              message.from(),
              message.history(),
              OptionalLong.empty(),
              Stream.ofNullable(candidacy.request().address()).toList());
    } else {
      return false;
    }
    return calls.takes(message.group(), message.to(), call, PeerIdentity.TRUSTED);
  }

  // ---- for its replicas ----------------------------------------------------------------------

  @Override
  public Endpoint endpoint() {
    return machine.endpoint();
  }

  Gates gates() {
    return inbox.gates();
  }

  Ledger ledger() {
    return machine.ledger();
  }

  Random random() {
    return random;
  }

  /** Whether elections still have the short timeouts of a start. */
  boolean hasJustStarted() {
    return kernel.nanos() - addedNanos < 3 * settings.electionMax().toNanos();
  }

  long fsyncNanos() {
    return machine.diskStallNanos() + MICROSECONDS.toNanos(200 + random.nextInt(2_000));
  }
}
