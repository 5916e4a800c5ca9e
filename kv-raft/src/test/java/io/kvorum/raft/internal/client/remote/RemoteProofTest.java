// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.client.txn.KeySet;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A client proves from the commit records of a member that its keys are unchanged. */
final class RemoteProofTest {

  private final Scheduler scheduler = new ManualClock().scheduler();
  private final List<CallProto> calls = new ArrayList<>();
  private final ResultProto.Builder time = ResultProto.newBuilder().setTimestamp(5);
  private final ResultProto.Builder records = ResultProto.newBuilder();
  private final RemoteStore store =
      new RemoteStore(ThreeMembers.that(this::answer, scheduler), Duration.ofSeconds(20));

  @AfterEach
  void close() {
    scheduler.close();
  }

  private CompletableFuture<PeerAnswer> answer(String member, CallProto call) {
    calls.add(call);
    return CompletableFuture.completedFuture(
        new PeerAnswer.Result((call.hasTime() ? time : records).build()));
  }

  @Test
  void aMemberThatLagsBehindATimestampFromElsewhereProvesNothing() {
    assertThat(KeySet.ALL.isUnwritten(store, 3, 9)).isFalse();

    time.setTimestamp(9);
    assertThat(KeySet.ALL.isUnwritten(store, 3, 9)).isTrue();
    assertThat(calls)
        .filteredOn(CallProto::hasRecords)
        .extracting(call -> call.getRecords().getValue())
        .containsExactly(9L);
  }

  @Test
  void theWatermarkComesFromAMemberThatIsAsFarAsTheOneWithTheRecords() {
    records.setTimestamp(12);

    assertThat(KeySet.ALL.isUnwritten(store, 3, 5)).isTrue();
    assertThat(calls.get(calls.size() - 1).getTime().getValue()).isEqualTo(12);
  }
}
