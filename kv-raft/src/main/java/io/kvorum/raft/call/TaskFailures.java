// SPDX-License-Identifier: Apache-2.0
package io.kvorum.raft.call;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the failures of background tasks, which have no caller to tell. A task that is repeated
 * fails again and again, so each type of failure from one place is logged once a minute.
 * Thread-safe.
 */
final class TaskFailures {

  private static final Logger LOG = LoggerFactory.getLogger(TaskFailures.class);
  private static final Duration QUIET = Duration.ofMinutes(1);

  private final String node;

  // guarded by this
  private final Map<String, Deadline> quiet = new HashMap<>();

  TaskFailures(String node) {
    this.node = node;
  }

  synchronized void report(Throwable failure) {
    StackTraceElement[] trace = failure.getStackTrace();
    String kind = failure.getClass().getName() + (trace.length == 0 ? "" : " at " + trace[0]);
    quiet.values().removeIf(Deadline::hasPassed);
    if (quiet.putIfAbsent(kind, Deadline.after(QUIET)) == null) {
      LOG.warn("{}: a background task has failed", node, failure);
    }
  }
}
