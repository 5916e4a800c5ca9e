// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import io.kvorum.raft.internal.group.clock.GroupClock;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.rpc.HostNames;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tells other replicas the standing of this replica in its group. Any thread. */
public final class Handshake {

  private final AdmissionState memory;
  private final PeerIncarnations incarnations;
  private final VotingEligibility eligibility;
  private final LongSupplier raftTerm;
  private final GroupClock clock;
  private final Supplier<? extends Map<String, String>> members;
  private final BiConsumer<String, String> moved;
  private final Supplier<? extends Map<String, String>> learners;
  private final Set<String> welcome = ConcurrentHashMap.newKeySet();

  /**
   * @param raftTerm returns the durable term of this replica's Raft server
   * @param members returns the address of each member by name, as far as this replica knows
   * @param learners returns the same for the members that stay learners
   * @param moved called with the new address of a replica that has moved
   */
  public Handshake(
      AdmissionState memory,
      PeerIncarnations incarnations,
      VotingEligibility eligibility,
      LongSupplier raftTerm,
      Supplier<? extends Map<String, String>> members,
      Supplier<? extends Map<String, String>> learners,
      BiConsumer<String, String> moved,
      GroupClock clock) {
    this.memory = memory;
    this.incarnations = incarnations;
    this.eligibility = eligibility;
    this.raftTerm = raftTerm;
    this.members = members;
    this.learners = learners;
    this.moved = moved;
    this.clock = clock;
    // A replica that greeted before a restart does not do it again, and may be a newer member than
    // any that this replica's log names: it may lead now.
    this.welcome.addAll(incarnations.names());
  }

  /** Answers a replica that has started; waits for the disk. */
  public PeerAnswer answer(PeerRequest.HandshakeRequest greeting) {
    Map<String, String> addresses = members.get();
    Set<String> own = addresses.keySet();
    if (areStrangers(own, greeting.members()) && !learners.get().containsKey(greeting.asker())) {
      return new PeerAnswer.Refused(
          StatusProto.Type.UNAVAILABLE,
          "the replica at this address belongs to the group of "
              + String.join(", ", new TreeSet<>(own))
              + ", not to that of "
              + String.join(", ", greeting.members()));
    }
    HostNames.check(greeting.address());
    welcome.add(greeting.asker());
    Incarnation start = Incarnation.parse(greeting.start());
    boolean outdated =
        incarnations.meet(
            greeting.asker(),
            start,
            greeting.earlier().stream().map(Incarnation::parse).toList(),
            greeting.isAdmitted(),
            greeting.address(),
            addressOf(greeting.asker()));
    String elsewhere = incarnations.moved().get(greeting.asker());
    if (elsewhere != null) {
      moved.accept(greeting.asker(), elsewhere);
    }
    if (eligibility.hears() && !outdated) { // a newcomer is greeted before its vote matters
      boolean _ = eligibility.isAnsweredBy(greeting.asker(), () -> Stream.of(greeting.address()));
    }
    boolean together = !greeting.isAdmitted() && memory.beganWith().contains(start);
    return new PeerAnswer.HandshakeResponse(
        term(),
        memory.isAdmitted(),
        outdated,
        together,
        memory.isAfterRemoval(),
        clock.ownMillis());
  }

  /**
   * Where a replica was reached so far, if this greeting would move its id to another address or
   * directory; else empty.
   */
  public Optional<String> addressBeforeMove(PeerRequest.HandshakeRequest greeting) {
    return incarnations.addressBeforeMove(
        greeting.asker(),
        Incarnation.parse(greeting.start()),
        greeting.address(),
        addressOf(greeting.asker()));
  }

  private @Nullable String addressOf(String replica) {
    return members.get().getOrDefault(replica, learners.get().get(replica));
  }

  /** Answers a replica that is no member and may not become a member, and keeps nothing of it. */
  public PeerAnswer answerOutsider() {
    return new PeerAnswer.HandshakeResponse(
        term(), memory.isAdmitted(), false, false, memory.isAfterRemoval(), clock.ownMillis());
  }

  /** The value of this host's clock. */
  public long ownMillis() {
    return clock.ownMillis();
  }

  /** Whether messages of Raft from this replica are listened to. */
  boolean knows(String replica) {
    // Asked for each message: the members are looked up once for each replica.
    return welcome.contains(replica)
        || ((members.get().containsKey(replica) || eligibility.follows(replica))
            && welcome.add(replica));
  }

  /*
   * Members change one at a time, and a replica that was away may know only the old members. But
   * two groups of which neither contains the other, and that share no member but the greeted
   * replica, are two groups in which one address stands by mistake. A greeting that names only the
   * greeted replica makes no claim about the others.
   */
  private static boolean areStrangers(Set<String> own, Set<String> others) {
    Set<String> shared = new TreeSet<>(own);
    shared.retainAll(others);
    return others.size() > 1
        && shared.size() < 2
        && !own.containsAll(others)
        && !others.containsAll(own);
  }

  /**
   * Answers a replica that asks whether it still leads: with a term that this replica has not left
   * behind in a vote, forgotten ones included.
   *
   * @param promiseMillis how long this replica will support no other leader
   */
  public PeerAnswer term(String asker, long promiseMillis) {
    return tellsTermTo(asker)
        ? new PeerAnswer.Term(term(), promiseMillis)
        : new PeerAnswer.Refused(
            StatusProto.Type.NOT_LEADER,
            "this replica cannot confirm a leader until it has completed the"
                + " handshake with its group");
  }

  /** The term that this replica would answer to this leader; empty if it would refuse. */
  public OptionalLong knownTerm(String leader) {
    return tellsTermTo(leader) ? OptionalLong.of(term()) : OptionalLong.empty();
  }

  private boolean tellsTermTo(String peer) {
    return eligibility.hears() && eligibility.isAnsweredBy(peer, Stream::empty);
  }

  private long term() {
    return Math.max(raftTerm.getAsLong(), eligibility.floor());
  }
}
