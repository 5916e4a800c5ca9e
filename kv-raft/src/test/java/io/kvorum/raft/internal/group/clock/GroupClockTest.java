// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.group.clock;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.time.SkippedTime;
import java.util.List;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

/** Clocks that the test sets: the true time, and how far each host's clock is off. */
final class GroupClockTest {

  private static final long START = 1_000_000_000;
  private static final long HOUR = TimeUnit.HOURS.toMillis(1);

  private long elapsedMillis;
  private long off;
  private final GroupClock clock =
      new GroupClock("n1", () -> now() + off, this::nanos, new SkippedTime());

  private long now() {
    return START + elapsedMillis;
  }

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(elapsedMillis) - 12_345; // it may be below 0
  }

  /** Lets time pass, a second at a time, while the others say how far they are off. */
  private void pass(int seconds, long... others) {
    for (int i = 0; i < seconds; i++) {
      elapsedMillis += 1_000;
      for (int j = 0; j < others.length; j++) {
        clock.heard("other" + j, now() + others[j], nanos());
      }
      clock.compare();
    }
  }

  @Test
  void oneWrongClockOfThreeHasNoSay() {
    pass(3, 0, 0);
    off = HOUR;
    assertThat(clock.millis()).isEqualTo(now()); // at once
    pass(100, 0, 0);
    assertThat(clock.millis()).isEqualTo(now());
    off = -HOUR;
    pass(100, 0, 0);
    assertThat(clock.millis()).isEqualTo(now());
    off = 0;
    pass(100, 0, HOUR);
    assertThat(clock.millis()).isEqualTo(now());
    assertThat(clock.ownMillis()).isEqualTo(now());
  }

  @Test
  void aClockThatWasWrongFromTheStartIsFoundOut() {
    GroupClock wrong = new GroupClock("n1", () -> now() + HOUR, this::nanos, new SkippedTime());
    wrong.heard("n2", now(), nanos());
    wrong.heard("n3", now() + 3, nanos());
    wrong.compare();
    assertThat(wrong.millis()).isBetween(now(), now() + 3);
  }

  @Test
  void withOneOtherTheTimeThatWentOnDecides() {
    pass(3, 0);
    off = HOUR;
    pass(100, 0);
    assertThat(clock.millis()).isEqualTo(now());
    off = 0;
    pass(100, HOUR);
    assertThat(clock.millis()).isEqualTo(now());
  }

  @Test
  void aLoneClockIsFollowedWhenItStaysAsItIs() {
    pass(3);
    off = HOUR;
    pass(2);
    assertThat(clock.millis()).isEqualTo(now());
    off = 0;
    pass(20);
    off = HOUR; // a host that was suspended
    pass(10);
    assertThat(clock.millis()).isEqualTo(now());
    pass(2);
    assertThat(clock.millis()).isEqualTo(now() + HOUR);
  }

  @Test
  void aLogThatIsAheadPassesAtHalfSpeedUntilTheClocksHaveCaughtUp() {
    clock.logIsAt(now() + 900);
    assertThat(clock.millis()).isEqualTo(now());
    long start = now();
    clock.logIsAt(start + HOUR);
    assertThat(clock.millis()).isEqualTo(start + HOUR);
    pass(10, 0, 0);
    clock.logIsAt(clock.millis());
    assertThat(clock.millis()).isEqualTo(start + HOUR + 5_000);
    elapsedMillis += 3 * HOUR;
    pass(1, 0, 0);
    clock.logIsAt(start + 2 * HOUR);
    assertThat(clock.millis()).isEqualTo(now());
  }

  @Test
  void aLeapThatAllHaveMadeIsFollowedAtOnce() {
    pass(3, 0, 0);
    off = HOUR;
    pass(1, HOUR, HOUR);
    assertThat(clock.millis()).isEqualTo(now() + HOUR);
  }

  /** It may have been given at any moment since it was asked for. */
  @Test
  void anAnswerThatWasLongUnderWayTellsAnHourFromNothing() {
    off = HOUR;
    elapsedMillis += 5_000;
    hearAfterFiveSeconds();
    assertThat(clock.millis()).isBetween(now() - 2_500, now());
    off = 0;
    hearAfterFiveSeconds();
    assertThat(clock.millis()).isEqualTo(now());
    pass(1, 0, 0);
    hearAfterFiveSeconds();
    assertThat(clock.millis()).isEqualTo(now());
  }

  private void hearAfterFiveSeconds() {
    for (String other : List.of("other0", "other1")) {
      clock.heard(other, now() - 5_000, nanos() - TimeUnit.SECONDS.toNanos(5));
    }
    clock.compare();
  }

  /** Whatever a minority of the clocks does: the others are within 300 ms of the true time. */
  @Property(tries = 100)
  void aMinorityNeverMovesTheTime(
      @ForAll @Size(min = 1, max = 30) int[] wrongOnes,
      @ForAll @IntRange(min = 1, max = 2) int minority,
      @ForAll @LongRange(min = -300, max = 300) long jitter) {
    long[] others = new long[2 * minority];
    for (int wrong : wrongOnes) {
      boolean ownIsWrong = wrong % 2 == 0;
      off = ownIsWrong ? wrong * 1_000L : jitter;
      for (int i = 0; i < others.length; i++) {
        others[i] = i < (ownIsWrong ? minority - 1 : minority) ? wrong * 1_000L + i : -jitter;
      }
      pass(1, others);
      assertThat(clock.millis() - now()).isBetween(-1_300L, 1_300L);
    }
  }
}
