// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.call.Backoff;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class BackoffTest {

  private static final Backoff BACKOFF = Backoff.ofMillis(4, 100);

  @Property
  void aDelayIsInTheUpperHalfOfABoundThatDoubles(@ForAll @IntRange(max = 200) int retries) {
    long bound = (long) Math.min(4e6 * Math.pow(2, retries), 100e6);

    assertThat(Scheduler.SYSTEM.backoffNanos(BACKOFF, retries)).isBetween(bound / 2, bound - 1);
  }

  @Test
  void noRetryBeginsAfterItsDeadlineOrOnAClosedScheduler() {
    ManualClock clock = new ManualClock();
    Scheduler scheduler = clock.scheduler();
    Deadline deadline = scheduler.deadline(Duration.ofMillis(40));
    AtomicInteger attempts = new AtomicInteger();

    assertThat(scheduler.retry(BACKOFF, 9, deadline, attempts::incrementAndGet)).isFalse();
    assertThat(scheduler.retry(BACKOFF, 0, deadline, attempts::incrementAndGet)).isTrue();
    clock.advance(Duration.ofMillis(1));
    assertThat(attempts).hasValue(0);
    clock.advance(Duration.ofMillis(3));
    assertThat(attempts).hasValue(1);

    scheduler.close();
    assertThat(scheduler.retry(BACKOFF, 0, deadline, attempts::incrementAndGet)).isFalse();
  }
}
