// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.rules;

import static org.assertj.core.api.Assertions.assertThat;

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

  /**
   * @param followed whether the next entry comes without the follower having heard of this one
   */
  private void commit(int entries, IntPredicate followed) {
    heartbeats = 0;
    waitsInVain = 0;
    for (int i = 0; i < entries; i++) {
      notice.sent(index - 1, true, now);
      long wait = notice.waitNanos(index, now);
      if (wait > 0 && !followed.test(i)) {
        assertThat(wait).isEqualTo(LINGER);
        now += LINGER;
        wait = notice.waitNanos(index, now);
        assertThat(wait).isZero();
        waitsInVain++;
      }
      if (wait == 0) {
        heartbeats++;
        notice.sent(index, false, now);
        assertThat(notice.waitNanos(index, now)).isEqualTo(CommitNotice.NEVER);
      }
      index++;
    }
  }

  @Test
  void aStreamCostsNoHeartbeats() {
    commit(1_000, i -> true);
    assertThat(heartbeats).isZero();
  }

  @Test
  void onlyAwaitedCommitsAreToldAtOnce() {
    notice.sent(4, true, now);
    assertThat(notice.hurries(5)).isFalse();

    notice.await(7);
    assertThat(notice.hurries(4)).as("told by the append").isFalse();
    assertThat(notice.hurries(6)).isTrue();
    assertThat(notice.hurries(6)).as("although no heartbeat could tell it").isFalse();
    assertThat(notice.hurries(8)).isTrue();
    assertThat(notice.hurries(9)).isFalse();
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
    assertThat(heartbeats).isLessThanOrEqualTo(CommitNotice.MAX_AT_ONCE);
  }

  @Test
  void theNoticeOfASlowCommitWaitsLonger() {
    notice.sent(6, true, now);

    assertThat(notice.waitNanos(7, 2 * LINGER)).isEqualTo(4 * LINGER);
    notice.sent(6, false, 3 * LINGER);
    assertThat(notice.waitNanos(7, 5 * LINGER)).isEqualTo(LINGER);
    assertThat(notice.waitNanos(7, 6 * LINGER)).isZero();
    notice.sent(7, false, 6 * LINGER);
    assertThat(notice.waitNanos(7, 6 * LINGER)).isEqualTo(CommitNotice.NEVER);
  }
}
