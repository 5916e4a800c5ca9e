// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RateLimitedLogTest {

  @Test
  void whoeverIsRefusedAgainAndAgainIsOneLine() {
    Logger log = (Logger) LoggerFactory.getLogger("complaints");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    RateLimitedLog warnings = new RateLimitedLog(log);
    for (int i = 0; i < 1_000; i++) {
      warnings.say("a stranger");
    }
    warnings.say("another {}");
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly("a stranger", "another {}");
  }
}
