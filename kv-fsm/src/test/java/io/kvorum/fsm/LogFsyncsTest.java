// SPDX-License-Identifier: Apache-2.0
package io.kvorum.fsm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.statemachine.StateMachine;
import org.junit.jupiter.api.Test;

/** When an entry was on the disk. */
final class LogFsyncsTest {

  private static final long NOT_YET = -1;

  private final List<Long> flushed = new ArrayList<>();
  private final List<Long> told = new ArrayList<>();
  private final LogFsyncs fsyncs =
      new LogFsyncs(
          new StateMachine.DataApi() {
            @Override
            public CompletableFuture<Void> flush(long index) {
              flushed.add(index);
              return CompletableFuture.completedFuture(null);
            }
          },
          told::add);

  /* As Ratis does it: the state machine first, then the file, then the state machine's answer. */
  private void fsync(long index) throws Exception {
    var _ = fsyncs.flush(index).get();
  }

  @Test
  void aTruncationLastsUntilAnEntryAfterItIsFsynced() throws Exception {
    LogFsyncs log = new LogFsyncs(StateMachine.DataApi.DEFAULT, nanos -> {});
    CompletableFuture<Void> truncation = log.truncate(3);
    log.flush(9).get(); // of the old entries
    truncation.get();
    assertThat(log.isTruncating()).isTrue();

    log.flush(3).get();
    assertThat(log.isTruncating()).isFalse();
  }

  @Test
  void anEntryIsThereWithTheFirstFsyncThatCoversIt() throws Exception {
    fsync(3);
    long between = System.nanoTime();
    fsync(7);
    fsync(9);
    assertThat(fsyncs.endOf(3, NOT_YET)).isNotEqualTo(NOT_YET).isLessThanOrEqualTo(between);
    assertThat(fsyncs.endOf(4, NOT_YET))
        .isGreaterThanOrEqualTo(between)
        .isEqualTo(fsyncs.endOf(7, NOT_YET));
    assertThat(fsyncs.endOf(10, NOT_YET)).isEqualTo(NOT_YET);
    assertThat(flushed).containsExactly(3L, 7L, 9L);
    assertThat(told).hasSize(3).allMatch(nanos -> nanos >= 0);
  }

  @Test
  void onlyTheNewestAreKept() throws Exception {
    for (int index = 1; index <= 1_000; index++) {
      fsync(index);
    }
    assertThat(fsyncs.endOf(1, NOT_YET)).isEqualTo(fsyncs.endOf(900, NOT_YET));
    assertThat(fsyncs.endOf(999, NOT_YET)).isLessThanOrEqualTo(fsyncs.endOf(1_000, NOT_YET));
  }

  @Test
  void whatIsAskedBeforeTheFsyncIsNotTakenForItsEnd() throws Exception {
    var _ = fsyncs.flush(5).get(1, TimeUnit.SECONDS);
    assertThat(fsyncs.endOf(5, NOT_YET)).isEqualTo(NOT_YET);
    assertThat(told).isEmpty();
  }
}
