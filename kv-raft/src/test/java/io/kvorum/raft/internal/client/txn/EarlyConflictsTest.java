// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Commit;
import io.kvorum.api.LogPosition;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EarlyConflictsTest {

  private static final byte[] KEY = {1};
  private static final long READ_TS = 10;

  private final ManualClock clock = new ManualClock();
  private final CompletableFuture<Commit> rival = new CompletableFuture<>();

  private EarlyConflicts call(long timeoutMillis) {
    return new EarlyConflicts(clock.deadline(Duration.ofMillis(timeoutMillis)));
  }

  @ParameterizedTest
  @CsvSource({"10, false", "11, true"})
  void onlyACommitAfterTheSnapshotDefeatsTheRun(long commitTs, boolean isDefeated) {
    var lostOn = call(10_000).await(KEY, rival, READ_TS, 0);
    rival.complete(new Commit(commitTs, new LogPosition(1, 1)));
    assertThat(lostOn).isCompletedWithValue(isDefeated ? Optional.of(KEY) : Optional.empty());
  }

  @Test
  void aFailedRivalDefeatsNobody() {
    var lostOn = call(10_000).await(KEY, rival, READ_TS, 0);
    rival.completeExceptionally(new UnavailableException("no leader", null));
    assertThat(lostOn).isCompletedWithValue(Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({"60000, 250", "320, 10"})
  void theWaitForARivalThatHangsIsBounded(long timeoutMillis, long waitMillis) {
    var lostOn = call(timeoutMillis).await(KEY, rival, READ_TS, 0);
    clock.advance(Duration.ofMillis(waitMillis - 1));
    assertThat(lostOn).isNotDone();
    clock.advance(Duration.ofMillis(1));
    assertThat(lostOn).isCompletedWithValue(Optional.empty());
    assertThat(rival).isNotDone();
  }

  @Test
  void aLongRunAndAFourthRunGoToTheLog() {
    EarlyConflicts call = call(60_000);
    assertThat(call.await(KEY, rival, READ_TS, 250)).isNull();
    for (int i = 0; i < 3; i++) {
      assertThat(call.await(KEY, rival, READ_TS, 249)).isNotDone();
    }
    assertThat(call.await(KEY, rival, READ_TS, 0)).isNull();
  }
}
