// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A replica that has applied something else than its leader stops. */
class LogComparisonTest {

  private final List<Throwable> failures = new ArrayList<>();

  private List<Throwable> failuresAfter(PeerAnswer first, PeerAnswer second) {
    new LogComparison(
            () -> OptionalLong.of(4),
            window -> OptionalLong.of(33),
            () -> Set.of("n1", "n2"),
            (peer, request) -> {
              assertThat(request).isEqualTo(new PeerRequest.Digest(3)); // the newest but one
              return CompletableFuture.completedFuture(peer.equals("n1") ? first : second);
            },
            failures::add)
        .run();
    return failures;
  }

  @Test
  void equalLogsAndUnknownOnesChangeNothing() {
    PeerAnswer unknown = new PeerAnswer.Refused(Refusal.INVALID, "unknown kind");
    assertThat(failuresAfter(new PeerAnswer.Digest(33), new PeerAnswer.Digest(33))).isEmpty();
    assertThat(failuresAfter(unknown, unknown)).isEmpty();
  }

  /** Then the other one stops, by its own comparison. */
  @Test
  void oneThatAgreesIsEnough() {
    assertThat(failuresAfter(new PeerAnswer.Digest(34), new PeerAnswer.Digest(33))).isEmpty();
  }

  @Test
  void anotherLogThanTheMajorityStopsTheReplica() {
    assertThat(failuresAfter(new PeerAnswer.Digest(34), new PeerAnswer.Digest(34)))
        .singleElement()
        .asString()
        .contains("has applied other log entries than n1 and n2");
  }
}
