// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.legacy;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.net.protocol.Addressed;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** The requests that release 0.1 refuses, and that it is asked in another way. */
class FirstReleaseTest {

  private static final PeerAnswer UNKNOWN = new PeerAnswer.Refused(Refusal.INVALID, "unknown kind");
  private static final Map<ByteString, PeerAnswer> UNDERSTOOD =
      Map.of(
          PeerGrammar.encode(new PeerRequest.ReadIndex("b", 100, true)), new PeerAnswer.Index(5),
          PeerGrammar.encode(new PeerRequest.TermProbe("b")), new PeerAnswer.Term(7, 300));

  @Test
  void aLeaderOfTheFirstReleaseIsAskedAsItUnderstands() {
    assertThat(ask(new PeerRequest.ReadIndex("b", 100, true, OptionalLong.of(7))))
        .isCompletedWithValue(new PeerAnswer.Index(5));
  }

  @Test
  void aGreetingIsAnsweredWithTheTermAndNoClock() {
    assertThat(
            ask(
                new PeerRequest.HandshakeRequest(
                    "b", "1", true, new TreeSet<>(Set.of("a", "b")), "b:1")))
        .isCompletedWithValue(
            new PeerAnswer.HandshakeResponse(
                7, true, false, false, false, PeerAnswer.HandshakeResponse.NO_CLOCK));
  }

  @Test
  void aChangeOfTheMembersAsksForAnUpgrade() {
    assertThat(ask(new PeerRequest.RemoveMember("c", 100)))
        .isCompletedWithValue(
            new PeerAnswer.Refused(
                Refusal.INVALID,
                "the leader runs version 0.1, which does not support membership changes:"
                    + " upgrade it first"));
  }

  @Test
  void otherRefusalsReachTheCaller() {
    assertThat(ask(new PeerRequest.Clock())).isCompletedWithValue(UNKNOWN);
  }

  private static CompletableFuture<PeerAnswer> ask(PeerRequest request) {
    return LegacyClient.ask(
        new Addressed(null, null, request),
        message ->
            CompletableFuture.completedFuture(
                PeerGrammar.encode(UNDERSTOOD.getOrDefault(message, UNKNOWN))));
  }
}
