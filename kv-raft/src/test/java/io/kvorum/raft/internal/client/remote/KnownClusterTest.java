// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.StatusProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.rpc.NeverSentException;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What a client takes from the reports of nodes. */
final class KnownClusterTest {

  private static final Instant THERE = Instant.parse("2040-01-01T00:00:00Z");

  private final ManualClock clock = new ManualClock();
  private final KnownCluster known = new KnownCluster("orders", 32 << 20, clock.scheduler());

  private void tell(String name, Object fact) {
    known.accept(Map.of("cluster", "orders", name, fact.toString()), clock.nanos());
  }

  @Test
  void theClockFollowsTheClusterButNoSlowAnswer() {
    assertThat(known.millis()).isEqualTo(clock.epochMillis());
    tell("clock", THERE);
    clock.advance(Duration.ofSeconds(5));
    assertThat(known.millis()).isEqualTo(THERE.toEpochMilli() + 5_000);

    long asked = clock.nanos();
    clock.advance(Duration.ofSeconds(30));
    known.accept(Map.of("cluster", "orders", "clock", THERE.toString()), asked);
    assertThat(known.millis()).isEqualTo(THERE.toEpochMilli() + 35_000);

    tell("clock", THERE.minusSeconds(60));
    assertThat(known.millis()).isEqualTo(THERE.toEpochMilli() - 60_000);
  }

  @Test
  void aDenialHasItsType() {
    assertThatThrownBy(
            () -> check(PeerAnswer.Refused.accessDenied(StatusProto.Type.UNAVAILABLE, "any words")))
        .hasCauseInstanceOf(NeverSentException.AccessDenied.class);
    assertThatThrownBy(
            () -> check(new PeerAnswer.Refused(StatusProto.Type.UNAVAILABLE, "it is starting")))
        .hasCauseInstanceOf(UnavailableException.class);
  }

  private void check(PeerAnswer answer) {
    known.check((node, request) -> CompletableFuture.completedFuture(answer), "n1").join();
  }

  @Test
  void theFirstHistoryStays() {
    UUID first = new UUID(1, 1);
    tell("history", "none");
    tell("history", first);
    for (Object other : List.of(new UUID(2, 2), "none")) {
      assertThatThrownBy(() -> tell("history", other)).hasMessageContaining("history");
    }
    assertThat(known.history()).isEqualTo(first);
  }

  @Test
  void aNodeThatTakesShorterValuesIsNotUsed() {
    tell("max_value_bytes", 32 << 20);
    assertThatThrownBy(() -> tell("max_value_bytes", 16 << 20))
        .isInstanceOf(UnavailableException.class)
        .hasMessageEndingWith("its maxValueBytes is 16777216, but this client's is 33554432");
  }
}
