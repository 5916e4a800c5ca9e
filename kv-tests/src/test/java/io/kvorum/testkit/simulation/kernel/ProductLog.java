// SPDX-License-Identifier: Apache-2.0
package io.kvorum.testkit.simulation.kernel;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.spi.FilterReply;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Writes the product's log into the timeline. The property {@code kvorum.simulation.log} lowers the
 * level from {@code WARN}.
 *
 * <p>The level must not change the schedule. So code that asks whether a level is enabled is always
 * told yes, and lines are formatted unobserved.
 */
final class ProductLog extends UnsynchronizedAppenderBase<ILoggingEvent> {

  private static final String NAME = "timeline";
  private static final Level LEVEL =
      Level.toLevel(System.getProperty("kvorum.simulation.log"), Level.WARN);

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
      root.setLevel(LEVEL);
      context.addTurboFilter(new AlwaysEnabled());
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (JdkHooks.hasTurn() && event.getLevel().isGreaterOrEqual(LEVEL)) {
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

  /** Logback passes no text when it only asks. */
  private static final class AlwaysEnabled extends TurboFilter {
    @Override
    public FilterReply decide(
        Marker marker,
        Logger logger,
        Level level,
        @Nullable String text,
        Object[] arguments,
        Throwable cause) {
      return text == null ? FilterReply.ACCEPT : FilterReply.NEUTRAL;
    }
  }
}
