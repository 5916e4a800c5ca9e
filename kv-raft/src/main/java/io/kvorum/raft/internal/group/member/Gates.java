// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.RateLimitedLog;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Decides for each group of a node whose Raft messages pass, and through which gate. Any thread.
 */
public final class Gates {

  private final String self;
  private final Map<UUID, Group> groups = new ConcurrentHashMap<>();
  private final Map<UUID, VoteGate> gates = new ConcurrentHashMap<>();
  private final Map<UUID, Senders> senders = new ConcurrentHashMap<>();
  private final RateLimitedLog warnings = new RateLimitedLog(LoggerFactory.getLogger(Gates.class));

  private record Group(VotingEligibility eligibility, Supplier<@Nullable UUID> history) {}

  private record Senders(Handshake handshake, Identities identities) {}

  public Gates(String self) {
    this.self = self;
  }

  /**
   * Begins with a replica that accepts no message of this group.
   *
   * @param history returns the id of the replica's history, once there is one
   */
  public VotingEligibility begin(UUID group, Supplier<@Nullable UUID> history) {
    VotingEligibility eligibility = new VotingEligibility();
    groups.put(group, new Group(eligibility, history));
    return eligibility;
  }

  /** Lets the messages of a group pass this gate. Until then none passes. */
  public void open(UUID group, VoteGate gate) {
    gates.put(group, gate);
  }

  /** Listens to the members of a group from now on. */
  public void connect(UUID group, Handshake handshake, Identities identities) {
    senders.put(group, new Senders(handshake, identities));
  }

  /** Listens to no member of any group any more. */
  public void disconnect() {
    senders.clear();
  }

  /** Stops accepting messages of this group. */
  public void end(UUID group) {
    senders.remove(group);
    gates.remove(group);
    groups.remove(group);
  }

  /** Whether the replicas of all groups are admitted. Until then the logs may show a past state. */
  public boolean areComplete() {
    return groups.values().stream().map(Group::eligibility).allMatch(VotingEligibility::isComplete);
  }

  /** The history of this replica of a group; null while it has none. */
  public @Nullable UUID history(UUID group) {
    Group known = groups.get(group);
    return known == null ? null : known.history().get();
  }

  /** The gate for a message that this replica sends. */
  public VoteGate gate(UUID group) throws IOException {
    VoteGate gate = gates.get(group);
    if (gate == null) {
      throw new IOException("this replica is starting or closing");
    }
    return gate;
  }

  /** See {@link VoteGate#updateTimer}. A gate that comes later looks for itself. */
  public void updateTimer(UUID group) {
    VoteGate gate = gates.get(group);
    if (gate != null) {
      gate.updateTimer();
    }
  }

  /**
   * The gate for an incoming message; null if its group is not here, the sender has another
   * history, or the message is meant for another replica. Raft would answer that one, too, and the
   * sender would count one replica as two.
   */
  public @Nullable VoteGate gateFor(
      UUID group, String sender, String recipient, @Nullable UUID history) {
    UUID own = history(group);
    if (!recipient.equals(self)) {
      warnings.say(
          "messages from replica "
              + sender
              + " are refused: they are addressed to "
              + recipient
              + ", but this replica is "
              + self);
      return null;
    } else if (own == null || history == null || own.equals(history)) {
      return gates.get(group);
    }
    warnings.say(
        "messages from replica "
            + sender
            + " are refused: it has history "
            + history
            + ", but this replica has history "
            + own);
    return null;
  }

  /** Whether this replica listens to the members of a group. */
  public boolean isConnected(UUID group) {
    return senders.containsKey(group);
  }

  /** Whether a message names a member of its group, for which the sender may speak. */
  public boolean isFrom(UUID group, String claimed, PeerIdentity sender) {
    Senders known = senders.get(group);
    return known != null
        && (sender.isProven()
            ? known.identities.mayHaveJoined(claimed, sender)
                || known.identities.isThat(claimed, sender)
            : known.handshake.knows(claimed));
  }

  /** Whether the sender is a member of any group that is here. */
  public boolean isMember(PeerIdentity sender) {
    return senders.values().stream().anyMatch(group -> group.identities.isMember(sender));
  }

  /** Whether a candidate is neither a known member nor can be a new one; a refusal is noted. */
  public boolean isOutsider(UUID group, String name, PeerIdentity sender) {
    Senders known = senders.get(group);
    return known != null && known.identities.refusesCandidate(name, sender);
  }
}
