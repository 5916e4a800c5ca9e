// SPDX-License-Identifier: Apache-2.0
package io.kvorum.spring;

import io.kvorum.raft.internal.tools.NodeSetup;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;

/**
 * Lets Kvorum set the levels of Ratis's loggers through Spring Boot, which also reaches Log4j 2,
 * before any bean starts a replica.
 */
final class BootLogLevels implements BeanFactoryPostProcessor {

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    if (beans.getSingleton("springBootLoggingSystem") instanceof LoggingSystem logging) {
      try {
        NodeSetup.recommendLevels(new Boot(logging));
      } catch (UnsupportedOperationException e) {
        // Spring Boot's logging is switched off. The replica sets the levels when it starts.
      }
    }
  }

  private record Boot(LoggingSystem logging) implements NodeSetup.Logging {

    @Override
    public boolean hasLevel(String logger) {
      return configured(logger) != null;
    }

    @Override
    public boolean rootPasses(Level level) {
      LogLevel root = configured(LoggingSystem.ROOT_LOGGER_NAME);
      return root == null || root.compareTo(LogLevel.valueOf(level.name())) <= 0;
    }

    @Override
    public void setLevel(String logger, Level level) {
      logging.setLogLevel(logger, LogLevel.valueOf(level.name()));
    }

    private @Nullable LogLevel configured(String name) {
      LoggerConfiguration logger = logging.getLoggerConfiguration(name);
      return logger == null ? null : logger.getConfiguredLevel();
    }
  }
}
