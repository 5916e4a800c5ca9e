// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.tls;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.raft.TlsOptions;
import io.kvorum.raft.internal.net.tls.Tls;
import io.kvorum.testkit.tls.TestAuthority.TlsFiles;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The log tells in time, and once, what somebody has to do about certificates. */
class CertificateWarningsTest {

  private static final Logger LOG = (Logger) LoggerFactory.getLogger(Tls.class);

  @TempDir Path folder;

  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final TestAuthority authority = new TestAuthority("ours");

  @BeforeEach
  void listen() {
    lines.start();
    LOG.addAppender(lines);
  }

  @AfterEach
  void stop() {
    LOG.detachAppender(lines);
  }

  @Test
  void oneThatExpiresSoonIsTold() {
    Instant now = Instant.now();
    Instant end = now.plus(10, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
    X509Bundle host =
        authority.certify(b -> b.notBefore(now.minus(90, ChronoUnit.DAYS)).notAfter(end), "kv-1");
    look(authority.files(folder, host).options(), 3);
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly(
            "the TLS certificate expires on " + end + ": renew it (no restart is needed)");
  }

  @Test
  void newFilesThatCannotBeUsedAreToldOnce() {
    X509Bundle host = authority.certify("kv-1");
    TlsFiles files = authority.files(folder, host);
    TlsOptions options = files.options();
    look(options, 2);
    assertThat(lines.list).isEmpty();

    TlsFiles.write(files.key(), "oops");
    look(options, 4);
    assertThat(lines.list)
        .singleElement()
        .satisfies(line ->
            assertThat(line.getFormattedMessage())
                .startsWith("could not load the new TLS files: the key file " + files.key())
                .contains("still using the previous certificate"));

    TlsFiles.write(files.key(), host.getPrivateKeyPEM());
    look(options, 4);
    assertThat(lines.list).hasSize(1);
  }

  private static void look(TlsOptions options, int times) {
    for (int i = 0; i < times; i++) {
      options.transport().tls().poll();
    }
  }
}
