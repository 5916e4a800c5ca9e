// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.client.group;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.fsm.interpret.LogTime;
import java.time.Duration;
import java.time.Instant;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

final class ExpiryTest {

  private static final long NOW = Instant.parse("2026-03-01T00:00:00Z").toEpochMilli();
  private static final long NOW_TS = LogTime.ofMillis(NOW);
  private static final long YEAR = 366L * 24 * 3_600_000;

  @Property
  void whatIsStillToComeIsTaken(@ForAll @LongRange(min = 1, max = 700 * YEAR) long timeToLive) {
    assertThatCode(() -> Expiry.check(LogTime.ofMillis(NOW + timeToLive), NOW_TS))
        .doesNotThrowAnyException();
    assertThatCode(() -> Expiry.check(0, NOW_TS)).doesNotThrowAnyException();
    assertThatCode(() -> Expiry.check(Long.MAX_VALUE, NOW_TS)).doesNotThrowAnyException();
  }

  @Property
  void whatHasJustEndedIsTaken(@ForAll @LongRange(min = 0, max = 9_999) long ago) {
    assertThatCode(() -> Expiry.check(LogTime.ofMillis(NOW - ago), NOW_TS))
        .doesNotThrowAnyException();
  }

  @Property
  void whatIsOverIsRefused(@ForAll @LongRange(min = 10_000, max = 30 * YEAR) long ago) {
    refused(LogTime.ofMillis(NOW - ago), "is in the past");
  }

  @Property
  void timesInOtherUnitsAreNamed(@ForAll @LongRange(min = -YEAR, max = YEAR) long ahead) {
    Duration time = Duration.ofMillis(NOW + ahead);
    refused(time.toSeconds(), "looks like seconds");
    refused(time.toMillis(), "looks like milliseconds");
    refused(time.toMillis() * 1_000, "looks like microseconds");
    refused(time.toNanos(), "looks like nanoseconds");
  }

  private static void refused(long expireAt, String why) {
    assertThatThrownBy(() -> Expiry.check(expireAt, NOW_TS))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessageContaining(why)
        .hasMessageContaining("put(key, value, Duration.ofHours(1))");
  }
}
