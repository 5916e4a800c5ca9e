// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.fsm.checkpoint.CheckpointExport;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.PeerRequest;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A member closes a checkpoint or a hold of its log after a minute without use. */
final class RemoteLogTest {

  private static final long HANDLE = 7;
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualClock clock = new ManualClock();
  private final List<CallProto> calls = new ArrayList<>();
  private final RemoteReplica replica = new RemoteReplica("n2", this::answer, clock);

  @Test
  void aCheckpointThatRestsStaysOpenUntilItIsClosed() {
    try (CheckpointExport.Source copy = replica.checkpoint()) {
      calls.clear();
      clock.advance(MINUTE);

      assertThat(calls).hasSize(3).allMatch(call -> call.getFile().getHandle() == HANDLE);
    }
    assertClosedForGood();
  }

  @Test
  void aHoldThatRestsStaysWhereItIsUntilItIsClosed() {
    RemoteLog log =
        new RemoteLog(
            () -> replica,
            (keys, options, deadline) -> new CompletableFuture<>(),
            () -> false,
            clock.scheduler());

    try (CheckpointExport.Hold hold = Objects.requireNonNull(log.hold())) {
      hold.reached(42);
      calls.clear();
      clock.advance(MINUTE);

      assertThat(calls)
          .hasSize(3)
          .allMatch(call -> call.getArchive().getReached().equals(Protos.pair(HANDLE, 42)));
    }
    assertClosedForGood();
  }

  private void assertClosedForGood() {
    clock.advance(MINUTE);
    assertThat(calls).hasSize(4).endsWith(CallProto.newBuilder().setClose(HANDLE).build());
  }

  private CompletableFuture<PeerAnswer> answer(String member, PeerRequest request) {
    calls.add(((PeerRequest.Call) request).call());
    return CompletableFuture.completedFuture(
        new PeerAnswer.Result(ResultProto.newBuilder().setHandle(HANDLE).build()));
  }
}
