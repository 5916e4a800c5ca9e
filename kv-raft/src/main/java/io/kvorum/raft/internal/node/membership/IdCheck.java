// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.membership;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.group.member.Handshake;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.MemberLookup;
import io.kvorum.raft.internal.net.rpc.PeerLinks;
import io.kvorum.raft.internal.node.resources.GroupHandle;
import io.kvorum.raft.internal.node.resources.NodeContext;
import java.util.concurrent.CompletableFuture;

/**
 * Answers greetings, and lets an id move to another address or directory only while the node at the
 * old address is silent. Otherwise a second deployment with the same ids would take the places of
 * the members, and outdate their directories. Thread-safe.
 */
public record IdCheck(NodeContext context, GroupHandle handle, Handshake handshake) {

  private static final long SILENCE_MILLIS = 2_000;

  public CompletableFuture<PeerAnswer> answer(PeerRequest.HandshakeRequest greeting) {
    String old = handshake.addressBeforeMove(greeting).orElse(null);
    if (old == null) {
      return CompletableFuture.completedFuture(handshake.answer(greeting));
    }
    // Asks the first group, because the old node may have no replica of this one. The open
    // connection answers sooner on a busy host; a new one gets past a dead connection.
    PeerLinks nodes = handle.port().first().links();
    PeerLinks fresh = nodes.beyond(old);
    fresh.speakFor(handle.port()::history);
    return isHeld(fresh, old, greeting)
        .whenComplete((isHeld, error) -> fresh.close())
        .thenCombine(isHeld(nodes, greeting.asker(), greeting), Boolean::logicalOr)
        .thenApplyAsync(
            isHeld -> isHeld ? refusal(greeting, old) : handshake.answer(greeting),
            context.answerers());
  }

  private CompletableFuture<Boolean> isHeld(
      PeerLinks links, String peer, PeerRequest.HandshakeRequest greeting) {
    return new MemberLookup(links, context.scheduler(), SILENCE_MILLIS)
        .find(handle.port().first().server().group(), peer)
        .thenApply(found -> found.filter(reply -> isAnotherHolder(reply, greeting)).isPresent());
  }

  /* The old address may lead to the greeting node itself. */
  private boolean isAnotherHolder(PeerAnswer.Members reply, PeerRequest.HandshakeRequest greeting) {
    if (!reply.self().equals(greeting.asker())) {
      return false;
    } else if (reply.group().equals(handle.server().group()) && !reply.start().isEmpty()) {
      return !reply.start().equals(greeting.start());
    }
    GroupMember holder = reply.members().get(reply.self());
    return holder != null && !holder.address().equals(greeting.address());
  }

  private static PeerAnswer refusal(PeerRequest.HandshakeRequest greeting, String old) {
    return new PeerAnswer.Refused(
        StatusProto.Type.UNAVAILABLE,
        "another replica with the id "
            + greeting.asker()
            + " runs at "
            + old
            + ": give each replica an id of its own, and each cluster a name of its own");
  }
}
