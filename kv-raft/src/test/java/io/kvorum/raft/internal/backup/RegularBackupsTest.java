// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.api.Cancellation;
import io.kvorum.api.UnavailableException;
import io.kvorum.raft.internal.runtime.ManualClock;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Full backups that keep failing. */
class RegularBackupsTest {

  private static final Duration DAY = Duration.ofDays(1);

  private final ManualClock clock = new ManualClock();
  private final BlockingQueue<Thread> attempts = new LinkedBlockingQueue<>();

  private LogSource failingSource() {
    return (LogSource)
        Proxy.newProxyInstance(
            LogSource.class.getClassLoader(),
            new Class<?>[] {LogSource.class},
            (proxy, method, arguments) -> {
              attempts.add(Thread.currentThread());
              throw new UnavailableException("refused", null);
            });
  }

  @Test
  @Timeout(60)
  void thePauseDoublesAndTheProblemStaysUntilABackupIsThere() throws InterruptedException {
    RegularBackups backups =
        new RegularBackups(
            "n1", failingSource(), Path.of("unused"), DAY, Cancellation.NEVER, clock.scheduler());
    backups.found(DAY.toNanos());
    for (int seconds : new int[] {10, 20, 40, 80, 160, 320, 640, 900, 900}) {
      backups.follow();
      attempts.take().join();
      backups.found(DAY.toNanos()); // the archiver has opened its folder again
      assertThat(backups.progress().problem()).isPresent();
      clock.advance(Duration.ofSeconds(seconds - 1));
      backups.follow();
      backups.breakOff(); // waits for an attempt
      assertThat(attempts).isEmpty();
      clock.advance(Duration.ofSeconds(1));
    }
    backups.found(0);
    assertThat(backups.progress().problem()).isEmpty();
  }
}
