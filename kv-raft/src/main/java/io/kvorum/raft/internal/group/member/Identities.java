// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.RateLimitedLog;
import io.kvorum.raft.internal.net.tls.Right;
import io.kvorum.raft.internal.runtime.Deadline;
import io.kvorum.raft.internal.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the claimed sender of a message with the certificate of its connection. A certificate
 * speaks for the members at its hosts. Without TLS every claim is believed. Any thread.
 *
 * <p>A replica that was away may not know the newest members, and the members that it knows may be
 * gone. So a certificate that may join can use an unknown name to stand for election and to lead.
 * That grants nothing new, because its holder could become a member.
 */
public final class Identities {

  private static final Logger LOG = LoggerFactory.getLogger(Identities.class);
  private static final Duration REFUSAL_SHOWN = Duration.ofSeconds(30);

  private record RefusedCandidate(String why, Deadline shown) {}

  private final KnownMembers members;
  private final Predicate<PeerIdentity> isNode;
  private final RateLimitedLog warnings = new RateLimitedLog(LOG);
  private final Ticker ticker;
  private volatile @Nullable RefusedCandidate candidate;

  /**
   * @param isNode whether a sender is a node of the cluster, which may join any additional group
   */
  public Identities(KnownMembers members, Predicate<PeerIdentity> isNode, Ticker ticker) {
    this.ticker = ticker;
    this.members = members;
    this.isNode = isNode;
  }

  /** Whether the sender could have joined under this name without this replica's knowledge. */
  boolean mayHaveJoined(String name, PeerIdentity sender) {
    return isUnknown(name) && (sender.may(Right.JOIN) || isNode.test(sender));
  }

  /** Whether a candidate has an unknown name and a certificate that may not join; that is noted. */
  boolean refusesCandidate(String name, PeerIdentity sender) {
    if (!isUnknown(name) || mayHaveJoined(name, sender)) {
      return false;
    }
    String why =
        name + " requested a vote using " + sender + ", which this node's allowJoin does not list";
    candidate = new RefusedCandidate(why, ticker.deadline(REFUSAL_SHOWN));
    return true;
  }

  /** The certificate that has recently kept a candidate from getting this replica's vote. */
  public Optional<String> refusedCandidate() {
    return Optional.ofNullable(candidate)
        .filter(last -> !last.shown().hasPassed())
        .map(RefusedCandidate::why);
  }

  /** Whether the sender may speak for this member; a refusal is logged. */
  boolean isThat(String member, PeerIdentity sender) {
    return denial(member, sender).isEmpty();
  }

  /** Whether the sender is proven to be some member. */
  public boolean isMember(PeerIdentity sender) {
    return sender.isProven() && members.addresses().values().stream().anyMatch(sender::isAt);
  }

  /** Whether no member of this name is known; the other members are then asked about that name. */
  boolean isUnknown(String replica) {
    if (members.addresses().containsKey(replica)) {
      return false;
    }
    members.askOthers();
    return true;
  }

  /** Why the sender does not count as a member; empty when it does. */
  public Optional<String> whyNoMember(PeerIdentity sender) {
    if (!sender.isProven() || isMember(sender)) {
      return Optional.empty();
    }
    members.askOthers();
    return Optional.of(
        "the holder of "
            + sender
            + " is not a member, and the access rule does not allow this request; the members"
            + " are "
            + members.addresses());
  }

  /**
   * Whether a greeting comes from a replica that is no member and may not become a member. The
   * greeting passes if that replica takes itself for a member, so that it can find out that it was
   * removed.
   */
  public boolean isOutsider(PeerRequest.HandshakeRequest greeting, PeerIdentity sender) {
    return !sender.mayJoinAt(greeting.address()) && isUnknown(greeting.asker());
  }

  /**
   * Why a request that names its asker, or is for members alone, is refused; empty if it is
   * allowed.
   */
  public Optional<String> denial(PeerRequest request, PeerIdentity sender) {
    if (!sender.isProven()) {
      return Optional.empty();
    } else if (request instanceof PeerRequest.HandshakeRequest greeting) {
      return denialOfGreeting(greeting, sender);
    } else if (request instanceof PeerRequest.TermProbe probe) {
      return mayHaveJoined(probe.asker(), sender)
          ? Optional.empty()
          : denial(probe.asker(), sender);
    } else if (request instanceof PeerRequest.ReadIndex read) {
      if (!isUnknown(read.asker())) { // its term counts towards a majority
        return denial(read.asker(), sender);
      } else if (sender.may(Right.READ) || sender.may(Right.JOIN)) {
        return Optional.empty();
      }
    }
    return whyNoMember(sender).flatMap(this::refused);
  }

  private Optional<String> denialOfGreeting(
      PeerRequest.HandshakeRequest greeting, PeerIdentity sender) {
    String known = members.addresses().get(greeting.asker());
    if (sender.mayJoinAt(greeting.address())
        || (known == null ? greeting.isAdmitted() : sender.isAt(known))) {
      return Optional.empty();
    }
    return refused(
        "a peer with "
            + sender
            + " may not act as replica "
            + greeting.asker()
            + " at "
            + greeting.address()
            + ": both the certificate and allowJoin of the access rule must name that host");
  }

  private Optional<String> denial(String member, PeerIdentity sender) {
    String address = members.addresses().get(member);
    if (address != null && sender.isAt(address)) {
      return Optional.empty();
    }
    return refused(
        "a peer with "
            + sender
            + " cannot be authenticated as replica "
            + member
            + (address == null ? ", which is not a member" : " at " + address));
  }

  private Optional<String> refused(String why) {
    members.askOthers();
    warnings.say("refused a message: " + why);
    return Optional.of(why);
  }
}
