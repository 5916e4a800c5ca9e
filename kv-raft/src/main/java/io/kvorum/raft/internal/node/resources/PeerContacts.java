// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.resources;

import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Right;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Notices at a port that a group counts this replica as a member: its leader sends entries or
 * heartbeats, a candidate asks for a vote, or a member greets.
 */
public final class PeerContacts {

  /**
   * One such request.
   *
   * @param history the caller's history; null if the caller knows none
   * @param leaderTerm empty if the caller does not lead
   * @param addresses of the other members, as far as the request tells them
   */
  public record Call(
      String caller, @Nullable UUID history, OptionalLong leaderTerm, List<String> addresses) {}

  private record Listener(BooleanSupplier isListening, BiPredicate<Call, PeerIdentity> takes) {}

  private final GroupSettings settings;
  private volatile Listener listener = new Listener(() -> false, (call, sender) -> false);

  public PeerContacts(GroupSettings settings) {
    this.settings = settings;
  }

  /**
   * Sets the one listener.
   *
   * @param isListening asked for each message
   * @param takes returns true for a request that must not reach Raft
   */
  public void listen(BooleanSupplier isListening, BiPredicate<Call, PeerIdentity> takes) {
    listener = new Listener(isListening, takes);
  }

  /**
   * Inspects a request of another history, which is refused anyway. A member that has just started
   * greets, and asks for no vote until it is answered.
   */
  void refused(Addressed addressed, PeerIdentity sender) {
    Listener now = listener;
    if (addressed.group() == null
        && addressed.request() instanceof PeerRequest.HandshakeRequest greeting
        && greeting.isAdmitted()
        && greeting.members().contains(settings.self().id())
        && now.isListening().getAsBoolean()) {
      Call call =
          new Call(
              greeting.asker(),
              addressed.history(),
              OptionalLong.empty(),
              List.of(greeting.address()));
      var _ = now.takes().test(call, sender);
    }
  }

  /** Whether the caller's certificate could be a member's. */
  public static boolean isBelieved(PeerIdentity sender) {
    return !sender.isProven() || sender.may(Right.JOIN);
  }

  /** Whether calls are of interest at the moment. Asked for each message. */
  public boolean isListening() {
    return listener.isListening().getAsBoolean();
  }

  /** Hears a message of Raft for a replica of a group. Returns true if it must not reach Raft. */
  public boolean takes(UUID group, String replica, Call call, PeerIdentity sender) {
    return replica.equals(settings.self().id())
        && group.equals(settings.id())
        && listener.takes().test(call, sender);
  }
}
