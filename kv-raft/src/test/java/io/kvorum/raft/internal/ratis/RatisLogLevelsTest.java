// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The levels of Ratis in a Logback of the test's own. */
class RatisLogLevelsTest {

  private static final String TRANSPORT = "org.apache.ratis.grpc.server";

  @ParameterizedTest
  @CsvSource({
    "INFO, io.kvorum, DEBUG, WARN, WARN",
    "DEBUG, io.kvorum, DEBUG, WARN, WARN",
    "WARN, io.kvorum, DEBUG, WARN, WARN",
    "OFF, io.kvorum, DEBUG, OFF, OFF",
    "INFO, org.apache.ratis, INFO, INFO, INFO",
    "INFO, org.apache.ratis, WARN, WARN, WARN",
    "INFO, org.apache, DEBUG, DEBUG, DEBUG",
    "INFO, org.apache.ratis.grpc, DEBUG, WARN, DEBUG"
  })
  void onlyALevelOfTheRootIsOverridden(
      String root, String logger, String level, String ofRatis, String ofTransport) {
    LoggerContext logback = new LoggerContext();
    logback.getLogger("ROOT").setLevel(Level.toLevel(root));
    logback.getLogger(logger).setLevel(Level.toLevel(level));

    for (int starts = 0; starts < 2; starts++) {
      RatisLogLevels.recommend(LogBackends.of(logback).orElseThrow());

      assertThat(logback.getLogger("org.apache.ratis.server").getEffectiveLevel())
          .hasToString(ofRatis);
      assertThat(logback.getLogger(TRANSPORT).getEffectiveLevel()).hasToString(ofTransport);
    }
  }
}
