// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Writes the product's log into the timeline. The property {@code kvorum.simulation.log} lowers the
 * level from {@code WARN}.
 */
final class ProductLog extends UnsynchronizedAppenderBase<ILoggingEvent> {

  private static final String NAME = "timeline";

  private ProductLog() {}

  static void install() {
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    if (root.getAppender(NAME) == null) {
      context.reset();
      ProductLog log = new ProductLog();
      log.setName(NAME);
      log.setContext(context);
      log.start();
      root.addAppender(log);
      root.setLevel(Level.toLevel(System.getProperty("kvorum.simulation.log"), Level.WARN));
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (JdkHooks.hasTurn()) {
      Kernel kernel = Kernel.current();
      kernel.unobserved(() -> kernel.remark(line(event)));
    }
  }

  private static String line(ILoggingEvent event) {
    String logger = event.getLoggerName();
    StringBuilder line = new StringBuilder(event.getLevel().toString());
    line.append(' ').append(logger.substring(logger.lastIndexOf('.') + 1));
    line.append(": ").append(event.getFormattedMessage());
    for (IThrowableProxy e = event.getThrowableProxy(); e != null; e = e.getCause()) {
      line.append(" <- ").append(e.getClassName()).append(": ").append(e.getMessage());
      if (e.getMessage() == null) {
        line.append(Stream.of(e.getStackTraceElementProxyArray()).limit(3).toList());
      }
    }
    return line.toString();
  }
}
