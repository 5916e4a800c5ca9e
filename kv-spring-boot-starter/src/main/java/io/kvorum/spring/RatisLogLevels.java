// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;

/** Gives the loggers of Ratis their recommended levels, before any bean starts a replica. */
final class RatisLogLevels implements BeanFactoryPostProcessor {

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    if (beans.getSingleton("springBootLoggingSystem") instanceof LoggingSystem logging) {
      try {
        recommend(logging);
      } catch (UnsupportedOperationException e) {
        // Spring Boot's logging is switched off, so the levels are the service's matter.
      }
    }
  }

  static void recommend(LoggingSystem logging) {
    quieten(logging, "org.apache.ratis.grpc.server.GrpcLogAppender", LogLevel.ERROR);
    quieten(logging, "org.apache.ratis", LogLevel.WARN);
  }

  /* A level of the logger itself stays. So does one of a parent that asks for details. */
  private static void quieten(LoggingSystem logging, String logger, LogLevel level) {
    String name = logger;
    LogLevel set = configured(logging, name);
    while (set == null && !name.equals(LoggingSystem.ROOT_LOGGER_NAME)) {
      int dot = name.lastIndexOf('.');
      name = dot < 0 ? LoggingSystem.ROOT_LOGGER_NAME : name.substring(0, dot);
      set = configured(logging, name);
    }
    boolean isRoot = name.equals(LoggingSystem.ROOT_LOGGER_NAME);
    if (set == null
        || (!name.equals(logger) && set.compareTo(level) < 0 && (isRoot || set == LogLevel.WARN))) {
      logging.setLogLevel(logger, level);
    }
  }

  private static @Nullable LogLevel configured(LoggingSystem logging, String name) {
    LoggerConfiguration logger = logging.getLoggerConfiguration(name);
    return logger == null ? null : logger.getConfiguredLevel();
  }
}
