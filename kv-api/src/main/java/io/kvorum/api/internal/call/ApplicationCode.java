// SPDX-License-Identifier: Apache-2.0
package io.kvorum.api.internal.call;

import io.kvorum.api.KvException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The boundary between our threads and the application's code. What that code throws is no evidence
 * about a node, even if it is an {@link Error}, so it must not travel up one of our stacks.
 *
 * <p>A function or codec that computes the result of a call fails that call, through the caller's
 * stack or future. All other application code runs through this class. The methods of a throwable,
 * such as {@code getMessage}, are application code too.
 */
public final class ApplicationCode {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationCode.class);

  /** A call of the application's code. */
  @FunctionalInterface
  public interface Call {
    void run() throws Throwable;
  }

  /** The handler of a node's threads, for which an uncaught error is a reason to stop the node. */
  public interface NodeHandler extends Thread.UncaughtExceptionHandler {
    /** Only logs the failure. */
    void listenerFailed(Thread thread, Throwable failure);
  }

  private ApplicationCode() {}

  /** Runs the call, and returns what it throws, or null. */
  public static @Nullable Throwable failureOf(Call call) {
    try {
      call.run();
      return null;
    } catch (Throwable e) { // Kotlin, Scala and Lombok throw checked exceptions undeclared
      return e;
    }
  }

  /** Runs the call. If it throws, logs the warning and returns false. */
  public static boolean run(Logger log, String warning, Call call) {
    Throwable failure = failureOf(call);
    if (failure != null) {
      warn(log, warning, failure);
    }
    return failure == null;
  }

  /**
   * Runs the call, and passes what it throws to the current thread's uncaught exception handler.
   * The thread continues, and a node only logs the failure.
   */
  public static void runReportingUncaught(Call call) {
    Throwable failure = failureOf(call);
    if (failure == null) {
      return;
    }
    Thread thread = Thread.currentThread();
    Thread.UncaughtExceptionHandler handler = thread.getUncaughtExceptionHandler();
    Call report =
        handler instanceof NodeHandler node
            ? () -> node.listenerFailed(thread, failure)
            : () -> handler.uncaughtException(thread, failure);
    if (failureOf(report) != null) {
      warn(LOG, "a listener failed", failure);
    }
  }

  /** Logs what the application has thrown, with its stack trace if that can be printed. */
  public static void warn(Logger log, String warning, Throwable failure) {
    if (failureOf(() -> log.warn(warning, failure)) != null) {
      failureOf(() -> log.warn("{}: {}", warning, describe(failure)));
    }
  }

  /**
   * Wraps code whose failure is to complete a future. {@code CompletableFuture} calls the failure's
   * {@code toString()}, and never completes if that throws. Such a failure is replaced.
   */
  public static <T extends @Nullable Object> Supplier<T> forFuture(Supplier<T> code) {
    return () -> {
      try {
        return code.get();
      } catch (Throwable e) {
        if (failureOf(() -> Objects.requireNonNull(e.toString())) == null) {
          throw e;
        }
        throw new KvException("the application threw " + e.getClass().getName(), e);
      }
    };
  }

  /** Returns the failure's {@code toString()}, or its class name if that throws. */
  public static String describe(Throwable failure) {
    try {
      return String.valueOf(failure.toString());
    } catch (Throwable e) {
      return failure.getClass().getName();
    }
  }
}
