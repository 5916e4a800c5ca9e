// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.GroupMember;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.tls.CertificateNames;
import io.kvorum.raft.internal.net.tls.PeerIdentity;
import io.kvorum.raft.internal.net.tls.Right;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class KnownMembersTest {

  private static final UUID GROUP = new UUID(1, 2);

  private final Map<String, String> log = new TreeMap<>(Map.of("a", "a:1", "b", "b:1"));
  private final Map<String, PeerAnswer> answers = new HashMap<>();
  private final ManualClock clock = new ManualClock();
  private boolean admitted = true;
  private final KnownMembers known =
      new KnownMembers(
          GROUP,
          () -> Map.copyOf(log),
          () -> false,
          () -> admitted,
          (member, request) ->
              CompletableFuture.completedFuture(
                  answers.getOrDefault(member, new PeerAnswer.Done())),
          clock);

  @Test
  void aMemberThatWasHeardOfLeavesWithTheLog() {
    tells("b", false, "a", "b", "c");
    known.askOthers();
    assertThat(known.addresses()).containsKey("c");
    log.put("c", "c:1");
    assertThat(known.addresses()).containsKey("c");
    log.remove("c");
    assertThat(known.addresses()).containsOnlyKeys("a", "b");
  }

  @Test
  void theLeadersWordEndsThatOfAFollower() {
    tells("b", false, "a", "b", "c");
    known.askOthers();
    assertThat(known.addresses()).containsKey("c");
    tells("a", true, "a", "b");
    assertThat(known.addresses()).as("it asks once a second").containsKey("c");
    clock.advance(Duration.ofSeconds(1));
    assertThat(known.addresses()).doesNotContainKey("c");
  }

  @Test
  void aNewcomerThatReadsOldEntriesKeepsTheMembersOfItsStart() {
    admitted = false;
    log.remove("b");
    assertThat(known.addresses()).containsOnlyKeys("a", "b");
    admitted = true;
    assertThat(known.addresses()).containsOnlyKeys("a");
  }

  @Test
  void anUnknownNameNeedsTheRightToJoinAndAKnownOneItsHost() {
    PeerIdentity joiner = new PeerIdentity(new CertificateNames(List.of("c")), Set.of(Right.JOIN));
    PeerIdentity admin = new PeerIdentity(new CertificateNames(List.of("d")), Set.of(Right.ADMIN));
    PeerIdentity node = new PeerIdentity(new CertificateNames(List.of("e")), Set.of());
    Identities identities = new Identities(known, node::equals, clock.scheduler());

    assertThat(identities.denial(new PeerRequest.TermProbe("c"), joiner)).isEmpty();
    assertThat(identities.denial(new PeerRequest.TermProbe("e"), node)).isEmpty();
    assertThat(identities.denial(new PeerRequest.TermProbe("d"), admin)).isPresent();
    assertThat(identities.denial(new PeerRequest.TermProbe("b"), joiner)).isPresent();
  }

  @Test
  void aRefusedCandidateIsNamedForAWhile() {
    CertificateNames hosts = new CertificateNames(List.of("host-c"));
    Identities identities = new Identities(known, sender -> false, clock.scheduler());
    identities.refusesCandidate("c", new PeerIdentity(hosts, Set.of(Right.JOIN)));
    assertThat(identities.refusedCandidate()).isEmpty();

    identities.refusesCandidate("c", new PeerIdentity(hosts, Set.of()));
    assertThat(identities.refusedCandidate().orElseThrow()).contains("host-c", "allowJoin");
    clock.advance(Duration.ofMinutes(1));
    assertThat(identities.refusedCandidate()).isEmpty();
  }

  private void tells(String teller, boolean leads, String... names) {
    SortedMap<String, GroupMember> members = new TreeMap<>();
    for (String id : names) {
      members.put(
          id,
          new GroupMember(
              id,
              id + ":1",
              GroupMember.Role.VOTER,
              leads && id.equals(teller),
              true,
              OptionalLong.empty(),
              Optional.empty()));
    }
    answers.put(teller, new PeerAnswer.Members(GROUP, teller, 5, members, ""));
  }
}
