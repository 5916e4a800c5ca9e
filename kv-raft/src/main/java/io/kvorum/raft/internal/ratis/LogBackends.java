// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.ratis;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The logging libraries whose levels Kvorum can set without depending on them: Logback,
 * slf4j-simple and java.util.logging, each under SLF4J 1.7 and 2.
 */
final class LogBackends {

  static final RatisLogLevels.Backend JAVA_UTIL = new JavaLogging();

  private static final Logger LOG = LoggerFactory.getLogger(LogBackends.class);

  private LogBackends() {}

  /** The library of this factory; empty for another library, and for one that cannot be read. */
  static Optional<RatisLogLevels.Backend> of(ILoggerFactory loggers) {
    try {
      return switch (loggers.getClass().getName()) {
        case "ch.qos.logback.classic.LoggerContext" -> Optional.of(Logback.of(loggers));
        case "org.slf4j.simple.SimpleLoggerFactory", "org.slf4j.impl.SimpleLoggerFactory" ->
            Optional.of(Simple.of(loggers));
        case "org.slf4j.jul.JDK14LoggerFactory", "org.slf4j.impl.JDK14LoggerFactory" ->
            Optional.of(JAVA_UTIL);
        default -> Optional.empty();
      };
    } catch (ReflectiveOperationException | IOException | IllegalArgumentException e) {
      LOG.warn(
          "could not adjust the log levels of Ratis; set the logger org.apache.ratis to WARN", e);
      return Optional.empty();
    }
  }

  private static boolean passes(ILoggerFactory loggers, Level level) {
    Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
    return switch (level) {
      case ERROR -> root.isErrorEnabled();
      case WARN -> root.isWarnEnabled();
      case INFO -> root.isInfoEnabled();
      case DEBUG -> root.isDebugEnabled();
      case TRACE -> root.isTraceEnabled();
    };
  }

  private record Logback(ILoggerFactory loggers, Method getter, Method setter, Method parser)
      implements RatisLogLevels.Backend {

    static Logback of(ILoggerFactory loggers) throws NoSuchMethodException {
      Class<?> logger = loggers.getLogger(Logger.ROOT_LOGGER_NAME).getClass();
      Method getter = logger.getMethod("getLevel");
      Class<?> level = getter.getReturnType();
      return new Logback(
          loggers,
          getter,
          logger.getMethod("setLevel", level),
          level.getMethod("toLevel", String.class));
    }

    @Override
    public boolean hasLevel(String logger) {
      try {
        return getter.invoke(loggers.getLogger(logger)) != null;
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("could not read the Logback level of " + logger, e);
      }
    }

    @Override
    public boolean rootPasses(Level level) {
      return passes(loggers, level);
    }

    @Override
    public void setLevel(String logger, Level level) {
      try {
        setter.invoke(loggers.getLogger(logger), parser.invoke(null, level.name()));
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("could not set the Logback level of " + logger, e);
      }
    }
  }

  /* A logger of slf4j-simple reads its level once, from a system property or else from the file. */
  private record Simple(ILoggerFactory loggers, Properties file) implements RatisLogLevels.Backend {

    private static final String FILE = "simplelogger.properties";
    private static final String PREFIX = "org.slf4j.simpleLogger.log.";

    static Simple of(ILoggerFactory loggers) throws IOException {
      Properties file = new Properties();
      ClassLoader loader = Thread.currentThread().getContextClassLoader();
      try (InputStream in =
          loader == null
              ? ClassLoader.getSystemResourceAsStream(FILE)
              : loader.getResourceAsStream(FILE)) {
        if (in != null) {
          file.load(in);
        }
      }
      return new Simple(loggers, file);
    }

    @Override
    public boolean hasLevel(String logger) {
      return System.getProperty(PREFIX + logger) != null || file.containsKey(PREFIX + logger);
    }

    @Override
    public boolean rootPasses(Level level) {
      return passes(loggers, level);
    }

    @Override
    public void setLevel(String logger, Level level) {
      System.setProperty(PREFIX + logger, level.name().toLowerCase(Locale.ROOT));
    }
  }

  private static final class JavaLogging implements RatisLogLevels.Backend {

    /* The library forgets the level of a logger that nothing refers to. */
    private final Set<java.util.logging.Logger> kept = ConcurrentHashMap.newKeySet();

    @Override
    public boolean hasLevel(String logger) {
      return java.util.logging.Logger.getLogger(logger).getLevel() != null;
    }

    @Override
    public boolean rootPasses(Level level) {
      return java.util.logging.Logger.getLogger("").isLoggable(of(level));
    }

    @Override
    public void setLevel(String logger, Level level) {
      java.util.logging.Logger found = java.util.logging.Logger.getLogger(logger);
      kept.add(found);
      found.setLevel(of(level));
    }

    private static java.util.logging.Level of(Level level) {
      return switch (level) {
        case ERROR -> java.util.logging.Level.SEVERE;
        case WARN -> java.util.logging.Level.WARNING;
        case INFO -> java.util.logging.Level.INFO;
        case DEBUG -> java.util.logging.Level.FINE;
        case TRACE -> java.util.logging.Level.FINEST;
      };
    }
  }
}
