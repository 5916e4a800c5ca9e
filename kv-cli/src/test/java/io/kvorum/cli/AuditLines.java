// SPDX-License-Identifier: Apache-2.0
package io.kvorum.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** The lines of the audit logger in this process, while it is open. */
final class AuditLines extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.kvorum.audit");
  private final List<String> lines = new CopyOnWriteArrayList<>();

  AuditLines() {
    start();
    logger.addAppender(this);
    logger.setAdditive(false);
    logger.setLevel(Level.INFO);
  }

  @Override
  protected void append(ILoggingEvent event) {
    lines.add(event.getFormattedMessage());
  }

  /** The lines of an action that a node has written, and not a client. */
  List<String> of(String action) {
    return lines.stream()
        .filter(line -> line.contains(" action=" + action + " ") && line.contains(" cluster="))
        .toList();
  }

  /** The options of kv undo that the last line of an action names. */
  String[] undoOptions(String action) {
    List<String> all = of(action);
    Matcher found =
        Pattern.compile(" (timestamp=\\d+( until=\\d+)?) ").matcher(all.get(all.size() - 1));
    assertThat(found.find()).as(all.toString()).isTrue();
    return Stream.of(found.group(1).split(" ", -1)).map("--"::concat).toArray(String[]::new);
  }

  @Override
  public void close() {
    logger.setLevel(null);
    logger.setAdditive(true);
    logger.detachAppender(this);
  }
}
