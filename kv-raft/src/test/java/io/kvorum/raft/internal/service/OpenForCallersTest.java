// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.api.InvalidArgumentException;
import io.kvorum.api.OverloadedException;
import io.kvorum.raft.internal.runtime.ManualClock;
import io.kvorum.raft.internal.runtime.Scheduler;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A caller that is gone leaves nothing open. */
class OpenForCallersTest {

  private final ManualClock clock = new ManualClock();

  @Test
  void whatNobodyUsesIsClosed() {
    AtomicInteger closed = new AtomicInteger();
    try (Scheduler scheduler = clock.scheduler();
        OpenForCallers open = new OpenForCallers(scheduler, Duration.ofMinutes(1))) {
      long number = open.add(() -> closed::incrementAndGet);
      clock.advance(Duration.ofMinutes(1));
      assertThat(closed).hasValue(0);
      clock.advance(Duration.ofSeconds(10));
      assertThat(closed).hasValue(1);
      assertThatThrownBy(() -> open.use(number, AutoCloseable.class, item -> item))
          .isInstanceOf(InvalidArgumentException.class);
    }
    assertThat(closed).hasValue(1);
  }

  @Test
  void thereIsABound() {
    AtomicInteger closed = new AtomicInteger();
    try (Scheduler scheduler = clock.scheduler();
        OpenForCallers open = new OpenForCallers(scheduler, Duration.ofHours(1))) {
      for (int i = 0; i < 64; i++) {
        assertThat(open.add(() -> closed::incrementAndGet)).isPositive();
      }
      assertThatThrownBy(() -> open.add(() -> closed::incrementAndGet))
          .isInstanceOf(OverloadedException.class);
    }
    assertThat(closed).hasValue(64);
  }
}
