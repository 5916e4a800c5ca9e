// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.raft.internal.group.member.AddressSources;
import io.kvorum.raft.internal.group.member.Gates;
import io.kvorum.raft.internal.group.member.Handshake;
import io.kvorum.raft.internal.group.member.Identities;
import io.kvorum.raft.internal.group.member.KnownMembers;
import io.kvorum.raft.internal.group.member.NodeChecks;
import io.kvorum.raft.internal.group.member.VoteGate;
import io.kvorum.raft.internal.group.member.VotingEligibility;
import io.kvorum.raft.internal.group.raft.GroupMembers;
import io.kvorum.raft.internal.group.raft.MemberView;
import io.kvorum.raft.internal.group.raft.RaftGroup;
import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.Network;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.service.Caller;
import io.kvorum.raft.internal.node.service.Callers;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The port of a node: the Raft behind it, its access control, and the connections to the other
 * nodes. All groups of the node share it. Thread-safe.
 */
public final class RaftPort {

  private final String self;
  private final UUID firstId;
  private final Map<UUID, HostedGroup> groups = new ConcurrentHashMap<>();
  private final Gates gates;
  private final NodeChecks checks = new NodeChecks();
  private final ReplicaIdentity identity;
  private final PeerContacts calls;
  private final Environment.Raft raft;
  private final AddressSources addresses;
  private final Runnable releaseHost;
  private final GroupHandle first;

  private RaftPort(NodeContext context, HostedGroup group, Closer opened) throws IOException {
    GroupSettings settings = context.group();
    this.identity = context.directory().identity();
    Network network = settings.node().network();
    this.self = context.id();
    this.gates = new Gates(self);
    this.firstId = settings.id();
    this.calls = new PeerContacts(settings);
    this.releaseHost = settings.node().transport().serve(settings.self().host());
    AutoCloseable _ = opened.add(releaseHost::run);
    this.raft =
        settings
            .node()
            .environment()
            .raft(
                context,
                network,
                new Environment.Inbox(
                    gates,
                    calls,
                    new Callers((request, caller) -> answer(request, caller, identity.history()))));
    AutoCloseable _ = opened.add(raft::close);
    this.addresses = new AddressSources(raft::follow, context.scheduler());
    this.first =
        handle(
            context,
            group,
            members -> {
              PeerLinks links =
                  opened.add(
                      new PeerLinks(
                          context.id(),
                          settings.memberAddresses(),
                          members::known,
                          network,
                          settings.messageBytes(),
                          settings.node().linkTimeout()));
              links.speakFor(identity::history);
              return links;
            });
    raft.start(first.links());
  }

  /**
   * Listens, for the first group of the node. {@code opened} closes the port again when a later
   * step of the start fails.
   */
  public static RaftPort open(NodeContext context, HostedGroup group, Closer opened)
      throws IOException {
    return new RaftPort(context, group, opened);
  }

  /** Adds another group. {@code opened} ends it when a later step of its start fails. */
  public GroupHandle add(NodeContext context, HostedGroup group, Closer opened) throws IOException {
    UUID id = context.group().id();
    AutoCloseable _ = opened.add(() -> remove(id));
    return handle(context, group, members -> opened.add(first.links().inGroup(id, members::known)));
  }

  private GroupHandle handle(
      NodeContext context, HostedGroup group, Function<GroupMembers, PeerLinks> linksOf)
      throws IOException {
    GroupSettings settings = context.group();
    UUID id = settings.id();
    groups.put(id, group);
    VotingEligibility eligibility = gates.begin(id, context.directory().identity()::history);
    if (settings.keepsLearners()) {
      eligibility.outliveRemoval();
    }
    RaftGroup server = raft.add(context, group);
    VoteGate gate =
        new VoteGate(
            server.voter(), eligibility, context.scheduler(), settings.node().electionMin());
    gates.open(id, gate);
    context.directory().incarnations().moved().forEach(addresses::announced);
    GroupMembers members = new GroupMembers(server);
    PeerLinks links = linksOf.apply(members);
    KnownMembers known =
        new KnownMembers(
            id,
            members::known,
            server::isElected,
            eligibility::isComplete,
            links,
            context.scheduler());
    return new GroupHandle(
        this,
        server,
        members,
        links,
        new MemberView(server, members, links, context.scheduler()),
        eligibility,
        gate,
        new Identities(
            known,
            sender -> !id.equals(firstId) && first().identities().isMember(sender),
            context.scheduler()));
  }

  private CompletableFuture<PeerAnswer> answer(
      Addressed addressed, Caller caller, @Nullable UUID history) {
    if (!addressed.recipient().isEmpty() && !addressed.recipient().equals(self)) {
      return CompletableFuture.completedFuture(new PeerAnswer.OtherNode(self));
    } else if (history != null
        && addressed.history() != null
        && !history.equals(addressed.history())) {
      calls.refused(addressed, caller.identity());
      return CompletableFuture.completedFuture(new PeerAnswer.OtherHistory());
    } else if (addressed.request() instanceof PeerRequest.Heartbeats beats) {
      return raft.answer(beats, caller.identity());
    }
    HostedGroup group = groups.get(addressed.group() == null ? firstId : addressed.group());
    return group == null
        ? CompletableFuture.completedFuture(
            new PeerAnswer.Refused(
                StatusProto.Type.UNAVAILABLE, "this node does not host the group"))
        : group.answer(addressed.request(), caller);
  }

  /** The history of the node's first group; null until its replica has applied it. */
  public @Nullable UUID history() {
    return identity.history();
  }

  /** Hears the groups that count this node as a member. */
  public PeerContacts calls() {
    return calls;
  }

  /** The checks of whether the replicas of this node may vote. */
  public NodeChecks checks() {
    return checks;
  }

  /** The handle of the first group. */
  public GroupHandle first() {
    return first;
  }

  /**
   * Ends a group and leaves its files. Returns when nothing of Raft uses them any more. The port
   * stays open for the others.
   */
  public void remove(UUID group) throws IOException {
    if (groups.containsKey(group)) {
      gates.end(group);
      groups.remove(group);
      raft.remove(group);
    }
  }

  /** Whether the node hosts more than its first group. */
  public boolean isShared() {
    return groups.keySet().stream().anyMatch(id -> !id.equals(firstId));
  }

  /** Ends all groups, and listens no more. */
  public void close() throws IOException {
    releaseHost.run();
    // Ratis listens until its groups are closed, and logs each append to one of them as an error.
    gates.disconnect();
    raft.close();
  }

  /** Listens to the messages that the members of a group send for that group. */
  public void connect(UUID group, Handshake handshake, Identities identities) {
    gates.connect(group, handshake, identities);
  }

  /** Takes addresses of other nodes that override the settings and the log. */
  public AddressSources addresses() {
    return addresses;
  }
}
