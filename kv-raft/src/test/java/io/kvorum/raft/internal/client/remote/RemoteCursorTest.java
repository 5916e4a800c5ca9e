// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A member drops a pin after a minute without use. */
final class RemoteCursorTest {

  private static final long HANDLE = 7;

  private final ManualClock clock = new ManualClock();
  private final List<Long> kept = new ArrayList<>();

  @Test
  void aCursorThatRestsKeepsItsPinUntilItIsClosed() {
    RemoteStore store =
        new RemoteStore(ThreeMembers.that(this::answer, clock.scheduler()), Duration.ofMinutes(1));

    try (MvccCursor cursor = store.openCursor(KeyRange.all(), 3, false)) {
      clock.advance(Duration.ofMinutes(1));
      assertThat(kept).containsExactly(HANDLE, HANDLE, HANDLE);
    }
    clock.advance(Duration.ofMinutes(1));

    assertThat(kept).hasSize(3);
  }

  private CompletableFuture<PeerAnswer> answer(String member, CallProto call) {
    if (call.hasKeep()) {
      kept.add(call.getKeep());
    }
    return CompletableFuture.completedFuture(
        new PeerAnswer.Result(
            ResultProto.newBuilder().setTimestamp(3).setMore(true).setHandle(HANDLE).build()));
  }
}
