// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.internal.call.CriticalPath;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The write pipeline knows a timer only by {@link CriticalPath}. */
@Timeout(60)
final class TimersTest {

  @Test
  void aTimersTaskIsOnTheCriticalPath() {
    try (Scheduler scheduler = Scheduler.SYSTEM.open("timers")) {
      CompletableFuture<Boolean> isOn = new CompletableFuture<>();
      scheduler.later(1, () -> isOn.complete(CriticalPath.isOn()));
      assertThat(isOn.join()).isTrue();
      assertThat(CriticalPath.isOn()).isFalse();
    }
  }

  @Test
  void soIsTheActionOfATimeout() {
    CompletableFuture<Boolean> isOn = new CompletableFuture<>();
    var _ = Timeouts.unlessDone(isOn, 1, MILLISECONDS, () -> isOn.complete(CriticalPath.isOn()));
    assertThat(isOn.join()).isTrue();
  }
}
