// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.util.Optional;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Gives the loggers of Ratis their recommended levels. At INFO, Ratis logs a hundred lines for each
 * start, and some twenty a second while there is no leader.
 *
 * <p>A logger gets its level only if it would otherwise inherit a more talkative one from the root
 * logger. A level that the application has set on the logger, or on a parent below the root, stays.
 */
public final class RatisLogLevels {

  private static final String RATIS = "org.apache.ratis";

  /** The configuration of a logging library. SLF4J itself can neither read nor set a level. */
  public interface Backend {

    /** Whether the logger has a level of its own, as opposed to an inherited one. */
    boolean hasLevel(String logger);

    /** Whether the root logger passes messages of this level. */
    boolean rootPasses(Level level);

    /** Gives the logger a level of its own. */
    void setLevel(String logger, Level level);
  }

  private RatisLogLevels() {}

  /**
   * Sets the levels in the library behind SLF4J, if {@link LogBackends} knows it. Call it before
   * Ratis makes its loggers. Idempotent.
   */
  public static synchronized void recommend() {
    ILoggerFactory loggers = LoggerFactory.getILoggerFactory();
    Optional<Backend> backend = LogBackends.of(loggers);
    backend.ifPresent(RatisLogLevels::recommend);
    // The gRPC inside Ratis writes to java.util.logging, whatever is behind SLF4J.
    if (!loggers.getLogger(RATIS + ".thirdparty.io.grpc").isInfoEnabled()) {
      quieten(LogBackends.JAVA_UTIL, RATIS + ".thirdparty", Level.INFO, Level.WARN);
    }
  }

  /** Sets the levels in this library. */
  public static void recommend(Backend backend) {

    quieten(backend, RATIS, Level.INFO, Level.WARN);
  }

  private static void quieten(Backend backend, String logger, Level unwanted, Level level) {
    for (int end = logger.length(); end > 0; end = logger.lastIndexOf('.', end - 1)) {
      if (backend.hasLevel(logger.substring(0, end))) {
        return;
      }
    }
    if (backend.rootPasses(unwanted)) {
      backend.setLevel(logger, level);
    }
  }
}
