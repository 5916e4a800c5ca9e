// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class SchedulerTest {

  @Test
  void aTaskThatThrowsIsLoggedOnceAndRunAgain() throws InterruptedException {
    var log = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger(TaskFailures.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    CountDownLatch runs = new CountDownLatch(3);
    try (Scheduler scheduler = new Scheduler("throwing")) {
      scheduler.every(
          1_000_000,
          () -> {
            runs.countDown();
            throw new IllegalStateException("as the test wants");
          });
      assertThat(runs.await(30, TimeUnit.SECONDS)).isTrue();
      Awaitility.await().atMost(30, TimeUnit.SECONDS).until(() -> !lines.list.isEmpty());
    } finally {
      log.detachAppender(lines);
    }
    assertThat(List.copyOf(lines.list))
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsOnlyOnce("throwing: a background task has failed");
  }
}
