// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.read;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.time.HostTime;
import io.kvorum.raft.internal.group.raft.Voters;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeaderLeaseTest {

  private static final Voters THREE = new Voters(Set.of("a", "b", "c"), Set.of());

  private HostTime now = new HostTime(Long.MAX_VALUE - 5, 0); // overflows in the tests
  private final LeaderLease lease = new LeaderLease(MILLISECONDS.toNanos(2_000), () -> now);

  @Test
  void nothingHoldsBeforeTheFirstRound() {
    assertThat(lease.holds(-1, THREE)).isFalse();
    assertThat(lease.holds(1, THREE)).isFalse();
  }

  @Test
  void holdsForThreeQuartersOfThePromiseFromTheBeginningOfTheRound() {
    HostTime began = now;
    pass(100);
    lease.grant(3, THREE, began, 1_000);
    assertThat(lease.holds(3, THREE)).isTrue();
    pass(649);
    assertThat(lease.holds(3, THREE)).isTrue();
    pass(1);
    assertThat(lease.holds(3, THREE)).isFalse();
  }

  @Test
  void belongsToOneTermAndNeverFallsBack() {
    lease.grant(3, THREE, now, 1_000);
    assertThat(lease.holds(4, THREE)).isFalse();
    lease.grant(4, THREE, now, 400);
    assertThat(lease.holds(3, THREE)).isFalse();
    lease.grant(3, THREE, now, 1_000); // a late answer
    assertThat(lease.holds(4, THREE)).isTrue();
    lease.grant(4, THREE, now, 100); // shorter than what was promised already
    pass(200);
    assertThat(lease.holds(4, THREE)).isTrue();
  }

  @Test
  void aHandOverEndsItAndKeepsItAwayForAWhile() {
    lease.grant(3, THREE, now, 1_000);
    lease.block();
    assertThat(lease.holds(3, THREE)).isFalse();
    lease.grant(3, THREE, now, 10_000);
    pass(1_999);
    assertThat(lease.holds(3, THREE)).isFalse();
    pass(1);
    assertThat(lease.holds(3, THREE)).isTrue();
  }

  @Test
  void promisesCountOnlyAmongTheVotersThatGaveThem() {
    Voters five = new Voters(Set.of("a", "b", "c", "d", "e"), Set.of());
    lease.grant(3, THREE, now, 1_000);
    assertThat(lease.holds(3, five)).isFalse();
    lease.grant(3, five, now, 400);
    assertThat(lease.holds(3, five)).isTrue();
    pass(300);
    assertThat(lease.holds(3, five)).isFalse();
  }

  @Test
  void theRoundOfALoneVoterLeavesNoLease() {
    Voters alone = new Voters(Set.of("a"), Set.of());
    Round.Confirmation confirmed = new Round(3, "a", alone).verdict().join();
    lease.grant(3, alone, now, confirmed.promiseMillis());
    assertThat(lease.holds(3, alone)).isFalse();
  }

  @Test
  void aSuspendEndsItAndTheNextRoundBringsItBack() {
    lease.grant(3, THREE, now, 1_000);
    now = new HostTime(now.nanos(), 800);
    assertThat(lease.holds(3, THREE)).isFalse();
    lease.grant(3, THREE, now, 400);
    assertThat(lease.holds(3, THREE)).isTrue();
  }

  @Test
  void aWallClockThatIsSetBackDoesNotProlongIt() {
    lease.grant(3, THREE, now, 1_000);
    now = new HostTime(now.nanos(), -60_000);
    assertThat(lease.holds(3, THREE)).isTrue();
    pass(750);
    assertThat(lease.holds(3, THREE)).isFalse();
  }

  @Test
  void aWallClockThatIsSetAheadDoesNotShortenAHandOver() {
    lease.block();
    now = new HostTime(now.nanos(), 60_000);
    lease.grant(3, THREE, now, 1_000);
    assertThat(lease.holds(3, THREE)).isFalse();
  }

  private void pass(long millis) {
    now = now.plusNanos(MILLISECONDS.toNanos(millis));
  }
}
