// SPDX-License-Identifier: Apache-2.0
package io.kvorum.rules;

import java.time.Duration;
import java.util.Timer;
import java.util.TimerTask;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Ends a JVM whose test outlives its timeout, and prints where its threads stand. JUnit only
 * interrupts such a test, and some waits, such as {@code CompletableFuture.join}, go on.
 */
public final class StuckTests implements BeforeEachCallback {

  private static final Duration GRACE = Duration.ofMinutes(5);
  private static final Timer TIMER = new Timer("stuck-tests", true);

  @Override
  public void beforeEach(ExtensionContext context) {
    if (context
        .getConfigurationParameter("junit.jupiter.execution.timeout.mode")
        .filter("disabled"::equals)
        .isEmpty()) {
      AnnotationSupport.findAnnotation(context.getTestMethod(), Timeout.class)
          .or(() -> AnnotationSupport.findAnnotation(context.getTestClass(), Timeout.class))
          .map(named -> Duration.of(named.value(), named.unit().toChronoUnit()))
          .ifPresent(timeout -> watch(context, timeout));
    }
  }

  private static void watch(ExtensionContext context, Duration timeout) {
    String test = context.getUniqueId();
    TimerTask end =
        new TimerTask() {
          @Override
          public void run() {
            halt(test);
          }
        };
    TIMER.schedule(end, timeout.plus(GRACE).toMillis());
    AutoCloseable cancel = end::cancel; // JUnit closes it after the methods of @AfterEach
    context.getStore(ExtensionContext.Namespace.create(StuckTests.class)).put(test, cancel);
  }

  private static void halt(String test) {
    StringBuilder text = new StringBuilder();
    Thread.getAllStackTraces()
        .forEach((thread, stack) -> {
          text.append(thread.getName()).append('\n');
          for (StackTraceElement frame : stack) {
            text.append("\tat ").append(frame).append('\n');
          }
        });
    System.err.println(text.append("This test does not end: ").append(test));
    System.err.flush();
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }
}
