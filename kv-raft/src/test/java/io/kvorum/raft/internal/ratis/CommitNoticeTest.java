// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.internal.ratis.CommitNotice.Step;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

final class CommitNoticeTest {

  private static final long LINGER = TimeUnit.MILLISECONDS.toNanos(CommitNotice.LINGER_MILLIS);

  private final CommitNotice notice = new CommitNotice();
  private long now;
  private long index;
  private int heartbeats;
  private int waitsInVain;
  private int wakes;

  /**
   * @param followed whether the next entry comes without the follower having heard of this one
   */
  private void commit(int entries, IntPredicate followed) {
    heartbeats = 0;
    waitsInVain = 0;
    for (int i = 0; i < entries; i++) {
      notice.sent(index - 1, true, now);
      assertThat(notice.sleepMillis(now)).isEqualTo(CommitNotice.LINGER_MILLIS);
      assertThat(notice.sleepMillis(now))
          .as("after a needless signal")
          .isEqualTo(CommitNotice.LINGER_MILLIS);
      Step step = notice.idle(index, now);
      wakes += step == Step.WAKE ? 1 : 0;
      if (step != Step.SEND && !followed.test(i)) {
        now += LINGER;
        assertThat(notice.sleepMillis(now)).isZero();
        waitsInVain++;
        step = Step.SEND;
      }
      if (step == Step.SEND) {
        heartbeats++;
        notice.sent(index, false, now);
        assertThat(notice.idle(index, now)).isEqualTo(Step.NOTHING);
        assertThat(notice.sleepMillis(now)).isEqualTo(Long.MAX_VALUE);
      }
      index++;
    }
  }

  @Test
  void aStreamCostsNeitherHeartbeatsNorWakes() {
    commit(1_000, i -> true);
    assertThat(heartbeats).isZero();
    assertThat(wakes).isZero();
  }

  @Test
  void aRareGapInAStreamCostsOneHeartbeat() {
    commit(1_000, i -> i % 20 != 0);
    assertThat(heartbeats).isEqualTo(50);
  }

  @Test
  void entriesThatWaitForTheFollowerAreRarelyHeldUp() {
    commit(1_000, i -> false);
    commit(1_000, i -> i % 3 != 0);
    assertThat(waitsInVain).isLessThan(20);
  }

  @Test
  void aStreamAfterAQuietTimeSoonNeedsNoHeartbeats() {
    commit(1_000, i -> false);
    commit(1_000, i -> true);
    assertThat(heartbeats).isLessThanOrEqualTo(CommitNotice.MOST_AT_ONCE);
  }

  @Test
  void aSlowCommitWakesTheAppenderAndIsToldUntilAHeartbeatCarriesIt() {
    notice.sent(6, true, now);
    assertThat(notice.sleepMillis(0)).isEqualTo(CommitNotice.LINGER_MILLIS);
    assertThat(notice.sleepMillis(LINGER)).isEqualTo(Long.MAX_VALUE);
    assertThat(notice.idle(7, 2 * LINGER)).isEqualTo(Step.WAKE);
    assertThat(notice.sleepMillis(2 * LINGER)).isEqualTo(4 * CommitNotice.LINGER_MILLIS);
    assertThat(notice.sleepMillis(6 * LINGER)).isZero();
    notice.sent(6, false, now);
    assertThat(notice.idle(7, 6 * LINGER)).isEqualTo(Step.SEND);
    notice.sent(7, false, now);
    assertThat(notice.idle(7, 6 * LINGER)).isEqualTo(Step.NOTHING);
  }
}
