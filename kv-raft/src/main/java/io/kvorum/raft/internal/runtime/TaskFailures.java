// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.internal.runtime;

import io.kvorum.api.internal.call.ApplicationCode;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the failures of background tasks, which have no caller to tell. A task that is repeated
 * fails again and again, so each type of failure from one place is logged once a minute.
 * Thread-safe.
 */
final class TaskFailures implements ApplicationCode.NodeHandler {

  /** For {@link Scheduler#SYSTEM}. */
  static final TaskFailures ALL = new TaskFailures(Ticker.SYSTEM);

  private static final Logger LOG = LoggerFactory.getLogger(TaskFailures.class);
  private static final Duration QUIET = Duration.ofMinutes(1);

  private final Ticker ticker;
  private volatile @Nullable Watchdog watchdog; // only a node has one

  // guarded by this
  private final Map<String, Deadline> quiet = new HashMap<>();

  static {
    // Resolves the class now: at the first error there may be no memory for that.
    var _ = VirtualMachineError.class;
  }

  TaskFailures(Ticker ticker) {
    this.ticker = ticker;
  }

  void tell(Watchdog ofNode) {
    watchdog = ofNode;
  }

  boolean hasFailed() {
    Watchdog ofNode = watchdog;
    return ofNode != null && ofNode.hasFailed();
  }

  /** Stops the node. Without a node the failure is only logged. */
  void fail(String owner, Throwable failure) {
    Watchdog ofNode = watchdog;
    if (ofNode == null) {
      log(owner, failure);
    } else {
      ofNode.fail(failure);
    }
  }

  /** Logs a failure under the name of its node or thread. An error of the JVM stops the node. */
  void report(String owner, Throwable failure) {
    if (failure instanceof VirtualMachineError) {
      fail(owner, failure);
    } else {
      log(owner, failure);
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable failure) {
    report(thread.getName(), failure);
  }

  @Override
  public void listenerFailed(Thread thread, Throwable failure) {
    log(thread.getName(), "a listener", failure);
  }

  private void log(String owner, Throwable failure) {
    log(owner, "a background task", failure);
  }

  private void log(String owner, String task, Throwable failure) {
    StackTraceElement[] trace = failure.getStackTrace();
    String kind = owner + " " + failure.getClass() + (trace.length == 0 ? "" : " at " + trace[0]);
    if (isNews(kind)) {
      LOG.warn("{}: {} has failed", owner, task, failure);
    }
  }

  private synchronized boolean isNews(String kind) {
    quiet.values().removeIf(Deadline::hasPassed);
    return quiet.putIfAbsent(kind, ticker.deadline(QUIET)) == null;
  }
}
