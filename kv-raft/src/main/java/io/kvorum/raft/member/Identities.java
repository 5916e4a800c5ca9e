// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.member;

import io.kvorum.raft.peer.PeerRequest;
import io.kvorum.raft.tls.Complaints;
import io.kvorum.raft.tls.Right;
import io.kvorum.raft.tls.Speaker;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares who a message claims to come from with the certificate of its connection. A certificate
 * speaks for the members at its hosts. Without TLS every claim is believed. Any thread.
 */
public final class Identities {

  private static final Logger LOG = LoggerFactory.getLogger(Identities.class);

  private final KnownMembers members;
  private final Complaints complaints = new Complaints(LOG);

  public Identities(KnownMembers members) {
    this.members = members;
  }

  /** Whether the one at the other end may speak for this member; the log tells when not. */
  boolean isThat(String member, Speaker speaker) {
    return objection(member, speaker).isEmpty();
  }

  /** Whether the one at the other end is proven to be a member, whichever it is. */
  boolean isMember(Speaker speaker) {
    return speaker.isProven() && members.addresses().values().stream().anyMatch(speaker::isAt);
  }

  /** Whether no member of this name is known; the others are asked for it then. */
  boolean isUnknown(String replica) {
    if (members.addresses().containsKey(replica)) {
      return false;
    }
    members.askOthers();
    return true;
  }

  /** Why the one at the other end does not count as a member; empty when it does. */
  public Optional<String> whyNoMember(Speaker speaker) {
    if (!speaker.isProven() || isMember(speaker)) {
      return Optional.empty();
    }
    members.askOthers();
    return Optional.of(
        "who has "
            + speaker
            + " is no member, and the access rule does not allow it this; the members are "
            + members.addresses());
  }

  /**
   * Whether a greeting is of a replica that is no member and may not become one. It passes if that
   * replica takes itself for a member, so that it can find out that it was removed.
   */
  public boolean isOutsider(PeerRequest.Greeting greeting, Speaker speaker) {
    return !speaker.mayJoinAt(greeting.address()) && isUnknown(greeting.asker());
  }

  /**
   * Why a request is refused that names its asker, or is for members alone; empty when it is not.
   */
  public Optional<String> objection(PeerRequest request, Speaker speaker) {
    if (!speaker.isProven()) {
      return Optional.empty();
    } else if (request instanceof PeerRequest.Greeting greeting) {
      return objectionToGreeting(greeting, speaker);
    } else if (request instanceof PeerRequest.TermProbe probe) {
      return objection(probe.asker(), speaker);
    } else if (request instanceof PeerRequest.ReadIndex read) {
      if (!isUnknown(read.asker())) { // its term counts towards a majority
        return objection(read.asker(), speaker);
      } else if (speaker.may(Right.READ) || speaker.may(Right.JOIN)) {
        return Optional.empty();
      }
    }
    return whyNoMember(speaker).flatMap(this::refused);
  }

  private Optional<String> objectionToGreeting(PeerRequest.Greeting greeting, Speaker speaker) {
    String known = members.addresses().get(greeting.asker());
    if (speaker.mayJoinAt(greeting.address())
        || (known == null ? greeting.remembers() : speaker.isAt(known))) {
      return Optional.empty();
    }
    return refused(
        "who has "
            + speaker
            + " may not be replica "
            + greeting.asker()
            + " at "
            + greeting.address()
            + ": both the certificate and allowJoin of the access rule must name that host");
  }

  private Optional<String> objection(String member, Speaker speaker) {
    String address = members.addresses().get(member);
    if (address != null && speaker.isAt(address)) {
      return Optional.empty();
    }
    return refused(
        "who has "
            + speaker
            + " is not replica "
            + member
            + (address == null ? ", which is no member" : " at " + address));
  }

  private Optional<String> refused(String why) {
    members.askOthers();
    complaints.say("a message is refused: " + why);
    return Optional.of(why);
  }
}
