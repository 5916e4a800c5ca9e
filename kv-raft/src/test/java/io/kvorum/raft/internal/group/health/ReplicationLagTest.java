// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** How far a store is behind, in time. */
class ReplicationLagTest {

  private long committed;
  private long applied;
  private long now = 1_000;
  private final ReplicationLag delay =
      new ReplicationLag(() -> committed, () -> applied, () -> now);

  private long look(long committedNow, long appliedNow, long nanos) {
    committed = committedNow;
    applied = appliedNow;
    now += nanos;
    delay.poll();
    return delay.nanos();
  }

  @Test
  void whatNeverHadEverythingIsBehindForEver() {
    assertThat(delay.nanos()).isEqualTo(Long.MAX_VALUE);
    assertThat(look(100, 10, 1)).isEqualTo(Long.MAX_VALUE);
    assertThat(look(200, 99, 1)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aStoreThatFollowsAMovingLogIsAsFarBehindAsTheLookBefore() {
    assertThat(look(10, 10, 1)).isZero();
    assertThat(look(20, 15, 5)).isEqualTo(5);
    assertThat(look(30, 25, 5)).as("it has what was committed at the look before").isEqualTo(5);
    assertThat(look(40, 35, 5)).isEqualTo(5);
    assertThat(look(41, 41, 5)).isZero();
  }

  @Test
  void aStoreThatStandsStillFallsBehindWhileTheLogMovesOn() {
    assertThat(look(10, 10, 1)).isZero();
    assertThat(look(20, 10, 5)).isEqualTo(5);
    assertThat(look(30, 10, 5)).isEqualTo(10);
    assertThat(look(30, 19, 5)).as("it is on its way").isEqualTo(15);
    assertThat(look(30, 20, 5)).as("it has what was committed 15 ago").isEqualTo(15);
    assertThat(look(30, 30, 5)).isZero();
  }

  @Test
  void aQuietGroupIsNotBehind() {
    assertThat(look(10, 10, 1)).isZero();
    assertThat(look(10, 10, 1_000_000)).isZero();
  }
}
