// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.KeyRange;
import io.kvorum.api.MvccCursor;
import io.kvorum.api.RecordCursor;
import io.kvorum.api.StoreReader;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.net.protocol.NodeProto.CallProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.EntryProto;
import io.kvorum.raft.internal.net.protocol.NodeProto.ResultProto;
import io.kvorum.raft.internal.net.protocol.PeerAnswer;
import io.kvorum.raft.internal.net.protocol.Protos;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A group without end, which sends one entry in 100 ms. */
@Timeout(30)
final class RemoteStoreTest {

  private static final long TS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final ManualClock clock = new ManualClock();
  private final Scheduler scheduler = clock.scheduler();
  private final AtomicInteger asked = new AtomicInteger();
  private final RemoteStore store =
      new RemoteStore(ThreeMembers.that(this::answer, scheduler), Duration.ofSeconds(20));

  @AfterEach
  void close() {
    scheduler.close();
  }

  private CompletableFuture<PeerAnswer> answer(String member, CallProto call) {
    ByteString key = Protos.bytes(ByteBuffer.allocate(4).putInt(asked.incrementAndGet()).array());
    ResultProto page =
        ResultProto.newBuilder()
            .setTimestamp(TS)
            .setMore(true)
            .addEntries(EntryProto.newBuilder().setKey(key).setValue(key))
            .build();
    clock.advance(Duration.ofMillis(100));
    return CompletableFuture.completedFuture(new PeerAnswer.Result(page));
  }

  @Test
  void allPagesOfAScanShareTheDeadlineOfTheCall() {
    StoreReader ofCall = store.until(scheduler.deadline(TIMEOUT));
    assertThatThrownBy(() -> ofCall.scanAt(KeyRange.all(), Integer.MAX_VALUE, TS))
        .isInstanceOf(UnavailableException.class);
    assertThatThrownBy(() -> ofCall.scanRecords(KeyRange.all(), Integer.MAX_VALUE))
        .isInstanceOf(UnavailableException.class);
    assertThat(asked).hasValue(10);
  }

  @Test
  void whatACallHasOpenedLivesLonger() {
    StoreReader ofCall = store.until(scheduler.deadline(TIMEOUT));
    try (MvccCursor cursor = ofCall.openCursor(KeyRange.all(), TS, false);
        RecordCursor records = ofCall.openRecords(KeyRange.all())) {
      clock.advance(TIMEOUT);
      for (int step = 0; step < 3; step++) {
        assertThat(cursor.next()).isTrue();
        assertThat(records.next()).isTrue();
      }
      assertThatThrownBy(() -> ofCall.openRecords(KeyRange.all()))
          .isInstanceOf(UnavailableException.class);
    }
  }
}
